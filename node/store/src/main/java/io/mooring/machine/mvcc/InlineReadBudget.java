package io.mooring.machine.mvcc;

/**
 * Limits how much of its own response a command may read while it is being applied. These reads,
 * such as a transaction's ranges and previous values, do not change the state, yet all other
 * commands have to wait for them. The apply thread therefore reads only small responses, and only
 * if a caller is waiting. The rest becomes {@link DeferredReads}, which a reader thread completes.
 *
 * <p>Created per command, and confined to the apply thread. It never affects what is written or
 * rejected.
 */
public final class InlineReadBudget {

  /** The maximum number of keys to scan for one command's response, which takes about 0.2 ms. */
  public static final int MAX_KEYS = 1_000;

  /** No more key-values are read for a response once it reaches this size. */
  public static final long MAX_BYTES = 256 << 10;

  private final boolean callerWaiting;
  private final boolean bounded;
  private final long maxBytes;
  private int keysLeft;
  private long bytesLeft;

  private InlineReadBudget(boolean callerWaiting, boolean bounded, int maxKeys, long maxBytes) {
    this.callerWaiting = callerWaiting;
    this.bounded = bounded;
    this.maxBytes = maxBytes;
    keysLeft = maxKeys;
    bytesLeft = maxBytes;
  }

  /**
   * Returns {@link #small} if a caller on this member is waiting for the response, and otherwise
   * {@link #noCaller}.
   */
  public static InlineReadBudget of(boolean hasCaller) {
    return hasCaller ? small() : noCaller();
  }

  /**
   * Returns the budget for a command with no waiting caller. Nothing is read, so the response is
   * unusable.
   */
  public static InlineReadBudget noCaller() {
    return new InlineReadBudget(false, true, 0, 0);
  }

  /** Returns the default budget for a command whose caller is waiting. */
  public static InlineReadBudget small() {
    return of(MAX_KEYS, MAX_BYTES);
  }

  /**
   * Returns a budget with the given limits, which may be 0, for a command whose caller is waiting.
   */
  public static InlineReadBudget of(int maxKeys, long maxBytes) {
    return new InlineReadBudget(true, true, maxKeys, maxBytes);
  }

  /** Returns an unlimited budget, as used by tests and by the simulator's reference store. */
  public static InlineReadBudget unlimited() {
    return new InlineReadBudget(true, false, Integer.MAX_VALUE, Long.MAX_VALUE);
  }

  /** Returns the budget for a command that returns at most one value, which is never deferred. */
  public InlineReadBudget forOneValue() {
    return callerWaiting && !hasRemaining() ? unlimited() : this;
  }

  /**
   * Returns the size of the key-values read for the response so far; always 0 for an unlimited
   * budget.
   */
  public long spentBytes() {
    return maxBytes - bytesLeft;
  }

  /** Returns whether a caller is waiting for the response. */
  boolean hasCaller() {
    return callerWaiting;
  }

  /** Returns whether any budget is left. The last key-value read may exceed the budget. */
  boolean hasRemaining() {
    return keysLeft > 0 && bytesLeft > 0;
  }

  /** Charges one key-value to the budget. */
  void charge(long keyValueBytes) {
    if (bounded) {
      keysLeft--;
      bytesLeft -= keyValueBytes;
    }
  }

  /**
   * Runs a new scan within the budget. A bounded budget never counts the keys beyond a range's
   * limit, because that can be slow even if the result is small.
   *
   * @return whether the budget was sufficient. If not, the caller must discard what the scan has
   *     delivered
   */
  boolean tryRun(RangeScan scan) {
    if (!bounded) {
      while (!scan.advance(Integer.MAX_VALUE, Long.MAX_VALUE)) {
        // Counting takes a separate slice.
      }
      return true;
    }
    if (!hasRemaining() || scan.isCountPending() || !scan.advance(keysLeft, bytesLeft)) {
      keysLeft = 0;
      return false;
    }
    keysLeft -= (int) Math.min(keysLeft, 1 + scan.result().count());
    bytesLeft -= scan.deliveredBytes();
    return true;
  }
}
