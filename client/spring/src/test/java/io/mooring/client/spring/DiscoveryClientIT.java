package io.mooring.client.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.client.Delete;
import io.mooring.client.MooringClient;
import io.mooring.client.Put;
import io.mooring.client.Registration;
import io.mooring.client.ServiceInstance;
import io.mooring.client.ServiceInstance.Status;
import io.mooring.client.Txn;
import io.mooring.testkit.MooringCluster;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.discovery.ReactiveDiscoveryClient;
import org.springframework.cloud.client.discovery.event.HeartbeatEvent;
import org.springframework.cloud.client.loadbalancer.LoadBalancerClient;
import org.springframework.context.ConfigurableApplicationContext;

/** What Spring Cloud's load balancer and gateway expect of a discovery client. */
@Tag("gate")
class DiscoveryClientIT extends StarterFixture {
  @Test
  void aListenerOfHeartbeatsLearnsEveryChange() {
    AtomicReference<List<String>> routes = new AtomicReference<>();
    List<Object> values = new CopyOnWriteArrayList<>();
    ConfigurableApplicationContext context = run(application());
    DiscoveryClient discovery = context.getBean(DiscoveryClient.class);
    context.addApplicationListener(event -> {
      if (event instanceof HeartbeatEvent heartbeat) {
        values.add(heartbeat.getValue());
        routes.set(
            discovery.getServices().stream()
                .map(name -> name + "=" + discovery.getInstances(name).size())
                .toList());
      }
    });
    assertThat(discovery.getServices()).isEmpty();
    mooring.blocking().put("/services/no-instance", "");

    Registration first =
        register(ServiceInstance.builder("pay", "http://a:1").status(Status.STARTING));
    soon().until(routes::get, List.of("pay=0")::equals);
    first.setStatus(Status.UP).join();
    soon().until(routes::get, List.of("pay=1")::equals);
    Registration second = register(ServiceInstance.builder("pay", "http://b:1"));
    soon().until(routes::get, List.of("pay=2")::equals);
    first.close();
    second.close();
    soon().until(routes::get, List.of()::equals);
    assertThat(values).doesNotHaveDuplicates();
  }

  @Test
  void aServiceStaysListedWhileItsOnlyInstanceChangesItsStatus() {
    Registration pay = register(ServiceInstance.builder("pay", "http://a:1"));
    DiscoveryClient discovery = run(application()).getBean(DiscoveryClient.class);
    for (int i = 0; i < 100; i++) {
      CompletableFuture<?> change = pay.setStatus(i % 2 == 0 ? Status.DOWN : Status.UP);
      do {
        assertThat(discovery.getServices()).containsExactly("pay");
      } while (!change.isDone());
    }
    pay.close();
    soon().until(discovery::getServices, List::isEmpty);
  }

  @Test
  void aServiceThatDisappearsIsConfirmedWithoutReadingTheOthers() throws IOException {
    for (int batch = 0; batch < 10; batch++) {
      String prefix = "/services/large/" + batch + "-";
      Put[] puts =
          IntStream.range(0, 100).mapToObj(i -> Put.of(prefix + i, "")).toArray(Put[]::new);
      mooring.blocking().execute(Txn.of(puts));
    }
    List.of("a", "pay", "pay-eu", "shop")
        .forEach(name -> mooring.blocking().put("/services/" + name + "/1", ""));
    try (ServiceNames names = new ServiceNames(mooring, () -> {})) {
      assertThat(names.get().join()).containsExactly("a", "large", "pay", "pay-eu", "shop");
      double sentBefore = sentBytes();

      mooring.blocking().delete("/services/a/1");
      soon().until(() -> names.get().join(), Set.of("large", "pay", "pay-eu", "shop")::equals);
      mooring
          .blocking()
          .execute(Txn.of(Delete.key("/services/pay-eu/1"), Delete.key("/services/shop/1")));
      soon().until(() -> names.get().join(), Set.of("large", "pay")::equals);

      assertThat(sentBytes() - sentBefore).isBetween(1.0, 5_000.0);
    }
  }

  private double sentBytes() throws IOException {
    String metric = "etcd_network_client_grpc_sent_bytes_total ";
    try (InputStream page = URI.create(endpoint).resolve("/metrics").toURL().openStream()) {
      return new String(page.readAllBytes(), UTF_8)
          .lines()
          .filter(line -> line.startsWith(metric))
          .mapToDouble(line -> Double.parseDouble(line.substring(metric.length())))
          .sum();
    }
  }

  @Test
  void theCaseOfANameCountsOnlyBetweenServicesThatExist() {
    register(ServiceInstance.builder("pay", "http://lower:1"));
    register(ServiceInstance.builder("Stock", "http://mixed:1"));
    ConfigurableApplicationContext context = run(application());
    DiscoveryClient discovery = context.getBean(DiscoveryClient.class);
    LoadBalancerClient balancer = context.getBean(LoadBalancerClient.class);

    assertThat(balancer.choose("PAY").getHost()).isEqualTo("lower");
    assertThat(balancer.choose("stock").getHost()).isEqualTo("mixed");

    Registration upper = register(ServiceInstance.builder("PAY", "http://upper:1"));
    soon().until(() -> balancer.choose("PAY").getHost(), "upper"::equals);
    assertThat(balancer.choose("pay").getHost()).isEqualTo("lower");
    upper.setStatus(Status.DOWN).join();
    soon().until(() -> discovery.getInstances("PAY"), List::isEmpty);
  }

  @Test
  void aQualifiedNameReachesAnotherNamespaceButIsNotListed() {
    String name = "ledger.service.pay.ns.mooring";
    register(ServiceInstance.builder("ledger", "http://ours:1"));
    mooring.blocking().put("/services/" + name + "/a", "{\"Addr\":\"impostor:1\"}");
    ConfigurableApplicationContext context = run(application());
    DiscoveryClient discovery = context.getBean(DiscoveryClient.class);
    LoadBalancerClient balancer = context.getBean(LoadBalancerClient.class);
    assertThatThrownBy(() -> discovery.getInstances(name)).hasMessageContaining("namespace pay");

    mooring.blocking().put("/namespaces/pay/services/ledger/a", "{\"Addr\":\"theirs:1\"}");
    soon().ignoreExceptions().until(() -> discovery.getInstances(name).size() == 1);
    assertThat(balancer.choose(name).getHost()).isEqualTo("theirs");
    assertThat(balancer.choose(name).getServiceId()).isEqualTo(name);
    assertThat(discovery.getInstances("LEDGER.service.PAY.ns.mooring"))
        .isEqualTo(discovery.getInstances(name));
    assertThat(balancer.choose("ledger").getHost()).isEqualTo("ours");
    assertThat(discovery.getServices()).containsExactly("ledger");
  }

  @Test
  void anInstanceThatRefusesConnectionsIsLeftOutUnlessAllDo() {
    register(ServiceInstance.builder("pay", "http://a:1"));
    register(ServiceInstance.builder("pay", "http://b:1"));
    LoadBalancerClient balancer =
        run(application("mooring.ejection-time=1h")).getBean(LoadBalancerClient.class);

    fail(balancer, new IOException("a fault of this request"));
    assertThat(chosen(balancer)).hasSize(2);
    String refused = fail(balancer, new IOException(new ConnectException()));
    assertThat(chosen(balancer)).hasSize(1).doesNotContain(refused);
    fail(balancer, new ConnectException());
    assertThat(chosen(balancer)).hasSize(2);
  }

  @Test
  void callsStayInTheRegionUntilItsLastInstanceIsEjectedOrDown() {
    register(ServiceInstance.builder("pay", "http://far:1").metadata("region", "eu").zone("a"));
    ServiceInstance.Builder near = ServiceInstance.builder("pay", "http://near:1").zone("b");
    Registration local = register(near.metadata("region", "us"));
    ConfigurableApplicationContext context =
        run(
            shop()
                .properties(
                    "mooring.region=us",
                    "mooring.ejection-time=1h",
                    "spring.cloud.loadbalancer.configurations=zone-preference",
                    "spring.cloud.loadbalancer.zone=a"));
    LoadBalancerClient balancer = context.getBean(LoadBalancerClient.class);
    awaitStatuses(Status.UP);
    assertThat(mooring.blocking().instances("shop"))
        .map(ServiceInstance::region)
        .containsOnly("us");
    assertThat(chosen(balancer)).containsExactly("http://near:1");
    assertThat(context.getBean(ReactiveDiscoveryClient.class).getInstances("pay").toIterable())
        .map(instance -> instance.getHost())
        .containsExactly("near");

    fail(balancer, new ConnectException());
    assertThat(chosen(balancer)).containsExactly("http://far:1");
    local.update(near.version("2").build()).join(); // any change ends the ejection
    soon().until(() -> chosen(balancer), Set.of("http://near:1")::equals);
    local.setStatus(Status.DOWN).join();
    soon().until(() -> chosen(balancer), Set.of("http://far:1")::equals);
  }

  @Test
  void anApplicationCanAskForAllRegions() {
    register(ServiceInstance.builder("pay", "http://far:1").metadata("region", "eu"));
    register(ServiceInstance.builder("pay", "http://near:1").metadata("region", "us"));
    ConfigurableApplicationContext context =
        run(application("mooring.region=us", "mooring.all-regions=true"));
    assertThat(chosen(context.getBean(LoadBalancerClient.class))).hasSize(2);
  }

  @Test
  void servicesAreListedWithoutALeader() {
    try (MooringCluster cluster = MooringCluster.builder().readReplicas(1).start();
        MooringClient client =
            MooringClient.builder()
                .endpoints(cluster.readReplicas().getFirst().clientUrl().toString())
                .timeout(Duration.ofMinutes(1))
                .build();
        ServiceNames names = new ServiceNames(client, () -> {})) {
      client.blocking().put("/services/pay/1", "");
      client.blocking().get("/services/pay/1"); // waits until the replica has the key
      cluster.partition(cluster.readReplicas().getFirst());
      assertThat(names.get().join()).containsExactly("pay");
    }
  }

  @Test
  void aConnectTimeoutEjectsAnInstanceButAReadTimeoutDoesNot() throws IOException {
    List<IOException> connectFailures =
        List.of(
            socketConnectFailure(), // HttpURLConnection and OkHttp
            new SocketTimeoutException("Connect to http://a:1 failed: 300 MILLISECONDS"), // Apache
            new SocketTimeoutException("Connect Timeout"), // Jetty
            new UnknownHostException("a"));
    for (int i = 0; i <= connectFailures.size(); i++) {
      register(ServiceInstance.builder("pay", "http://a:" + (i + 1)));
    }
    LoadBalancerClient balancer =
        run(application("mooring.ejection-time=1h")).getBean(LoadBalancerClient.class);

    for (String readTimeout :
        Arrays.asList("Read timed out", "timeout", "300 MILLISECONDS", null)) {
      fail(balancer, new SocketTimeoutException(readTimeout));
    }
    List<String> ejected = connectFailures.stream().map(it -> fail(balancer, it)).toList();

    assertThat(ejected).doesNotHaveDuplicates();
    assertThat(chosen(balancer)).hasSize(1).doesNotContainAnyElementsOf(ejected);
  }

  /**
   * Connects to a listener until its backlog is full. It then ignores clients, like a dead host.
   */
  private static IOException socketConnectFailure() throws IOException {
    try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      while (true) {
        try (Socket socket = new Socket()) {
          socket.connect(listener.getLocalSocketAddress(), 100);
        } catch (IOException e) {
          return e;
        }
      }
    }
  }

  @Test
  void anEjectedInstanceReturns() {
    register(ServiceInstance.builder("pay", "http://a:1"));
    register(ServiceInstance.builder("pay", "http://b:1"));
    LoadBalancerClient balancer =
        run(application("mooring.ejection-time=100ms")).getBean(LoadBalancerClient.class);

    String refused = fail(balancer, new ConnectException());
    soon().until(() -> chosen(balancer).contains(refused));
  }

  /** Makes one call fail, and returns the URL of its instance. */
  private static String fail(LoadBalancerClient balancer, IOException failure) {
    AtomicReference<String> called = new AtomicReference<>();
    assertThatThrownBy(() ->
            balancer.execute(
                "pay",
                instance -> {
                  called.set(instance.getUri().toString());
                  throw failure;
                }))
        .isSameAs(failure);
    return called.get();
  }
}
