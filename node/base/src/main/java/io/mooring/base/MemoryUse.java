package io.mooring.base;

import java.util.Locale;

/**
 * The accounts of the {@link MemoryLedger}: all for which a member uses its heap. Whatever a client
 * can make a member hold belongs to a row of this table.
 *
 * <p>docs/internals/memory.md shows the table, and docs/reference/sizing.md what follows from it. A
 * test compares them with it.
 */
public enum MemoryUse {

  /**
   * The changes of one revision. A follower cannot refuse a delete that is committed. Leases, users
   * and roles borrow from this account; see {@code TableLimits}.
   */
  REVISION(Kind.SET_ASIDE, 0, 3, 0),

  /** Rows that the engine has not written yet; or all data, if it keeps them on the heap. */
  STORE(Kind.SET_ASIDE, 0, 8, 64),

  /** What the engine caches on the heap. */
  STORE_CACHE(Kind.SET_ASIDE, 0, 32, 0),

  /** Entries of the log that wait for a majority, or to be applied. */
  LOG(Kind.SET_ASIDE, 0, 8, 256),

  /** The catalogue of services, which follows the store. */
  CATALOGUE(Kind.SET_ASIDE, 0, 8, 0),

  /** Connections of clients. */
  CONNECTIONS(Kind.ESSENTIAL, 512, 2, 0),

  /** Open calls over HTTP/2. */
  CALLS(Kind.ESSENTIAL, 512, 2, 0),

  /** Watchers with their keys. */
  WATCHERS(Kind.LASTING, 1024, 2, 0),

  /** Consul's blocking queries, with their filters and the results that they compare. */
  WAITING_QUERIES(Kind.LASTING, 1024, 2, 0),

  /** Simple tokens, or the cache of verified JWTs. */
  TOKENS(Kind.LASTING, 512, 16, 0),

  /** The index of instances by their nodes, which the size of the catalogue bounds. */
  NODE_INDEX(Kind.LASTING, 1024, 8, 0),

  /**
   * Request messages above 16 KiB, as they are received and as they are parsed. The limit admits
   * less than {@link Limits#UNCOMMITTED_BYTES}, so large writes wait instead of being refused.
   */
  LARGE_REQUESTS(Kind.TRANSIENT, 1024, 12, 96),

  /** What clients may send of large requests that wait for memory. */
  WAITING_REQUESTS(Kind.TRANSIENT, 1024, 16, 0),

  /** Requests to the JSON gateway, as text and as encoded messages. */
  GATEWAY_REQUESTS(Kind.TRANSIENT, 1024, 4, 0),

  /** Decoded requests of etcd's API, with their messages unless another account has those. */
  DECODED_REQUESTS(Kind.TRANSIENT, 1024, 8, 0),

  /** Logins that wait for a hash. */
  WAITING_LOGINS(Kind.TRANSIENT, 2048, 16, 0),

  /** Logins with a right password that wait for the signature of their token. */
  WAITING_SIGNATURES(Kind.TRANSIENT, 2048, 16, 0),

  /** Reads that wait for a disk. */
  WAITING_READS(Kind.TRANSIENT, 1024, 8, 0),

  /** Transactions of many operations that wait for their outcome, as they are parsed. */
  TRANSACTIONS(Kind.TRANSIENT, 1024, 8, 0),

  /** Writes, and messages of other members, that wait for the raft loop. */
  RAFT_INBOX(Kind.TRANSIENT, 256, 4, 192),

  /** Replies of etcd's API that are being built or sent. */
  REPLIES(Kind.TRANSIENT, 256, 4, 0),

  /** Events that wait for the watch hubs and for the catalogue. */
  EVENTS(Kind.TRANSIENT, 512, 4, 0),

  /** Watch responses that wait for their clients. */
  WATCH_RESPONSES(Kind.TRANSIENT, 512, 4, 0),

  /** Requests of the registry's APIs and the console that hold little, such as registrations. */
  SMALL_HTTP(Kind.TRANSIENT, 256, 32, 0),

  /** The larger bodies and replies of those APIs. */
  LARGE_HTTP(Kind.TRANSIENT, 256, 4, 0),

  /** Encoded lists of those APIs. */
  HTTP_CACHE(Kind.TRANSIENT, 512, 8, 0),

  /** Connections of DNS over TCP, which close when they are idle. */
  DNS_CONNECTIONS(Kind.TRANSIENT, 1024, 16, 16),

  /** Encoded answers of DNS. */
  DNS_CACHE(Kind.TRANSIENT, 1024, 32, 32),

  /** What backups and hashes sort. */
  STORE_SCANS(Kind.TRANSIENT, 1024, 8, 128),

  /** Records of outgoing snapshots that are read and not sent yet. */
  SNAPSHOT_READ_AHEAD(Kind.TRANSIENT, 1024, 64, 64),

  /** Writes that are applied beside a large delete. */
  DELETE_PREVIEW(Kind.TRANSIENT, 1024, 16, 256),

  /** Previous values that the apply thread collects for watchers. */
  PREVIOUS_VALUES(Kind.TRANSIENT, 1024, 32, 16),

  /** Lines that wait for the disk of the audit log. */
  AUDIT(Kind.TRANSIENT, 512, 8, 4);

  /** How an account gets its memory. */
  public enum Kind {
    /** It gets its limit whenever it needs it, since the member cannot refuse what it holds. */
    SET_ASIDE,

    /** It may borrow all of the pool, so that clients reach a member that is short of memory. */
    ESSENTIAL,

    /** It borrows from the pool, for as long as a client likes. */
    LASTING,

    /** It returns its memory within seconds, if need be by closing slow readers. */
    TRANSIENT
  }

  private final Kind kind;
  private final int guaranteedHeapPart;
  private final int limitHeapPart;
  private final int limitMebibytes;

  /**
   * A row of the table. A part is a divisor of the heap.
   *
   * @param guaranteedHeapPart what it has without borrowing; 0 if all of it is set aside
   * @param limitMebibytes lowers the limit in a large heap; 0 for no such bound
   */
  MemoryUse(Kind kind, int guaranteedHeapPart, int limitHeapPart, int limitMebibytes) {
    this.kind = kind;
    this.guaranteedHeapPart = guaranteedHeapPart;
    this.limitHeapPart = limitHeapPart;
    this.limitMebibytes = limitMebibytes;
  }

  public Kind kind() {
    return kind;
  }

  /** Returns the most that the account may hold, unless the member's settings say otherwise. */
  public long limitBytes(long heapBytes) {
    long partBytes = heapBytes / limitHeapPart;
    return limitMebibytes == 0 ? partBytes : Math.min(partBytes, (long) limitMebibytes << 20);
  }

  long guaranteedBytes(long heapBytes, long limitBytes) {
    return kind == Kind.SET_ASIDE
        ? limitBytes
        : Math.min(limitBytes, heapBytes / guaranteedHeapPart);
  }

  /** Returns the name of the account in metrics and in the manual. */
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** Returns the default limit in the words of the manual. */
  public String describeLimit() {
    return (limitMebibytes == 0 ? "" : limitMebibytes + " MiB, ") + "1/" + limitHeapPart;
  }

  /** Returns the guaranteed part in the words of the manual. */
  public String describeGuarantee() {
    return kind == Kind.SET_ASIDE ? "all" : "1/" + guaranteedHeapPart;
  }
}
