package io.mooring.raft.core;

/**
 * An entry of the replicated log.
 *
 * @param index position, from 1, without gaps
 * @param term in which a leader appended it; never falls along the log
 * @param kind the meaning of the bytes
 * @param data shared, not copied; must not change afterwards
 */
@SuppressWarnings("ArrayRecordComponent") // immutable, and never compared
public record Entry(long index, long term, Kind kind, byte[] data) {

  /** Memory of an entry beside its data, so that bounds in bytes also limit empty entries. */
  private static final long OVERHEAD_BYTES = 48;

  /** The size of the entry, as all bounds count it. */
  public long sizeBytes() {
    return sizeBytes(data.length);
  }

  static long sizeBytes(int dataBytes) {
    return OVERHEAD_BYTES + dataBytes;
  }

  /** The kinds of entries. The number is part of the log's format and must never change. */
  public enum Kind {
    /** No data: a new leader's first entry. */
    EMPTY(0),
    /** A command for the state machine. */
    COMMAND(1),
    /** A configuration change. */
    CONFIG(2);

    private final int id;

    Kind(int id) {
      this.id = id;
    }

    /** The number in stored and sent bytes. */
    public int id() {
      return id;
    }
  }
}
