package io.mooring.member;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static io.mooring.testing.Calls.get;
import static io.mooring.testing.Calls.grant;
import static io.mooring.testing.Calls.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.StatusRuntimeException;
import io.mooring.api.etcdserverpb.LeaseRevokeRequest;
import io.mooring.api.etcdserverpb.LeaseRevokeResponse;
import io.mooring.api.testing.Covers;
import io.mooring.api.v3lockpb.LockRequest;
import io.mooring.api.v3lockpb.LockResponse;
import io.mooring.member.control.ControlledMember;
import io.mooring.testing.MetricsPage;
import io.mooring.testing.RawClient;
import io.mooring.testing.TestCluster;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Which leases a follower renews itself, and when they expire if it fails. A renewal is known to be
 * local if it succeeds while the leader is paused or unreachable. A busy machine can make a local
 * renewal time out, so the tests retry those that must succeed.
 */
@Tag("gate")
class LeaseDelegationTest {

  private static final long TTL_SECONDS = 100;
  private static final Duration TTL = Duration.ofSeconds(TTL_SECONDS);

  /** The longest time for which a delegate renews leases without contacting the leader. */
  private static final Duration WINDOW = Duration.ofSeconds(1);

  /** More real time than passes between two steps of a test. */
  private static final Duration MARGIN = Duration.ofSeconds(30);

  private TestCluster cluster;
  private ControlledMember leader;
  private ControlledMember follower;
  private RawClient client;
  private RawClient impatient;

  @BeforeEach
  void start() {
    cluster =
        TestCluster.of(3, Map.of("election-timeout", "30000", "instance-expiry-guard", "false"));
    leader = cluster.leader();
    follower = cluster.besides(leader).getFirst();
    client = cluster.client(follower);
    impatient = new RawClient(follower.clientUrls().getFirst().getPort(), 250);
  }

  @AfterEach
  void stop() {
    impatient.close();
    cluster.close();
  }

  @Test
  @Covers({"P20", "L13"})
  void onlyLeasesThatHoldNothingButARegistrationAreDelegated() {
    long empty = grant(client, TTL_SECONDS);
    long lock = grant(client, TTL_SECONDS);
    lock(client, lock);
    long shared = register(TTL_SECONDS);
    put(client, "/config/owner", "pay", shared).value();
    long checkpointed = register(120);

    for (long lease : new long[] {empty, lock, shared, checkpointed}) {
      assertNeedsLeader(lease);
    }
  }

  @Test
  @Covers({"P20", "L13"})
  void aLeaseThatGainsALockReturnsToTheLeader() {
    long lease = register(TTL_SECONDS);
    awaitDelegation(lease);

    lock(cluster.client(leader), lease);
    get(client, "any"); // waits until the follower has applied the lock

    assertNeedsLeader(lease);
  }

  @Test
  @Covers({"P20", "L13", "L14"})
  void aRevocationIsSeenImmediatelyByItsMemberAndWithinTheWindowByOthers() {
    long revokedHere = register(TTL_SECONDS);
    long revokedElsewhere = register(TTL_SECONDS);
    awaitDelegation(revokedHere);
    revoke(client, revokedHere);
    assertThat(client.keepAlive(revokedHere).getTTL()).isZero();

    awaitDelegation(revokedElsewhere);
    setPartitioned(true);
    revoke(cluster.client(leader), revokedElsewhere);
    long windowEndNs = System.nanoTime() + WINDOW.toNanos();
    TestCluster.until(() -> {
      boolean isWindowOver = System.nanoTime() - windowEndNs >= 0;
      assertThat(tryRenew(revokedElsewhere) && isWindowOver).as("renewed too late").isFalse();
      return isWindowOver;
    });
  }

  @Test
  @Covers({"P18", "G2", "G3", "L15"})
  void aDelegateThatDiesBeforeItReportsARenewalDoesNotShortenTheLease() {
    long lease = register(TTL_SECONDS);
    retry(() -> {
      setPartitioned(false);
      ageOnLeader(lease);
      setPartitioned(true);
      return tryRenew(lease);
    });

    cluster.kill(follower);

    assertExpiresAfterTtl(lease, WINDOW);
  }

  @Test
  @Covers({"P18", "G3", "L15"})
  void aDelegateThatShutsDownDelaysNoExpiry() {
    long lease = register(TTL_SECONDS);
    retry(() -> {
      ageOnLeader(lease);
      return withLeaderPaused(() -> tryRenew(lease));
    });

    cluster.stop("m" + cluster.all().indexOf(follower));

    assertExpiresAfterTtl(lease, Duration.ZERO);
  }

  /** Renews a lease, and then lets most of its TTL pass on the leader's clock alone. */
  private void ageOnLeader(long lease) {
    renewAndAwaitReport(lease);
    leader.advance(MARGIN.multipliedBy(2)).join();
    renewAndAwaitReport(register(TTL_SECONDS)); // the leader hears from the follower after the jump
  }

  /** Renews until a response arrives before the leader has counted it, and waits until it has. */
  private void renewAndAwaitReport(long lease) {
    AtomicLong before = new AtomicLong();
    retry(() -> {
      before.set(renewalsOnLeader());
      assertThat(client.keepAlive(lease).getTTL()).isEqualTo(TTL_SECONDS);
      return renewalsOnLeader() == before.get();
    });
    TestCluster.until(() -> renewalsOnLeader() > before.get());
  }

  private long renewalsOnLeader() {
    MetricsPage metrics = MetricsPage.of(leader.clientUrls().getFirst().getPort());
    return (long) metrics.total("etcd_debugging_lease_renewed_total");
  }

  private void assertExpiresAfterTtl(long lease, Duration delay) {
    cluster.advance(TTL.minus(MARGIN));
    assertThat(leader.view().leases().contains(lease)).as("alive within its TTL").isTrue();
    cluster.advance(MARGIN.plus(delay));
    assertThat(leader.view().leases().contains(lease)).as("alive after its TTL").isFalse();
  }

  /** A registration that is renewed after this lease shows that the follower had its chance. */
  private void assertNeedsLeader(long lease) {
    long control = register(TTL_SECONDS);
    retry(() -> {
      assertThat(client.keepAlive(lease).getTTL()).isPositive();
      client.keepAlive(control);
      return withLeaderPaused(() -> {
        assertThat(tryRenew(lease)).as("renewed without the leader").isFalse();
        return tryRenew(control);
      });
    });
  }

  private void awaitDelegation(long lease) {
    retry(() -> {
      client.keepAlive(lease);
      return withLeaderPaused(() -> tryRenew(lease));
    });
  }

  private boolean tryRenew(long lease) {
    try {
      return impatient.keepAlive(lease).getTTL() > 0;
    } catch (StatusRuntimeException noResponse) {
      return false;
    }
  }

  private boolean withLeaderPaused(BooleanSupplier attempt) {
    leader.pause();
    try {
      return attempt.getAsBoolean();
    } finally {
      leader.resume();
    }
  }

  private void setPartitioned(boolean partitioned) {
    Set<Long> others =
        cluster.besides(follower).stream()
            .map(ControlledMember::memberId)
            .collect(Collectors.toSet());
    follower.partitionFrom(partitioned ? others : Set.of());
    for (ControlledMember other : cluster.besides(follower)) {
      other.partitionFrom(partitioned ? Set.of(follower.memberId()) : Set.of());
    }
  }

  /** Leaves time for a report between two attempts. */
  private static void retry(Callable<Boolean> attempt) {
    await()
        .atMost(Duration.ofMinutes(1))
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(300))
        .until(attempt);
  }

  private long register(long ttlSeconds) {
    long lease = grant(client, ttlSeconds);
    put(client, "/services/pay/i" + lease, "{\"Addr\":\"10.0.0.1:80\"}", lease).value();
    return lease;
  }

  private static void lock(RawClient through, long lease) {
    LockRequest lock =
        LockRequest.newBuilder().setName(copyFromUtf8("job")).setLease(lease).build();
    through.call("v3lockpb.Lock/Lock", lock, LockResponse.getDefaultInstance()).value();
  }

  private static void revoke(RawClient through, long lease) {
    LeaseRevokeRequest revoke = LeaseRevokeRequest.newBuilder().setID(lease).build();
    through
        .call("etcdserverpb.Lease/LeaseRevoke", revoke, LeaseRevokeResponse.getDefaultInstance())
        .value();
  }
}
