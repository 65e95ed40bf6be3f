package io.mooring.outage;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import io.mooring.eventloop.Clock;
import io.mooring.outage.DeferralPolicy.History;
import io.mooring.outage.DeferralPolicy.Kind;
import io.mooring.outage.DeferralPolicy.Location;
import io.mooring.outage.DeferralPolicy.Outage;
import io.mooring.outage.DeferralPolicy.Overdue;
import io.mooring.raft.RegionView.Contact;
import io.mooring.raft.RegionView.Cut;
import io.mooring.raft.RegionView.Region;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The table of docs/reference/outages.md. The TTL is 10 s: a heartbeat came at 0, and now it is 10.
 */
class DeferralPolicyTest {

  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);
  private static final long TTL_NS = 10 * SECOND;

  private static long holdSeconds(Kind kind, History history, boolean lost, List<Outage> outages) {
    Overdue overdue = new Overdue(kind, history, TTL_NS, 0, 0, lost);
    return DeferralPolicy.deferralNs(overdue, outages, TTL_NS) / SECOND;
  }

  @ParameterizedTest
  @CsvSource({"LOCK, 0", "LEASE, 50", "RELAYED_LEASE, 50", "PROBE, 300"})
  @Covers({"G2", "L11"})
  void aLostGroupHoldsWhatThisLeaderHasSeenAlive(Kind kind, long seconds) {
    assertThat(holdSeconds(kind, History.REGULAR, true, List.of())).isEqualTo(seconds);
    assertThat(holdSeconds(kind, History.REGULAR, false, List.of())).isZero();
    assertThat(holdSeconds(kind, History.IRREGULAR, true, List.of())).isZero();
    assertThat(holdSeconds(kind, History.INHERITED, true, List.of())).isZero();
  }

  @ParameterizedTest
  @CsvSource({
    "LOCK, true, 0",
    "LEASE, true, 0",
    "RELAYED_LEASE, false, 300",
    "PROBE, true, 300",
    "PROBE, false, 0"
  })
  @Covers({"G2", "L11"})
  void aNewLeaderCountsFromTheOutage(Kind kind, boolean lost, long seconds) {
    List<Outage> restart = List.of(Outage.ofUnknownLength(0));
    assertThat(holdSeconds(kind, History.INHERITED, lost, restart)).isEqualTo(seconds);
  }

  @ParameterizedTest
  @CsvSource({
    // kind, seconds until the cut began and healed, whether the region is a guess, deferral
    "INSTANCE, 5, , false, 3595",
    "LOCK, 5, , false, 0",
    "INSTANCE, -3590, , false, 0",
    "INSTANCE, -5, , false, 3585",
    "INSTANCE, -5, , true, 0",
    "PROBE, 5, 8, true, 8",
    "PROBE, -5, -1, false, 0"
  })
  @Covers({"G2", "G3", "L11"})
  void aRegionIsHeldUntilOneTtlAfterItReturns(
      Kind kind, long began, @Nullable Long healed, boolean isGuess, long seconds) {
    Cut cut = new Cut(began * SECOND, healed == null ? null : healed * SECOND);
    Location location = new Location(List.of(new Region("far", List.of(), cut, null)), isGuess);
    Overdue overdue = new Overdue(kind, History.REGULAR, TTL_NS, 0, 0, false);
    assertThat(DeferralPolicy.regionDeferralNs(overdue, location, TTL_NS) / SECOND)
        .isEqualTo(seconds);
  }

  @Test
  @Covers("G3")
  void aFlappingLinkDoesNotKeepADeadInstanceForever() {
    Region lostAgain = new Region("far", List.of(), new Cut(0, null), null);
    long lateNs = DeferralPolicy.MAX_REGION_DEFERRAL_NS + TTL_NS;
    Overdue overdue = new Overdue(Kind.INSTANCE, History.INHERITED, TTL_NS, 0, lateNs, false);
    assertThat(DeferralPolicy.regionDeferralNs(overdue, new Location(List.of(lostAgain), false), 0))
        .isZero();
  }

  @ParameterizedTest
  @CsvSource({"INSTANCE, 400, false", "INSTANCE, 600, true", "PROBE, 1, true", "LOCK, 600, false"})
  @Covers({"G2", "G3"})
  void expiryWaitsOnlyForAPingThatIsOverdue(Kind kind, long silenceMs, boolean waits) {
    Contact contact = new Contact(-TimeUnit.MILLISECONDS.toNanos(silenceMs), SECOND / 2);
    Location location = new Location(List.of(new Region("far", List.of(), null, contact)), false);
    Overdue overdue = new Overdue(kind, History.REGULAR, TTL_NS, -TTL_NS, 0, false);
    assertThat(DeferralPolicy.awaitsContact(overdue, location, new Clock(() -> 0, () -> 0)))
        .isEqualTo(waits);
  }

  @ParameterizedTest
  @CsvSource({"-1, 0", "2, 8", "11, 0"})
  @Covers("L11")
  void onlyAnOutageBetweenHeartbeatAndDeadlineGivesAGrace(long began, long seconds) {
    List<Outage> outages = List.of(Outage.ofMember(began * SECOND, (began + 3) * SECOND));
    assertThat(holdSeconds(Kind.RELAYED_LEASE, History.REGULAR, false, outages)).isEqualTo(seconds);
  }
}
