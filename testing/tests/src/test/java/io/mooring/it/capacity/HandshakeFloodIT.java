package io.mooring.it.capacity;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.bench.load.RegistryClients;
import io.mooring.bench.load.RegistryShape;
import io.mooring.bench.load.TransientClients;
import io.mooring.bench.target.ProcessUsage;
import io.mooring.cli.cert.CertCommand;
import io.mooring.it.ServerProcess;
import io.mooring.loadclient.Endpoint;
import io.mooring.loadclient.GrpcConnector;
import io.mooring.loadclient.ProductionSettings;
import io.mooring.testing.Tools;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Programs connect to a member with BoringSSL as fast as they can, while others only renew. */
@Tag("capacity")
@Tag("alone")
@EnabledOnOs(OS.LINUX)
class HandshakeFloodIT {
  private static final int FIRST_CONNECTIONS = 20_000;
  private static final int CONNECTIONS = 100_000;
  private static final int AT_ONCE = 200;

  /** A leak of 350 bytes for each connection exceeds it. */
  private static final int MAX_GROWTH_KIB = 32 << 10;

  @Test
  @Timeout(value = 30, unit = MINUTES)
  void nativeMemoryStaysLevelAndNoRenewedLeaseEnds(@TempDir Path temp) throws Exception {
    ProductionSettings security =
        new ProductionSettings(CertCommand.createForLoopback(temp.resolve("certs")));
    Endpoint endpoint = new Endpoint("127.0.0.1", Tools.freePort(), true);
    RegistryShape shape = RegistryShape.quiet(300, 50, 6, RegistryShape.Style.JAVA).withTtl(5);
    try (ServerProcess member = start(temp.resolve("data"), endpoint, security);
        GrpcConnector flood = new GrpcConnector(1, security.user());
        GrpcConnector bystanders = new GrpcConnector(1, security.user());
        RegistryClients instances = new RegistryClients(bystanders, List.of(endpoint), shape);
        TransientClients programs =
            new TransientClients(
                security.forManyClients(flood), List.of(endpoint), shape, AT_ONCE)) {
      instances.register().thenCompose(done -> instances.watch()).get(1, MINUTES);
      programs.runConnections(number -> number < FIRST_CONNECTIONS).get(5, MINUTES);
      double beforeKib = ProcessUsage.of(List.of(member.pid())).anonymousKib();

      programs.runConnections(number -> number < CONNECTIONS).get(20, MINUTES);
      double afterKib = ProcessUsage.of(List.of(member.pid())).anonymousKib();
      System.out.println("own memory, in KiB: " + beforeKib + ", then " + afterKib);
      assertThat(afterKib - beforeKib).isLessThan(MAX_GROWTH_KIB);
      assertThat(instances.renewalCount()).isGreaterThan(shape.instances());
      assertThat(instances.outcome(0).get(1, MINUTES).expired()).isZero();
    }
  }

  /** The whole heap is resident from the start, so all growth is native. */
  private static ServerProcess start(Path data, Endpoint endpoint, ProductionSettings security) {
    List<String> command = new ArrayList<>(ServerProcess.javaCommand());
    command.addAll(security.flags());
    command.addAll(
        List.of(
            "--data-dir=" + data,
            "--listen-client-urls=" + endpoint,
            "--advertise-client-urls=" + endpoint,
            "--listen-peer-urls=https://127.0.0.1:0"));
    Map<String, String> heap = Map.of("_JAVA_OPTIONS", "-Xms256m -Xmx256m -XX:+AlwaysPreTouch");
    return ServerProcess.run(command, heap, endpoint.port())
        .whenReady("TLS provider for client connections: BoringSSL")
        .whenReady("ready to serve client requests");
  }
}
