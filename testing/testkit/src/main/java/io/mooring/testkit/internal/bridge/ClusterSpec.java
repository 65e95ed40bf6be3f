package io.mooring.testkit.internal.bridge;

import java.util.List;
import java.util.Map;

/**
 * The settings collected by a cluster's builder.
 *
 * @param directory an empty directory for the cluster's files
 * @param flags the flags of each member and then each read replica, keyed by name without the
 *     leading dashes
 * @param memoryBytes each member's memory budget
 */
public record ClusterSpec(
    String directory,
    List<Map<String, String>> flags,
    long memoryBytes,
    Tls tls,
    List<User> users) {

  /** How the client URLs are secured. */
  public enum Tls {
    OFF,
    SERVER,
    MUTUAL
  }

  /**
   * A predefined user.
   *
   * @param prefixes the key prefixes that the user may read and write; empty for all keys
   */
  public record User(String name, String password, List<String> prefixes) {}
}
