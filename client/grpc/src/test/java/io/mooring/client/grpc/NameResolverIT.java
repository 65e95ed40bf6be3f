package io.mooring.client.grpc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.CallOptions;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.NameResolverProvider;
import io.grpc.NameResolverRegistry;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ServerCalls;
import io.mooring.client.MooringClient;
import io.mooring.client.Registration;
import io.mooring.client.ServiceInstance;
import io.mooring.client.internal.RegistrationObserver;
import io.mooring.testkit.MooringCluster;
import io.mooring.testkit.MooringTest;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@MooringTest
@Timeout(300)
@Tag("gate")
class NameResolverIT {
  private static final MethodDescriptor<String, String> WHO =
      MethodDescriptor.newBuilder(new Text(), new Text())
          .setType(MethodDescriptor.MethodType.UNARY)
          .setFullMethodName("Pay/Who")
          .build();

  private final List<Server> servers = new ArrayList<>();
  private MooringClient mooring;
  private NameResolverProvider provider;
  private ManagedChannel channel;

  @BeforeEach
  void connect(MooringCluster cluster) {
    open(cluster, Duration.ofMinutes(1));
  }

  private void open(MooringCluster cluster, Duration timeout) {
    String endpoint = cluster.clientUrls().get(0).toString();
    mooring = MooringClient.builder().endpoints(endpoint).region("us").timeout(timeout).build();
    provider = MooringNameResolverProvider.create(mooring.registry());
    NameResolverRegistry.getDefaultRegistry().register(provider);
    channel =
        Grpc.newChannelBuilder("mooring:///pay", InsecureChannelCredentials.create())
            .defaultLoadBalancingPolicy("round_robin")
            .build();
  }

  @AfterEach
  void close() {
    channel.shutdownNow();
    servers.forEach(Server::shutdownNow);
    NameResolverRegistry.getDefaultRegistry().deregister(provider);
    mooring.close();
  }

  @Test
  void callsFollowTheInstancesAndOutlastMooring(MooringCluster cluster) throws IOException {
    assertThatThrownBy(this::answers).hasMessageContaining("service pay has no healthy instances");

    Registration first =
        register(ServiceInstance.builder("pay", "grpc://127.0.0.1:" + server("a")));
    register(
        ServiceInstance.builder("pay", "http://127.0.0.1:" + server("not the gRPC endpoint"))
            .endpoint("grpc://localhost:" + server("b")));
    awaitAnswers("a", "b");

    first.close();
    awaitAnswers("b");

    cluster.member(0).pause();
    assertThat(answers()).containsExactly("b");
    cluster.member(0).resume();

    // An idle channel shuts its resolver down, and makes another.
    channel.enterIdle();
    register(ServiceInstance.builder("pay", "http://127.0.0.1:" + server("c")));
    awaitAnswers("b", "c");
  }

  @ParameterizedTest
  @ValueSource(strings = {"round_robin", "pick_first"})
  void aDrainedLastInstanceGetsNoCalls(String policy) throws IOException {
    channel.shutdownNow();
    channel =
        Grpc.newChannelBuilder("mooring:///pay", InsecureChannelCredentials.create())
            .defaultLoadBalancingPolicy(policy)
            .build();
    Registration a = register(ServiceInstance.builder("pay", "grpc://127.0.0.1:" + server("a")));
    awaitAnswers("a");

    a.setStatus(ServiceInstance.Status.DRAINED).join();
    soon()
        .untilAsserted(() ->
            assertThatThrownBy(this::answers)
                .hasMessage("UNAVAILABLE: service pay has no healthy instances"));

    a.setStatus(ServiceInstance.Status.UP).join();
    awaitAnswers("a");
  }

  @Test
  void callsLeaveTheRegionOnlyWhileItHasNoInstance() throws IOException {
    register(
        ServiceInstance.builder("pay", "grpc://127.0.0.1:" + server("far"))
            .metadata("region", "eu"));
    Registration near =
        register(ServiceInstance.builder("pay", "grpc://127.0.0.1:" + server("near")));
    awaitAnswers("near");
    near.setStatus(ServiceInstance.Status.DOWN).join();
    awaitAnswers("far");
    near.setStatus(ServiceInstance.Status.UP).join();
    awaitAnswers("near");
  }

  @Test
  void aChannelCanKeepItsLastInstances() throws IOException {
    channel.shutdownNow();
    NameResolverRegistry.getDefaultRegistry().deregister(provider);
    provider = MooringNameResolverProvider.create(mooring.registry()).keepingLastInstances();
    NameResolverRegistry.getDefaultRegistry().register(provider);
    channel =
        Grpc.newChannelBuilder("mooring:///pay", InsecureChannelCredentials.create())
            .defaultLoadBalancingPolicy("round_robin")
            .build();
    Registration a = register(ServiceInstance.builder("pay", "grpc://127.0.0.1:" + server("a")));
    awaitAnswers("a");

    a.setStatus(ServiceInstance.Status.DRAINED).join();
    soon().during(Duration.ofMillis(200)).until(this::answers, Set.of("a")::equals);
  }

  @Test
  void aChannelReachesANamespaceThatStartsLater() throws IOException {
    channel.shutdownNow();
    channel =
        Grpc.newChannelBuilder(
                "mooring:///ledger.service.pay.ns.mooring", InsecureChannelCredentials.create())
            .build();
    assertThatThrownBy(this::answers).hasMessageContainingAll("UNAVAILABLE", "namespace pay");

    mooring
        .blocking()
        .put("/namespaces/pay/services/ledger/a", "{\"Addr\":\"127.0.0.1:" + server("a") + "\"}");
    awaitAnswers("a");
  }

  @Test
  void aClosedClientFailsTheCall() {
    mooring.close();
    assertThatThrownBy(this::answers)
        .hasMessageContainingAll("cannot resolve service pay", "closed");
  }

  @Test
  void aCallWithoutADeadlineDoesNotWaitForeverForMooring(MooringCluster cluster)
      throws IOException {
    close();
    open(cluster, Duration.ofSeconds(1));
    cluster.member(0).pause();
    assertThatThrownBy(this::answers)
        .hasMessageContaining("UNAVAILABLE: cannot resolve service pay");
    cluster.member(0).resume();
    ServiceInstance.Builder pay = ServiceInstance.builder("pay", "grpc://127.0.0.1:" + server("a"));
    soon().ignoreExceptions().until(() -> register(pay) != null);
    awaitAnswers("a");
  }

  @Test
  void targetsWithoutASchemeStayWithDns() throws IOException {
    channel.shutdownNow();
    channel =
        Grpc.newChannelBuilder("localhost:" + server("direct"), InsecureChannelCredentials.create())
            .build();
    assertThat(answers()).containsExactly("direct");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "mooring://pay",
        "mooring:///",
        "mooring:///a/b",
        "mooring://host/pay",
        "mooring:pay"
      })
  void aMalformedTargetIsRefused(String target) {
    assertThatThrownBy(
            () -> Grpc.newChannelBuilder(target, InsecureChannelCredentials.create()).build())
        .hasMessageContaining("expected mooring:///service");
  }

  @Test
  void callsFollowAStoreWithAnotherHistory(MooringCluster cluster) throws IOException {
    Registration a = register(ServiceInstance.builder("pay", "grpc://127.0.0.1:" + server("a")));
    RegistrationObserver.ALL.forEach(kit -> kit.ownedByApplication(a)); // or the reset closes it
    for (int i = 0; i < 20; i++) {
      mooring.blocking().put("history", "v");
    }
    awaitAnswers("a");

    // After a change of the membership, a reset replaces the store by an empty one.
    mooring.cluster().addLearner(List.of("http://127.0.0.1:" + server("no learner"))).join();
    cluster.reset();
    register(ServiceInstance.builder("pay", "grpc://127.0.0.1:" + server("b")));

    awaitAnswers("a", "b");
  }

  private void awaitAnswers(String... names) {
    soon().ignoreExceptions().until(this::answers, Set.of(names)::equals);
  }

  private Set<String> answers() {
    return Stream.generate(
            () -> ClientCalls.blockingUnaryCall(channel, WHO, CallOptions.DEFAULT, ""))
        .limit(6)
        .collect(Collectors.toSet());
  }

  private Registration register(ServiceInstance.Builder instance) {
    return mooring.registry().register(instance.build()).join();
  }

  private int server(String name) throws IOException {
    ServerCalls.UnaryMethod<String, String> who =
        (request, response) -> {
          response.onNext(name);
          response.onCompleted();
        };
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(
                ServerServiceDefinition.builder("Pay")
                    .addMethod(WHO, ServerCalls.asyncUnaryCall(who))
                    .build())
            .build();
    servers.add(server);
    return server.start().getPort();
  }

  private static final class Text implements MethodDescriptor.Marshaller<String> {
    @Override
    public InputStream stream(String value) {
      return new ByteArrayInputStream(value.getBytes(UTF_8));
    }

    @Override
    public String parse(InputStream stream) {
      try {
        return new String(stream.readAllBytes(), UTF_8);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  private static ConditionFactory soon() {
    return await().atMost(Duration.ofMinutes(1)).pollInterval(Duration.ofMillis(10));
  }
}
