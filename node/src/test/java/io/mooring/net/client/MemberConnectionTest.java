package io.mooring.net.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.etcdserverpb.AuthenticateRequest;
import io.mooring.api.etcdserverpb.AuthenticateResponse;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.config.ConfigException;
import io.mooring.net.http.WireFixture;
import io.mooring.read.ReplyBuffer;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

class MemberConnectionTest {

  private final List<String> logins = new CopyOnWriteArrayList<>();

  /** The same as in etcdctl, with which backup jobs already work. */
  @Test
  void userAndPasswordComeFromFlagsOrTheEnvironment() throws Exception {
    try (WireFixture member =
        new WireFixture(
            (routes, loop) ->
                routes.unary(
                    "/etcdserverpb.Auth/Authenticate",
                    AuthenticateRequest.parser(),
                    (context, request) -> {
                      logins.add(request.getName() + " " + request.getPassword());
                      return Future.succeededFuture(
                          ReplyBuffer.of(AuthenticateResponse.getDefaultInstance()));
                    }))) {
      String endpoint = "127.0.0.1:" + member.port();
      logIn(Map.of("endpoints", endpoint, "user", "root:a:b"), Map.of());
      logIn(Map.of("endpoints", endpoint, "user", "root", "password", "flag"), Map.of());
      logIn(
          Map.of("endpoints", endpoint),
          Map.of("ETCDCTL_USER", "root", "ETCDCTL_PASSWORD", "variable"));
      assertThat(logins).containsExactly("root a:b", "root flag", "root variable");
      assertThatThrownBy(() -> logIn(Map.of("endpoints", endpoint, "user", "root"), Map.of()))
          .isInstanceOf(ConfigException.class)
          .hasMessageContaining("must be name:password, or --password must be set");
    }
  }

  /** Only a failure moves on; otherwise two lists could go round without ever meeting. */
  @Test
  void theNextEndpointIsUsedAfterAFailure() throws Exception {
    try (WireFixture member =
            new WireFixture(
                (routes, loop) ->
                    routes.unary(
                        "/etcdserverpb.KV/Range",
                        RangeRequest.parser(),
                        (context, request) ->
                            Future.succeededFuture(
                                ReplyBuffer.of(RangeResponse.getDefaultInstance()))));
        MemberConnection connection =
            MemberConnection.prepare(
                Map.of("endpoints", "127.0.0.1:1,127.0.0.1:" + member.port()), Map.of())) {
      assertThatThrownBy(connection::newestRevision).isInstanceOf(MemberException.class);
      connection.reconnect();
      assertThat(connection.newestRevision()).isZero();
      connection.reconnect();
      assertThat(connection.newestRevision()).isZero();
    }
  }

  private static void logIn(Map<String, String> flags, Map<String, String> environment) {
    MemberConnection.open(flags, environment).close();
  }
}
