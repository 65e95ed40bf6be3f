package io.mooring.catalogue;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Members of all releases must find the same endpoints, or their catalogues would differ. */
class EndpointGrammarTest {

  private static final Pattern GRAMMAR =
      Pattern.compile(
          "(?:([A-Za-z][A-Za-z0-9+.-]*+)://(?:[^/?#@]*+@)?)?"
              + "(?:\\[([0-9A-Fa-f:.]++(?:%[\\w.-]++)?)]|([\\w.-]{1,255}+))"
              + "(?::([0-9]{1,5}+))?(?:[/?#].*)?");

  private static final List<String> PARTS =
      List.of(
          "http://",
          "HTTPS://",
          "a+b://",
          "1a://",
          "://",
          "user:pw@",
          "@",
          "[",
          "]",
          "[::1]",
          "[fe80::1%eth_0]",
          "%",
          ":",
          ":80",
          ":65535",
          ":65536",
          ":000080",
          "kv_1",
          "10.0.0.7",
          "x".repeat(254),
          "f",
          "+",
          "-",
          "/",
          "?",
          "#",
          " ",
          "\n",
          "\u2028",
          "ü",
          "٣");

  @Test
  void theParserAcceptsWhatTheGrammarDoes() {
    Random random = new Random(1);
    int accepted = 0;
    for (int i = 0; i < 100_000; i++) {
      StringBuilder parts = new StringBuilder();
      random.ints(random.nextInt(6), 0, PARTS.size()).forEach(n -> parts.append(PARTS.get(n)));
      String text = parts.toString();
      Endpoint expected = byGrammar(text);
      assertThat(Endpoint.parse(text)).as("%s", text).isEqualTo(expected);
      accepted += expected == null ? 0 : 1;
    }
    assertThat(accepted).isGreaterThan(5_000);
  }

  private static Endpoint byGrammar(String text) {
    Matcher url = GRAMMAR.matcher(text);
    if (!url.matches()) {
      return null;
    }
    String scheme = url.group(1) == null ? "" : url.group(1).toLowerCase(Locale.ROOT);
    String host = url.group(2) != null ? url.group(2) : url.group(3);
    int port =
        url.group(4) != null
            ? Integer.parseInt(url.group(4))
            : Map.of("http", 80, "https", 443).getOrDefault(scheme, 0);
    return port > 65_535 ? null : new Endpoint(scheme, host, port);
  }
}
