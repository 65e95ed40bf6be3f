package io.mooring.api.storage;

import java.util.Objects;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Revisions that must stay readable although compaction has passed them, each with an owner and a
 * deadline. An engine removes history only below the lowest pin. A broken pin protects nothing, so
 * its owner asks {@link Pin#broken()} before it trusts a read.
 *
 * <p>Any thread. Times are nanoseconds of a monotonic clock.
 */
public final class PinRegistry {

  private final Object lock = new Object();
  private final TreeSet<Pin> pins =
      new TreeSet<>(
          (a, b) ->
              a.revision != b.revision
                  ? Long.compare(a.revision, b.revision)
                  : Long.compare(a.id, b.id));
  private long nextId;
  private long brokenCount;

  /** One pinned revision. Closing it releases the revision. */
  public final class Pin implements AutoCloseable {
    private final long id;
    private final long revision;
    private final String owner;
    private final @Nullable MvccEngine engine;

    /** Guarded by {@link #lock}. */
    private long deadlineNs;

    private volatile boolean broken;

    private Pin(
        long id, @Nullable MvccEngine engine, long revision, String owner, long deadlineNs) {
      this.id = id;
      this.engine = engine;
      this.revision = revision;
      this.owner = owner;
      this.deadlineNs = deadlineNs;
    }

    /** The pinned main revision. */
    public long revision() {
      return revision;
    }

    /** The name of the component that holds the pin, for operators. */
    public String owner() {
      return owner;
    }

    /** Whether the pin has expired or was broken, so that its revision may be gone. */
    public boolean broken() {
      return broken;
    }

    /**
     * Whether this pin protects the data of an engine. A member that has installed a snapshot from
     * the leader uses a new engine, which may start above the revision that was pinned in the old
     * one.
     */
    public boolean isOf(MvccEngine asked) {
      return engine == null || engine.base() == asked.base();
    }

    /** The engine that was given to {@link #tryPin}. */
    public MvccEngine engine() {
      return Objects.requireNonNull(engine, "pinned in no engine");
    }

    /** Moves the deadline after the owner has made progress. No effect on a broken pin. */
    public void extend(long newDeadlineNs) {
      synchronized (lock) {
        deadlineNs = newDeadlineNs;
      }
    }

    /** Pins a higher revision in the same engine for the same owner. This pin stays open. */
    public Pin above(long higherRevision, long newDeadlineNs) {
      return pin(engine, higherRevision, owner, newDeadlineNs);
    }

    @Override
    public void close() {
      synchronized (lock) {
        pins.remove(this);
      }
    }
  }

  /** Pins a revision that the caller knows to be readable now. */
  public Pin pin(long revision, String owner, long deadlineNs) {
    return pin(null, revision, owner, deadlineNs);
  }

  private Pin pin(@Nullable MvccEngine engine, long revision, String owner, long deadlineNs) {
    synchronized (lock) {
      Pin pin = new Pin(nextId++, engine, revision, owner, deadlineNs);
      pins.add(pin);
      return pin;
    }
  }

  /**
   * Pins a revision if it is still readable.
   *
   * @return the pin, or null when compaction has passed the revision
   */
  public @Nullable Pin tryPin(MvccEngine engine, long revision, String owner, long deadlineNs) {
    Pin pin = pin(engine, revision, owner, deadlineNs);
    // Check the compact revision only after the pin is registered: an engine reads the pins before
    // it removes anything for a later compaction, so it will see this one.
    if (engine.state().compactRevision() <= revision) {
      return pin;
    }
    pin.close();
    return null;
  }

  /** Breaks all pins whose deadline has passed. */
  public void expire(long nowNs) {
    breakIf(pin -> pin.deadlineNs - nowNs < 0);
  }

  /** Breaks all pins below a revision before their deadlines, because the space is needed. */
  public void breakBelow(long revision) {
    breakIf(pin -> pin.revision < revision);
  }

  private void breakIf(Predicate<Pin> condition) {
    synchronized (lock) {
      pins.removeIf(
          pin -> {
            boolean breaks = condition.test(pin);
            if (breaks) {
              pin.broken = true;
              brokenCount++;
            }
            return breaks;
          });
    }
  }

  /** Whether a pin protects the data of an engine. */
  public boolean isPinned(MvccEngine engine) {
    synchronized (lock) {
      return pins.stream().anyMatch(pin -> pin.isOf(engine));
    }
  }

  /** Number of pins held now. */
  public int count() {
    synchronized (lock) {
      return pins.size();
    }
  }

  /** Number of pins that were broken so far. */
  public long brokenCount() {
    synchronized (lock) {
      return brokenCount;
    }
  }

  /** The lowest pinned revision, {@link Long#MAX_VALUE} when nothing is pinned. */
  public long lowest() {
    synchronized (lock) {
      return pins.isEmpty() ? Long.MAX_VALUE : pins.first().revision;
    }
  }
}
