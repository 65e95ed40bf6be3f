package io.mooring.base;

/**
 * The rule by which every shared resource is limited.
 *
 * <ol>
 *   <li>A request that adds nothing always fits.
 *   <li>Any other request must leave some of the limit free, in proportion to what its holder
 *       already has. The largest holder thus stops first, smaller ones still find room, and nothing
 *       has to be taken away from anyone.
 *   <li>A request that undoes a removal may also use half of the reserve above the limit, and a
 *       removal may use all of it.
 * </ol>
 *
 * <pre>
 *   |◄──────────────────── limit ────────────────────►|◄───── reserve ─────►|
 *   |        used        |  request  |    headroom    | recovery |  removal |
 * </pre>
 *
 * <p>A budget stores no usage, because each resource already has its own record of that: a
 * replicated table, a count of keys, or a counter.
 *
 * @param headroom how much a holder must leave free for each {@code perHeld} that it has
 */
public record Budget(long limit, long reserve, long headroom, long perHeld) {

  /** How much of the reserve a request may use, in increasing order. */
  public enum Priority {
    /** None. */
    ORDINARY,
    /**
     * Half, for a write that undoes a removal, such as when a failed instance recovers. Flapping
     * instances thus leave the other half for instances that die.
     */
    RECOVERY,
    /** All, for a write that takes an instance out of service, ends a session or deletes a key. */
    REMOVAL
  }

  /** Returns a budget that is first come, first served, and has no reserve. */
  public static Budget of(long limit) {
    return new Budget(limit, 0, 0, 1);
  }

  public Budget withReserve(long amount) {
    return new Budget(limit, amount, headroom, perHeld);
  }

  /**
   * Shares a hard limit: a holder may have {@code multiple} times as much as it leaves free, so
   * alone it gets {@code multiple / (multiple + 1)} of the limit.
   */
  public Budget sharedWithin(int multiple) {
    return new Budget(limit, reserve, 1, multiple);
  }

  /**
   * Shares extra room above the limit, so that a sole holder gets the whole limit. A holder that
   * has {@code largest} gets none of the room, and one that has a quarter as much gets three
   * quarters.
   */
  public Budget sharedAbove(long room, long largest) {
    return new Budget(limit + room, reserve, room, Math.max(1, largest));
  }

  /** Returns how much a holder must leave free. */
  public long headroomOf(long held) {
    return (long) ((double) Math.max(0, held) * headroom / perHeld);
  }

  /**
   * Returns whether a request fits.
   *
   * @param used the usage of all holders
   * @param held the requester's part of that
   */
  public boolean admits(long used, long held, long amount, Priority priority) {
    long overdraft =
        switch (priority) {
          case ORDINARY -> 0;
          case RECOVERY -> reserve / 2;
          case REMOVAL -> reserve;
        };
    return amount <= 0 || used + amount + headroomOf(held) - overdraft <= limit;
  }

  /** Returns whether an ordinary request fits, regardless of who makes it. */
  public boolean admits(long used, long amount) {
    return admits(used, 0, amount, Priority.ORDINARY);
  }

  /** Returns how much a holder can get, given what all the others use. */
  public long shareBeside(long usedByOthers) {
    return (long) ((double) Math.max(0, limit - usedByOthers) * perHeld / (perHeld + headroom));
  }
}
