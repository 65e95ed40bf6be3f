package io.mooring;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.testing.JsonClient;
import java.nio.file.Path;
import java.util.Locale;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A member inside a program whose locale has other digits, or another capital of the letter i. */
@Tag("gate")
class OtherLocaleTest {

  private static final String ASCII = "\\p{ASCII}+";

  private final Locale before = Locale.getDefault();

  @AfterEach
  void restoreLocale() {
    Locale.setDefault(before);
  }

  @ParameterizedTest
  @CsvSource({"ar-EG, lmdb", "fa-IR, memory", "tr-TR, rocksdb"})
  void filesAndMetricsAreAsEverywhere(String locale, String engine, @TempDir Path data) {
    Locale.setDefault(Locale.forLanguageTag(locale));
    String anyPort = "http://127.0.0.1:0";
    MemberBuilder builder =
        MooringMember.builder().dataDir(data).engine(engine).clientUrls(anyPort).peerUrls(anyPort);
    try (MooringMember member = builder.start()) {
      new JsonClient(member.clientUrls().get(0)).put("key", "value", 0);
    }

    try (MooringMember member = builder.start()) {
      JsonClient client = new JsonClient(member.clientUrls().get(0));
      assertThat(client.rpc("kv/range", JsonClient.key("key")).getString("count")).isEqualTo("1");
      assertThat(client.get("/metrics").body())
          .contains("etcd_server_has_leader")
          .matches(ASCII)
          .doesNotContain("\r");
    }
    assertThat(data.resolve("member/FORMAT")).content().matches(ASCII).doesNotContain("\r");
  }
}
