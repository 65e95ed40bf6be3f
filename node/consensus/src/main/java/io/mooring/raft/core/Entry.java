package io.mooring.raft.core;

/**
 * An entry in the replicated log.
 *
 * @param index the position in the log, consecutive from 1
 * @param term the term in which a leader appended the entry; never decreases along the log
 * @param kind how to interpret {@code data}
 * @param data shared rather than copied; must not be modified afterward
 */
@SuppressWarnings("ArrayRecordComponent") // immutable, and never compared
public record Entry(long index, long term, Kind kind, byte[] data) {

  /**
   * Memory used by an entry in addition to its data. Counting it makes byte limits apply to empty
   * entries too.
   */
  private static final long OVERHEAD_BYTES = 48;

  /** Returns the size that counts toward all byte limits. */
  public long sizeBytes() {
    return sizeBytes(data.length);
  }

  static long sizeBytes(int dataBytes) {
    return OVERHEAD_BYTES + dataBytes;
  }

  /** The kind of an entry. The IDs are part of the log format and must never change. */
  public enum Kind {
    /** A new leader's first entry, which has no data. */
    EMPTY(0),
    /** A command for the state machine. */
    COMMAND(1),
    /** A configuration change. */
    CONFIG(2);

    private final int id;

    Kind(int id) {
      this.id = id;
    }

    /** The ID used on disk and on the wire. */
    public int id() {
      return id;
    }
  }
}
