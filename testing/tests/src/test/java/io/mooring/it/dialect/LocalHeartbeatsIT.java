package io.mooring.it.dialect;

import static io.mooring.client.BlockingClient.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.mooring.api.testing.Covers;
import io.mooring.client.MooringClient;
import io.mooring.testing.Calls;
import io.mooring.testing.CatalogueClient;
import io.mooring.testing.JsonClient;
import io.mooring.testing.RawClient;
import io.mooring.testing.Users;
import io.mooring.testkit.ClusterMember;
import io.mooring.testkit.MooringCluster;
import io.vertx.core.json.JsonObject;
import java.io.UncheckedIOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.BooleanSupplier;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The process that receives a registration's heartbeat responds to it, in every API and with
 * authentication enabled. A heartbeat is known to be local if it succeeds while all other members
 * are paused. A busy machine can make one time out, so the tests retry those that must succeed.
 */
@Tag("gate")
class LocalHeartbeatsIT {

  private static final int TTL_SECONDS = 100;
  private static final Duration PATIENT = Duration.ofMinutes(1);
  private static final Duration IMPATIENT = Duration.ofMillis(250);

  private static MooringCluster cluster;

  private final List<RawClient> clients = new ArrayList<>();

  enum Role {
    LEADER,
    FOLLOWER,
    READ_REPLICA;

    ClusterMember process() {
      return switch (this) {
        case LEADER -> cluster.leader();
        case FOLLOWER -> cluster.followers().getFirst();
        case READ_REPLICA -> cluster.readReplicas().getFirst();
      };
    }
  }

  /**
   * A heartbeat that uses a new request or stream each time.
   *
   * @param call takes a timeout, and returns the HTTP status or its equivalent
   */
  private record Heartbeat(String name, ClusterMember receiver, ToIntFunction<Duration> call) {

    int send() {
      return call.applyAsInt(PATIENT);
    }

    void sendSuccessfully() {
      assertThat(send()).as(name).isEqualTo(200);
    }

    boolean trySend() {
      try {
        return call.applyAsInt(IMPATIENT) == 200;
      } catch (UncheckedIOException | StatusRuntimeException noResponse) {
        return false;
      }
    }
  }

  @BeforeAll
  static void start() {
    cluster =
        MooringCluster.builder()
            .members(3)
            .readReplicas(1)
            .eureka()
            .consul()
            .user("root", "pw")
            .user("app", "pw")
            .flag("election-timeout", "30000") // no pause causes an election
            .start();
  }

  @AfterEach
  void reset() {
    clients.forEach(RawClient::close);
    cluster.reset();
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @ParameterizedTest
  @EnumSource
  @Covers("L13")
  void heartbeatsNeedNoOtherMemberButStillNeedPermission(Role role) {
    ClusterMember process = role.process();
    List<Heartbeat> heartbeats = registerInEachApi(process);
    heartbeats.forEach(LocalHeartbeatsIT::awaitLocal);

    try (MooringClient root =
        MooringClient.builder()
            .urls(List.of(process.clientUrl()))
            .discoverMembers(false)
            .user("root", "pw")
            .timeout(PATIENT)
            .build()) {
      await(root.auth().revokeRole("app", "app"));
    }

    heartbeats.forEach(each -> assertThat(each.send()).as(each.name).isEqualTo(403));
  }

  @Test
  @Covers({"P20", "L13"})
  void aSessionAndTheCheckThatItDependsOnNeedTheLeader() {
    ClusterMember follower = Role.FOLLOWER.process();
    Heartbeat check = consul(follower);
    awaitLocal(check);

    String id = consulClient(follower).session("{'TTL':'100s','Checks':['service:consul']}");
    Heartbeat session = consulCall(follower, "PUT session/renew/" + id);
    Heartbeat control = eureka(follower);

    // The delegate learns of the session in the background.
    retry(
        "the check's return to the leader",
        () -> {
          Stream.of(session, check, control).forEach(Heartbeat::sendSuccessfully);
          return withOthersPaused(follower, () -> !check.trySend() && control.trySend());
        });
    retry(
        "a local heartbeat after the session's renewal",
        () -> {
          Stream.of(session, control).forEach(Heartbeat::sendSuccessfully);
          return withOthersPaused(
              follower,
              () -> {
                assertThat(session.trySend()).as("renewed without the leader").isFalse();
                return control.trySend();
              });
        });
  }

  @Test
  @Covers({"P18", "G3"})
  void advanceExpiresDelegatedLeasesOnTime() {
    // The leader is paused first, because a later pause would earn its instances a grace period.
    List<Heartbeat> heartbeats = new ArrayList<>();
    heartbeats.add(etcd(Role.FOLLOWER.process()));
    heartbeats.add(etcd(Role.READ_REPLICA.process()));
    heartbeats.forEach(LocalHeartbeatsIT::awaitLocal);
    List<Heartbeat> atLeader = registerInEachApi(cluster.leader());
    atLeader.forEach(LocalHeartbeatsIT::awaitLocal);
    heartbeats.addAll(atLeader);
    heartbeats.forEach(Heartbeat::sendSuccessfully);
    CatalogueClient catalog = new CatalogueClient(http(cluster.leader().clientUrl()));

    cluster.advance(Duration.ofSeconds(TTL_SECONDS - 30)); // real time passes too
    assertThat(catalog.each("instances?status=UP", "id")).hasSameSizeAs(heartbeats);

    cluster.advance(Duration.ofSeconds(30));
    assertThat(catalog.each("instances?status=UP", "id")).isEmpty();
  }

  private static void awaitLocal(Heartbeat heartbeat) {
    retry(
        heartbeat.name + " without other members",
        () -> {
          heartbeat.sendSuccessfully();
          return withOthersPaused(heartbeat.receiver, heartbeat::trySend);
        });
  }

  private static boolean withOthersPaused(ClusterMember process, BooleanSupplier attempt) {
    List<ClusterMember> others =
        cluster.members().stream().filter(member -> !member.equals(process)).toList();
    others.forEach(ClusterMember::pause);
    try {
      return attempt.getAsBoolean();
    } finally {
      others.forEach(ClusterMember::resume);
    }
  }

  /** Leaves time for a report between two attempts. */
  private static void retry(String what, Callable<Boolean> attempt) {
    Awaitility.await(what)
        .atMost(PATIENT)
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(300))
        .until(attempt);
  }

  private List<Heartbeat> registerInEachApi(ClusterMember process) {
    List<Heartbeat> heartbeats =
        List.of(etcd(process), json(process), eureka(process), consul(process));
    heartbeats.forEach(Heartbeat::sendSuccessfully);
    return heartbeats;
  }

  private Heartbeat etcd(ClusterMember process) {
    RawClient anonymous = connect(process, PATIENT);
    String token = Users.logIn(anonymous, "app", "pw");
    RawClient patient = anonymous.as(token);
    RawClient impatient = connect(process, IMPATIENT).as(token);
    long lease = Calls.grant(patient, TTL_SECONDS);
    Calls.put(patient, "/services/pay/" + process.name(), "{\"Addr\":\"h:1\"}", lease).value();
    return new Heartbeat(
        "LeaseKeepAlive",
        process,
        timeout -> keepAlive(timeout.equals(PATIENT) ? patient : impatient, lease));
  }

  private RawClient connect(ClusterMember process, Duration timeout) {
    clients.add(new RawClient(process.clientUrl().getPort(), timeout.toMillis()));
    return clients.getLast();
  }

  private static int keepAlive(RawClient client, long lease) {
    try {
      return client.keepAlive(lease).getTTL() == TTL_SECONDS ? 200 : 404;
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() == Status.Code.PERMISSION_DENIED) {
        return 403;
      }
      throw e;
    }
  }

  private static Heartbeat json(ClusterMember process) {
    JsonClient http = http(process.clientUrl());
    new CatalogueClient(http)
        .call(
            "POST register",
            "{'service':'pay','id':'json','endpoints':['tcp://h:1'],'checks':[{'ttl':'100s'}]}");
    String name = JsonObject.of("service", "pay", "id", "json").encode();
    return httpCall(process, http, "POST /catalogue/v1/renew", name);
  }

  private static Heartbeat eureka(ClusterMember process) {
    JsonClient http = http(process.eurekaUrl());
    JsonObject instance =
        EurekaClient.instance("pay", "eureka")
            .put("leaseInfo", JsonObject.of("durationInSecs", TTL_SECONDS));
    assertThat(new EurekaClient(http).register(instance)).isEqualTo(204);
    return httpCall(process, http, "PUT apps/PAY/eureka", "");
  }

  private static Heartbeat consul(ClusterMember process) {
    consulClient(process)
        .put(
            "agent/service/register",
            "{'Name':'pay','ID':'consul','Check':{'TTL':'100s','Status':'passing'}}");
    return consulCall(process, "PUT agent/check/pass/service:consul");
  }

  private static Heartbeat consulCall(ClusterMember process, String line) {
    return httpCall(process, consulClient(process).http(), line, "");
  }

  private static ConsulClient consulClient(ClusterMember process) {
    return ConsulClient.of(process).as("app:pw");
  }

  private static Heartbeat httpCall(
      ClusterMember process, JsonClient http, String line, String body) {
    return new Heartbeat(
        line, process, timeout -> http.withTimeout(timeout).send(line, body).statusCode());
  }

  private static JsonClient http(URI url) {
    return new JsonClient(url)
        .with("Authorization", "Basic " + JsonClient.base64("app:pw"))
        .with("Content-Type", "application/json");
  }
}
