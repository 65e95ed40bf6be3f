package io.mooring.it.capacity;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.stub.StreamObserver;
import io.mooring.api.etcdserverpb.LeaseKeepAliveRequest;
import io.mooring.api.etcdserverpb.LeaseKeepAliveResponse;
import io.mooring.api.testing.Covers;
import io.mooring.client.ClientBuilder;
import io.mooring.client.Codec;
import io.mooring.client.Hold;
import io.mooring.client.MooringClient;
import io.mooring.client.PrefixCache;
import io.mooring.it.ServerProcess;
import io.mooring.testing.Calls;
import io.mooring.testing.JsonClient;
import io.mooring.testing.MetricsPage;
import io.mooring.testing.RawClient;
import io.mooring.testing.Tools;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Each {@link Offender} on one host and on several, beside bystanders on a member with a small
 * heap. No bystander loses anything, and a host that holds little is always served. A host that has
 * used up a share together with the offender is refused more of that kind, until the offender is
 * gone.
 */
@Covers({"O24", "G9"})
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs several addresses on loopback")
class BystandersIT {

  private static final int HEAP_MIB = 64;

  private static final String HOME = "127.0.0.1";

  /** What the offender has in common with the bystanders. */
  enum Place {
    OTHER_ADDRESS,
    SAME_ADDRESS,
    SAME_USER
  }

  @TempDir Path temp;

  private final int consulPort = Tools.freePort();

  static List<Arguments> table() {
    List<Arguments> cases = new ArrayList<>();
    for (Offender offender : Offender.values()) {
      for (Place place : Place.values()) {
        // The writers would fill a store on the heap, which is no offence against capacity.
        List<String> engines =
            offender.reason.isEmpty()
                ? List.of("lmdb", "rocksdb")
                : List.of("lmdb", "rocksdb", "memory");
        String engine = engines.get((offender.ordinal() + place.ordinal()) % engines.size());
        cases.add(Arguments.of(offender, 1, place, engine));
        cases.add(Arguments.of(offender, 3, place, engine));
      }
    }
    return cases;
  }

  @Test
  @Tag("gate")
  void replicasThatLeakWatchersLockOutNoOtherHostOfTheirUser() throws Exception {
    noBystanderLosesAnything(Offender.LEAKS_WATCHERS, 3, Place.SAME_USER, "rocksdb");
  }

  @Test
  @Tag("gate")
  void aNeighbourThatLeaksConnectionsTakesNothing() throws Exception {
    noBystanderLosesAnything(Offender.LEAKS_CONNECTIONS, 1, Place.SAME_ADDRESS, "lmdb");
  }

  @Tag("capacity")
  @ParameterizedTest(name = "{0} on {1} hosts, {2}, {3}")
  @MethodSource("table")
  void noBystanderLosesAnything(Offender offender, int hosts, Place place, String engine)
      throws Exception {
    try (ServerProcess member =
        Stores.start(
            temp,
            engine,
            HEAP_MIB,
            "--unsafe-no-fsync",
            "--bcrypt-cost=4",
            "--listen-consul=" + HOME + ":" + consulPort)) {
      int port = member.clientPort();
      String token = place == Place.SAME_USER ? enableUsers(port) : null;
      String first = place == Place.SAME_ADDRESS ? HOME : "127.0.0.2";
      List<String> addresses = List.of(first, "127.0.0.3", "127.0.0.4").subList(0, hosts);
      try (Host home = new Host(HOME, port, token);
          LockHolder lockHolder = new LockHolder(port, token != null)) {
        RenewingInstance instance = new RenewingInstance(home.client());
        // Beside a writer, they take more than a member could promise to clients of a large store.
        int watchers = offender.reason.isEmpty() ? 28_000 : 10_000;
        Watchers largeWatcher = new Watchers(home.client());
        assertThat(largeWatcher.create(watchers)).isEqualTo(watchers);
        RawClient occasional = home.client();
        Calls.put(occasional, "/document", "x".repeat(100_000)).value();

        List<Host> offending =
            addresses.stream().map(address -> new Host(address, port, token)).toList();
        try (Host small = new Host("127.0.0.9", port, token)) {
          FutureTask<Offender> offence =
              new FutureTask<>(() -> {
                offender.offend(offending, consulPort);
                return offender;
              });
          new Thread(offence, "offender").start();
          Stores.await()
              .pollInterval(Duration.ofMillis(50))
              .until(() -> {
                boolean done = offence.isDone();
                register(occasional);
                instance.renew();
                return done;
              });
          offence.get();

          assertSmallHostIsServed(small);
          assertServedWithinItsShares(home, occasional, offender, hosts, place);
          lockHolder.assertUnharmed(occasional);
          instance.assertUnharmed(occasional);
          assertUnharmed(largeWatcher, watchers, occasional);
        } finally {
          for (Host host : offending) {
            host.close();
          }
        }
        Stores.await().until(home::connect);
        Stores.await().until(() -> new Watchers(occasional).create(100) == 100);
      }
      if (!offender.reason.isEmpty()) {
        assertRefusalIsShown(member, offender.reason, "(" + String.join("|", addresses) + ")");
      }
    }
  }

  private static String enableUsers(int port) {
    JsonClient json = new JsonClient(port);
    JsonObject login = JsonObject.of("name", Host.USER, "password", Host.PASSWORD);
    json.rpc("auth/role/add", JsonObject.of("name", "root"));
    json.rpc("auth/user/add", login);
    json.rpc("auth/user/grant", JsonObject.of("user", Host.USER, "role", "root"));
    json.rpc("auth/enable", "{}");
    return json.rpc("auth/authenticate", login).getString("token");
  }

  /** Fails at the first refusal: this client repeats nothing. */
  private static long register(RawClient client) {
    long lease = Calls.grant(client, 600);
    Calls.put(client, "/instances/" + lease, "up", lease).value();
    return lease;
  }

  private void assertSmallHostIsServed(Host small) throws IOException {
    RawClient client = small.client();
    register(client);
    assertThat(Calls.get(client, "/document")).hasSize(100_000);
    assertThat(new Watchers(client).create(50)).isEqualTo(50);
    assertThat(small.canWait(consulPort, Offender.NAMESPACE)).isTrue();
  }

  private void assertServedWithinItsShares(
      Host home, RawClient connected, Offender offender, int hosts, Place place)
      throws IOException {
    assertThat(Calls.get(connected, "/document")).hasSize(100_000);
    if (offender == Offender.LEAKS_WATCHERS && hosts > 1 && place != Place.OTHER_ADDRESS) {
      // Together with the large watcher, the replicas have the share of their address or user.
      assertThat(new Watchers(connected).create(2_000)).isLessThan(2_000);
    } else {
      assertThat(new Watchers(connected).create(100)).isEqualTo(100);
    }
    if (offender == Offender.LEAKS_CONNECTIONS && place == Place.SAME_ADDRESS) {
      // A new connection shows nothing but its address.
      for (int served = 0; home.connect(); served++) {
        assertThat(served).isLessThan(100);
      }
    } else {
      register(home.client());
      Socket query = home.query(consulPort, "shop");
      JsonClient consul = new JsonClient(consulPort);
      (home.token() == null
              ? consul
              : consul.with("X-Consul-Token", Host.USER + ":" + Host.PASSWORD))
          .send("PUT /v1/kv/flag?ns=shop", "on");
      assertThat(Host.status(query)).isEqualTo("200");
    }
  }

  private static void assertUnharmed(Watchers stream, int watchers, RawClient writer) {
    Calls.put(writer, Watchers.key(0), "first").value();
    Calls.put(writer, Watchers.key(watchers - 1), "last").value();
    Stores.await()
        .until(
            () -> stream.events.get() == 2 || stream.cancelled.get() > 0 || stream.failure != null);
    assertThat(stream.cancelled).hasValue(0);
    assertThat(stream.failure).isNull();
  }

  private static void assertRefusalIsShown(
      ServerProcess member, String reason, String addressPattern) {
    String line = "\\(" + reason + "\\): .* came from .*" + addressPattern;
    Stores.await().untilAsserted(() -> assertThat(member.output()).containsPattern(line));
    Stores.await()
        .ignoreExceptions() // until the member has seen that the offender's connections are closed
        .untilAsserted(() -> {
          MetricsPage page = MetricsPage.of(member.clientPort());
          assertThat(page.value("mooring_refusals_total{reason=\"" + reason + "\"}")).isPositive();
          assertThat(MetricsPage.get(member.clientPort(), "/metrics"))
              .containsPattern("mooring_refused_client.*address=\"" + addressPattern + "\"");
        });
  }

  /** An application of the Java client, with a lock and a cache of its settings. */
  private static final class LockHolder implements AutoCloseable {
    private final MooringClient client;
    private final PrefixCache<String> settings;
    private final Hold hold;

    LockHolder(int port, boolean withUser) {
      ClientBuilder builder =
          MooringClient.builder()
              .endpoints(ServerProcess.url(port))
              .sessionTtl(Duration.ofSeconds(60));
      client = (withUser ? builder.user(Host.USER, Host.PASSWORD) : builder).build();
      settings = client.blocking().cache("/settings/", Codec.STRING);
      hold = client.blocking().acquire(client.lock("/locks/account"));
    }

    void assertUnharmed(RawClient other) {
      Calls.put(other, "/settings/colour", "blue").value();
      Stores.await().until(() -> settings.get("/settings/colour").equals(Optional.of("blue")));
      assertThat(hold.isHeld()).isTrue();
      assertThat(Calls.get(other, hold.key())).isNotNull();
    }

    @Override
    public void close() {
      client.close();
    }
  }

  /** An instance that renews its lease on one stream, and would not open another. */
  private static final class RenewingInstance implements StreamObserver<LeaseKeepAliveResponse> {
    private final long lease;
    private final StreamObserver<LeaseKeepAliveRequest> renewals;
    private final AtomicInteger unanswered = new AtomicInteger();
    private volatile @Nullable Throwable failure;

    RenewingInstance(RawClient client) {
      lease = register(client);
      renewals =
          client.stream(
              "etcdserverpb.Lease/LeaseKeepAlive",
              LeaseKeepAliveRequest.getDefaultInstance(),
              LeaseKeepAliveResponse.getDefaultInstance(),
              this);
    }

    void renew() {
      unanswered.incrementAndGet();
      renewals.onNext(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
    }

    void assertUnharmed(RawClient other) {
      renew();
      Stores.await().until(() -> unanswered.get() == 0 || failure != null);
      assertThat(failure).isNull();
      assertThat(Calls.get(other, "/instances/" + lease)).isEqualTo("up");
    }

    @Override
    public void onNext(LeaseKeepAliveResponse answer) {
      unanswered.decrementAndGet();
    }

    @Override
    public void onError(Throwable cause) {
      failure = cause;
    }

    @Override
    public void onCompleted() {
      failure = new IllegalStateException("the member has ended the stream");
    }
  }
}
