package io.mooring.client;

/**
 * Decides, on behalf of one registration, which of two processes with the same instance ID is
 * newer.
 *
 * <p>Until it is first stored, a registration is considered newer than any that it finds. After
 * that, its value contains a fixed {@link #since}: its start time, or one more than the {@code
 * since} of the instance that it replaced. Clocks therefore matter only between processes that
 * never saw each other's key, and such processes must have started at least one lease TTL apart. A
 * revision is not used because it would not survive a restore.
 */
final class RegistrationEpoch {

  private enum State {
    NEW,
    HOLDING,
    YIELDING
  }

  private State state = State.NEW;
  private long since = System.currentTimeMillis();

  /**
   * The lease of the replaced process, which identifies that process if it writes no {@code since}.
   */
  private long displacedLease;

  long since() {
    return since;
  }

  boolean isEstablished() {
    return state != State.NEW;
  }

  /** Records that the instance has been stored. */
  void establish() {
    state = State.HOLDING;
  }

  /** Records that a newer process owns the ID, and returns whether this is a change of state. */
  boolean yieldId() {
    boolean changed = state != State.YIELDING;
    state = State.YIELDING;
    return changed;
  }

  /**
   * Returns whether another process's key takes precedence and must be left in place.
   *
   * @param otherSince the other key's {@code since}, or 0 if it has none
   */
  boolean yieldsTo(long lease, long otherSince) {
    return isEstablished() && (otherSince == 0 ? lease != displacedLease : otherSince >= since);
  }

  /** Records that another process's key is about to be replaced. */
  void displace(long lease, long otherSince) {
    if (state == State.NEW) {
      displacedLease = lease;
      since = Math.max(since, otherSince + 1);
    }
  }
}
