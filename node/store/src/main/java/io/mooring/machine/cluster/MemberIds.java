package io.mooring.machine.cluster;

import io.mooring.api.util.Digests;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;

/**
 * Computes member and cluster IDs the same way as etcd
 * (server/etcdserver/api/membership/member.go), so that tools that store these IDs keep working.
 */
public final class MemberIds {

  private MemberIds() {}

  /**
   * Returns a member ID: the first 8 bytes, big-endian, of the SHA-1 of the sorted peer URLs and a
   * suffix.
   *
   * @param suffix the cluster token for an initial member, or the current Unix time in decimal
   *     seconds for a member added later
   */
  public static long member(Collection<String> peerUrls, String suffix) {
    String text = String.join("", peerUrls.stream().sorted().toList()) + suffix;
    return digest(text.getBytes(StandardCharsets.UTF_8));
  }

  /**
   * Returns the ID for a member that bootstraps or joins automatically. The upper half is a hash of
   * its data directory's ID. The lower half is a hash of the upper half, which lets any member
   * recognize such an ID without an extra field in the replicated state.
   */
  public static long automatic(long directoryId) {
    return withChecksum(digest(bytes(directoryId)) >>> Integer.SIZE);
  }

  /**
   * Returns whether an ID is {@link #automatic}. The false positive rate is one in four billion.
   */
  public static boolean isAutomatic(long memberId) {
    return memberId == withChecksum(memberId >>> Integer.SIZE);
  }

  private static long withChecksum(long upperHalf) {
    return upperHalf << Integer.SIZE | digest(bytes(upperHalf)) >>> Integer.SIZE;
  }

  private static byte[] bytes(long number) {
    return ByteBuffer.allocate(Long.BYTES).putLong(number).array();
  }

  /**
   * Returns a cluster ID: the first 8 bytes of the SHA-1 of its member IDs, encoded big-endian in
   * ascending unsigned order.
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
