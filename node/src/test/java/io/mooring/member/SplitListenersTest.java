package io.mooring.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.etcdserverpb.StatusRequest;
import io.mooring.api.etcdserverpb.StatusResponse;
import io.mooring.testing.RawClient;
import io.mooring.testing.TestNode;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** With {@code --listen-client-http-urls}, gRPC and HTTP have ports of their own. */
@Tag("gate")
class SplitListenersTest {

  private static boolean servesGrpc(int port) {
    try (RawClient client = new RawClient(port)) {
      return client
          .call(
              "etcdserverpb.Maintenance/Status",
              StatusRequest.getDefaultInstance(),
              StatusResponse.getDefaultInstance())
          .ok();
    }
  }

  private static HttpResponse<String> get(int port, String path)
      throws IOException, InterruptedException {
    URI page = URI.create("http://127.0.0.1:" + port + path);
    return HttpClient.newHttpClient()
        .send(HttpRequest.newBuilder(page).build(), BodyHandlers.ofString());
  }

  @Test
  void eachPortServesItsProtocolAlone(@TempDir Path directory) throws Exception {
    try (TestNode node =
        TestNode.start(directory, "memory", "--listen-client-http-urls=http://127.0.0.1:0")) {
      int grpc = node.clientPort(0);
      int http = node.clientPort(1);
      assertThat(servesGrpc(grpc)).isTrue();
      assertThat(get(http, "/health").statusCode()).isEqualTo(200);
      assertThat(get(http, "/debug/vars").body()).contains("\"raftState\":\"StateLeader\"");
      assertThat(servesGrpc(http)).isFalse();
      assertThat(get(grpc, "/health").statusCode()).isEqualTo(415);
    }
  }
}
