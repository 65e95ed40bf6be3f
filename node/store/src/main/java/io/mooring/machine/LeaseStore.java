package io.mooring.machine;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.WireError;
import io.mooring.api.etcdserverpb.LeaseCheckpoint;
import io.mooring.api.etcdserverpb.LeaseGrantRequest;
import io.mooring.api.internalpb.CheckpointLeases;
import io.mooring.api.storage.Table;
import io.mooring.api.storage.WriteBatch;
import io.mooring.base.Check;
import io.mooring.base.Limits;
import io.mooring.machine.hash.StateHash;
import io.mooring.machine.lease.Lease;
import io.mooring.machine.lease.LeaseRows;
import io.mooring.machine.lease.LeaseTable;
import org.jspecify.annotations.Nullable;

/**
 * The state machine's leases. Only this class modifies them, and it always updates the in-memory
 * table and the engine rows together (L3). Confined to the apply thread.
 */
final class LeaseStore {

  private final StateHash hash;
  private final LeaseTable.Editor leases;

  /** A cached immutable copy of {@link #leases}, or null after a change. */
  private @Nullable LeaseTable table;

  LeaseStore(LeaseTable table, StateHash hash) {
    this.leases = table.edit();
    this.table = table;
    this.hash = hash;
  }

  /** Returns all leases. After a change, this is more expensive than {@link #get}. */
  LeaseTable table() {
    LeaseTable current = table;
    if (current == null) {
      current = leases.freeze();
      table = current;
    }
    return current;
  }

  @Nullable Lease get(long leaseId) {
    return leases.get(leaseId);
  }

  boolean exists(long leaseId) {
    return get(leaseId) != null;
  }

  /**
   * Grants a lease with the ID and TTL that the proposer chose.
   *
   * @param index the command's log index
   * @param user the lease's owner; empty without authentication
   * @return the reason for rejecting the grant, or null on success
   */
  @Nullable WireError grant(
      WriteBatch batch, long index, LeaseGrantRequest request, String user, Effects effects) {
    Check.that(request.getID() != 0, "a lease was proposed without an id");
    Check.that(request.getTTL() > 0, "a lease was proposed without a TTL (L7)", request.getTTL());
    if (request.getTTL() > Limits.LEASE_TTL_SECONDS) {
      return EtcdError.TTL_TOO_LARGE;
    }
    if (exists(request.getID())) {
      return EtcdError.LEASE_EXISTS;
    }
    Lease lease = new Lease(request.getID(), request.getTTL(), 0, index);
    leases.add(lease, user);
    store(batch, null, lease);
    effects.onLeaseGranted(request.getID(), request.getTTL());
    return null;
  }

  /**
   * Records that a lease has a new key, which makes its next renewal recheck permissions on its
   * keys.
   */
  void onKeyAttached(long leaseId, Effects effects) {
    leases.put(
        Check.present(get(leaseId), "key attached to an unknown lease (L1)").withKeyAttached());
    table = null;
    effects.onKeyAttached(leaseId);
  }

  /** Removes an existing lease whose keys have already been deleted. */
  void remove(WriteBatch batch, long leaseId, Effects effects) {
    Lease removed = Check.present(leases.remove(leaseId), "revoking an unknown lease");
    hash.tableDelete(batch, Table.LEASE, LeaseRows.key(leaseId), LeaseRows.value(removed));
    table = null;
    effects.onLeaseRevoked(leaseId);
  }

  /**
   * Stores lease checkpoints. Skips leases that do not exist, or that were granted after the last
   * index known to the proposer.
   */
  void checkpoint(WriteBatch batch, CheckpointLeases request, Effects effects) {
    for (LeaseCheckpoint checkpoint : request.getCheckpointsList()) {
      Lease lease = get(checkpoint.getID());
      long remaining = checkpoint.getRemainingTTL();
      if (lease == null || lease.grantIndex() > request.getAsOf() || remaining < 0) {
        continue;
      }
      // A renewal clears the checkpoint with 0, which restores the full TTL. Any other value may
      // only shorten the remaining TTL.
      if (remaining == 0 || remaining < lease.effectiveSeconds()) {
        Lease changed = lease.withRemaining(remaining);
        store(batch, leases.put(changed), changed);
        effects.onLeaseCheckpointed(lease.id(), changed.effectiveSeconds());
      }
    }
  }

  private void store(WriteBatch batch, @Nullable Lease replaced, Lease lease) {
    byte[] oldValue = replaced == null ? null : LeaseRows.value(replaced);
    hash.tablePut(batch, Table.LEASE, LeaseRows.key(lease.id()), oldValue, LeaseRows.value(lease));
    table = null;
  }
}
