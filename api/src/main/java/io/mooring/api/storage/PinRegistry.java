package io.mooring.api.storage;

import java.util.Objects;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Tracks pinned revisions, which must stay readable even after compaction has passed them. Each pin
 * has an owner and a deadline. An engine removes history only below the lowest pin. A pin is
 * <i>broken</i> once it expires or is invalidated early. It then protects nothing, so its owner
 * must check {@link Pin#broken()} before trusting a read.
 *
 * <p>Thread-safe. Times are in nanoseconds on a monotonic clock.
 */
public final class PinRegistry {

  private final Object lock = new Object();
  private final TreeSet<Pin> pins =
      new TreeSet<>((a, b) ->
          a.revision != b.revision
              ? Long.compare(a.revision, b.revision)
              : Long.compare(a.id, b.id));
  private long nextId;
  private long brokenCount;

  /** A pinned revision. Closing the pin releases the revision. */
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

    /** Returns the pinned main revision. */
    public long revision() {
      return revision;
    }

    /** Returns the name of the component that owns the pin, for display to operators. */
    public String owner() {
      return owner;
    }

    /**
     * Returns whether the pin has expired or was broken early, in which case its revision may be
     * gone.
     */
    public boolean broken() {
      return broken;
    }

    /**
     * Returns whether this pin protects the given engine's data. After installing a Raft snapshot,
     * a member uses a new engine, whose history may start above the revision that was pinned in the
     * old one.
     */
    @SuppressWarnings("ReferenceEquality") // engines are compared by identity
    public boolean isOf(MvccEngine asked) {
      return engine == null || engine.base() == asked.base();
    }

    /** Returns the engine that was passed to {@link #tryPin}. */
    public MvccEngine engine() {
      return Objects.requireNonNull(engine, "the pin has no engine");
    }

    /** Extends the deadline after the owner has made progress. Has no effect on a broken pin. */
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

  /** Pins a revision that the caller knows is currently readable. */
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
   * @return the pin, or null if the revision has been compacted
   */
  public @Nullable Pin tryPin(MvccEngine engine, long revision, String owner, long deadlineNs) {
    Pin pin = pin(engine, revision, owner, deadlineNs);
    // Register the pin before checking the compact revision. An engine reads the pins before it
    // removes anything for a later compaction, so it is guaranteed to see this one.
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

  /**
   * Breaks all pins below a revision before their deadlines. Use this when the space that they
   * retain is needed.
   */
  public void breakBelow(long revision) {
    breakIf(pin -> pin.revision < revision);
  }

  /** Like {@link #breakBelow(long)}, but breaks only one owner's pins. */
  public void breakBelow(long revision, String owner) {
    breakIf(pin -> pin.revision < revision && pin.owner.equals(owner));
  }

  private void breakIf(Predicate<Pin> condition) {
    synchronized (lock) {
      pins.removeIf(pin -> {
        boolean breaks = condition.test(pin);
        if (breaks) {
          pin.broken = true;
          brokenCount++;
        }
        return breaks;
      });
    }
  }

  /** Returns whether any pin protects the given engine's data. */
  public boolean isPinned(MvccEngine engine) {
    synchronized (lock) {
      return pins.stream().anyMatch(pin -> pin.isOf(engine));
    }
  }

  /** Returns the current number of pins. */
  public int count() {
    synchronized (lock) {
      return pins.size();
    }
  }

  /** Returns the number of pins broken so far. */
  public long brokenCount() {
    synchronized (lock) {
      return brokenCount;
    }
  }

  /** Returns the lowest pinned revision, or {@link Long#MAX_VALUE} if nothing is pinned. */
  public long lowest() {
    synchronized (lock) {
      return pins.isEmpty() ? Long.MAX_VALUE : pins.first().revision;
    }
  }
}
