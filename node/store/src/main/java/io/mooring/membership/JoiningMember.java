package io.mooring.membership;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.util.Digests;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The identity and settings of a member whose log is empty.
 *
 * @param member its ID, name and sorted peer URLs
 * @param clusterId the cluster that it joined in an earlier run, or 0 for none
 * @param initialMembers the initial members from initial-cluster: their sorted peer URLs, by name
 * @param token initial-cluster-token
 * @param needsInit whether bootstrapping requires {@code mooring init}, as it does with
 *     initial-cluster-state join
 */
public record JoiningMember(
    Member member,
    long clusterId,
    SortedMap<String, List<String>> initialMembers,
    String token,
    boolean needsInit) {

  /**
   * Minimum number of initial members for {@code auto}. With fewer, losing one or two disks would
   * look like a first startup.
   */
  public static final int MIN_INITIAL_MEMBERS = 3;

  public JoiningMember {
    initialMembers = Collections.unmodifiableSortedMap(new TreeMap<>(initialMembers));
  }

  /** Returns the digest that members exchange in place of the token, which is never sent. */
  public static ByteString tokenDigest(String token) {
    return digest(token);
  }

  /**
   * Returns a digest that is equal for initial members with the same settings. It differs between
   * {@code auto} and {@code join}, so a member that is waiting for {@code mooring init} never
   * becomes part of a cluster that is bootstrapped without that command.
   */
  ByteString bootstrapDigest() {
    return digest((needsInit ? "join" : "") + initialMembers + token);
  }

  /** Returns the digest that a cluster announcement carries to show which token its sender has. */
  static ByteString announcementDigest(long clusterId, String token) {
    return digest(Long.toHexString(clusterId) + " " + token);
  }

  /** Whether this member does not belong to a cluster yet. */
  boolean isEmpty() {
    return clusterId == 0;
  }

  boolean isEmptyInitialMember() {
    return isEmpty() && initialMembers.containsKey(member.getName());
  }

  /**
   * Whether this is the initial member whose name sorts first, which bootstraps the cluster for all
   * of them.
   */
  boolean isFirstInitialMember() {
    return isEmptyInitialMember() && initialMembers.firstKey().equals(member.getName());
  }

  private static ByteString digest(String text) {
    return ByteString.copyFrom(Digests.sha256().digest(text.getBytes(StandardCharsets.UTF_8)));
  }
}
