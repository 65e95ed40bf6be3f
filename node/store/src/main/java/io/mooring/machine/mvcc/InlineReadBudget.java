package io.mooring.machine.mvcc;

/**
 * Limits how much of its own reply a command may read while it is applied. Reads for the reply,
 * such as ranges of a transaction and previous values, change nothing in the state, and all other
 * commands wait for the apply thread meanwhile. So only small replies are read there, and only if a
 * caller waits for them. The rest becomes {@link DeferredReads}, which a reader thread completes.
 *
 * <p>Created for each command, and confined to the apply thread. It never influences what is
 * written or refused.
 */
public final class InlineReadBudget {

  /** Maximum number of keys to scan for the reply of one command; takes about 0.2 ms. */
  public static final int MAX_KEYS = 1_000;

  /** Bytes after which no further key-value is read for the reply. */
  public static final long MAX_BYTES = 256 << 10;

  private final boolean wanted;
  private final boolean bounded;
  private final long bytes;
  private int keysLeft;
  private long bytesLeft;

  private InlineReadBudget(boolean wanted, boolean bounded, int keys, long bytes) {
    this.wanted = wanted;
    this.bounded = bounded;
    this.bytes = bytes;
    keysLeft = keys;
    bytesLeft = bytes;
  }

  /** Returns the budget of a command on a member: {@link #small} or {@link #unwanted}. */
  public static InlineReadBudget of(boolean hasCaller) {
    return hasCaller ? small() : unwanted();
  }

  /**
   * Returns the budget of a command without a caller: nothing is read, and the reply is unusable.
   */
  public static InlineReadBudget unwanted() {
    return new InlineReadBudget(false, true, 0, 0);
  }

  /** Returns the normal budget of a command whose caller waits. */
  public static InlineReadBudget small() {
    return of(MAX_KEYS, MAX_BYTES);
  }

  /** Returns a budget of some keys and bytes, which may be 0, for a command whose caller waits. */
  public static InlineReadBudget of(int keys, long bytes) {
    return new InlineReadBudget(true, true, keys, bytes);
  }

  /** Returns a budget without limits, for tests and for the comparison of members. */
  public static InlineReadBudget unlimited() {
    return new InlineReadBudget(true, false, Integer.MAX_VALUE, Long.MAX_VALUE);
  }

  /**
   * Returns the budget of a command that returns at most one value, which is always read at once.
   */
  public InlineReadBudget forOneValue() {
    return wanted && !available() ? unlimited() : this;
  }

  /** Returns the bytes of the key-values that were read for the reply; 0 without limits. */
  public long spentBytes() {
    return bytes - bytesLeft;
  }

  /** Returns whether a caller waits for the reply. */
  boolean wanted() {
    return wanted;
  }

  /** Returns whether any budget is left. The last key-value may exceed it. */
  boolean available() {
    return keysLeft > 0 && bytesLeft > 0;
  }

  /** Spends budget for one key-value. */
  void take(long keyValueBytes) {
    if (bounded) {
      keysLeft--;
      bytesLeft -= keyValueBytes;
    }
  }

  /**
   * Runs a scan that has not begun. It never counts the keys beyond a limit, because even a small
   * result may need a long count.
   *
   * @return whether the budget was sufficient; if not, discard what the scan has delivered
   */
  boolean run(RangeScan scan) {
    if (!bounded) {
      while (!scan.advance(Integer.MAX_VALUE, Long.MAX_VALUE)) {
        // The count is a slice of its own.
      }
      return true;
    }
    if (!available() || scan.countPending() || !scan.advance(keysLeft, bytesLeft)) {
      keysLeft = 0;
      return false;
    }
    keysLeft -= (int) Math.min(keysLeft, 1 + scan.result().count());
    bytesLeft -= scan.deliveredBytes();
    return true;
  }
}
