package com.example;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.mooring.client.MooringClient;
import io.mooring.client.ServiceInstance;
import io.mooring.testkit.MooringExtension;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.loadbalancer.reactive.LoadBalancedExchangeFilterFunction;
import org.springframework.web.reactive.function.client.WebClient;

/** Each test has a stub of its own for the service {@code pay}, and none deregisters it. */
@SpringBootTest(webEnvironment = SpringBootTest.WebEnvironment.RANDOM_PORT)
class StubTest {

  @RegisterExtension static final MooringExtension MOORING = MooringExtension.shared();

  @Autowired MooringClient mooring;
  @Autowired DiscoveryClient discovery;
  @Autowired LoadBalancedExchangeFilterFunction balancer;

  private HttpServer stub;

  @BeforeEach
  void stubPay() throws IOException {
    stub = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    stub.createContext("/", call -> call.sendResponseHeaders(204, -1));
    stub.start();

    int port = stub.getAddress().getPort();
    mooring.blocking().register(ServiceInstance.builder("pay", "http://127.0.0.1:" + port).build());
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> discovery.getInstances("pay").stream().anyMatch(it -> it.getPort() == port));
  }

  @AfterEach
  void stopStub() {
    stub.stop(0);
  }

  @RepeatedTest(2)
  void onlyTheStubOfThisTestAnswersAndTheApplicationStaysRegistered() {
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> mooring.blocking().services().contains("sessions"));
    assertThat(mooring.blocking().instances("pay")).hasSize(1);

    WebClient http = WebClient.builder().filter(balancer).build();
    var answer = http.get().uri("http://pay/").retrieve().toBodilessEntity().block();
    assertThat(answer.getStatusCode().value()).isEqualTo(204);
  }
}
