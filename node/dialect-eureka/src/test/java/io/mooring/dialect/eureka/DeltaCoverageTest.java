package io.mooring.dialect.eureka;

import static io.mooring.dialect.eureka.Deltas.Advice.COMPARE;
import static io.mooring.dialect.eureka.Deltas.Advice.RESYNC;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import io.mooring.catalogue.CatalogueFixture;
import io.mooring.catalogue.ChangeHistory;
import io.mooring.dialect.eureka.Deltas.Advice;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A member that has run for long, and an address whose turn to fetch everything has just ended. */
class DeltaCoverageTest {

  private static final String ADDRESS = "10.0.0.1";
  private static final long FETCH_MS = 30_000;

  private final DeltaCoverage coverage = new DeltaCoverage();
  private final ChangeHistory history = new CatalogueFixture().view().history();
  private long nowMs = 3_000_000;
  private long sinceOutageNs = Long.MAX_VALUE;

  @BeforeEach
  void start() {
    coverage.completeSinceMs(history, 0);
    while (!DeltaCoverage.isPeriodicResyncDue(ADDRESS, nowMs)) {
      nowMs += FETCH_MS;
    }
  }

  /** Fetches deltas like a client, each after its interval. */
  private List<Advice> fetch(int times) {
    List<Advice> all = new ArrayList<>();
    for (int i = 0; i < times; i++) {
      nowMs += FETCH_MS;
      Advice advice = coverage.adviceFor(ADDRESS, history, sinceOutageNs, nowMs);
      coverage.recordDeltaResponse(ADDRESS, nowMs);
      if (advice == RESYNC) {
        coverage.recordListResponse(ADDRESS, nowMs);
      }
      all.add(advice);
    }
    return all;
  }

  @Test
  void aClientThatKeepsUpFetchesTheWholeListOnceInTenMinutes() {
    coverage.recordListResponse(ADDRESS, nowMs);
    assertThat(fetch(40)).filteredOn(RESYNC::equals).hasSize(2);
  }

  @Test
  @Covers("G4")
  void aClientOfAnotherMemberResyncsAndSoDoOthersAtItsAddress() {
    assertThat(fetch(4)).containsExactly(RESYNC, RESYNC, RESYNC, COMPARE);
  }

  @Test
  @Covers("G4")
  void aClientThatWasAwayResyncs() {
    coverage.recordListResponse(ADDRESS, nowMs);
    nowMs += 2 * FETCH_MS;
    assertThat(fetch(1)).containsExactly(COMPARE);
    nowMs += 4 * FETCH_MS;
    assertThat(fetch(1)).containsExactly(RESYNC);
  }

  @Test
  @Covers("G4")
  void allClientsResyncUntilThoseOfALongOutageAreBack() {
    coverage.recordListResponse(ADDRESS, nowMs);
    sinceOutageNs = 0;
    assertThat(fetch(5)).containsOnly(RESYNC);
    sinceOutageNs = TimeUnit.SECONDS.toNanos(90);
    assertThat(fetch(1)).containsExactly(COMPARE);
  }

  @Test
  @Covers({"G7", "G8"})
  void addressesBeyondTheLimitResyncUntilOthersAreForgotten() {
    for (int i = 0; i < DeltaCoverage.MAX_ADDRESSES; i++) {
      coverage.recordListResponse("other-" + i, nowMs);
    }
    coverage.recordListResponse(ADDRESS, nowMs);
    assertThat(fetch(4)).containsOnly(RESYNC);
    assertThat(fetch(8)).endsWith(COMPARE);
  }
}
