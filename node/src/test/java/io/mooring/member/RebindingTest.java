package io.mooring.member;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.MooringMember;
import io.mooring.api.testing.Covers;
import io.mooring.testing.Tools;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Every kind of listener rejects a browser that uses an unknown host name. */
@Tag("gate")
class RebindingTest {

  private static final String BROWSER = "User-Agent: Mozilla/5.0\r\nAccept-Language: en";

  @Test
  @Covers("X16")
  void noPortServesAnUnknownNameToABrowser() throws IOException {
    int metrics = Tools.freePort();
    int peer = Tools.freePort();
    int client = Tools.freePort();
    MooringMember member =
        MooringMember.builder()
            .engine("memory")
            .set("listen-client-urls", "http://127.0.0.1:" + client)
            .set("advertise-client-urls", "http://advertised.example:" + client)
            .set("listen-metrics-urls", "http://127.0.0.1:" + metrics)
            .set("listen-peer-urls", "http://127.0.0.1:" + peer)
            .set("browser-hosts", "listed.example")
            .start();
    try (member) {
      for (int port : List.of(client, metrics, peer)) {
        assertThat(status(port, "page.example", BROWSER)).isEqualTo("421");
        assertThat(status(port, "page.example", "User-Agent: curl")).isNotEqualTo("421");
        assertThat(status(port, "localhost", BROWSER)).isNotEqualTo("421");
      }
      for (int port : List.of(client, metrics)) {
        assertThat(status(port, "advertised.example", BROWSER)).isEqualTo("200");
        assertThat(status(port, "listed.example", BROWSER)).isEqualTo("200");
      }
    }
  }

  private static String status(int port, String host, String header) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout(20_000);
      String request = "GET /livez HTTP/1.1\r\nHost: %s\r\n%s\r\n\r\n".formatted(host, header);
      socket.getOutputStream().write(request.getBytes(US_ASCII));
      byte[] start = socket.getInputStream().readNBytes("HTTP/1.1 200".length());
      return new String(start, US_ASCII).substring("HTTP/1.1 ".length());
    }
  }
}
