package io.mooring;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.member.FreePorts;
import io.mooring.testing.Calls;
import io.mooring.testing.RawClient;
import java.net.InetAddress;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The snippets of docs/guides/embedding.md. */
class EmbeddingGuideTest {

  private static final Logger log = LoggerFactory.getLogger(EmbeddingGuideTest.class);

  @TempDir Path dataDir;

  @Test
  void aMemberAlone() {
    try (MooringMember member = MooringMember.builder().dataDir(dataDir).start()) {
      useAnyEtcdClient(member.clientUrls());
    }
  }

  private static void useAnyEtcdClient(List<URI> urls) {
    try (RawClient client = new RawClient(urls.get(0).getPort())) {
      assertThat(Calls.put(client, "k", "v").ok()).isTrue();
    }
  }

  @Test
  void settings() {
    MemberConfig config =
        MooringMember.builder()
            .dataDir(dataDir)
            .engine("rocksdb")
            .clientUrls("http://127.0.0.1:2379")
            .autoCompaction(Duration.ofHours(1))
            .flag("max-txn-ops", "256")
            .memoryBudget(512L << 20)
            .eventLoops(2)
            .onFatal(fault -> log.error("the store has stopped", fault))
            .build();

    assertThat(config.setting("max-txn-ops")).isEqualTo("256");
    assertThat(config.memoryBudget()).isEqualTo(512L << 20);
  }

  @Test
  void aCluster() throws Exception {
    Map<String, String> peers = new HashMap<>();
    for (String name : List.of("a", "b", "c")) {
      peers.put(name, "http://127.0.0.1:" + FreePorts.reserve(InetAddress.getLoopbackAddress()));
    }
    List<CompletableFuture<MooringMember>> starting =
        peers.keySet().stream()
            .map(name -> startMember(name, peers, dataDir.resolve(name)))
            .toList();
    try (MooringMember a = starting.get(0).join();
        MooringMember b = starting.get(1).join();
        MooringMember c = starting.get(2).join()) {
      assertThat(a.clusterId()).isEqualTo(b.clusterId()).isEqualTo(c.clusterId());
      useAnyEtcdClient(c.clientUrls());
    }
  }

  private static CompletableFuture<MooringMember> startMember(
      String name, Map<String, String> peers, Path dataDir) {
    // peers: a=http://10.0.0.1:2380, b=http://10.0.0.2:2380, c=http://10.0.0.3:2380
    CompletableFuture<MooringMember> starting =
        MooringMember.builder()
            .name(name)
            .dataDir(dataDir)
            .initialCluster(peers)
            .startAsync()
            .orTimeout(5, TimeUnit.MINUTES);
    return starting;
  }
}
