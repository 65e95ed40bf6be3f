package io.mooring.base;

import io.mooring.base.HealthWarnings.HealthWarning;
import java.util.EnumMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells operators that a limit has stopped someone's writes, because no alarm does. The server log
 * names the holder, and a health warning stays raised until a minute after the last rejection.
 * Thread-safe.
 */
public final class LimitWarnings {

  private static final Logger LOG = LoggerFactory.getLogger(LimitWarnings.class);
  private static final long QUIET_NS = TimeUnit.MINUTES.toNanos(1);
  private static final int MAX_LOGGED_HOLDERS = 20;

  /** Who chose a limit. */
  public enum Kind {
    /** An operator. */
    QUOTA(
        "quota-reached",
        "A quota is rejecting writes",
        "Run mooring quota to see which one, and then delete keys or raise its limit."),
    /** Mooring, because the store or the heap is nearly full. */
    SHARE(
        "share-reached",
        "A namespace or user has used up its share, and its writes are rejected",
        "The server log names it and the resource. Free that resource, or give the members more"
            + " space or heap.");

    private final String id;
    private final String title;
    private final String advice;

    Kind(String id, String title, String advice) {
      this.id = id;
      this.title = title;
      this.advice = advice;
    }

    /** Returns the health warning's ID. */
    public String id() {
      return id;
    }
  }

  private static final class State {
    final HealthWarning warning;
    volatile long lastRejectionNs;

    State(HealthWarning warning) {
      this.warning = warning;
    }
  }

  private final Map<Kind, State> states = new EnumMap<>(Kind.class);

  private final Set<String> logged = ConcurrentHashMap.newKeySet();
  private final LogThrottle everyMinute = new LogThrottle(QUIET_NS);

  public LimitWarnings(HealthWarnings warnings) {
    for (Kind kind : Kind.values()) {
      states.put(kind, new State(warnings.declare(kind.id, kind.title)));
    }
  }

  /** Records a rejection. Its reason is logged once a minute for each holder. */
  public void record(Kind kind, String holder, String reason, long nowNs) {
    State state = Check.present(states.get(kind), "every kind has a state");
    state.lastRejectionNs = nowNs;
    state.warning.raise(kind.advice);
    if (logged.size() < MAX_LOGGED_HOLDERS && logged.add(holder)) {
      LOG.warn("rejecting writes: {}", reason);
    }
  }

  /** Clears the warnings that have had no rejection for a while. Call periodically. */
  public void clearQuiet(long nowNs) {
    if (everyMinute.tryAcquire(nowNs)) {
      logged.clear();
    }
    for (State state : states.values()) {
      if (nowNs - state.lastRejectionNs >= QUIET_NS) {
        state.warning.clear();
      }
    }
  }
}
