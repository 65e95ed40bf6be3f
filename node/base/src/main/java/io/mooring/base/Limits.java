package io.mooring.base;

/**
 * The limits that a client or operator can reach, each with its rationale and effect. Limits
 * specific to one route, field or compatibility API are declared with that code, and memory
 * accounts are in {@link MemoryUse}.
 *
 * <p>Each constant's name ends with its unit. A {@code HEAP_PART} is a divisor of the heap size; if
 * a limit has both a size and a divisor, the smaller result applies.
 *
 * <p>docs/reference/limits.md presents the same table to operators, with flags and metrics. A test
 * keeps the two in sync.
 */
public final class Limits {

  // Connections

  /**
   * Maximum client connections per member. Additional connections are closed as soon as they are
   * accepted.
   */
  public static final int CONNECTIONS = 20_000;

  /**
   * File descriptors reserved for the Raft log, temporary files and peer connections. Client
   * connections also cannot use the descriptors that are open at startup, or those set aside for
   * the engine, DNS and probes.
   */
  public static final int RESERVED_FILES = 100;

  /**
   * Time allowed for a new connection to send its first request or HTTP/2 settings before it is
   * closed.
   */
  public static final int FIRST_REQUEST_SECONDS = 10;

  /** Idle timeout for HTTP/1.1 connections. */
  public static final int IDLE_HTTP_SECONDS = 120;

  /**
   * Maximum concurrent calls per connection. HTTP/2 clients queue additional calls. etcd allows
   * 2^32 - 1.
   */
  public static final int STREAMS_PER_CONNECTION = 10_000;

  /**
   * Maximum size of a request's uncompressed headers (status 431 if exceeded) and of its request
   * line (status 414). An HTTP/2 connection is closed if the headers exceed this by a quarter,
   * because they might never end.
   */
  public static final int HEADERS_BYTES = 16 << 10;

  /** The counting window for the next four limits. Reaching any of them closes the connection. */
  public static final int ABUSE_PERIOD_SECONDS = 10;

  /**
   * Maximum calls that a client may cancel before the server has sent any response. Rapidly opening
   * and canceling calls is an attack that bypasses {@link #STREAMS_PER_CONNECTION}. Cancellations
   * after a response are not counted, because Go clients cancel after every lease renewal, tens of
   * thousands of times per second. A timeout counts as a response, so a busy client whose calls all
   * time out stays under the limit.
   */
  public static final int UNANSWERED_CANCELS = 50_000;

  /** Maximum calls that the server resets because of malformed frames. Real clients cause none. */
  public static final int MALFORMED_CALLS = 1_000;

  /** Maximum HTTP/2 SETTINGS, PRIORITY and unknown frames. Real clients send few. */
  public static final int CONTROL_FRAMES = 1_000;

  /**
   * Maximum HTTP/2 WINDOW_UPDATE and PING frames. Real clients send about one for each frame that
   * they receive.
   */
  public static final int FLOW_CONTROL_FRAMES = 2_000_000;

  /**
   * Maximum concurrent TLS handshakes per processor. An additional connection replaces a stalled
   * handshake, or is closed if there is none. A processor completes this many within a few seconds.
   */
  public static final int HANDSHAKES_PER_PROCESSOR = 1_000;

  /** Maximum WebSocket frame size. A larger frame closes the WebSocket. */
  public static final int WEB_SOCKET_FRAME_BYTES = 4 << 20;

  // Authentication

  /**
   * Maximum distinct passwords queued for verification per user name. Identical passwords are
   * verified once.
   */
  public static final int PASSWORDS_PER_USER = 64;

  /**
   * Maximum length of a new user or role name. The name becomes a key in backup files, whose format
   * does not allow longer keys.
   */
  public static final int USER_NAME_BYTES = 32 << 10;

  // Requests

  /**
   * Maximum size of an encoded write. Larger writes fail with "etcdserver: request is too large".
   * All members must use the same limit.
   */
  public static final int REQUEST_BYTES = 1_572_864;

  /**
   * How far a gRPC message may exceed {@link #REQUEST_BYTES}. Larger messages fail with "grpc:
   * received message larger than max".
   */
  public static final int MESSAGE_OVERHEAD_BYTES = 512 << 10;

  /** Maximum operations in each of a transaction's three lists. */
  public static final int TXN_OPERATIONS = 128;

  /**
   * Maximum transaction nesting depth, including the outermost level. etcd allows the same depth at
   * its default operation limit, because each level uses at least one of its parent's operations.
   * This limit is not configurable, which keeps recursion over a request bounded.
   */
  public static final int TXN_DEPTH = 129;

  /** etcd's maximum lease TTL, about 285 years. */
  public static final long LEASE_TTL_SECONDS = 9_000_000_000L;

  /** Maximum active alarms. Beyond this, only members can raise more. */
  public static final int ALARMS = 1024;

  /** Maximum namespace and prefix quotas. */
  public static final int QUOTAS = 2_000;

  /** Maximum heap used by the peer URLs of all members. */
  public static final int PEER_URL_BYTES = 256 << 10;

  /** Time allowed for a client to send a large request, once the server has memory for it. */
  public static final int REQUEST_ARRIVAL_SECONDS = 60;

  // Responses

  /**
   * Time allowed for a client to read a response, or its next MiB, while other clients need that
   * memory.
   */
  public static final int SLOW_READER_SECONDS = 5;

  /** Size of the reusable off-heap buffer pool, which large responses use before the heap. */
  public static final long REPLY_POOL_BYTES = 64L << 20;

  /**
   * Time allowed for a client to read a large response, or its next MiB. After that, the call is
   * reset to free the response's memory.
   */
  public static final int UNREAD_REPLY_SECONDS = 30;

  /**
   * Maximum concurrent calls that scan the whole store: hashes, backups and defragmentations.
   * Additional calls fail with "etcdserver: too many requests".
   */
  public static final int STORE_SCANS = 4;

  /** Sort memory for each of the {@link #STORE_SCANS}. The rest spills to a temporary file. */
  public static final long STORE_SCAN_BYTES = 32L << 20;

  /** See {@link #STORE_SCAN_BYTES}. */
  public static final int STORE_SCAN_BYTES_HEAP_PART = 32;

  /**
   * Time allowed for a client to download a backup, during which the store's history is retained.
   * The deadline is extended as the client reads.
   */
  public static final int SNAPSHOT_SECONDS = 600;

  /** Amount of downloaded backup data that extends the deadline by one second. */
  public static final int SNAPSHOT_RATE_BYTES = 256 << 10;

  // Watches

  /**
   * Maximum queued responses per watch stream. Beyond this, the stream's watchers pause and later
   * catch up from the engine.
   */
  public static final int WATCH_RESPONSES = 1_024;

  /** Like {@link #WATCH_RESPONSES}, but in bytes. */
  public static final long WATCH_RESPONSE_BYTES = 8L << 20;

  /**
   * Maximum size of one revision's events in memory. Larger revisions are read and sent in parts.
   */
  public static final long WATCH_REVISION_BYTES = 4L << 20;

  /** See {@link #WATCH_REVISION_BYTES}. */
  public static final int WATCH_REVISION_BYTES_HEAP_PART = 128;

  // Service catalog

  /** Maximum size of one instance or override in the catalog. Larger entries are skipped. */
  public static final int CATALOGUE_ENTRY_BYTES = 32 << 10;

  /**
   * Maximum size of the events queued for the catalog, also capped at a quarter of its memory.
   * Beyond this, the catalog reloads its keys instead.
   */
  public static final long CATALOGUE_QUEUE_BYTES = 16L << 20;

  /**
   * Number of recent instance changes retained. A stream that falls further behind is told to list
   * again.
   */
  public static final int CATALOGUE_CHANGES = 10_000;

  /** Maximum catalog change streams. Additional streams fail with "too many requests". */
  public static final int CATALOGUE_STREAMS = 1_000;

  /** Maximum nesting depth of objects and arrays in a JSON request body for the registry APIs. */
  public static final int JSON_DEPTH = 32;

  /** Maximum blocking queries per member, in the compatibility APIs. */
  public static final int DIALECT_WAITING = 20_000;

  /**
   * Time without a leader after which the compatibility APIs treat a member as partitioned from the
   * majority. Longer than an election takes.
   */
  public static final int LEADERLESS_SECONDS = 3;

  /**
   * A member is treated as leaderless once its state is this old, or two election timeouts old if
   * that is longer. This constant plus {@link #LEADERLESS_SECONDS} is less than the minimum TTL of
   * a Consul session.
   */
  public static final int STALE_STATE_SECONDS = 5;

  /**
   * Maximum services without instances that the catalog remembers. Beyond this, the oldest is
   * forgotten.
   */
  public static final int CATALOGUE_VANISHED_SERVICES = 1_000;

  /** Maximum namespaces that the service problem metric names. */
  public static final int METRIC_NAMESPACES = 1_000;

  /** Maximum health checks per instance. A registration with more is rejected. */
  public static final int INSTANCE_CHECKS = 16;

  /** Maximum probe timeout. A registration with a longer one is rejected. */
  public static final int PROBE_TIMEOUT_SECONDS = 30;

  /**
   * Maximum concurrent probes per member; see also {@link OpenFiles#MAX_PROBES}. Additional probes
   * wait.
   */
  public static final int PROBES = 1_000;

  /**
   * Maximum length of the leader's list of leases whose expiry is deferred by the expiry guard. The
   * rest are omitted.
   */
  public static final int LISTED_HELD_LEASES = 50_000;

  // Writes

  /**
   * Maximum committed but unapplied writes. Beyond this, writes fail with "etcdserver: too many
   * requests", as in etcd.
   */
  public static final int UNAPPLIED_WRITES = 5_000;

  /**
   * Like {@link #UNAPPLIED_WRITES}, but for requests that free space or repair the cluster, such as
   * lease revocations and compactions.
   */
  public static final int UNAPPLIED_PRIVILEGED_WRITES = 10_000;

  /**
   * Maximum on-disk size of the Raft log that a leader retains for lagging members. A member that
   * needs older entries receives a Raft snapshot instead.
   */
  public static final long HELD_LOG_BYTES = 1L << 30;

  /** Read replicas per cluster. The leader sends each of them the whole log. */
  public static final int READ_REPLICAS = 16;

  /** How long a lost region's instances are kept. After that, the region is forgotten. */
  public static final long LOST_REGION_SECONDS = 3_600;

  /**
   * Maximum rate at which a leader sends Raft snapshots, in bytes per second: half of a gigabit
   * link.
   */
  public static final long SNAPSHOT_SEND_RATE_BYTES = 64L << 20;

  /**
   * Maximum writes waiting for consensus, whether queued or proposed but not yet committed. Beyond
   * this, writes fail with "etcdserver: too many requests".
   */
  public static final int WAITING_WRITES = 1 << 16;

  /**
   * Maximum size of the writes that are queued but not yet proposed. A follower separately applies
   * the same limit to the writes that it has forwarded but not yet seen committed.
   */
  public static final long WAITING_WRITE_BYTES = 64L << 20;

  /** See {@link #WAITING_WRITE_BYTES}. */
  public static final int WAITING_WRITE_BYTES_HEAP_PART = 16;

  /**
   * Maximum size of the writes waiting for a quorum. Beyond this, writes fail with "etcdserver: too
   * many requests".
   */
  public static final long UNCOMMITTED_BYTES = 64L << 20;

  /** See {@link #UNCOMMITTED_BYTES}. */
  public static final int UNCOMMITTED_BYTES_HEAP_PART = 16;

  /**
   * Minimum number of keys for a delete, transaction or lease revocation to run in the background.
   * Smaller ones run on the apply thread.
   */
  public static final int LARGE_DELETE_KEYS = 4_096;

  // DNS

  /**
   * Maximum UDP responses per second to one address. Half of the excess queries are redirected to
   * TCP.
   */
  public static final int DNS_RATE = 1_000;

  /**
   * Maximum TCP connections. An additional one closes the connection that has been idle longest.
   */
  public static final int DNS_CONNECTIONS = 128;

  /**
   * Maximum addresses that get their own UDP socket, and thus a file descriptor, on a wildcard
   * listener.
   */
  public static final int DNS_ADDRESSES = 64;

  /** Time without a complete query after which a TCP connection is closed. */
  public static final int DNS_IDLE_SECONDS = 10;

  /** Maximum query size. Larger queries are treated as malformed. */
  public static final int DNS_QUERY_BYTES = 2 << 10;

  /** Maximum instances of a service considered for one response. Larger services are sampled. */
  public static final int DNS_INSTANCES = 10_000;

  /** Maximum failed logins written to the audit log per minute. The rest are only counted. */
  public static final int AUDIT_FAILED_LOGINS = 60;

  private Limits() {}
}
