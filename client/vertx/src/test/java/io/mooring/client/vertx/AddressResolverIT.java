package io.mooring.client.vertx;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.mooring.client.MooringClient;
import io.mooring.client.Registration;
import io.mooring.client.ServiceInstance;
import io.mooring.client.internal.RegistrationObserver;
import io.mooring.testkit.MooringCluster;
import io.mooring.testkit.MooringTest;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.RequestOptions;
import io.vertx.grpc.client.GrpcClient;
import io.vertx.grpc.common.ServiceName;
import io.vertx.grpc.server.GrpcServer;
import java.io.IOException;
import java.time.Duration;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@MooringTest
@Timeout(300)
@Tag("gate")
class AddressResolverIT {
  private final Vertx vertx = Vertx.vertx();
  private MooringClient mooring;
  private MooringAddressResolver resolver;
  private HttpClient http;

  @BeforeEach
  void connect(MooringCluster cluster) {
    mooring =
        MooringClient.builder()
            .endpoints(cluster.clientUrls().get(0).toString())
            .region("us")
            .timeout(Duration.ofMinutes(1))
            .build();
    resolver = MooringAddressResolver.create(mooring.registry());
    http = vertx.httpClientBuilder().withAddressResolver(resolver).build();
  }

  @AfterEach
  void close() {
    mooring.close();
    vertx.close().await();
  }

  @Test
  void requestsFollowTheInstancesAndOutlastMooring(MooringCluster cluster) {
    assertThatThrownBy(() -> ask().await()).hasMessageContaining("service pay");
    Registration first = register(ServiceInstance.builder("pay", httpServer("a")));
    Registration last = register(ServiceInstance.builder("pay", httpServer("b")));
    soon().ignoreExceptions().until(() -> answers(4), Set.of("a", "b")::equals);

    first.setStatus(ServiceInstance.Status.DRAINED).join();
    soon().until(() -> answers(4), Set.of("b")::equals);

    cluster.member(0).pause();
    http = vertx.httpClientBuilder().withAddressResolver(resolver).build();
    assertThat(answers(2)).containsExactly("b");
    cluster.member(0).resume();

    last.setStatus(ServiceInstance.Status.DRAINED).join();
    soon()
        .untilAsserted(
            () -> assertThatThrownBy(() -> ask().await()).hasMessageContaining("service pay"));
  }

  @Test
  void requestsFollowAStoreWithAnotherHistory(MooringCluster cluster) throws IOException {
    Registration a = register(ServiceInstance.builder("pay", httpServer("a")));
    RegistrationObserver.ALL.forEach(kit -> kit.ownedByApplication(a)); // or the reset closes it
    for (int i = 0; i < 20; i++) {
      mooring.blocking().put("history", "v");
    }
    assertThat(answers(2)).containsExactly("a");

    Nodes.replaceStore(cluster, mooring);
    register(ServiceInstance.builder("pay", httpServer("b")));

    soon().ignoreExceptions().until(() -> answers(4), Set.of("a", "b")::equals);
  }

  @Test
  void requestsLeaveTheRegionOnlyWhileItHasNoInstanceWithTheScheme() {
    String far = httpServer("far");
    register(
        ServiceInstance.builder("pay", far)
            .endpoint(far.replace("http", "admin"))
            .metadata("region", "eu"));
    Registration near = register(ServiceInstance.builder("pay", httpServer("near")));
    assertThat(answers(4)).containsExactly("near");
    RequestOptions admin = new RequestOptions().setServer(MooringAddress.of("pay", "admin"));
    assertThat(
            http.request(admin).compose(it -> it.send().compose(HttpClientResponse::body)).await())
        .hasToString("far");

    near.setStatus(ServiceInstance.Status.DOWN).join();
    soon().until(() -> answers(4), Set.of("far")::equals);
    near.setStatus(ServiceInstance.Status.UP).join();
    soon().until(() -> answers(4), Set.of("near")::equals);

    resolver = MooringAddressResolver.create(mooring.registry().allRegions());
    http = vertx.httpClientBuilder().withAddressResolver(resolver).build();
    assertThat(answers(4)).containsExactlyInAnyOrder("near", "far");
  }

  @Test
  void theWeightedBalancerObeysWeights() {
    register(ServiceInstance.builder("pay", httpServer("light")).id("a").weight(1));
    register(ServiceInstance.builder("pay", httpServer("heavy")).id("b").weight(Integer.MAX_VALUE));
    register(ServiceInstance.builder("pay", httpServer("too")).id("c").weight(Integer.MAX_VALUE));
    http =
        vertx
            .httpClientBuilder()
            .withAddressResolver(resolver)
            .withLoadBalancer(MooringAddressResolver.weighted())
            .build();

    // Any other outcome has a chance of one in 10^8.
    assertThat(answers(32)).containsExactlyInAnyOrder("heavy", "too");
  }

  @Test
  void aGrpcClientTakesTheEndpointOfItsScheme() {
    GrpcServer echo = GrpcServer.server(vertx);
    echo.callHandler(call -> call.handler(message -> call.response().end(message)));
    HttpServer server =
        vertx.createHttpServer().requestHandler(echo).listen(0, "127.0.0.1").await();
    register(ServiceInstance.builder("pay", httpServer("only http")));
    register(
        ServiceInstance.builder("pay", httpServer("both"))
            .endpoint("grpc://127.0.0.1:" + server.actualPort()));

    GrpcClient grpc = GrpcClient.builder(vertx).withAddressResolver(resolver).build();
    for (int i = 0; i < 2; i++) {
      Buffer answer =
          grpc.request(MooringAddress.of("pay", "grpc"))
              .compose(call ->
                  call.serviceName(ServiceName.create("Echo"))
                      .methodName("Echo")
                      .send(Buffer.buffer("hello")))
              .compose(response -> response.last())
              .await();
      assertThat(answer).hasToString("hello");
    }
  }

  @Test
  void requestsReachANamespaceThatStartsLater() {
    String name = "ledger.service.pay.ns.mooring";
    RequestOptions request = new RequestOptions().setServer(MooringAddress.of(name));
    assertThatThrownBy(() -> http.request(request).await()).hasMessageContaining(name);

    mooring
        .blocking()
        .put("/namespaces/pay/services/ledger/a", "{\"endpoints\":[\"" + httpServer("a") + "\"]}");
    soon()
        .ignoreExceptions()
        .until(
            () ->
                http.request(request)
                    .compose(it -> it.send().compose(HttpClientResponse::body))
                    .await(),
            Buffer.buffer("a")::equals);
  }

  @Test
  void aBadNameAndAClosedClientFailTheRequest() {
    RequestOptions bad = new RequestOptions().setServer(MooringAddress.of("a/b"));
    assertThatThrownBy(() -> http.request(bad).await()).hasMessageContaining("a service name");
    mooring.close();
    assertThatThrownBy(() -> ask().await()).hasMessageContaining("closed");
  }

  private Future<Buffer> ask() {
    return http.request(new RequestOptions().setServer(MooringAddress.of("pay")).setURI("/"))
        .compose(request -> request.send().compose(HttpClientResponse::body));
  }

  private Set<String> answers(int requests) {
    return Stream.generate(() -> ask().await().toString())
        .limit(requests)
        .collect(Collectors.toSet());
  }

  private Registration register(ServiceInstance.Builder instance) {
    return mooring.registry().register(instance.build()).join();
  }

  private String httpServer(String answer) {
    HttpServer server =
        vertx.createHttpServer().requestHandler(call -> call.response().end(answer));
    return "http://127.0.0.1:" + server.listen(0, "127.0.0.1").await().actualPort();
  }

  private static ConditionFactory soon() {
    return await().atMost(Duration.ofMinutes(1)).pollInterval(Duration.ofMillis(10));
  }
}
