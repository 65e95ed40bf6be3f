package io.mooring.cli.importing;

import io.mooring.api.etcdserverpb.AuthStatusRequest;
import io.mooring.api.etcdserverpb.AuthStatusResponse;
import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.api.etcdserverpb.CompactionResponse;
import io.mooring.api.etcdserverpb.HashKVRequest;
import io.mooring.api.etcdserverpb.HashKVResponse;
import io.mooring.base.StartException;
import io.mooring.net.client.MemberConnection;
import io.mooring.net.client.MemberException;

/** Proves that a store has the same history as the one that it follows. */
final class StoreComparison {

  /** For calls that read the whole store. */
  private static final long HASH_LIMIT_SECONDS = 1_800;

  private final MemberConnection source;
  private final MemberConnection target;

  StoreComparison(MemberConnection source, MemberConnection target) {
    this.source = source;
    this.target = target;
  }

  /**
   * Compares all keys, values and revisions since the last compaction. The target is compacted like
   * the source before.
   *
   * @param at the last revision that counts; both stores have it
   * @return the hash of both
   * @throws StartException when they differ
   */
  String check(long at) {
    HashKVResponse wanted = hash(source, at);
    HashKVResponse found = hash(target, at);
    while (found.getCompactRevision() < wanted.getCompactRevision()) {
      CompactionRequest compaction =
          CompactionRequest.newBuilder()
              .setRevision(wanted.getCompactRevision())
              .setPhysical(true)
              .build();
      target.call(
          "KV", "Compact", compaction, CompactionResponse.getDefaultInstance(), HASH_LIMIT_SECONDS);
      wanted = hash(source, at);
      found = hash(target, at);
    }
    if (found.getCompactRevision() > wanted.getCompactRevision()) {
      throw new StartException(
          ("the target is compacted at revision %d, the source at %d, so they cannot be compared."
                  + " Compact the source there, too, and run this command again")
              .formatted(found.getCompactRevision(), wanted.getCompactRevision()));
    }
    if (found.getHash() != wanted.getHash()) {
      throw new StartException(
          ("the stores differ at revision %d: HashKV is %08x at the source and %08x at the target."
                  + " %s, and start this command before the target, whose leases expire otherwise")
              .formatted(at, wanted.getHash(), found.getHash(), ImportCommand.BEGIN_AGAIN));
    }
    return "%08x".formatted(found.getHash());
  }

  private static HashKVResponse hash(MemberConnection member, long at) {
    HashKVRequest request = HashKVRequest.newBuilder().setRevision(at).build();
    try {
      return member.call(
          "Maintenance",
          "HashKV",
          request,
          HashKVResponse.getDefaultInstance(),
          HASH_LIMIT_SECONDS);
    } catch (MemberException e) {
      throw e;
    } catch (StartException e) {
      throw new StartException(
          "cannot compare the stores at revision %d: %s. If it is compacted: %s"
              .formatted(at, e.getMessage(), ImportCommand.BEGIN_AGAIN));
    }
  }

  /** Returns what to do about users and roles, which do not follow; empty if they are equal. */
  String adviceOnUsers() {
    try {
      AuthStatusResponse before = users(source);
      AuthStatusResponse after = users(target);
      return before.getEnabled() == after.getEnabled()
              && before.getAuthRevision() == after.getAuthRevision()
          ? ""
          : ("users or roles have changed since the backup (auth revision %d, at the target %d):"
                  + " make the same changes at the target")
              .formatted(before.getAuthRevision(), after.getAuthRevision());
    } catch (StartException e) {
      // etcd has this call from 3.5 on.
      return "users and roles were not compared: " + e.getMessage();
    }
  }

  private static AuthStatusResponse users(MemberConnection member) {
    return member.call(
        "Auth",
        "AuthStatus",
        AuthStatusRequest.getDefaultInstance(),
        AuthStatusResponse.getDefaultInstance());
  }
}
