package io.mooring.lease;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How long a lease lives after its leader has waited for a client port to open. */
class DeferredTtlTest {

  private static final long TTL_SECONDS = 3;

  @ParameterizedTest
  @CsvSource({"0, 1", "10, 10", "600, 30"})
  void theWaitIsAddedToTheTtlUpToALimit(long waitSeconds, long extraSeconds, @TempDir Path temp) {
    LeaseWorld world = new LeaseWorld(1, temp);
    AtomicBoolean portsOpen = new AtomicBoolean();
    world.grantAll(1, TTL_SECONDS);
    world.member(LeaseWorld.timing()).expiry.startTtlsWhen(portsOpen::get);
    world.lead(1);
    world.sim.advance(TimeUnit.SECONDS.toNanos(waitSeconds));

    portsOpen.set(true);

    world.sim.advance(TimeUnit.SECONDS.toNanos(TTL_SECONDS + extraSeconds - 1));
    assertThat(world.view().leases().contains(1)).isTrue();
    world.sim.advance(TimeUnit.SECONDS.toNanos(2));
    assertThat(world.view().leases().contains(1)).isFalse();
  }
}
