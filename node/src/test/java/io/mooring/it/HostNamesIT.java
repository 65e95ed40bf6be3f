package io.mooring.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.tls.CertificateAuthority.Use;
import io.mooring.tls.TestAuthority;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SNIServerName;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.StandardConstants;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Host names in a real process, whose JVM resolves them from a file of the test alone. */
class HostNamesIT {

  @TempDir Path temp;

  @Test
  void aMemberWaitsForItsNameAndIsReachedByItWithTls() throws IOException {
    Path hosts = Files.writeString(temp.resolve("hosts"), "127.0.0.9 stack_kv.1\n");
    TestAuthority ca = new TestAuthority(temp, "clients");
    ca.write("server", ca.issue("server", Use.SERVER));
    int clientPort = Tools.freePort();
    int peerPort = Tools.freePort();
    List<String> command = new ArrayList<>(ServerProcess.javaCommand());
    command.add(1, "-Djdk.net.hosts.file=" + hosts);
    command.add(1, "-Dsun.net.inetaddr.ttl=-1"); // a cache that would keep every answer for ever
    command.addAll(
        List.of(
            "--data-dir=" + temp.resolve("data"),
            "--listen-client-urls=https://127.0.0.1:" + clientPort,
            "--advertise-client-urls=https://stack_kv.1:" + clientPort,
            "--cert-file=" + temp.resolve("server.crt"),
            "--key-file=" + temp.resolve("server.key"),
            "--listen-peer-urls=" + ServerProcess.url(peerPort),
            "--initial-advertise-peer-urls=http://late.test:" + peerPort,
            "--initial-cluster=default=http://stack_kv.1:" + peerPort));
    try (ServerProcess member = ServerProcess.run(command, Map.of(), clientPort)) {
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
}
