package io.mooring.dialect.consul.kv;

import io.mooring.catalogue.Namespace;

/**
 * The keys of Consul's KV and sessions. A value is the plain value of {@code ROOT/consul/kv/NAME},
 * where {@code ROOT} is that of its namespace; its two revisions are Consul's two indexes. All else
 * is below {@code /mooring/consul/}, where {@code KEY} is the whole key of a value:
 *
 * <pre>
 *   meta/KEY            flags, lock index and session, unless all are zero; see {@link KvMeta}
 *   held/SESSION/KEY    the session has locked the key
 *   delay/KEY           on a lease: the key cannot be locked
 *   deleted/DIRECTORY/  a mark: its revision is that of the last delete in the directory
 *   last-write          a mark: its revision is the index of whatever does not exist
 *   last-direct-write   names the revision after which {@link DirectWrites} goes on marking
 *   sessions/SESSION    the record of a {@code Session}
 *   alive/SESSION       on the session's lease, if it has one: the session has not ended
 *   lease/LEASE         on that lease: the name of a lock, which the expiry guard never holds
 *   depends/SESSION     on that lease, too: the checks that end it; see {@code SessionChecks}
 *   last-session        a mark: its revision is the index of all sessions
 * </pre>
 *
 * A namespace other than the default gets {@code ROOT/mooring/consul/anchor} with its first
 * session. Its sessions end when that is deleted, as it is together with the namespace.
 *
 * <p>Only root may use these, so transactions run as root, after the route has checked the caller's
 * permission for the values. Members of earlier releases read and write them, too.
 */
public final class OwnKeys {

  private static final String OWN = "/mooring/consul/";
  private static final String VALUES = "/consul/kv/";

  // A whole key begins with a slash, so the prefixes to which one is appended have none.
  public static final String META = OWN + "meta";
  public static final String DELETED = OWN + "deleted";
  private static final String DELAY = OWN + "delay";

  public static final String HELD = OWN + "held/";
  public static final String SESSIONS = OWN + "sessions/";
  public static final String ALIVE = OWN + "alive/";
  public static final String DEPENDENCIES = OWN + "depends/";
  static final String LAST_WRITE = OWN + "last-write";
  static final String LAST_DIRECT_WRITE = OWN + "last-direct-write";
  public static final String LAST_SESSION = OWN + "last-session";

  /** The field of a session's record that names the namespace in which it may lock keys. */
  public static final String SESSION_NAMESPACE = "namespace";

  private OwnKeys() {}

  /** Returns the directory of all values of a namespace. */
  public static String valuesOf(Namespace namespace) {
    return namespace.root() + VALUES;
  }

  /** Returns whether a key of the store is a value, or a directory of values. */
  public static boolean isValue(String key) {
    return key.startsWith(valuesOf(Namespace.ofKey(key)));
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

  public static String held(String sessionId, String key) {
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
    return namespace.root() + OWN + "anchor";
  }

  public static String unguardedLease(long leaseId) {
    return OWN + "lease/" + Long.toHexString(leaseId);
  }

  /** Returns a key up to its last slash. A key that ends with one is its own directory. */
  static String directoryOf(String key) {
    return key.substring(0, key.lastIndexOf('/') + 1);
  }

  /** Returns the nearest directory that has more keys than those with a prefix. */
  public static String parentOf(String prefix) {
    return directoryOf(prefix.substring(0, prefix.length() - 1));
  }
}
