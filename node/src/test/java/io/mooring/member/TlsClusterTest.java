package io.mooring.member;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.netty.GrpcSslContexts;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.testing.Covers;
import io.mooring.base.Resources;
import io.mooring.net.tls.CertificateAuthority.Use;
import io.mooring.net.tls.CertifiedKey;
import io.mooring.net.tls.TestAuthority;
import io.mooring.testing.RawClient;
import io.mooring.testing.TestCluster;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLSocket;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three members that talk TLS with each other and with a client, while all certificates change. */
@Tag("gate")
class TlsClusterTest {

  private static final List<String> MEMBERS = List.of("a", "b", "c");
  private static final Duration LIMIT = Duration.ofSeconds(30);

  @TempDir Path directory;

  private Map<String, String> flags() {
    Map<String, String> flags = new HashMap<>();
    flags.put("listen-client-urls", "https://127.0.0.1:0");
    flags.put("peer-cert-allowed-cn", "member");
    for (String prefix : List.of("", "peer-")) {
      flags.put(prefix + "client-cert-auth", "true");
      flags.put(prefix + "cert-file", directory.resolve(prefix + "a.crt").toString());
      flags.put(prefix + "key-file", directory.resolve(prefix + "a.key").toString());
      flags.put(prefix + "trusted-ca-file", directory.resolve(prefix + "ca.crt").toString());
    }
    return flags;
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
  private static boolean canConnect(TestAuthority authority, int port) {
    try (SSLSocket socket =
        (SSLSocket)
            authority
                .client(authority.issue("x", Use.CLIENT))
                .getSocketFactory()
                .createSocket("127.0.0.1", port)) {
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
  void certificatesAndAuthoritiesChangeWhileAClientWrites() throws Exception {
    TestAuthority oldClients = new TestAuthority(directory, "old clients");
    TestAuthority oldPeers = new TestAuthority(directory, "old peers");
    TestAuthority newClients = new TestAuthority(directory, "new clients");
    TestAuthority newPeers = new TestAuthority(directory, "new peers");
    writeCertificates(oldClients, oldPeers);
    trust(oldClients.pem(), oldPeers.pem());
    try (TestCluster cluster = new TestCluster(directory, Resources.PROCESS, "https", flags())) {
      cluster.found(MEMBERS.toArray(String[]::new));
      AtomicBoolean done = new AtomicBoolean();
      AtomicInteger written = new AtomicInteger();
      ConcurrentLinkedQueue<Integer> failed = new ConcurrentLinkedQueue<>();
      try (RawClient client = RawClient.secure(cluster.clientPort("a"), tls(oldClients))) {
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
                task -> new Thread(task, "test").start());

        trust(oldClients.pem() + newClients.pem(), oldPeers.pem() + newPeers.pem());
        writeCertificates(newClients, newPeers);
        for (String name : MEMBERS) {
          int port = cluster.clientPort(name);
          Awaitility.await().atMost(LIMIT).until(() -> canConnect(newClients, port));
        }
        trust(newClients.pem(), newPeers.pem());

        cluster.stop("c");
        cluster.start("c");
        done.set(true);
        writer.get();
      }
      assertThat(written.get()).isGreaterThan(10);
      assertThat(failed).as("writes over a connection that was open all the time").isEmpty();
      try (RawClient client = RawClient.secure(cluster.clientPort("c"), tls(newClients));
          RawClient old = RawClient.secure(cluster.clientPort("c"), tls(oldClients))) {
        assertThat(put(client, "last")).isTrue();
        assertThat(put(old, "never")).isFalse();
      }
      assertThat(canConnect(newClients, cluster.clientPort("a"))).isTrue();
      MEMBERS.forEach(cluster::stop);
    }
  }
}
