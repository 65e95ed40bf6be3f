package io.mooring.net.dial;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.etcdserverpb.StatusRequest;
import io.mooring.eventloop.VertxLoop;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpVersion;
import io.vertx.grpc.common.GrpcMessageDecoder;
import io.vertx.grpc.common.GrpcMessageEncoder;
import io.vertx.grpc.common.ServiceMethod;
import io.vertx.grpc.common.ServiceName;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class GrpcConnectionsTest {

  private static final ServiceMethod<StatusRequest, StatusRequest> METHOD =
      ServiceMethod.client(
          ServiceName.create("test", "Test"),
          "Call",
          GrpcMessageEncoder.encoder(),
          GrpcMessageDecoder.decoder(StatusRequest.getDefaultInstance()));

  private final Vertx vertx = Vertx.vertx(VertxLoop.options());
  private final TestHosts hosts = new TestHosts();
  private final HttpServer server =
      await(vertx.createHttpServer().requestHandler(request -> {}).listen(0, "127.0.0.1"));
  private final URI url = URI.create("http://kv_1:" + server.actualPort());

  @AfterEach
  void close() {
    await(vertx.close());
  }

  @Test
  void eachNewConnectionResolvesTheNameAgain() {
    GrpcConnections client = client(Integer.MAX_VALUE);
    hosts.set("kv_1", "127.0.0.1");
    HttpConnection first = connection(client);
    hosts.remove("kv_1");
    assertThat(connection(client)).isSameAs(first);

    await(first.close());
    Awaitility.await()
        .untilAsserted(() ->
            assertThat(
                    await(
                        client
                            .request(url, METHOD)
                            .<Object>map(call -> call)
                            .otherwise(cause -> cause)))
                .isInstanceOf(UnknownHostException.class));
    hosts.set("kv_1", "127.0.0.1");
    assertThat(connection(client)).isNotSameAs(first);
  }

  @Test
  void aConnectionIsReplacedBeforeItsStreamIdsRunOut() {
    GrpcConnections client = client(2);
    hosts.set("kv_1", "127.0.0.1");
    HttpConnection first = connection(client);
    assertThat(connection(client)).isSameAs(first);
    assertThat(connection(client)).isNotSameAs(first);
  }

  private GrpcConnections client(int maxCalls) {
    HttpClientOptions http2 =
        new HttpClientOptions()
            .setProtocolVersion(HttpVersion.HTTP_2)
            .setHttp2ClearTextUpgrade(false);
    Connector connector = new Connector(vertx, new HostResolver(hosts), secure -> http2);
    return new GrpcConnections(vertx, connector, 1 << 10, maxCalls);
  }

  private HttpConnection connection(GrpcConnections client) {
    return await(client.request(url, METHOD)).connection();
  }

  private static <T> T await(Future<T> future) {
    return future.toCompletionStage().toCompletableFuture().orTimeout(20, TimeUnit.SECONDS).join();
  }
}
