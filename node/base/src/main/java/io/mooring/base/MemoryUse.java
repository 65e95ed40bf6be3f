package io.mooring.base;

import java.util.Locale;

/**
 * The accounts in the {@link MemoryLedger}, one for each use of a member's heap. All memory that a
 * client can make a member use must be charged to one of them.
 *
 * <p>docs/internals/memory.md shows this table, and docs/reference/sizing.md the resulting sizes. A
 * test checks both against this enum.
 *
 * <p>Every engine also keeps replicated state on the heap, which {@code TableLimits} bounds before
 * a command is proposed:
 *
 * <ul>
 *   <li>Leases, with their deadlines, expiry guard state and last permission check, take 256 bytes
 *       each and up to 1/4 of the heap. The {@code memory} engine counts them in {@code store}
 *       instead. The keys attached to a lease are stored in the engine.
 *   <li>Users and roles, with their permissions and verified passwords, take up to 1/16 of the
 *       heap. Each user's merged key ranges are soft references, which the garbage collector drops
 *       when the heap is short.
 *   <li>Alarms and peer URLs have fixed limits. The IDs of removed members are unbounded, but each
 *       takes about 40 bytes and requires two membership changes.
 * </ul>
 *
 * <p>The catalog's limit bounds instances, nodes and overrides. Health check schedules and DNS
 * records grow with the catalog, but are not charged to it. Consul sessions are keys and leases,
 * and their number is limited.
 */
public enum MemoryUse {

  /**
   * The changes in one revision. Set aside because a follower cannot reject a committed delete.
   * Leases, users and roles borrow from this account; see {@code TableLimits}.
   */
  REVISION(Kind.SET_ASIDE, 0, 3, 0),

  /** Rows that the engine has not written yet, or all data if the engine stores it on the heap. */
  STORE(Kind.SET_ASIDE, 0, 8, 64),

  /** The engine's on-heap caches. */
  STORE_CACHE(Kind.SET_ASIDE, 0, 32, 0),

  /** Raft log entries waiting to be committed or applied. */
  LOG(Kind.SET_ASIDE, 0, 8, 256),

  /** The service catalog, which mirrors the store. */
  CATALOGUE(Kind.SET_ASIDE, 0, 8, 0),

  /** Client connections. */
  CONNECTIONS(Kind.ESSENTIAL, 512, 2, 0),

  /** Open HTTP/2 calls. */
  CALLS(Kind.ESSENTIAL, 512, 2, 0),

  /** Watchers and their keys. */
  WATCHERS(Kind.LASTING, 1024, 2, 0),

  /** Consul blocking queries, including their filters and the results that they compare against. */
  WAITING_QUERIES(Kind.LASTING, 1024, 2, 0),

  /** Simple tokens, or the cache of verified JWTs. The least recently used are evicted. */
  TOKENS(Kind.LASTING, 512, 16, 0),

  /** The index of instances by node, which is bounded by the catalog's size. */
  NODE_INDEX(Kind.LASTING, 1024, 8, 0),

  /**
   * Request messages over 16 KiB, in both raw and parsed form. The requests that fit in this
   * account total less than {@link Limits#UNCOMMITTED_BYTES}, so large writes wait instead of being
   * rejected.
   */
  LARGE_REQUESTS(Kind.TRANSIENT, 1024, 12, 96),

  /** The data that clients may send for large requests that are still waiting for memory. */
  WAITING_REQUESTS(Kind.TRANSIENT, 1024, 16, 0),

  /** JSON gateway requests over 4 KiB, both as text and as encoded messages. */
  GATEWAY_REQUESTS(Kind.TRANSIENT, 1024, 4, 0),

  /**
   * Decoded etcd API requests over 4 KiB, including their raw messages unless those are charged to
   * another account. Streams and locks may use half of it.
   */
  DECODED_REQUESTS(Kind.TRANSIENT, 1024, 8, 0),

  /** Logins waiting for a password hash. */
  WAITING_LOGINS(Kind.TRANSIENT, 2048, 16, 0),

  /** Successful logins waiting for their token to be signed. */
  WAITING_SIGNATURES(Kind.TRANSIENT, 2048, 16, 0),

  /** Reads waiting for the disk. */
  WAITING_READS(Kind.TRANSIENT, 1024, 8, 0),

  /** Transactions with more than 8 operations, at 600 bytes each, until they have a result. */
  TRANSACTIONS(Kind.TRANSIENT, 1024, 8, 0),

  /** Writes and peer messages queued for the Raft event loop. Peers resend rejected messages. */
  RAFT_INBOX(Kind.TRANSIENT, 256, 4, 192),

  /** etcd API responses over 4 KiB that are being built or sent, and 48 bytes per listed lease. */
  REPLIES(Kind.TRANSIENT, 256, 4, 0),

  /** Events queued for the watch hubs and the catalog. */
  EVENTS(Kind.TRANSIENT, 512, 4, 0),

  /** Watch responses queued for clients. */
  WATCH_RESPONSES(Kind.TRANSIENT, 512, 4, 0),

  /** Registry API and console requests up to 256 KiB. They overflow into {@link #LARGE_HTTP}. */
  SMALL_HTTP(Kind.TRANSIENT, 256, 32, 0),

  /** Larger request bodies and responses for the registry APIs and the console. */
  LARGE_HTTP(Kind.TRANSIENT, 256, 4, 0),

  /** Cached, encoded lists for the registry APIs and the console. */
  HTTP_CACHE(Kind.TRANSIENT, 512, 8, 0),

  /** DNS connections over TCP, which are closed when idle. */
  DNS_CONNECTIONS(Kind.TRANSIENT, 1024, 16, 16),

  /** Cached, encoded DNS responses. */
  DNS_CACHE(Kind.TRANSIENT, 1024, 32, 32),

  /** Sort buffers for backups and hashes. */
  STORE_SCANS(Kind.TRANSIENT, 1024, 8, 128),

  /** Records of outgoing Raft snapshots that have been read but not yet sent. */
  SNAPSHOT_READ_AHEAD(Kind.TRANSIENT, 1024, 64, 64),

  /** Writes applied while a large delete is running. When it is full, new writes wait. */
  DELETE_PREVIEW(Kind.TRANSIENT, 1024, 16, 256),

  /** Previous values that the apply thread collects for watchers. */
  PREVIOUS_VALUES(Kind.TRANSIENT, 1024, 32, 16),

  /** Audit log entries waiting to be written to disk. */
  AUDIT(Kind.TRANSIENT, 512, 8, 4);

  /** How an account gets its memory. */
  public enum Kind {
    /** Can always use its full limit, because the member cannot reject the data charged to it. */
    SET_ASIDE,

    /**
     * May borrow the entire pool, so that clients can still reach a member that is low on memory.
     */
    ESSENTIAL,

    /** Borrows from the pool, and may keep the memory for as long as a client wants. */
    LASTING,

    /** Returns its memory within seconds, by disconnecting slow readers if necessary. */
    TRANSIENT
  }

  private final Kind kind;
  private final int guaranteedHeapDivisor;
  private final int limitHeapDivisor;
  private final int limitMebibytes;

  /**
   * Defines an account. A heap divisor of n means 1/n of the heap.
   *
   * @param guaranteedHeapDivisor the minimum available without borrowing; 0 if the whole limit is
   *     set aside
   * @param limitMebibytes an absolute cap on the limit, for large heaps; 0 for none
   */
  MemoryUse(Kind kind, int guaranteedHeapDivisor, int limitHeapDivisor, int limitMebibytes) {
    this.kind = kind;
    this.guaranteedHeapDivisor = guaranteedHeapDivisor;
    this.limitHeapDivisor = limitHeapDivisor;
    this.limitMebibytes = limitMebibytes;
  }

  public Kind kind() {
    return kind;
  }

  /** Returns the account's default limit, which the member's settings may override. */
  public long limitBytes(long heapBytes) {
    long partBytes = heapBytes / limitHeapDivisor;
    return limitMebibytes == 0 ? partBytes : Math.min(partBytes, (long) limitMebibytes << 20);
  }

  /** Returns the smallest heap on which this use has the given limit. */
  public long heapBytesFor(long limitBytes) {
    return limitBytes * limitHeapDivisor;
  }

  long guaranteedBytes(long heapBytes, long limitBytes) {
    return kind == Kind.SET_ASIDE
        ? limitBytes
        : Math.min(limitBytes, heapBytes / guaranteedHeapDivisor);
  }

  /** Returns the account's name in metrics and in the manual. */
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** Formats the default limit as it appears in the manual. */
  public String describeLimit() {
    return (limitMebibytes == 0 ? "" : limitMebibytes + " MiB, ") + "1/" + limitHeapDivisor;
  }

  /** Formats the guaranteed minimum as it appears in the manual. */
  public String describeGuarantee() {
    return kind == Kind.SET_ASIDE ? "all" : "1/" + guaranteedHeapDivisor;
  }
}
