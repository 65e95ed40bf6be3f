package io.mooring.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import io.mooring.machine.Commands;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** 50,000 leases expire within the same second. */
class LeaseStormTest {

  private static final int LEASES = 50_000;
  private static final long TTL_SECONDS = 10;

  @Test
  @Covers("O8")
  void allLeasesExpireSoonInSmallProposals(@TempDir Path directory) {
    LeaseWorld world = new LeaseWorld(1, directory);
    LeaseTiming timing = LeaseTiming.of(LeaseWorld.SECOND);
    LeaseWorld.Member member = world.member(timing);
    world.lead(1);
    world.sim.advance(LeaseWorld.SECOND);
    for (long id = 1; id <= LEASES; id++) {
      member.propose(
          world.client, Commands.grant(id, TTL_SECONDS), world.sim.nowNs() + LeaseWorld.SECOND);
      world.promisedUntilNs.put(id, world.sim.nowNs() + (TTL_SECONDS - 1) * LeaseWorld.SECOND);
    }
    world.sim.advance(5 * LeaseWorld.SECOND);
    assertThat(world.view().leases().size()).isEqualTo(LEASES);
    world.proposals.clear();
    world.sim.advance((TTL_SECONDS + 60) * LeaseWorld.SECOND);
    assertThat(world.view().leases().size()).isZero();
    assertThat(world.expired).hasSize(LEASES);
    assertThat(world.proposals)
        .allMatch(
            command -> command.getExpireLeases().getIdsCount() <= timing.maxLeasesPerExpiry());
    assertThat(member.expiry.meter().expired.sum()).isEqualTo(LEASES);
  }

  /** Leases have from one key to thousands, so the time that they take differs as much. */
  @ParameterizedTest
  @ValueSource(longs = {10_000, 1_000_000, 20_000_000})
  @Covers("O8")
  void noProposalOccupiesTheApplyThreadForLong(long revocationNs, @TempDir Path directory) {
    LeaseWorld world = new LeaseWorld(1, directory);
    world.revocationNs = revocationNs;
    world.grantAll(20_000, TTL_SECONDS);
    LeaseTiming timing = LeaseTiming.of(LeaseWorld.SECOND);
    world.member(timing);
    world.lead(1);
    world.sim.advance((TTL_SECONDS + 3) * LeaseWorld.SECOND);
    List<Integer> sizes =
        world.proposals.stream().map(command -> command.getExpireLeases().getIdsCount()).toList();
    // The first ones are proposed before any time is known.
    int first = timing.maxProposalsInFlight();
    assertThat(sizes.subList(first, sizes.size()))
        .isNotEmpty()
        .allMatch(leases -> leases * revocationNs <= 50 * LeaseWorld.MS);
    if (revocationNs == 10_000) {
      assertThat(world.view().leases().size()).isZero();
      assertThat(sizes).hasSizeLessThan(60);
    }
  }
}
