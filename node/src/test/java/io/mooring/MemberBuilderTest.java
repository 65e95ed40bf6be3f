package io.mooring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MemberBuilderTest {

  @TempDir Path directory;

  private static void assertRefused(UnaryOperator<MemberBuilder> settings, String message) {
    assertThatThrownBy(() -> settings.apply(MooringMember.builder()).build())
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(message);
  }

  @Test
  void badSettingsAreRefusedByName() {
    assertRefused(b -> b.set("max-txn-op", "1"), "did you mean max-txn-ops");
    assertRefused(b -> b.flag("max-txn-op", "1"), "did you mean max-txn-ops");
    assertRefused(b -> b.set("max-txn-ops", "many"), "max-txn-ops: \"many\"");
    assertRefused(b -> b.flags("--nmae=a"), "unknown flag");
    assertRefused(b -> b.flags("--help"), "not member settings");
    assertRefused(b -> b.engine("bolt"), "lmdb, memory, rocksdb");
    assertRefused(b -> b.set("data-dir", ""), "omit it to use a temporary directory");
    assertRefused(
        b -> b.engineOption("colour", "red").engineOption("cache-bytes", "1GiB"), "colour");
    assertRefused(b -> b.clientUrls(), "at least one URL");
    assertRefused(b -> b.clientUrls("localhost:2379"), "listen-client-urls");
    assertRefused(
        b -> b.electionTimeout(Duration.ofMillis(100)), "at least 5 times heartbeat-interval");
    assertRefused(b -> b.autoCompaction(Duration.ofHours(-1)), "must not be negative");
    assertRefused(b -> b.configFile(directory.resolve("absent.yml")), "absent.yml");
    assertRefused(b -> b.memoryBudget(64), "at least 33554432");
    assertRefused(b -> b.memoryBudget(Long.MAX_VALUE), "no larger than the heap");
    assertRefused(b -> b.eventLoops(0), "event loops: 0");
    assertRefused(b -> b.initialCluster(Map.of("a,b", "http://127.0.0.1:1")), "a name without");
    assertRefused(
        b ->
            b.name("a")
                .initialCluster(Map.of("a", "http://127.0.0.1:0", "b", "http://127.0.0.1:2")),
        "requires a fixed peer port");
  }

  @Test
  void theBuilderWinsOverTheFileAndTheFileOverTheDefaults() throws IOException {
    Path file =
        Files.writeString(
            directory.resolve("member.yml"),
            "name: filed\nmax-txn-ops: 7\nlisten-client-urls: http://127.0.0.1:31300\ndata-dir: "
                + directory.resolve("data")
                + "\n");

    MemberConfig config = MooringMember.builder().name("built").configFile(file).build();

    assertThat(config.setting("name")).isEqualTo("built");
    assertThat(config.setting("max-txn-ops")).isEqualTo("7");
    assertThat(config.setting("advertise-client-urls")).isEqualTo("http://127.0.0.1:31300");
    assertThat(config.setting("unsafe-no-fsync"))
        .as("only a temporary directory is not synced")
        .isEqualTo("false");
    assertThat(directory.resolve("data")).doesNotExist();
  }

  @Test
  void urlsFollowFromEachOtherAndFromCertificates() {
    MemberBuilder builder =
        MooringMember.builder()
            .name("a")
            .initialCluster(Map.of("a", "http://127.0.0.1:31301", "b", "http://127.0.0.1:31302"));
    assertThat(builder.build().setting("listen-peer-urls")).isEqualTo("http://127.0.0.1:31301");
    assertThat(
            builder.peerUrls("http://0.0.0.0:31301").build().setting("initial-advertise-peer-urls"))
        .isEqualTo("http://127.0.0.1:31301");
    assertThat(
            builder
                .clientTls(Path.of("c.pem"), Path.of("k.pem"))
                .build()
                .setting("listen-client-urls"))
        .isEqualTo("https://127.0.0.1:0");
  }

  @Test
  void aConfigIsIndependentOfItsBuilders() {
    MemberBuilder builder =
        MooringMember.builder().name("a").eventLoops(2).autoCompaction(Duration.ofMinutes(90));
    MemberConfig config = builder.build();

    builder.name("b").eventLoops(3);
    config.toBuilder().name("c");

    MemberConfig copy = config.toBuilder().build();
    assertThat(copy.setting("name")).isEqualTo("a");
    assertThat(copy.eventLoops()).isEqualTo(2);
  }
}
