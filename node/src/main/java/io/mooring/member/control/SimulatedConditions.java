package io.mooring.member.control;

import io.mooring.admission.DiskSpaceMonitor;
import io.mooring.base.Check;
import io.mooring.base.FileStore;
import io.mooring.eventloop.Clock;
import io.mooring.member.Hooks;
import io.mooring.member.peers.ClusterNetwork;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/** The simulated clock, disk and network conditions of a {@link ControlledMember}. Thread-safe. */
final class SimulatedConditions implements Hooks {

  private static final InheritableThreadLocal<@Nullable Object> TAG =
      new InheritableThreadLocal<>();

  /**
   * Below the {@link DiskSpaceMonitor} thresholds, but with room for the deletes needed to recover.
   */
  private static final DiskSpaceMonitor.Disk FULL = new DiskSpaceMonitor.Disk(24L << 20, 1L << 30);

  /** Limits the clock offset, so that nanosecond differences cannot overflow. */
  private static final Duration MAX_CLOCK_OFFSET = Duration.ofDays(100 * 365);

  /** An fsync delay. When it is replaced, its latch releases the fsyncs that are still waiting. */
  private record Delay(long ns, CountDownLatch replaced) {}

  private final Object tag;
  private final AtomicLong clockOffsetNs = new AtomicLong();
  private final AtomicReference<Delay> delay =
      new AtomicReference<>(new Delay(0, new CountDownLatch(1)));
  private volatile boolean diskFull;
  private volatile LongUnaryOperator standbySpace = LongUnaryOperator.identity();
  private volatile Set<Long> partitionedFrom = Set.of();
  private volatile @Nullable ClusterNetwork network;

  SimulatedConditions(Object tag) {
    this.tag = tag;
  }

  static @Nullable Object currentTag() {
    return TAG.get();
  }

  @Override
  public void onThreadStart() {
    TAG.set(tag);
  }

  void advance(Duration time) {
    clockOffsetNs.updateAndGet(ns -> {
      if (time.isNegative() || time.compareTo(MAX_CLOCK_OFFSET.minusNanos(ns)) > 0) {
        throw new IllegalArgumentException(
            "cannot advance by "
                + time
                + ": the clock can only move forward, by at most 100 years in total");
      }
      return ns + time.toNanos();
    });
  }

  @Override
  public Clock clock() {
    return new Clock(System::nanoTime, clockOffsetNs::get);
  }

  void delaySyncs(Duration perSync) {
    if (perSync.isNegative()) {
      throw new IllegalArgumentException("the fsync delay must not be negative: " + perSync);
    }
    delay
        .getAndSet(new Delay(TimeUnit.NANOSECONDS.convert(perSync), new CountDownLatch(1)))
        .replaced
        .countDown();
  }

  @Override
  public FileStore logFiles(FileStore real) {
    return new SlowFileStore(real, this::awaitDelay);
  }

  private void awaitDelay() {
    Delay current = Check.present(delay.get(), "the fsync delay is not set");
    try {
      current.replaced.await(current.ns, TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  void fillDisk(boolean full) {
    diskFull = full;
  }

  @Override
  public DiskSpaceMonitor.Disk disk(DiskSpaceMonitor.Disk real) {
    return diskFull ? FULL : real;
  }

  void overrideStandbySpace(LongUnaryOperator freeBytes) {
    standbySpace = freeBytes;
  }

  @Override
  public long standbyFreeBytes(long real) {
    return standbySpace.applyAsLong(real);
  }

  void partitionFrom(Set<Long> memberIds) {
    partitionedFrom = Set.copyOf(memberIds);
    ClusterNetwork built = network;
    if (built != null) {
      built.peers().partitionFrom(this::isPartitioned);
    }
  }

  @Override
  public void onNetworkBuilt(ClusterNetwork built) {
    network = built;
    built.peers().partitionFrom(this::isPartitioned);
  }

  private boolean isPartitioned(long memberId) {
    return partitionedFrom.contains(memberId);
  }

  /** Drops the network reference and the fsync delay when the member stops. */
  void release() {
    network = null;
    delaySyncs(Duration.ZERO);
  }
}
