package io.mooring.background;

import io.mooring.base.Dangers;
import io.mooring.eventloop.Clock;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.Periodic;
import io.mooring.machine.View;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * How far back in time the history reaches. Revisions carry no time, so each member notes when it
 * has seen them. The result is a lower bound: of the time before its start a member knows only what
 * the {@link SampleFile} has.
 *
 * <p>Raises a danger while space leaves so little history that a watcher which loses its connection
 * cannot resume. Confined to the background loop, except for {@link #seconds}.
 */
public final class HistoryReach {

  private static final long INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

  /** The time that a client may need to notice a dead member, and to watch at another one. */
  static final long RECONNECT_NS = TimeUnit.SECONDS.toNanos(15);

  /** Samples may be this part of their age apart, so that a year takes about a thousand. */
  private static final int PRECISION = 32;

  /** The revision was the newest one at that time. */
  private record Sample(long revision, long atNs) {}

  private final Clock clock;
  private final Supplier<View> view;
  private final Dangers.Danger danger;
  private final Periodic timer;

  /** The oldest first; never changed, only replaced. */
  private volatile List<Sample> samples = List.of();

  /** The revision to which this member has last compacted for space; 0 for none. */
  private long droppedTo;

  private long droppedNs;

  /** Prepares the samples; nothing runs before {@link #start}. */
  public HistoryReach(Loop loop, Clock clock, Supplier<View> view, Dangers dangers) {
    this.clock = clock;
    this.view = view;
    this.danger = dangers.declare("short-history", "Not enough space for history");
    this.timer = new Periodic(loop, INTERVAL_NS, this::sample);
  }

  /** Starts to sample. Any thread. */
  public void start() {
    timer.start();
  }

  /** Stops. Any thread. */
  public void stop() {
    timer.stop();
  }

  /** Returns for how many seconds back all revisions can be read, at least. Any thread. */
  public double seconds() {
    return reachNs(view.get().compactRevision()) / 1e9;
  }

  private long reachNs(long compactRevision) {
    return samples.stream()
        .filter(sample -> sample.revision >= compactRevision)
        .findFirst()
        .map(oldest -> clock.nowNs() - oldest.atNs)
        .orElse(0L);
  }

  /** Takes the revisions that an earlier run has sampled at an interval, the oldest first. */
  void restore(List<Long> revisions, long intervalNs) {
    long lastNs = samples.isEmpty() ? clock.nowNs() : samples.get(0).atNs;
    List<Sample> all = new ArrayList<>();
    for (int i = 0; i < revisions.size(); i++) {
      all.add(new Sample(revisions.get(i), lastNs - (revisions.size() - 1 - i) * intervalNs));
    }
    all.addAll(samples);
    samples = all;
  }

  /** Notes that this member has compacted to a revision for lack of space. */
  void dropped(long revision) {
    droppedTo = revision;
    droppedNs = clock.nowNs();
    judge();
  }

  private void sample() {
    long nowNs = clock.nowNs();
    View now = view.get();
    List<Sample> all = new ArrayList<>(samples);
    if (all.isEmpty() || all.get(all.size() - 1).revision != now.revision()) {
      all.add(new Sample(now.revision(), nowNs));
      samples = thinned(all, nowNs);
    }
    judge();
  }

  /** Leaves out each sample whose neighbours are close enough to each other. */
  private static List<Sample> thinned(List<Sample> all, long nowNs) {
    List<Sample> kept = new ArrayList<>();
    for (int i = 0; i < all.size(); i++) {
      if (i == 0 || i == all.size() - 1) {
        kept.add(all.get(i));
        continue;
      }
      long nextNs = all.get(i + 1).atNs;
      if (nextNs - kept.get(kept.size() - 1).atNs > (nowNs - nextNs) / PRECISION) {
        kept.add(all.get(i));
      }
    }
    return kept;
  }

  /** The reach grows between two compactions, so it must double before the danger is over. */
  private void judge() {
    long compactRevision = view.get().compactRevision();
    boolean known = !samples.isEmpty() && samples.get(0).revision <= compactRevision;
    long reachNs = reachNs(compactRevision);
    if (reachNs >= 2 * RECONNECT_NS || clock.nowNs() - droppedNs >= 2 * RECONNECT_NS) {
      danger.clear();
    } else if (known && compactRevision == droppedTo && reachNs < RECONNECT_NS) {
      danger.raise(
          "There is space for less than 15 seconds of history, so a watcher that reconnects may"
              + " have to reload all its keys. Increase --quota-backend-bytes, or give the fullest"
              + " member more disk space or heap.");
    }
  }
}
