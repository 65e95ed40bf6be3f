package io.mooring.membership;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.Member;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A member whose log is empty, as it knows itself.
 *
 * @param member its id, name and sorted peer URLs
 * @param clusterId the cluster that an earlier start has joined; 0 for none
 * @param founders the sorted peer URLs of initial-cluster, by name
 * @param token initial-cluster-token
 * @param needsInit whether only {@code mooring init} founds its cluster: initial-cluster-state join
 */
public record Newcomer(
    Member member,
    long clusterId,
    SortedMap<String, List<String>> founders,
    String token,
    boolean needsInit) {

  /** For auto. With fewer, the loss of one or two disks would look like a first start. */
  public static final int MIN_FOUNDERS = 3;

  /** Copies the founders. */
  public Newcomer {
    founders = Collections.unmodifiableSortedMap(new TreeMap<>(founders));
  }

  /** Returns what stands for a token between members, which never send the token itself. */
  public static ByteString tokenDigest(String token) {
    return digest(token);
  }

  /**
   * Returns a digest that is equal for founders with the same settings. It differs between auto and
   * join, so a founder that waits for {@code mooring init} is no part of a cluster founded without.
   */
  public static ByteString foundingDigest(
      SortedMap<String, List<String>> founders, String token, boolean needsInit) {
    return digest((needsInit ? "join" : "") + founders + token);
  }

  /** Returns the digest that an announcement of a cluster carries to show the sender's token. */
  static ByteString knownDigest(long clusterId, String token) {
    return digest(Long.toHexString(clusterId) + " " + token);
  }

  /** Whether it belongs to no cluster yet. */
  boolean isEmpty() {
    return clusterId == 0;
  }

  boolean isEmptyFounder() {
    return isEmpty() && founders.containsKey(member.getName());
  }

  /** Whether it is the founder that decides for all. */
  boolean isFirstFounder() {
    return isEmptyFounder() && founders.firstKey().equals(member.getName());
  }

  ByteString foundingDigest() {
    return foundingDigest(founders, token, needsInit);
  }

  private static ByteString digest(String text) {
    try {
      return ByteString.copyFrom(
          MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.UTF_8)));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
  }
}
