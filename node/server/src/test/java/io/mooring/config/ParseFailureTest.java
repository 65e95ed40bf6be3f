package io.mooring.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.mooring.base.ParseFailure;
import io.vertx.core.json.Json;
import java.net.URI;
import java.time.DayOfWeek;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Parse failures are described by position and kind, without any of the input. */
class ParseFailureTest {

  @Test
  void describesJson() {
    assertThat(describe(Json::decodeValue, "{\"a\":\n hunter2}"))
        .matches("line 2, column \\d+: unquoted text; enclose strings in double quotes");
    assertThat(describe(Json::decodeValue, "{\"a\":\"hunter2"))
        .isEqualTo("line 1, column 14: unexpected end of input");
  }

  @Test
  void describesYaml() {
    Consumer<String> yaml = text -> YamlDocument.parse(text, () -> {});
    assertThat(describe(yaml, "a: 1\nb: *hunter2"))
        .isEqualTo("line 2, column 4: undefined alias; quote a value that starts with *");
    assertThat(describe(yaml, "a: @hunter2"))
        .isEqualTo("line 1, column 4: reserved character; enclose the value in quotes");
    assertThat(describe(yaml, "a: !hunter2!x y")).isEqualTo("line 1, column 4: syntax error");
  }

  @Test
  void describesUrlsAndOtherFailures() {
    assertThat(describe(text -> assertThat(URI.create(text)).isNull(), "http://h/ hunter2"))
        .isEqualTo("character 10: illegal character in path");
    assertThat(describe(text -> assertThat(DayOfWeek.valueOf(text)).isNull(), "hunter2"))
        .isEqualTo("malformed input (IllegalArgumentException)");
  }

  private static String describe(Consumer<String> parser, String input) {
    return ParseFailure.describe(catchThrowable(() -> parser.accept(input)));
  }
}
