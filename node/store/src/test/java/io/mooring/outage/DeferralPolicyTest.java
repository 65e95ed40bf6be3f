package io.mooring.outage;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import io.mooring.outage.DeferralPolicy.History;
import io.mooring.outage.DeferralPolicy.Kind;
import io.mooring.outage.DeferralPolicy.Outage;
import io.mooring.outage.DeferralPolicy.Overdue;
import java.util.List;
import java.util.concurrent.TimeUnit;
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
  @CsvSource({"-1, 0", "2, 8", "11, 0"})
  @Covers("L11")
  void onlyAnOutageBetweenHeartbeatAndDeadlineGivesAGrace(long began, long seconds) {
    List<Outage> outages = List.of(Outage.ofMember(began * SECOND, (began + 3) * SECOND));
    assertThat(holdSeconds(Kind.RELAYED_LEASE, History.REGULAR, false, outages)).isEqualTo(seconds);
  }
}
