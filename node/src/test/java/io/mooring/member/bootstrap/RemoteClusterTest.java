package io.mooring.member.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.etcdserverpb.AuthenticateRequest;
import io.mooring.api.etcdserverpb.AuthenticateResponse;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.config.ConfigException;
import io.mooring.net.grpc.GrpcRoutes;
import io.mooring.net.http.WireFixture;
import io.mooring.read.ReplyBuffer;
import io.mooring.testing.Tools;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

class RemoteClusterTest {

  private final List<String> logins = new CopyOnWriteArrayList<>();

  /** As in etcdctl, with which backup jobs already work. */
  @Test
  void userAndPasswordAreOneOptionOrTwo() throws Exception {
    try (WireFixture member =
        new WireFixture((routes, loop) ->
            answerRanges(routes)
                .unary(
                    "/etcdserverpb.Auth/Authenticate",
                    AuthenticateRequest.parser(),
                    (context, request) -> {
                      logins.add(request.getName() + " " + request.getPassword());
                      return Future.succeededFuture(
                          ReplyBuffer.of(AuthenticateResponse.getDefaultInstance()));
                    }))) {
      String endpoint = "127.0.0.1:" + member.port();
      read(Map.of("endpoints", endpoint, "user", "root:a:b"));
      read(Map.of("endpoints", endpoint, "user", "root", "password", "flag"));
      assertThat(logins).containsExactly("root a:b", "root flag");
      assertThatThrownBy(() -> read(Map.of("endpoints", endpoint, "user", "root")))
          .isInstanceOf(ConfigException.class)
          .hasMessageContaining("must be name:password, or --password must be set");
    }
  }

  @Test
  void theNextEndpointIsUsedAndAllAreNamedWhenNoneAnswers() throws Exception {
    String dead = "127.0.0.1:" + Tools.freePort();
    try (WireFixture member = new WireFixture((routes, loop) -> answerRanges(routes))) {
      read(Map.of("endpoints", dead + ",http://ann:secret@127.0.0.1:" + member.port() + "/"));
    }
    String other = "127.0.0.1:" + Tools.freePort();
    assertThatThrownBy(() -> read(Map.of("endpoints", dead + ",ann:secret@" + other)))
        .isInstanceOf(RemoteCluster.UnavailableException.class)
        .hasMessageContainingAll(dead + ": connection refused", other + ": connection refused")
        .hasMessageNotContaining("secret");
  }

  @Test
  void aRefusalAtTheDefaultEndpointSaysWhatToDo() {
    Duration limit = Duration.ofSeconds(30);
    try (RemoteCluster dead =
            new RemoteCluster(Map.of("endpoints", "127.0.0.1:" + Tools.freePort()), limit);
        RemoteCluster unnamed = new RemoteCluster(Map.of(), limit)) {
      assertThatThrownBy(() -> unnamed.await(dead.client().get("k")))
          .hasMessageContainingAll("connection refused", "start a member", "--endpoints");
    }
  }

  private static GrpcRoutes answerRanges(GrpcRoutes routes) {
    return routes.unary(
        "/etcdserverpb.KV/Range",
        RangeRequest.parser(),
        (context, request) ->
            Future.succeededFuture(ReplyBuffer.of(RangeResponse.getDefaultInstance())));
  }

  private static void read(Map<String, String> options) {
    try (RemoteCluster cluster = new RemoteCluster(options, Duration.ofSeconds(30))) {
      assertThat(cluster.await(cluster.client().get("key"))).isEmpty();
    }
  }
}
