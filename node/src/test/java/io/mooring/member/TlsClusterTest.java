package io.mooring.member;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.netty.GrpcSslContexts;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.testing.Covers;
import io.mooring.net.tls.CertificateAuthority.Use;
import io.mooring.net.tls.CertifiedKey;
import io.mooring.net.tls.TestAuthority;
import io.mooring.testing.RawClient;
import io.mooring.testing.TestNode;
import io.mooring.testing.Tools;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.net.ssl.SSLSocket;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three members that talk TLS with each other and with a client, while all certificates change. */
class TlsClusterTest {

  private static final int MEMBERS = 3;
  private static final Duration LIMIT = Duration.ofSeconds(30);

  @TempDir Path directory;

  private final int[] peerPorts = IntStream.range(0, MEMBERS).map(i -> Tools.freePort()).toArray();

  private TestNode start(int number) {
    String peerUrl = "https://127.0.0.1:" + peerPorts[number];
    String cluster =
        IntStream.range(0, MEMBERS)
            .mapToObj(i -> "m" + i + "=https://127.0.0.1:" + peerPorts[i])
            .collect(Collectors.joining(","));
    List<String> flags =
        new ArrayList<>(
            List.of(
                "--name=m" + number,
                "--listen-client-urls=https://127.0.0.1:0",
                "--listen-peer-urls=" + peerUrl,
                "--initial-advertise-peer-urls=" + peerUrl,
                "--initial-cluster=" + cluster,
                "--client-cert-auth",
                "--peer-client-cert-auth",
                "--peer-cert-allowed-cn=member"));
    for (String prefix : List.of("", "peer-")) {
      flags.add("--" + prefix + "cert-file=" + directory.resolve(prefix + "a.crt"));
      flags.add("--" + prefix + "key-file=" + directory.resolve(prefix + "a.key"));
      flags.add("--" + prefix + "trusted-ca-file=" + directory.resolve(prefix + "ca.crt"));
    }
    return TestNode.start(
        directory.resolve("data" + number), "memory", flags.toArray(String[]::new));
  }

  private SslContext tls(TestAuthority authority) throws IOException {
    CertifiedKey key = authority.issue("writer", Use.CLIENT);
    return GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK)
        .trustManager(authority.write("client-ca.crt").toFile())
        .keyManager(key.key(), key.certificate())
        .build();
  }

  private static boolean put(RawClient client, String key) {
    return client
        .call(
            "etcdserverpb.KV/Put",
            PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build(),
            PutResponse.getDefaultInstance())
        .ok();
  }

  /** Returns whether a client that trusts only this authority can connect. */
  private static boolean canConnect(TestAuthority authority, TestNode node) {
    try (SSLSocket socket =
        (SSLSocket)
            authority
                .client(authority.issue("x", Use.CLIENT))
                .getSocketFactory()
                .createSocket("127.0.0.1", node.clientPort())) {
      socket.startHandshake();
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  private void writeCertificates(TestAuthority clients, TestAuthority peers) {
    clients.write("a", clients.issue("server", Use.SERVER));
    peers.write("peer-a", peers.issue("member", Use.PEER));
  }

  private void trust(String clients, String peers) {
    TestAuthority.write(directory.resolve("ca.crt"), clients);
    TestAuthority.write(directory.resolve("peer-ca.crt"), peers);
  }

  @Test
  @Covers({"X9", "X10"})
  @Tag("long")
  void certificatesAndAuthoritiesChangeWhileAClientWrites() throws Exception {
    TestAuthority oldClients = new TestAuthority(directory, "old clients");
    TestAuthority oldPeers = new TestAuthority(directory, "old peers");
    TestAuthority newClients = new TestAuthority(directory, "new clients");
    TestAuthority newPeers = new TestAuthority(directory, "new peers");
    writeCertificates(oldClients, oldPeers);
    trust(oldClients.pem(), oldPeers.pem());
    List<CompletableFuture<TestNode>> starting =
        IntStream.range(0, MEMBERS)
            .mapToObj(i -> CompletableFuture.supplyAsync(() -> start(i), TlsClusterTest::run))
            .toList();
    List<TestNode> nodes = new ArrayList<>();
    try {
      for (CompletableFuture<TestNode> node : starting) {
        nodes.add(node.get());
      }
      AtomicBoolean done = new AtomicBoolean();
      AtomicInteger written = new AtomicInteger();
      ConcurrentLinkedQueue<Integer> failed = new ConcurrentLinkedQueue<>();
      try (RawClient client = RawClient.secure(nodes.get(0).clientPort(), tls(oldClients))) {
        assertThat(put(client, "first")).isTrue();
        CompletableFuture<Void> writer =
            CompletableFuture.runAsync(
                () -> {
                  while (!done.get()) {
                    if (!put(client, "key")) {
                      failed.add(written.get());
                    }
                    written.incrementAndGet();
                  }
                },
                TlsClusterTest::run);

        trust(oldClients.pem() + newClients.pem(), oldPeers.pem() + newPeers.pem());
        writeCertificates(newClients, newPeers);
        for (TestNode node : nodes) {
          Awaitility.await().atMost(LIMIT).until(() -> canConnect(newClients, node));
        }
        trust(newClients.pem(), newPeers.pem());

        nodes.remove(MEMBERS - 1).close();
        nodes.add(start(MEMBERS - 1));
        done.set(true);
        writer.get();
      }
      assertThat(written.get()).isGreaterThan(10);
      assertThat(failed).as("writes over a connection that was open all the time").isEmpty();
      TestNode restarted = nodes.get(MEMBERS - 1);
      try (RawClient client = RawClient.secure(restarted.clientPort(), tls(newClients));
          RawClient old = RawClient.secure(restarted.clientPort(), tls(oldClients))) {
        assertThat(put(client, "last")).isTrue();
        assertThat(put(old, "never")).isFalse();
      }
      assertThat(canConnect(newClients, nodes.get(0))).isTrue();
    } finally {
      List<CompletableFuture<Void>> closing =
          nodes.stream()
              .map(node -> CompletableFuture.runAsync(node::close, TlsClusterTest::run))
              .toList();
      closing.forEach(CompletableFuture::join);
    }
  }

  /** Runs a task on a thread of its own, because members wait for each other. */
  private static void run(Runnable task) {
    new Thread(task, "test").start();
  }
}
