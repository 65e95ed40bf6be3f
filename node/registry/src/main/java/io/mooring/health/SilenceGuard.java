package io.mooring.health;

import com.google.protobuf.ByteString;
import io.mooring.base.Dangers;
import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.Service;
import io.mooring.catalogue.ServiceName;
import io.mooring.lease.GuardedPrefix;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The expiry guard's part for probes (G2). If many instances of a service fall silent together, the
 * members have more likely lost their way to them than that all have died. So their change to
 * critical is held.
 *
 * <pre>
 *               a probe is silent            enough in a row, and the loss
 *   answering ───────────────────► silent ──────────────────────────────────► held
 *       ▲                            │          exceeds the share              │
 *       │                            │ it does not             it no longer does, or
 *       │                            ▼                         the time is over │
 *       └──── any answer ─────── critical ◄────────────────────────────────────┘
 * </pre>
 *
 * <p>The <em>loss</em> of a service is its silent instances that are up, or that silence has lately
 * marked down. The share is the smallest of the guarded prefixes that have the instance's key. One
 * instance alone is never held, nor an answer such as a refused connection. While a service has a
 * held check, silence removes none of its instances. Confined to the loop of the checks.
 */
final class SilenceGuard {

  private static final Logger LOG = LoggerFactory.getLogger(SilenceGuard.class);

  /** As long as the longest hold of a lease. */
  private static final long HOLD_SECONDS = 300;

  private static final long HOLD_NS = TimeUnit.SECONDS.toNanos(HOLD_SECONDS);

  /** A loss beyond the share is counted again after this time, and not for each of its probes. */
  private static final long RECOUNT_NS = TimeUnit.SECONDS.toNanos(1);

  private static final int UNGUARDED = 100;
  private static final long NEVER = Long.MIN_VALUE;

  /** One check whose latest probe was silent. */
  private static final class Silence {
    /** A check is held once for each silence. */
    long holdEndsNs = NEVER;

    /** Until then it is part of the loss, although it is critical. */
    long lossEndsNs = NEVER;
  }

  /** The silent checks of one service. */
  private static final class Outage {
    final Map<CheckTask, Silence> silent = new HashMap<>();
    final Set<CheckTask> held = new HashSet<>();
    long beyondShareUntilNs = NEVER;
  }

  private final List<GuardedPrefix> prefixes;
  private final CheckMeter meter;
  private final Dangers.Danger danger;
  private final Map<ServiceName, Outage> outages = new HashMap<>();
  private int heldCount;

  /**
   * Creates a guard, which is off without prefixes.
   *
   * @param danger from {@link #declareIn}
   */
  SilenceGuard(List<GuardedPrefix> prefixes, CheckMeter meter, Dangers.Danger danger) {
    this.prefixes = prefixes;
    this.meter = meter;
    this.danger = danger;
  }

  static Dangers.Danger declareIn(Dangers dangers) {
    return dangers.declare("probes-held", "Many probed instances are silent, and stay up for now");
  }

  /** Learns the result of a probe, whether or not that changes a status. */
  void observe(CheckTask task, Verdict result) {
    if (!result.isSilence()) {
      forget(task);
    } else if (percentOf(task) != UNGUARDED && !task.removed) {
      Outage outage = outages.computeIfAbsent(task.instance.service(), any -> new Outage());
      outage.silent.computeIfAbsent(task, any -> new Silence());
    }
  }

  /** Decides whether a check that would now become critical keeps its status instead. */
  boolean holds(CheckTask task, long intervalNs, CatalogueView view, long nowNs) {
    Outage outage = outages.get(task.instance.service());
    Silence silence = outage == null ? null : outage.silent.get(task);
    if (outage == null || silence == null) {
      return false;
    }
    boolean timeIsOver = silence.holdEndsNs != NEVER && nowNs >= silence.holdEndsNs;
    if (task.instanceIsUp && !timeIsOver && isBeyondShare(outage, task, view, nowNs)) {
      if (silence.holdEndsNs == NEVER) {
        silence.holdEndsNs = nowNs + HOLD_NS;
      }
      hold(outage, task);
      return true;
    }
    if (task.instanceIsUp) {
      silence.lossEndsNs = nowNs + intervalNs + HOLD_NS; // the others are probed within an interval
    }
    release(outage, task);
    return false;
  }

  /** Returns whether a check is silent in a service that has a held check. */
  boolean protectsFromRemoval(CheckTask task) {
    Outage outage = outages.get(task.instance.service());
    return outage != null && !outage.held.isEmpty() && outage.silent.containsKey(task);
  }

  /** Returns when the hold of a check ends; {@link Long#MAX_VALUE} if it is not held. */
  long holdEndsNs(CheckTask task) {
    Outage outage = outages.get(task.instance.service());
    Silence silence = outage != null && outage.held.contains(task) ? outage.silent.get(task) : null;
    return silence == null ? Long.MAX_VALUE : silence.holdEndsNs;
  }

  /** Forgets everything, when another member takes over. */
  void clear() {
    outages.values().stream()
        .flatMap(outage -> outage.silent.keySet().stream())
        .toList()
        .forEach(this::forget);
  }

  /** Forgets a check that has answered, or has left the catalogue. */
  void forget(CheckTask task) {
    Outage outage = outages.get(task.instance.service());
    if (outage != null && outage.silent.remove(task) != null) {
      release(outage, task);
      if (outage.silent.isEmpty()) {
        outages.remove(task.instance.service());
      }
    }
  }

  private int percentOf(CheckTask task) {
    int percent = UNGUARDED;
    for (GuardedPrefix prefix : prefixes) {
      if (prefix.groupOf(ByteString.copyFromUtf8(task.instance.servingKey())) != null) {
        percent = Math.min(percent, prefix.percent());
      }
    }
    return percent;
  }

  private boolean isBeyondShare(Outage outage, CheckTask asking, CatalogueView view, long nowNs) {
    if (nowNs < outage.beyondShareUntilNs) {
      return true;
    }
    Set<String> lostAndUp = new HashSet<>();
    Set<String> lostAndDown = new HashSet<>();
    outage.silent.forEach(
        (task, silence) -> {
          if (task.instanceIsUp || nowNs < silence.lossEndsNs) {
            (task.instanceIsUp ? lostAndUp : lostAndDown).add(task.instance.id());
          }
        });
    long lost = (long) lostAndUp.size() + lostAndDown.size();
    long total = upCount(view.service(asking.instance.service())) + lostAndDown.size();
    if (lost < 2 || 100 * lost <= percentOf(asking) * total) {
      return false;
    }
    outage.beyondShareUntilNs = nowNs + RECOUNT_NS;
    return true;
  }

  private static long upCount(@Nullable Service service) {
    return service == null ? 0 : service.up().size();
  }

  private void hold(Outage outage, CheckTask task) {
    if (!outage.held.add(task)) {
      return;
    }
    meter.held = ++heldCount;
    if (outage.held.size() == 1) {
      ServiceName service = task.instance.service();
      LOG.warn(
          "more than {}% of the instances of {} in the namespace {} do not answer their probes;"
              + " they keep their status for up to {} s",
          percentOf(task), service.name(), service.namespace(), HOLD_SECONDS);
    }
    danger.raise(
        "The expiry guard holds their status, since the members may have lost the way to them."
            + " Check the network and the name service. The log names the services.");
  }

  private void release(Outage outage, CheckTask task) {
    if (!outage.held.remove(task)) {
      return;
    }
    meter.held = --heldCount;
    if (outage.held.isEmpty()) {
      ServiceName service = task.instance.service();
      LOG.info("no check of {} in the namespace {} is held", service.name(), service.namespace());
    }
    if (heldCount == 0) {
      danger.clear();
    }
  }
}
