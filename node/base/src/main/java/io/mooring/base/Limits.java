package io.mooring.base;

/**
 * The limits that a client or an operator can reach, each with its reason and its effect. Those of
 * a single route, field or dialect stand beside it, and the accounts of memory in {@link
 * MemoryUse}. Each constant ends with its unit. {@code HEAP_PART} is a divisor of the heap; where a
 * limit has both a size and a part, the smaller one holds.
 *
 * <p>docs/reference/limits.md shows the same table to operators, with flags and metrics. A test
 * compares the two.
 */
public final class Limits {

  // Connections

  /** Client connections of a member. A further one is closed when it is accepted. */
  public static final int CONNECTIONS = 20_000;

  /**
   * File descriptors that connections leave to the log, to temporary files and to other members.
   * They also leave those that are open at the start, and the shares of engine, DNS and probes.
   */
  public static final int RESERVED_FILES = 100;

  /** Time in which a new connection must send its first request or HTTP/2 settings, or close. */
  public static final int FIRST_REQUEST_SECONDS = 10;

  /** Time after which an HTTP/1.1 connection without a request closes. */
  public static final int IDLE_HTTP_SECONDS = 120;

  /** Open calls of a connection; HTTP/2 clients let further ones wait. etcd allows 2^32 - 1. */
  public static final int STREAMS_PER_CONNECTION = 10_000;

  /**
   * Headers of a request, uncompressed, and its first line. Larger ones get status 431 or 414. An
   * HTTP/2 connection ends when the headers are a quarter larger than this, because they may have
   * no end.
   */
  public static final int HEADERS_BYTES = 16 << 10;

  /** Period in which the four limits below count. Reaching one ends the connection. */
  public static final int ABUSE_PERIOD_SECONDS = 10;

  /**
   * Calls that a client cancels before the server has answered anything. Opening and canceling
   * calls is an attack, since it avoids {@link #STREAMS_PER_CONNECTION}. Canceling answered calls
   * is free: Go clients do it after each renewal of a lease, tens of thousands of times a second. A
   * timeout counts as an answer, so busy clients whose calls all time out stay below the limit.
   */
  public static final int UNANSWERED_CANCELS = 50_000;

  /** Calls that the server must reset because of malformed frames. Real clients cause none. */
  public static final int MALFORMED_CALLS = 1_000;

  /** HTTP/2 frames with settings, with priorities or of unknown types. Real clients send few. */
  public static final int CONTROL_FRAMES = 1_000;

  /**
   * HTTP/2 frames that extend a window, and pings. Real clients send about one for each frame that
   * they get.
   */
  public static final int FLOW_CONTROL_FRAMES = 2_000_000;

  /**
   * TLS handshakes in progress, for each processor. A further connection takes the place of one
   * whose client has stalled, or is closed. Java 17 computes this many in about 4 seconds.
   */
  public static final int HANDSHAKES_PER_PROCESSOR = 1_000;

  /** A frame on a WebSocket. A longer one closes the WebSocket. */
  public static final int WEB_SOCKET_FRAME_BYTES = 4 << 20;

  // Logins

  /** Different passwords that wait to be checked for one user name; equal ones are checked once. */
  public static final int PASSWORDS_PER_USER = 64;

  /**
   * The name of a new user or role. It is a key in the file of a snapshot, whose format allows no
   * longer ones.
   */
  public static final int USER_NAME_BYTES = 32 << 10;

  // Requests

  /**
   * An encoded write. A larger one gets "etcdserver: request is too large". All members must have
   * the same limit.
   */
  public static final int REQUEST_BYTES = 1_572_864;

  /**
   * What a gRPC message may have beyond {@link #REQUEST_BYTES}. The call with a larger message
   * fails with "grpc: received message larger than max".
   */
  public static final int MESSAGE_OVERHEAD_BYTES = 512 << 10;

  /** Operations of a transaction, in the longest of its three lists. */
  public static final int TXN_OPERATIONS = 128;

  /**
   * Levels of nested transactions, including the outermost. At its default limit of operations etcd
   * allows the same depth, because each level uses up at least one operation of its parent. No flag
   * changes this, so the recursion over a request stays limited.
   */
  public static final int TXN_DEPTH = 129;

  /** etcd's longest time to live of a lease, about 285 years. */
  public static final long LEASE_TTL_SECONDS = 9_000_000_000L;

  /** Active alarms, beyond which only members can raise more. */
  public static final int ALARMS = 1024;

  /** Heap for the peer URLs of all members. */
  public static final int PEER_URL_BYTES = 256 << 10;

  /** Time in which a client must send a large request, once the server has room for it. */
  public static final int REQUEST_ARRIVAL_SECONDS = 60;

  // Replies

  /** Time in which a client must take a reply, or its next MiB, while others lack that memory. */
  public static final int SLOW_READER_SECONDS = 5;

  /** Memory outside the heap that large replies use first, and that is kept for the next ones. */
  public static final long REPLY_POOL_BYTES = 64L << 20;

  /**
   * Time in which a client must take a large reply, or the next MiB of it. The call is reset after
   * that, since its reply occupies memory.
   */
  public static final int UNREAD_REPLY_SECONDS = 30;

  /**
   * Calls that read the whole store at the same time: hashes, snapshots and defragmentations. A
   * further one gets "etcdserver: too many requests".
   */
  public static final int STORE_SCANS = 4;

  /** Memory for sorting in each of the {@link #STORE_SCANS}; the rest goes to a temporary file. */
  public static final long STORE_SCAN_BYTES = 32L << 20;

  /** See {@link #STORE_SCAN_BYTES}. */
  public static final int STORE_SCAN_BYTES_HEAP_PART = 32;

  /**
   * Time in which a client must take a snapshot of the store, whose history is kept meanwhile. What
   * it has taken extends this time.
   */
  public static final int SNAPSHOT_SECONDS = 600;

  /** A client gets a second more for each such part of a snapshot. */
  public static final int SNAPSHOT_RATE_BYTES = 256 << 10;

  // Watches

  /** Responses queued for one watch stream. Its watchers wait, and catch up from the engine. */
  public static final int WATCH_RESPONSES = 1_024;

  /** The same limit in bytes. */
  public static final long WATCH_RESPONSE_BYTES = 8L << 20;

  /** Events of one revision that are kept in memory. More are read and sent in parts. */
  public static final long WATCH_REVISION_BYTES = 4L << 20;

  /** See {@link #WATCH_REVISION_BYTES}. */
  public static final int WATCH_REVISION_BYTES_HEAP_PART = 128;

  // The catalogue of services

  /** What the catalogue keeps of one instance or control key. A larger one is skipped. */
  public static final int CATALOGUE_ENTRY_BYTES = 32 << 10;

  /**
   * Events that wait for the catalogue; also at most a quarter of its memory. Beyond it the
   * catalogue reads its keys again instead.
   */
  public static final long CATALOGUE_QUEUE_BYTES = 16L << 20;

  /** The latest changes of instances. A stream that lags further is told to list again. */
  public static final int CATALOGUE_CHANGES = 10_000;

  /** Streams of the catalogue's changes. A further one gets "too many requests". */
  public static final int CATALOGUE_STREAMS = 1_000;

  /** Nesting of objects and arrays in a body for those APIs. */
  public static final int JSON_DEPTH = 32;

  /** Requests in the protocol of another registry that wait for a change, on one member. */
  public static final int DIALECT_WAITING = 20_000;

  /**
   * Time without a leader after which a member counts as cut off from a majority, for the clients
   * of all dialects. An election takes less.
   */
  public static final int LEADERLESS_SECONDS = 3;

  /**
   * Age of its state from which a member counts as one without a leader; at least two election
   * timeouts. With {@link #LEADERLESS_SECONDS}, it stays below the shortest TTL of a Consul
   * session.
   */
  public static final int STALE_STATE_SECONDS = 5;

  /**
   * Services without an instance that the catalogue remembers. Beyond it the oldest is forgotten.
   */
  public static final int CATALOGUE_VANISHED_SERVICES = 1_000;

  /** Health checks of one instance. A registration with more is refused. */
  public static final int INSTANCE_CHECKS = 16;

  /** The longest timeout of a probe. A registration with a longer one is refused. */
  public static final int PROBE_TIMEOUT_SECONDS = 30;

  /** Probes that a member has under way, see {@link OpenFiles#MAX_PROBES}. Further ones wait. */
  public static final int PROBES = 1_000;

  /** Leases held by the expiry guard that the leader names. A list lacks the further ones. */
  public static final int LISTED_HELD_LEASES = 50_000;

  // Writes

  /**
   * Writes that are committed and not applied. Beyond it a write gets "etcdserver: too many
   * requests", as in etcd.
   */
  public static final int UNAPPLIED_WRITES = 5_000;

  /**
   * The same limit for requests that free space or repair the cluster, such as revoking a lease or
   * a compaction.
   */
  public static final int UNAPPLIED_PRIVILEGED_WRITES = 10_000;

  /**
   * Size of the log on disk up to which a leader keeps entries that another member lacks. A member
   * that lacks older ones gets a snapshot of the whole state.
   */
  public static final long HELD_LOG_BYTES = 1L << 30;

  /** Bytes of snapshots that a leader sends to members in a second: half of a gigabit link. */
  public static final long SNAPSHOT_SEND_RATE_BYTES = 64L << 20;

  /** Writes that wait for consensus. Beyond it a write gets "etcdserver: too many requests". */
  public static final int WAITING_WRITES = 1 << 16;

  /** The same limit in bytes. */
  public static final long WAITING_WRITE_BYTES = 64L << 20;

  /** See {@link #WAITING_WRITE_BYTES}. */
  public static final int WAITING_WRITE_BYTES_HEAP_PART = 16;

  /** Writes that wait for a majority. Beyond it a write gets "etcdserver: too many requests". */
  public static final long UNCOMMITTED_BYTES = 64L << 20;

  /** See {@link #UNCOMMITTED_BYTES}. */
  public static final int UNCOMMITTED_BYTES_HEAP_PART = 16;

  /**
   * Minimum number of keys for a delete, a transaction or the end of a lease to run in the
   * background. Smaller ones are left to the apply thread.
   */
  public static final int LARGE_DELETE_KEYS = 4_096;

  // DNS

  /** Datagrams a second to one address. Of further queries, half are told to use TCP. */
  public static final int DNS_RATE = 1_000;

  /** TCP connections. A further one closes that which has been idle for longest. */
  public static final int DNS_CONNECTIONS = 128;

  /** Addresses that get their own UDP socket, and file descriptor, on a wildcard listener. */
  public static final int DNS_ADDRESSES = 64;

  /** Time without a whole query after which a TCP connection closes. */
  public static final int DNS_IDLE_SECONDS = 10;

  /** A query. A larger one counts as malformed. */
  public static final int DNS_QUERY_BYTES = 2 << 10;

  /** Instances of a service from which one response is made. Of more, a sample is taken. */
  public static final int DNS_INSTANCES = 10_000;

  /** Services without an instance that keep their labels. */
  public static final int DNS_ABSENT_SERVICES = 10_000;

  /** Failed logins that get a line in the audit log within a minute. Further ones are counted. */
  public static final int AUDIT_FAILED_LOGINS = 60;

  private Limits() {}
}
