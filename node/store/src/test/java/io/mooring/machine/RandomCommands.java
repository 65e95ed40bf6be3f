package io.mooring.machine;

import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.LeaseGrantRequest;
import io.mooring.api.etcdserverpb.LeaseRevokeRequest;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.ExpireLeases;
import io.mooring.testing.RandomCalls;
import java.util.SplittableRandom;

/** Makes commands for the machine from the requests of {@link RandomCalls}. */
final class RandomCommands {

  private final SplittableRandom random;
  private final RandomCalls calls;

  RandomCommands(long seed) {
    random = new SplittableRandom(seed);
    calls = new RandomCalls(random.nextLong());
  }

  /** Tells the store's current revision; requested revisions are near it. */
  void seen(long revision) {
    calls.seen(revision);
  }

  SplittableRandom random() {
    return random;
  }

  /** Returns a command that may be invalid; the caller has to validate it. */
  Command command(long term) {
    Command.Builder command = Command.newBuilder();
    int kind = random.nextInt(100);
    if (kind < 35) {
      command.setPut(calls.put(true));
    } else if (kind < 50) {
      command.setDeleteRange(delete());
    } else if (kind < 80) {
      command.setTxn(txn(3));
    } else if (kind < 84) {
      command.setCompaction(calls.compaction());
    } else if (kind < 92) {
      command.setLeaseGrant(
          LeaseGrantRequest.newBuilder().setID(calls.leaseId()).setTTL(1 + random.nextInt(100)));
    } else if (kind < 97) {
      command.setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(calls.leaseId()));
    } else {
      ExpireLeases.Builder expire = ExpireLeases.newBuilder().setTerm(term).setAsOf(Long.MAX_VALUE);
      for (int i = random.nextInt(4); i >= 0; i--) {
        expire.addIds(calls.leaseId());
      }
      command.setExpireLeases(expire);
    }
    return command.build();
  }

  private DeleteRangeRequest delete() {
    DeleteRangeRequest delete = calls.delete();
    return delete.getKey().isEmpty() ? delete() : delete;
  }

  /** Returns a valid range. */
  RangeRequest range() {
    RangeRequest range = calls.range();
    return range.getKey().isEmpty() ? range() : range;
  }

  /** Returns a transaction that may be invalid, with up to so many nested levels. */
  TxnRequest txn(int depth) {
    return calls.txn(depth, true);
  }
}
