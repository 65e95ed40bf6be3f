package io.mooring.client;

/**
 * Decides which of two processes with one id is the newer, for one registration.
 *
 * <p>Until it is first stored, a registration is newer than any that it finds. It then has a fixed
 * {@link #since} in its value: the time at which it began, or one more than that of the instance
 * which it replaced. So clocks matter only between processes that never saw each other's key, and
 * those began at least a lease's TTL apart. A revision would not survive the restore of a backup.
 */
final class Seniority {

  private enum State {
    NEW,
    HOLDING,
    YIELDING
  }

  private State state = State.NEW;
  private long since = System.currentTimeMillis();

  /** Identifies the replaced process, if that writes no {@code since}. */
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

  /** Records that a newer process has the id, and returns whether that is news. */
  boolean yieldId() {
    boolean news = state != State.YIELDING;
    state = State.YIELDING;
    return news;
  }

  /**
   * Returns whether the key of another process must stay.
   *
   * @param otherSince 0 if its value has none
   */
  boolean yieldsTo(long lease, long otherSince) {
    return isEstablished() && (otherSince == 0 ? lease != displacedLease : otherSince >= since);
  }

  /** Records that the key of another process is about to be replaced. */
  void displace(long lease, long otherSince) {
    if (state == State.NEW) {
      displacedLease = lease;
      since = Math.max(since, otherSince + 1);
    }
  }
}
