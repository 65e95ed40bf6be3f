package io.mooring.background;

import io.mooring.base.HealthWarnings;
import io.mooring.eventloop.Clock;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.Periodic;
import io.mooring.machine.View;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Tracks the age of the oldest retained history. Revisions have no timestamps, so each member
 * records when it saw them. The result is a lower bound, because a member knows nothing about the
 * time before its startup except what is in the {@link CompactionSampleFile}.
 *
 * <p>Raises a health warning while space-based compaction leaves so little history that a
 * disconnected watcher cannot resume. Confined to the background event loop, except for {@link
 * #seconds}.
 */
public final class HistoryAge extends Periodic {

  private static final long INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

  /** Time that a client may need to detect a dead member and resume its watch on another. */
  static final long RECONNECT_NS = TimeUnit.SECONDS.toNanos(15);

  /**
   * The gap between two samples may be up to 1/32 of their age, so a year takes about a thousand
   * samples.
   */
  private static final int SAMPLE_GAP_DIVISOR = 32;

  /** The revision that was current at a given time. */
  private record Sample(long revision, long atNs) {}

  private final Clock clock;
  private final Supplier<View> view;
  private final HealthWarnings.HealthWarning warning;

  /** Oldest first. The list is replaced, never modified. */
  private volatile List<Sample> samples = List.of();

  /** Target revision of this member's last space-based compaction; 0 if there was none. */
  private long spaceCompactedRevision;

  private long spaceCompactedNs;

  /** Creates a tracker, which is idle until {@link #start}. */
  public HistoryAge(Loop loop, Clock clock, Supplier<View> view, HealthWarnings warnings) {
    super(loop, INTERVAL_NS);
    this.clock = clock;
    this.view = view;
    this.warning = warnings.declare("short-history", "Not enough space for history");
  }

  /** Returns a lower bound on how many seconds of history are readable. Any thread. */
  public double seconds() {
    return ageNs(view.get().compactRevision()) / 1e9;
  }

  private long ageNs(long compactRevision) {
    return samples.stream()
        .filter(sample -> sample.revision >= compactRevision)
        .findFirst()
        .map(oldest -> clock.nowNs() - oldest.atNs)
        .orElse(0L);
  }

  /** Adds the revisions that a previous run sampled every {@code intervalNs}, oldest first. */
  void restore(List<Long> revisions, long intervalNs) {
    long lastNs = samples.isEmpty() ? clock.nowNs() : samples.get(0).atNs;
    List<Sample> all = new ArrayList<>();
    for (int i = 0; i < revisions.size(); i++) {
      all.add(new Sample(revisions.get(i), lastNs - (revisions.size() - 1 - i) * intervalNs));
    }
    all.addAll(samples);
    samples = all;
  }

  /** Records that this member compacted to {@code revision} to free space. */
  void recordSpaceCompaction(long revision) {
    spaceCompactedRevision = revision;
    spaceCompactedNs = clock.nowNs();
    updateWarning();
  }

  @Override
  protected void tick() {
    long nowNs = clock.nowNs();
    View currentView = view.get();
    List<Sample> all = new ArrayList<>(samples);
    if (all.isEmpty() || all.getLast().revision != currentView.revision()) {
      all.add(new Sample(currentView.revision(), nowNs));
      samples = downsample(all, nowNs);
    }
    updateWarning();
  }

  /** Omits each sample whose two neighbors are close enough to each other. */
  private static List<Sample> downsample(List<Sample> all, long nowNs) {
    List<Sample> kept = new ArrayList<>();
    for (int i = 0; i < all.size(); i++) {
      if (i == 0 || i == all.size() - 1) {
        kept.add(all.get(i));
        continue;
      }
      long nextNs = all.get(i + 1).atNs;
      if (nextNs - kept.getLast().atNs > (nowNs - nextNs) / SAMPLE_GAP_DIVISOR) {
        kept.add(all.get(i));
      }
    }
    return kept;
  }

  /**
   * Raises or clears the health warning. The history grows between compactions, so it must reach
   * twice the threshold before the warning clears.
   */
  private void updateWarning() {
    long compactRevision = view.get().compactRevision();
    boolean isAgeKnown = !samples.isEmpty() && samples.get(0).revision <= compactRevision;
    long ageNs = ageNs(compactRevision);
    if (ageNs >= 2 * RECONNECT_NS || clock.nowNs() - spaceCompactedNs >= 2 * RECONNECT_NS) {
      warning.clear();
    } else if (isAgeKnown && compactRevision == spaceCompactedRevision && ageNs < RECONNECT_NS) {
      warning.raise(
          "There is space for less than 15 seconds of history, so a watcher that reconnects may"
              + " have to reload all its keys. Increase --quota-backend-bytes, or give the fullest"
              + " member more disk space or heap.");
    }
  }
}
