package io.mooring.testkit.internal.bridge;

import java.util.List;
import java.util.Map;

/**
 * What the builder of a cluster has collected.
 *
 * @param directory an empty directory for the files of the cluster
 * @param flags those of each member, by their names without dashes
 * @param memoryBytes the budget of each member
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
   * A user that exists from the start.
   *
   * @param prefixes of the keys that it may read and write; none for all keys
   */
  public record User(String name, String password, List<String> prefixes) {}
}
