package io.mooring.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.MemberException;
import io.mooring.client.MooringClient;
import io.mooring.testing.TestNode;
import io.mooring.testing.Tools;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** New members find each other in a running cluster, as etcd's v3 discovery does. */
@Tag("gate")
class TokenDiscoveryTest {

  private static final String SIZE = "/_etcd/registry/t1/_config/size";

  @TempDir private Path directory;

  @Test
  void theFirstMembersToRegisterFormTheCluster() {
    try (TestNode registry = TestNode.start(directory.resolve("registry"), "memory")) {
      assertThatThrownBy(() -> start(registry, "a"))
          .isInstanceOf(MemberException.class)
          .hasMessageContaining("discovery: size key not found");
      put(registry, SIZE, "few");
      assertThatThrownBy(() -> start(registry, "a"))
          .isInstanceOf(MemberException.class)
          .hasMessageContaining("discovery: size key is bad: \"few\"");
      put(registry, SIZE, "2");
      CompletableFuture<TestNode> first = CompletableFuture.supplyAsync(() -> start(registry, "a"));
      try (TestNode second = start(registry, "b");
          TestNode other = first.join()) {
        put(second, "key", "value");
        assertThat(get(other, "key")).isEqualTo("value");
        assertThatThrownBy(() -> start(registry, "c"))
            .isInstanceOf(MemberException.class)
            .hasMessageContaining("discovery: cluster is full: 2 other members");
      }
    }
  }

  private TestNode start(TestNode registry, String name) {
    String url = "http://127.0.0.1:" + Tools.freePort();
    return TestNode.start(
        directory.resolve(name),
        "memory",
        "--name=" + name,
        "--listen-peer-urls=" + url,
        "--initial-advertise-peer-urls=" + url,
        "--discovery-endpoints=127.0.0.1:" + registry.clientPort(),
        "--discovery-token=t1");
  }

  private static void put(TestNode node, String key, String value) {
    try (MooringClient client = MooringClient.connect("127.0.0.1:" + node.clientPort())) {
      client.blocking().put(key, value);
    }
  }

  private static String get(TestNode node, String key) {
    try (MooringClient client = MooringClient.connect("127.0.0.1:" + node.clientPort())) {
      return client.blocking().get(key).orElseThrow().value().toString();
    }
  }
}
