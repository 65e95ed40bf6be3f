package io.mooring.admission;

/**
 * The size of keys, values and history at which a member is full.
 *
 * @param bytes {@link ClusterCapacity#UNLIMITED} if there is none
 */
public record StoreLimit(long bytes, long memberId, Kind kind) {

  static final StoreLimit NONE = new StoreLimit(ClusterCapacity.UNLIMITED, 0, Kind.QUOTA);

  /** What sets a limit. */
  public enum Kind {
    QUOTA("the quota"),
    /** Of a store on the heap, whose member reports only the lower of the two. */
    HEAP("the quota or the heap"),
    DISK("the disk"),
    /** Of a release that reports no limit. */
    ALARM("the last NOSPACE alarm");

    private final String text;

    Kind(String text) {
      this.text = text;
    }
  }

  /** Names the limit and its member, for the log. */
  public String describe() {
    return "%s of member %s limits the store to %s bytes"
        .formatted(kind.text, Long.toHexString(memberId), bytes);
  }
}
