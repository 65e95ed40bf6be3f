package io.mooring.machine.cluster;

import io.mooring.api.util.Digests;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;

/**
 * Computes the ids of members and clusters as etcd does
 * (server/etcdserver/api/membership/member.go), so that tools that store these ids keep working.
 */
public final class MemberIds {

  private MemberIds() {}

  /**
   * Returns the id of a member: the first 8 bytes, big endian, of SHA-1 over the sorted peer URLs
   * and a suffix.
   *
   * @param suffix the cluster token for a member of a new cluster; for a member that is added
   *     later, the current Unix time in seconds, in decimal
   */
  public static long member(Collection<String> peerUrls, String suffix) {
    String text = String.join("", peerUrls.stream().sorted().toList()) + suffix;
    return digest(text.getBytes(StandardCharsets.UTF_8));
  }

  /**
   * Returns the id of a member that finds its place by itself. The upper half is a hash of the id
   * of its data directory. The lower half is a hash of the upper one, by which every member
   * recognizes such an id without a further field in the replicated state.
   */
  public static long automatic(long directoryId) {
    return withCheck(digest(bytes(directoryId)) >>> Integer.SIZE);
  }

  /** Returns whether an id is {@link #automatic}. Of other ids, one in four billion seems so. */
  public static boolean isAutomatic(long memberId) {
    return memberId == withCheck(memberId >>> Integer.SIZE);
  }

  private static long withCheck(long upperHalf) {
    return upperHalf << Integer.SIZE | digest(bytes(upperHalf)) >>> Integer.SIZE;
  }

  private static byte[] bytes(long number) {
    return ByteBuffer.allocate(Long.BYTES).putLong(number).array();
  }

  /**
   * Returns the id of a cluster: the first 8 bytes of SHA-1 over the ids of its members, ascending,
   * unsigned and big endian.
   */
  public static long cluster(Collection<Long> memberIds) {
    List<Long> ascending = memberIds.stream().sorted(Long::compareUnsigned).toList();
    ByteBuffer bytes = ByteBuffer.allocate(Long.BYTES * ascending.size());
    ascending.forEach(bytes::putLong);
    return digest(bytes.array());
  }

  private static long digest(byte[] bytes) {
    return ByteBuffer.wrap(Digests.sha1().digest(bytes)).getLong();
  }
}
