package io.mooring.background;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.storage.PinRegistry;
import io.mooring.eventloop.Loop;
import io.mooring.simulated.SimScheduler;
import io.mooring.snapshot.SnapshotService;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class PinExpiryTest {

  private static final long SECOND_NS = 1_000_000_000;

  private final SimScheduler scheduler = new SimScheduler(1);
  private final Loop loop = scheduler.loop("background");
  private final PinRegistry pins = new PinRegistry();
  private final AtomicLong roomBytes = new AtomicLong(400);
  private final PinExpiry expiry =
      new PinExpiry(loop, pins, () -> 10, roomBytes::get, () -> roomBytes.get() <= 0);

  @Test
  void aPinIsBrokenSoonAfterItsDeadline() {
    PinRegistry.Pin pin = pins.pin(7, "test", loop.nowNs() + 5 * SECOND_NS);
    expiry.start();
    scheduler.advance(5 * SECOND_NS - 1);
    assertThat(pin.broken()).isFalse();
    assertThat(pins.lowest()).isEqualTo(7);
    scheduler.advance(PinExpiry.CHECK_INTERVAL_NS + 1_000_000);
    assertThat(pin.broken()).isTrue();
    assertThat(pins.lowest()).isEqualTo(Long.MAX_VALUE);
    assertThat(pins.brokenCount()).isEqualTo(1);
  }

  @Test
  void aPinThatHoldsBackACompactionIsBrokenWhenWritesNeedItsSpace() {
    PinRegistry.Pin old = pins.pin(7, "test", Long.MAX_VALUE);
    PinRegistry.Pin recent = pins.pin(10, "test", Long.MAX_VALUE);
    expiry.start();
    scheduler.advance(SECOND_NS);
    roomBytes.set(100);
    scheduler.advance(SECOND_NS);
    assertThat(old.broken()).isFalse();
    roomBytes.set(99);
    scheduler.advance(SECOND_NS);
    assertThat(old.broken()).isTrue();
    assertThat(recent.broken()).isFalse();
  }

  @Test
  void aStoreThatIsFullAlreadyKeepsItsPinsExceptThoseOfReplicas() {
    PinRegistry.Pin backup = pins.pin(7, "test", Long.MAX_VALUE);
    PinRegistry.Pin replica = pins.pin(7, SnapshotService.REPLICA_PIN_OWNER, Long.MAX_VALUE);
    PinRegistry.Pin harmless = pins.pin(10, SnapshotService.REPLICA_PIN_OWNER, Long.MAX_VALUE);
    roomBytes.set(-100);
    expiry.start();
    scheduler.advance(60 * SECOND_NS);
    assertThat(backup.broken()).isFalse();
    assertThat(replica.broken()).isTrue();
    assertThat(harmless.broken()).isFalse();
  }

  @Test
  void noPinIsBrokenAfterStop() {
    PinRegistry.Pin pin = pins.pin(7, "test", loop.nowNs() + SECOND_NS);
    expiry.start();
    expiry.stop();
    scheduler.advance(10 * SECOND_NS);
    assertThat(pin.broken()).isFalse();
  }
}
