package io.mooring.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mooring.bench.target.LocalServers;
import io.mooring.cli.cert.CertCommand;
import io.mooring.loadclient.GrpcConnector;
import io.mooring.loadclient.ProductionSettings;
import io.mooring.testing.Tools;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the benchmark's logins against the installed etcd. */
@Tag("gate")
class BenchLoginTest {

  @TempDir Path directory;

  @Test
  void logsInAgainAfterEtcdHasForgottenItsTokens() throws IOException {
    List<String> etcd = List.of(Tools.need("etcd", "etcd-server").toString());
    try (LocalServers servers = new LocalServers("etcd", etcd, directory.resolve("etcd"));
        GrpcConnector shared = new GrpcConnector(1, GrpcConnector.Credentials.NONE)) {
      servers.enableTls(CertCommand::createForLoopback);
      servers.start(1);
      GrpcConnector root = shared.with(servers.production().root());
      GrpcConnector user = shared.with(servers.production().user());
      awaitLogin(servers, root, user);
      servers.startEmpty();
      awaitLogin(servers, root, user);
      assertThat(user.logIn(servers.endpoints().getFirst())).isTrue();
    }
  }

  private static void awaitLogin(LocalServers servers, GrpcConnector root, GrpcConnector user) {
    await()
        .atMost(Duration.ofMinutes(1))
        .ignoreException(IOException.class)
        .untilAsserted(() -> ProductionSettings.logIn(servers.endpoints().getFirst(), root, user));
  }
}
