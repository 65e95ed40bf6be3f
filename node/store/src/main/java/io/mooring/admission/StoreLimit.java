package io.mooring.admission;

/**
 * The size of keys, values and history at which a member is full.
 *
 * @param bytes {@link ClusterCapacity#UNLIMITED} if there is no limit
 */
public record StoreLimit(long bytes, long memberId, Kind kind) {

  static final StoreLimit NONE = new StoreLimit(ClusterCapacity.UNLIMITED, 0, Kind.QUOTA);

  /** The source of a limit. */
  public enum Kind {
    QUOTA("the quota"),
    /**
     * For a heap-resident store, whose member reports only the lower of its quota and heap limit.
     */
    HEAP("the quota or the heap"),
    DISK("the disk");

    private final String text;

    Kind(String text) {
      this.text = text;
    }
  }

  /** Describes the limit and its member, for the server log. */
  public String describe() {
    return "%s of member %s limits the store to %s bytes"
        .formatted(kind.text, Long.toHexString(memberId), bytes);
  }
}
