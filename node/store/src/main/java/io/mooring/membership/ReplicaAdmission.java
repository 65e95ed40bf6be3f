package io.mooring.membership;

import io.mooring.api.internalpb.ReplicaCredentials;
import io.mooring.base.Limits;
import java.security.MessageDigest;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a member accepts a read replica. A replica receives all data, including password
 * hashes, so it is authorized like a joining member. Pure functions.
 *
 * @param token this member's initial-cluster-token
 * @param clientsAuthenticate whether authentication is enabled, or clients need a certificate
 * @param smallestHeapBytes the heap of the smallest member, which limits the size of a revision
 * @param replicaCount how many other replicas are connected to this member
 */
public record ReplicaAdmission(
    String token, boolean clientsAuthenticate, long smallestHeapBytes, int replicaCount) {
  /** The default of initial-cluster-token, which is public and so proves nothing. */
  public static final String DEFAULT_TOKEN = "etcd-cluster";

  /** A shorter token is more likely a cluster's name than a secret. */
  private static final int MIN_SECRET_LENGTH = 32;

  /** Collectors report heaps that differ by a few percent for the same {@code -Xmx}. */
  private static final double HEAP_TOLERANCE = 0.95;

  /** Returns what a replica presents to the members. */
  public static ReplicaCredentials credentials(String token, long heapBytes) {
    return ReplicaCredentials.newBuilder()
        .setTokenDigest(JoiningMember.tokenDigest(token))
        .setHeapBytes(heapBytes)
        .build();
  }

  /**
   * Returns why the replica is rejected, for its operator, or null if it is accepted.
   *
   * @param isLocal whether the replica connects from this member's host
   */
  public @Nullable String check(
      ReplicaCredentials replica, boolean hasPeerCertificate, boolean isLocal) {
    if (!MessageDigest.isEqual(
        replica.getTokenDigest().toByteArray(), JoiningMember.tokenDigest(token).toByteArray())) {
      return "the members have a different initial-cluster-token";
    }
    if (clientsAuthenticate && !hasPeerCertificate && token.length() < MIN_SECRET_LENGTH) {
      return ("clients must authenticate, so a read replica needs a peer certificate"
              + " (peer-client-cert-auth), or an initial-cluster-token of at least %s characters")
          .formatted(MIN_SECRET_LENGTH);
    }
    String unproven = checkPublicToken(token, "read replica", hasPeerCertificate, isLocal);
    if (unproven != null) {
      return unproven;
    }
    if (replica.getHeapBytes() < HEAP_TOLERANCE * smallestHeapBytes) {
      return ("its usable heap of %s MiB is too small to apply the largest delete that the"
              + " members accept; it needs at least %s MiB, so give it the same -Xmx as the"
              + " smallest member")
          .formatted(replica.getHeapBytes() >> 20, (smallestHeapBytes + (1 << 19)) >> 20);
    }
    if (replicaCount >= Limits.READ_REPLICAS) {
      return "the cluster has reached its limit of " + Limits.READ_REPLICAS + " read replicas";
    }
    return null;
  }

  /**
   * Returns why a matching token is not enough to admit a read replica or a joining member, or null
   * if it is.
   */
  static @Nullable String checkPublicToken(
      String token, String applicant, boolean hasPeerCertificate, boolean isLocal) {
    if (isLocal || hasPeerCertificate || !(token.isBlank() || token.equals(DEFAULT_TOKEN))) {
      return null;
    }
    return ("the default initial-cluster-token is public, so it admits no %s from another host; set"
            + " a secret token on all members and replicas, or use peer certificates")
        .formatted(applicant);
  }
}
