package io.mooring.it.registry;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import io.mooring.testkit.ClusterMember;
import io.mooring.testkit.MooringCluster;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** While users are on, no door reads the body of a caller who has not logged in. */
@Tag("gate")
class LoginBeforeBodyIT {

  /** Announces a body, and returns the first status code: 100 if the member asks for the body. */
  private static String firstStatus(URI door, String line) throws IOException {
    try (Socket socket = new Socket(door.getHost(), door.getPort())) {
      socket.setSoTimeout(60_000);
      String head =
          line
              + " HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
              + "Content-Length: 1000\r\nExpect: 100-continue\r\n\r\n";
      socket.getOutputStream().write(head.getBytes(UTF_8));
      return new String(socket.getInputStream().readNBytes(12), UTF_8).split(" ", 2)[1];
    }
  }

  @Test
  @Covers("G7")
  void theRefusalComesInsteadOfTheRequestForTheBody() throws IOException {
    try (MooringCluster cluster =
        MooringCluster.builder().eureka().consul().user("ann", "secret", "/services/").start()) {
      ClusterMember member = cluster.member(0);
      assertThat(firstStatus(member.eurekaUrl(), "POST /eureka/apps/PAY")).isEqualTo("401");
      assertThat(firstStatus(member.eurekaUrl(), "POST /eureka/peerreplication/batch"))
          .isEqualTo("401");
      assertThat(firstStatus(member.consulUrl(), "PUT /v1/agent/service/register"))
          .isEqualTo("403");
      assertThat(firstStatus(member.consulUrl(), "PUT /v1/kv/key")).isEqualTo("403");
      assertThat(firstStatus(member.clientUrl(), "POST /catalogue/v1/register")).isEqualTo("401");
      assertThat(firstStatus(member.clientUrl(), "POST /console/api/keys/tree")).isEqualTo("400");
    }
  }
}
