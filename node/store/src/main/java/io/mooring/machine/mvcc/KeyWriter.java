package io.mooring.machine.mvcc;

import com.google.protobuf.ByteString;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.WireError;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.DeleteRangeResponse;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.Table;
import io.mooring.api.storage.Version;
import io.mooring.api.storage.VersionCursor;
import io.mooring.api.storage.VersionReader;
import io.mooring.api.storage.WriteBatch;
import io.mooring.base.Check;
import io.mooring.machine.hash.StateHash;
import io.mooring.machine.lease.LeaseRows;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Writes the changes of one main revision, keeping versions, tombstones and lease attachment rows
 * consistent with each other. Every check that can reject the command must run before the first
 * write.
 *
 * <p>Created per command, on the apply thread. The first change allocates the next revision, so a
 * writer that changes nothing uses no revision.
 */
public final class KeyWriter {

  /** Maximum number of keys that a delete holds in memory at a time. */
  private static final int MAX_PAGE_KEYS = 1_000;

  /** A page of keys to delete ends once it reaches this size. */
  private static final long MAX_PAGE_BYTES = 1 << 20;

  private final WriteBatch batch;
  private final ChangeSink sink;
  private final StateHash hash;
  private final LongConsumer onAttached;
  private final long baseRevision;
  private @Nullable DeferredReads deferred;
  private @Nullable List<ByteString> newlyLeased;
  private int nextSub;

  /**
   * Counts the keys deleted by the last operation, if it wrote a range tombstone. Each of those
   * keys needs its own sub revision, but only one has been allocated so far. The count is computed
   * only if another change needs the next sub revision.
   */
  private @Nullable LongSupplier hiddenKeyCount;

  /**
   * Creates the writer for one revision.
   *
   * @param baseRevision the current main revision. Changes are written at the next one
   * @param hash updated with every change
   * @param onAttached called with the lease ID whenever a key is attached to a lease
   */
  public KeyWriter(
      WriteBatch batch,
      long baseRevision,
      ChangeSink sink,
      StateHash hash,
      LongConsumer onAttached) {
    this.onAttached = onAttached;
    this.hash = hash;
    this.batch = batch;
    this.baseRevision = baseRevision;
    this.sink = sink;
  }

  /**
   * Makes the writer record its changes in a transaction's deferred reads. Null, the default,
   * disables recording.
   */
  void recordChangesIn(@Nullable DeferredReads reads) {
    deferred = reads;
  }

  public boolean changed() {
    return nextSub > 0;
  }

  /** Returns the store's revision after the changes so far. */
  public long revision() {
    return changed() ? baseRevision + 1 : baseRevision;
  }

  /** Returns the existing keys that had no lease until this writer attached one. */
  public List<ByteString> newlyLeased() {
    return newlyLeased == null ? List.of() : newlyLeased;
  }

  /**
   * Checks a validated put against the current state, before its command writes anything. Like
   * etcd, it checks the lease before the key.
   *
   * @return the reason for rejecting the put, or null
   */
  public static @Nullable WireError checkPut(
      PutRequest request, VersionReader newest, LongPredicate leaseExists) {
    if (request.getLease() != 0 && !leaseExists.test(request.getLease())) {
      return EtcdError.LEASE_NOT_FOUND;
    }
    boolean keepsValueOrLease = request.getIgnoreValue() || request.getIgnoreLease();
    boolean absent =
        keepsValueOrLease
            && newest.get(request.getKey().toByteArray(), Long.MAX_VALUE, false) == null;
    return absent ? EtcdError.KEY_NOT_FOUND : null;
  }

  /**
   * Executes a put that has passed {@link #checkPut}.
   *
   * @param budget limits reading the previous value. The rest of the response needs no reads
   * @return the response without its header, or null if the previous value remains to be read
   */
  public @Nullable PutResponse put(PutRequest request, InlineReadBudget budget) {
    byte[] key = request.getKey().toByteArray();
    boolean wantsPrevKv = request.getPrevKv() && budget.hasCaller();
    boolean readsPrevKvInline = wantsPrevKv && budget.hasRemaining();
    boolean keepsValueOrLease = request.getIgnoreValue() || request.getIgnoreLease();
    boolean withPayload = readsPrevKvInline || request.getIgnoreValue() || sink.wantsPrevious();
    Version previous = batch.latest(key, withPayload);
    // An earlier operation in this transaction may have deleted the key since it was checked. In
    // that case, keep the value or lease that the check saw.
    Version inheritFrom =
        keepsValueOrLease && previous == null ? batch.get(key, baseRevision, true) : previous;
    ByteString value = request.getValue();
    if (request.getIgnoreValue()) {
      value =
          KeyValueCodec.value(payload(Check.present(inheritFrom, "ignore_value, but no key (M8)")));
    }
    long leaseId = request.getLease();
    if (request.getIgnoreLease()) {
      leaseId = Check.present(inheritFrom, "ignore_lease, but no key (M8)").leaseId();
    }
    write(key, previous, value, leaseId);
    if (leaseId != 0 && previous != null && previous.leaseId() == 0) {
      if (newlyLeased == null) {
        newlyLeased = new ArrayList<>();
      }
      newlyLeased.add(request.getKey());
    }
    if (!wantsPrevKv || previous == null) {
      return PutResponse.getDefaultInstance();
    }
    if (!readsPrevKvInline) {
      return null;
    }
    byte[] payload = payload(previous);
    budget.charge(payload.length);
    return PutResponse.newBuilder().setPrevKv(KeyValueCodec.parse(payload)).build();
  }

  /**
   * Executes a delete. No matter how large the range is, only one page of keys is in memory at a
   * time.
   *
   * @param budget limits reading the previous values. The rest of the response needs no reads
   * @return the response without its header, or null if the previous values remain to be read. The
   *     response is empty if a {@link RangeTombstoneEngine} has hidden the keys
   */
  public @Nullable DeleteRangeResponse deleteRange(
      DeleteRangeRequest request, InlineReadBudget budget) {
    DeleteRangeResponse.Builder response = DeleteRangeResponse.newBuilder();
    KeyRange keys = KeyRange.of(request.getKey(), request.getRangeEnd());
    if (!keys.point()
        && batch instanceof RangeTombstoneEngine.Batch tombstoneBatch
        && tryWriteRangeTombstone(tombstoneBatch, tombstoneBatch.findRangeTarget(keys))) {
      return response.build();
    }
    KeyRange rest = keys;
    boolean wantsPrevKv = request.getPrevKv() && budget.hasCaller();
    boolean readsPrevKvInline = wantsPrevKv && budget.hasRemaining();
    long deleted = 0;
    boolean mayHaveMore = true;
    while (mayHaveMore) {
      List<Version> page = new ArrayList<>();
      mayHaveMore = readPage(rest, readsPrevKvInline, page);
      for (Version version : page) {
        delete(version);
        readsPrevKvInline &= budget.hasRemaining();
        if (readsPrevKvInline) {
          byte[] payload = payload(version);
          response.addPrevKvs(KeyValueCodec.parse(payload));
          budget.charge(payload.length);
        }
      }
      if (!readsPrevKvInline) {
        response.clearPrevKvs();
      }
      deleted += page.size();
      rest = mayHaveMore ? rest.after(page.getLast().key()) : rest;
    }
    if (deferred != null && deleted > 0) {
      deferred.recordChange(keys, null);
    }
    return wantsPrevKv && !readsPrevKvInline && deleted > 0
        ? null
        : response.setDeleted(deleted).build();
  }

  /**
   * Deletes the keys of a lease that is being revoked, in key order.
   *
   * @param firstKeys the lease's first keys, which the caller has already read
   * @param mayHaveMore whether the lease may have additional keys
   */
  public void deleteAttached(long leaseId, List<byte[]> firstKeys, boolean mayHaveMore) {
    if (batch instanceof RangeTombstoneEngine.Batch tombstoneBatch
        && tryWriteRangeTombstone(tombstoneBatch, tombstoneBatch.findLeaseTarget(leaseId))) {
      return;
    }
    List<byte[]> page = firstKeys;
    while (!page.isEmpty()) {
      for (byte[] key : page) {
        Version deleted = batch.latest(key, sink.wantsPrevious());
        Check.that(
            deleted != null && deleted.leaseId() == leaseId,
            "attached key is missing or has another lease (L1)");
        delete(Check.present(deleted, "an attached key is missing"));
      }
      byte[] next = KeyRange.successor(page.getLast());
      page = mayHaveMore ? LeaseRows.attachedKeys(batch, leaseId, next, MAX_PAGE_KEYS) : List.of();
    }
  }

  /** Writes a range tombstone unless {@code target} is null, and returns whether it did. */
  private boolean tryWriteRangeTombstone(
      RangeTombstoneEngine.Batch tombstoneBatch, @Nullable DeleteTarget target) {
    if (target != null) {
      hiddenKeyCount = tombstoneBatch.writeRangeTombstone(allocateRevision(), target);
    }
    return target != null;
  }

  private Revision allocateRevision() {
    if (hiddenKeyCount != null) {
      nextSub += Math.toIntExact(hiddenKeyCount.getAsLong() - 1);
      hiddenKeyCount = null;
    }
    return new Revision(baseRevision + 1, nextSub++);
  }

  private void write(byte[] key, @Nullable Version previous, ByteString value, long leaseId) {
    long main = baseRevision + 1;
    long create = previous == null ? main : previous.createRevision();
    long version = previous == null ? 1 : previous.version() + 1;
    Check.that(
        previous == null || previous.modRevision() <= main,
        "a version is newer than the current revision (M1)");
    byte[] payload = KeyValueCodec.encode(key, create, main, version, value, leaseId);
    updateAttachment(key, previous == null ? 0 : previous.leaseId(), leaseId);
    byte[] before = previous == null ? null : previousPayload(previous);
    Revision at = allocateRevision();
    batch.put(at, key, create, version, leaseId, payload);
    Version written = new Version(key, create, main, at.sub(), version, leaseId, payload);
    if (deferred != null) {
      deferred.recordChange(KeyRange.of(key, ByteString.EMPTY), written);
    }
    hash.put(previous, written);
    sink.put(main, key, payload, before, previous == null || sink.wantsPrevious());
  }

  private void delete(Version deleted) {
    updateAttachment(deleted.key(), deleted.leaseId(), 0);
    byte[] before = previousPayload(deleted);
    Revision at = allocateRevision();
    batch.delete(at, deleted.key());
    hash.delete(deleted, at);
    sink.delete(baseRevision + 1, deleted.key(), before, sink.wantsPrevious());
  }

  /**
   * Returns the previous payload for watch events. It comes from the previous revision, never from
   * an earlier operation in this revision.
   */
  private byte @Nullable [] previousPayload(Version latest) {
    if (!sink.wantsPrevious()) {
      return null;
    }
    if (latest.modRevision() <= baseRevision) {
      return payload(latest);
    }
    Version before = batch.get(latest.key(), baseRevision, true);
    return before == null ? null : payload(before);
  }

  /** Keeps the LEASE_KEY rows consistent with the lease of the key's latest version (L1). */
  private void updateAttachment(byte[] key, long oldLease, long newLease) {
    if (oldLease == newLease) {
      return;
    }
    if (oldLease != 0) {
      batch.tableDelete(Table.LEASE_KEY, LeaseRows.attachment(oldLease, key));
    }
    if (newLease != 0) {
      batch.tablePut(Table.LEASE_KEY, LeaseRows.attachment(newLease, key), LeaseRows.emptyValue());
      onAttached.accept(newLease);
    }
  }

  /**
   * Reads a page of keys before deleting any of them, because no cursor may be open during a write.
   *
   * @return whether more keys may follow the page
   */
  private boolean readPage(KeyRange keys, boolean withPayload, List<Version> page) {
    boolean readsPayloads = withPayload || sink.wantsPrevious();
    if (keys.point()) {
      Version version = batch.latest(keys.from(), readsPayloads);
      if (version != null) {
        page.add(version);
      }
      return false;
    }
    long bytes = 0;
    try (VersionCursor cursor = batch.range(keys.from(), keys.to(), Long.MAX_VALUE)) {
      while (cursor.next()) {
        Version version = RangeScan.copyVersion(cursor, readsPayloads);
        byte[] payload = version.payload();
        bytes += version.key().length + (payload == null ? 0 : payload.length);
        page.add(version);
        if (page.size() == MAX_PAGE_KEYS || bytes >= MAX_PAGE_BYTES) {
          return true;
        }
      }
    }
    return false;
  }

  private static byte[] payload(Version version) {
    return Check.present(version.payload(), "version read without its payload");
  }
}
