package io.mooring.cli.importing;

import io.mooring.api.etcdserverpb.AuthStatusRequest;
import io.mooring.api.etcdserverpb.AuthStatusResponse;
import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.api.etcdserverpb.HashKVRequest;
import io.mooring.api.etcdserverpb.HashKVResponse;
import io.mooring.base.StartupException;
import io.mooring.client.internal.Rpc;
import io.mooring.member.bootstrap.RemoteCluster;
import io.mooring.member.bootstrap.RemoteCluster.UnavailableException;
import java.time.Duration;
import java.util.Locale;

/** Verifies that the target has the same history as the source. */
final class StoreComparison {

  /** The timeout for calls that read the entire store. */
  private static final Duration HASH_TIMEOUT = Duration.ofMinutes(30);

  private final RemoteCluster source;
  private final RemoteCluster target;

  StoreComparison(RemoteCluster source, RemoteCluster target) {
    this.source = source;
    this.target = target;
  }

  /**
   * Compares all keys, values and revisions since the last compaction. The target is first
   * compacted to the same revision as the source.
   *
   * @param revision the last revision to compare, which both stores must have reached
   * @return the hash, which is the same for both stores
   * @throws StartupException if the stores differ
   */
  String check(long revision) {
    HashKVResponse sourceHash = hash(source, revision);
    HashKVResponse targetHash = hash(target, revision);
    while (targetHash.getCompactRevision() < sourceHash.getCompactRevision()) {
      CompactionRequest compaction =
          CompactionRequest.newBuilder()
              .setRevision(sourceHash.getCompactRevision())
              .setPhysical(true)
              .build();
      target.call(Rpc.COMPACT, compaction, HASH_TIMEOUT);
      sourceHash = hash(source, revision);
      targetHash = hash(target, revision);
    }
    if (targetHash.getCompactRevision() > sourceHash.getCompactRevision()) {
      throw new StartupException(
          ("cannot compare the stores: the target is compacted at revision %s and the source"
                  + " at %s. Compact the source to the same revision, then run this command again")
              .formatted(targetHash.getCompactRevision(), sourceHash.getCompactRevision()));
    }
    if (targetHash.getHash() != sourceHash.getHash()) {
      throw new StartupException(
          String.format(
              Locale.ROOT,
              "the stores differ at revision %d: HashKV is %08x on the source and %08x on the"
                  + " target. %s, and run this command before starting the target so that its"
                  + " leases do not expire",
              revision,
              sourceHash.getHash(),
              targetHash.getHash(),
              ImportCommand.START_OVER));
    }
    return String.format(Locale.ROOT, "%08x", targetHash.getHash());
  }

  private static HashKVResponse hash(RemoteCluster cluster, long revision) {
    HashKVRequest request = HashKVRequest.newBuilder().setRevision(revision).build();
    try {
      return cluster.call(Rpc.HASH_KV, request, HASH_TIMEOUT);
    } catch (UnavailableException e) {
      throw e;
    } catch (StartupException e) {
      throw new StartupException(
          "cannot compare the stores at revision %s: %s. Was that revision compacted? %s"
              .formatted(revision, e.getMessage(), ImportCommand.START_OVER));
    }
  }

  /**
   * Compares the auth state, which is not replicated. Returns advice for the operator, or an empty
   * string if it matches.
   */
  String compareAuthState() {
    try {
      AuthStatusResponse sourceStatus = authStatus(source);
      AuthStatusResponse targetStatus = authStatus(target);
      return sourceStatus.getEnabled() == targetStatus.getEnabled()
              && sourceStatus.getAuthRevision() == targetStatus.getAuthRevision()
          ? ""
          : ("users or roles have changed since the backup (auth revision %s on the source, %s"
                  + " on the target); apply the same changes to the target")
              .formatted(sourceStatus.getAuthRevision(), targetStatus.getAuthRevision());
    } catch (StartupException e) {
      // etcd supports this call only since 3.5.
      return "users and roles were not compared: " + e.getMessage();
    }
  }

  private static AuthStatusResponse authStatus(RemoteCluster cluster) {
    return cluster.call(Rpc.AUTH_STATUS, AuthStatusRequest.getDefaultInstance());
  }
}
