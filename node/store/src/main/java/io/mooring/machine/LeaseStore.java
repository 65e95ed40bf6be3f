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
 * The machine's leases. Only this class changes them, always the table in memory and its rows in
 * the engine together (L3). Apply thread.
 */
final class LeaseStore {

  private final StateHash hash;
  private final LeaseTable.Editor leases;

  /** The content of {@link #leases}; null after a change. */
  private @Nullable LeaseTable table;

  LeaseStore(LeaseTable table, StateHash hash) {
    this.leases = table.edit();
    this.table = table;
    this.hash = hash;
  }

  /** Returns all leases. After a change this costs more than {@link #get}. */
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
   * Grants a lease. The proposer has chosen its id and TTL.
   *
   * @param index log index of the command
   * @return why the lease cannot be granted, or null
   */
  @Nullable WireError grant(
      WriteBatch batch, long index, LeaseGrantRequest request, Effects effects) {
    Check.that(request.getID() != 0, "a lease was proposed without an id");
    Check.that(request.getTTL() > 0, "a lease was proposed without a TTL (L7)", request.getTTL());
    if (request.getTTL() > Limits.LEASE_TTL_SECONDS) {
      return EtcdError.TTL_TOO_LARGE;
    }
    if (exists(request.getID())) {
      return EtcdError.LEASE_EXISTS;
    }
    store(batch, new Lease(request.getID(), request.getTTL(), 0, index));
    effects.leaseGranted(request.getID(), request.getTTL());
    return null;
  }

  /** Makes the next renewal of a lease check its keys again, because it has a new one. */
  void keyAttached(long leaseId) {
    leases.put(Check.present(get(leaseId), "a key of an unknown lease (L1)").withKeyAttached());
    table = null;
  }

  /** Removes an existing lease, whose keys have been deleted. */
  void remove(WriteBatch batch, long leaseId, Effects effects) {
    Lease removed = Check.present(leases.remove(leaseId), "revoking an unknown lease");
    hash.tableDelete(batch, Table.LEASE, LeaseRows.key(leaseId), LeaseRows.value(removed));
    table = null;
    effects.leaseRevoked(leaseId);
  }

  /**
   * Stores remaining TTLs. Leases that do not exist, or that were granted after the proposer's last
   * known index, are skipped.
   */
  void checkpoint(WriteBatch batch, CheckpointLeases request, Effects effects) {
    for (LeaseCheckpoint checkpoint : request.getCheckpointsList()) {
      Lease lease = get(checkpoint.getID());
      long remaining = checkpoint.getRemainingTTL();
      if (lease == null || lease.grantIndex() > request.getAsOf() || remaining < 0) {
        continue;
      }
      // A renewal resets the remaining TTL with 0: the whole TTL counts again. Any other value may
      // only shorten it.
      if (remaining == 0 || remaining < lease.effectiveSeconds()) {
        Lease changed = lease.withRemaining(remaining);
        store(batch, changed);
        effects.leaseCheckpointed(lease.id(), changed.effectiveSeconds());
      }
    }
  }

  private void store(WriteBatch batch, Lease lease) {
    Lease replaced = leases.put(lease);
    byte[] oldValue = replaced == null ? null : LeaseRows.value(replaced);
    hash.tablePut(batch, Table.LEASE, LeaseRows.key(lease.id()), oldValue, LeaseRows.value(lease));
    table = null;
  }
}
