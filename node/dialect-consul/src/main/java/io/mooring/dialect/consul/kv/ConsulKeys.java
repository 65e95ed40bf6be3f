package io.mooring.dialect.consul.kv;

import io.mooring.catalogue.Namespace;

/**
 * The key layout of Consul's KV store and sessions. A value is stored as is at {@code
 * ROOT/consul/kv/NAME}, where {@code ROOT} is the namespace's root, and the key's create and mod
 * revisions are Consul's two indexes. Everything else is under {@code /mooring/consul/}, where
 * {@code KEY} is a value's full store key:
 *
 * <pre>
 *   meta/KEY            flags, lock index and session, unless all are zero; see {@link KvMeta}
 *   held/SESSION/KEY    the session has locked the key
 *   delay/KEY           leased: the key cannot be locked while this exists
 *   deleted/DIRECTORY/  a mark: its revision is that of the last delete in the directory
 *   last-write          a mark: its revision is the index of any key or prefix with no values
 *   last-direct-write   the revision after which {@link DirectWriteMarker} resumes marking
 *   sessions/SESSION    the {@code Session} record
 *   alive/SESSION       on the session's lease, if it has one: the session is still valid
 *   lease/LEASE         on the same lease: marks a lock's lease, whose expiry is never deferred
 *   depends/SESSION     on the same lease: the session's checks; see {@code SessionChecks}
 *   last-session        a mark: its revision is the index of all sessions
 * </pre>
 *
 * <p>The first session in a non-default namespace creates {@code ROOT/mooring/consul/anchor}.
 * Deleting that key, as deleting the namespace does, invalidates the namespace's sessions.
 *
 * <p>Only root may access these internal keys, so a route first checks the caller's permission for
 * the values and then runs its transaction as root. Members of earlier releases also read and write
 * these keys.
 */
public final class ConsulKeys {

  private static final String INTERNAL_PREFIX = "/mooring/consul/";
  private static final String VALUES = "/consul/kv/";

  // These prefixes have no trailing slash, because the full key that follows starts with one.
  public static final String META = INTERNAL_PREFIX + "meta";
  public static final String DELETED = INTERNAL_PREFIX + "deleted";
  private static final String DELAY = INTERNAL_PREFIX + "delay";

  public static final String HELD = INTERNAL_PREFIX + "held/";
  public static final String SESSIONS = INTERNAL_PREFIX + "sessions/";
  public static final String ALIVE = INTERNAL_PREFIX + "alive/";
  public static final String DEPENDENCIES = INTERNAL_PREFIX + "depends/";
  static final String LAST_WRITE = INTERNAL_PREFIX + "last-write";
  static final String LAST_DIRECT_WRITE = INTERNAL_PREFIX + "last-direct-write";
  public static final String LAST_SESSION = INTERNAL_PREFIX + "last-session";

  /** The session record field that names the namespace in which the session may lock keys. */
  public static final String SESSION_NAMESPACE = "namespace";

  private ConsulKeys() {}

  /** Returns the directory that contains all KV values of a namespace. */
  public static String kvRoot(Namespace namespace) {
    return namespace.root() + VALUES;
  }

  /** Returns whether a store key is a KV value or a directory of values. */
  public static boolean isValue(String key) {
    return key.startsWith(kvRoot(Namespace.ofKey(key)));
  }

  public static String meta(String key) {
    return META + key;
  }

  static String delay(String key) {
    return DELAY + key;
  }

  public static String deleteMark(String directory) {
    return DELETED + directory;
  }

  public static String heldLock(String sessionId, String key) {
    return HELD + sessionId + key;
  }

  public static String session(String id) {
    return SESSIONS + id;
  }

  public static String alive(String sessionId) {
    return ALIVE + sessionId;
  }

  public static String dependencies(String sessionId) {
    return DEPENDENCIES + sessionId;
  }

  public static String anchorOf(Namespace namespace) {
    return namespace.root() + INTERNAL_PREFIX + "anchor";
  }

  public static String unguardedLease(long leaseId) {
    return INTERNAL_PREFIX + "lease/" + Long.toHexString(leaseId);
  }

  /**
   * Returns the key up to and including its last slash. A key that ends with a slash is its own
   * directory.
   */
  static String directoryOf(String key) {
    return key.substring(0, key.lastIndexOf('/') + 1);
  }

  /** Returns the nearest directory whose key range strictly contains the prefix. */
  public static String parentOf(String prefix) {
    return directoryOf(prefix.substring(0, prefix.length() - 1));
  }
}
