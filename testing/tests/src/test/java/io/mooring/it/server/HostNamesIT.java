package io.mooring.it.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.etcdserverpb.StatusRequest;
import io.mooring.api.etcdserverpb.StatusResponse;
import io.mooring.it.ServerProcess;
import io.mooring.loadclient.Endpoint;
import io.mooring.loadclient.GrpcConnector;
import io.mooring.net.tls.CertificateAuthority;
import io.mooring.net.tls.CertificateAuthority.Use;
import io.mooring.net.tls.CertifiedKey;
import io.mooring.net.tls.TestAuthority;
import io.mooring.testing.Tools;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SNIServerName;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.StandardConstants;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Host names in a real process, whose JVM resolves them from a file of the test alone. */
@Tag("gate")
class HostNamesIT {

  @TempDir Path temp;

  @Test
  void aMemberWaitsForItsNameAndIsReachedByItWithTls() throws IOException {
    Path hosts = Files.writeString(temp.resolve("hosts"), "127.0.0.9 stack_kv.1\n");
    TestAuthority ca = new TestAuthority(temp, "clients");
    ca.write("server", ca.issue("server", Use.SERVER));
    int clientPort = Tools.freePort();
    int peerPort = Tools.freePort();
    try (ServerProcess member =
        run(
            hosts,
            mooring(
                "--data-dir=" + temp.resolve("data"),
                "--listen-client-urls=https://127.0.0.1:" + clientPort,
                "--advertise-client-urls=https://stack_kv.1:" + clientPort,
                "--cert-file=" + temp.resolve("server.crt"),
                "--key-file=" + temp.resolve("server.key"),
                "--listen-peer-urls=" + ServerProcess.url(peerPort),
                "--initial-advertise-peer-urls=http://late.test:" + peerPort,
                "--initial-cluster=default=http://stack_kv.1:" + peerPort))) {
      member.awaitOutput("waiting for the host name of http://late.test:" + peerPort);
      Path next = temp.resolve("next");
      Files.writeString(next, "127.0.0.1 localhost stack_kv.1 late.test\n");
      Files.move(next, hosts, StandardCopyOption.ATOMIC_MOVE);
      member.awaitOutput("ready to serve client requests");

      try (SSLSocket socket =
          (SSLSocket) ca.client().getSocketFactory().createSocket("127.0.0.1", clientPort)) {
        SSLParameters parameters = socket.getSSLParameters();
        byte[] name = "stack_kv.1".getBytes(StandardCharsets.US_ASCII);
        // SNIHostName would refuse the name, which clients in other languages send.
        parameters.setServerNames(
            List.of(new SNIServerName(StandardConstants.SNI_HOST_NAME, name) {}));
        socket.setSSLParameters(parameters);
        socket
            .getOutputStream()
            .write(
                "GET /version HTTP/1.1\r\nHost: stack_kv.1\r\nConnection: close\r\n\r\n"
                    .getBytes(StandardCharsets.US_ASCII));
        assertThat(socket.getInputStream().readAllBytes()).asString().contains("etcdserver");
      }
    }
  }

  @Test
  void theCommandsVerifyANameWithAnUnderscore() throws IOException {
    Path hosts = Files.writeString(temp.resolve("hosts"), "127.0.0.1 localhost kv_1 kv_2\n");
    Duration validity = Duration.ofDays(30);
    CertificateAuthority ca = CertificateAuthority.create("clients", Instant.now(), validity);
    ca.issue("server", List.of("kv_1"), Use.SERVER, Instant.now(), validity)
        .write(temp.resolve("server.crt"), temp.resolve("server.key"));
    Path trusted =
        Files.writeString(temp.resolve("ca.crt"), CertifiedKey.toPem(ca.key().certificate()));
    int port = Tools.freePort();
    try (ServerProcess member =
        run(
            hosts,
            mooring(
                "--data-dir=" + temp.resolve("data"),
                "--listen-client-urls=https://127.0.0.1:" + port,
                "--advertise-client-urls=https://kv_1:" + port,
                "--cert-file=" + temp.resolve("server.crt"),
                "--key-file=" + temp.resolve("server.key"),
                "--listen-peer-urls=" + ServerProcess.url(Tools.freePort())))) {
      member.awaitOutput("ready to serve client requests");
      for (String host : List.of("kv_1", "kv_2")) {
        String url = "https://" + host + ":" + port;
        String cacert = "--cacert=" + trusted;
        for (List<String> command :
            List.of(
                mooring("health", url, cacert),
                mooring("snapshot", "save", temp + "/" + host, "--endpoints=" + url, cacert),
                benchCall(url, trusted))) {
          try (ServerProcess process = run(hosts, command)) {
            int status = process.awaitEnd();
            if (host.equals("kv_1")) {
              assertThat(status).as(process.output()).isZero();
            } else {
              assertThat(status).as(process.output()).isNotZero();
              assertThat(process.output()).containsPattern("not (valid )?for kv_2");
            }
          }
        }
      }
    }
  }

  /** Makes one call with the client of {@code mooring bench}, without a benchmark around it. */
  static final class BenchCall {
    public static void main(String[] args) throws IOException {
      try (GrpcConnector connector =
          new GrpcConnector(1, new GrpcConnector.Credentials(Path.of(args[1]), null, null, null))) {
        connector.call(
            Endpoint.parse(args[0]),
            "/etcdserverpb.Maintenance/Status",
            StatusRequest.getDefaultInstance(),
            StatusResponse.parser());
      }
    }
  }

  private static List<String> benchCall(String url, Path trusted) {
    List<String> command = ServerProcess.testClassCommand(BenchCall.class);
    command.addAll(List.of(url, trusted.toString()));
    return command;
  }

  private static List<String> mooring(String... arguments) {
    List<String> command = new ArrayList<>(ServerProcess.javaCommand());
    command.addAll(List.of(arguments));
    return command;
  }

  private static ServerProcess run(Path hosts, List<String> java) {
    List<String> command = new ArrayList<>(java);
    command.add(1, "-Djdk.net.hosts.file=" + hosts);
    command.add(1, "-Dsun.net.inetaddr.ttl=-1"); // a cache that would keep every answer for ever
    return ServerProcess.run(command, Map.of(), 0);
  }
}
