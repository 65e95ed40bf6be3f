package io.mooring.registry.web;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.registry.JsonText;
import io.mooring.fuzz.Allocation;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.DecodeException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The scan of a body agrees with its parser, for the JSON API, the console and the dialects. */
class JsonParseCostTest {
  private static final List<String> COMMENTS =
      List.of("", "/*\"*/", "/*/\"]]*/", "//\"\n", "//]\r", "/**/");

  @ParameterizedTest
  @ValueSource(strings = {"{},", "[[]],", "\"#\",", "1e9,", "{\"#\":{\"#\":[0]}},"})
  void theParserAllocatesAboutWhatWasReserved(String part) {
    for (String comment : COMMENTS) {
      byte[] json = ("[" + comment + Allocation.repeat(part) + "0]").getBytes(UTF_8);
      long reserved = JsonParseCost.of(Buffer.buffer(json)).heapBytes();
      Allocation.assertAtMost(3 * reserved, comment + part, () -> JsonText.parseValue(json));
    }
  }

  @Test
  void commentsHideNoNesting() {
    for (String comment : COMMENTS) {
      assertThat(JsonParseCost.of(Buffer.buffer(comment + "[".repeat(500))).depth())
          .as(comment)
          .isEqualTo(500);
    }
  }

  @Test
  void theParserReadsOnlyWhatTheScanDoes() {
    assertThat(JsonText.parseValue("\uFEFF1".getBytes(UTF_8))).isEqualTo(1);
    for (byte[] text :
        List.of(
            new byte[] {'[', 0, ']', 0},
            new byte[] {'"', -1, '"'},
            new byte[] {'1', ' ', '2'},
            new byte[0])) {
      assertThatThrownBy(() -> JsonText.parseValue(text)).isInstanceOf(DecodeException.class);
    }
  }

  @Test
  void theParserKeepsNoNames() {
    assertThat(JsonText.parseObject("{\"a\":1}").fieldNames().iterator().next())
        .isNotSameAs(JsonText.parseObject("{\"a\":1}").fieldNames().iterator().next());
  }
}
