package io.mooring.quota;

import io.mooring.api.storage.ChangeCursor;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.VersionCursor;
import io.mooring.api.util.Buffers;
import io.mooring.base.Budget;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.quota.QuotaAccount.Applied;
import io.mooring.quota.QuotaAccount.Measured;
import io.mooring.read.ChangeSizes;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Measures the usage of each account. It scans the keys once, and then follows the store's changes.
 *
 * <p>The work is done in short steps. Each step first reads the new changes, counting those to keys
 * that were already scanned, and then continues the scan at the current revision. The meter
 * therefore pins only the last revision that it has read. It starts over when the set of accounts
 * or the engine changes, and the accounts keep their previous measurements in the meantime.
 *
 * <p>An account's <em>fair share</em> is what the store's {@link Budget} lets it have: 7/8 of the
 * space that the others leave.
 *
 * <p>Not thread-safe. Blocks.
 */
final class UsageMeter {

  private static final int MAX_STEP_RECORDS = 4_096;
  private static final long MAX_STEP_BYTES = 8 << 20;
  private static final long PIN_NS = TimeUnit.SECONDS.toNanos(30);
  private static final int SHARE_MULTIPLE = 7;
  private static final Applied NOTHING_APPLIED = new Applied(0, 0, 0, 0);

  private static final class Tally {
    long bytes;
    long keys;
    long historyBytes;

    /** The changes that were applied before the current step's snapshot was opened. */
    Applied covers = NOTHING_APPLIED;
  }

  private final PinRegistry pins;
  private final boolean countsHistory;
  private final IdentityHashMap<QuotaAccount, Tally> tallies = new IdentityHashMap<>();

  /** The ranges that remain to be scanned, in key order. */
  private final ArrayDeque<KeyRange> unscanned = new ArrayDeque<>();

  /** An account that no write is checked against. */
  private final List<QuotaAccount> unowned =
      List.of(new QuotaAccount(new QuotaScope(true, "(none)"), 0));

  private QuotaTable table = QuotaTable.EMPTY;
  private Revision nextChange = new Revision(0, 0);
  private PinRegistry.@Nullable Pin pin;
  private long nowNs;
  private long liveBytes;

  /** Creates a meter; {@code countsHistory} is whether history counts toward fair shares. */
  UsageMeter(PinRegistry pins, boolean countsHistory) {
    this.pins = pins;
    this.countsHistory = countsHistory;
  }

  /**
   * Runs one step.
   *
   * @param limitBytes the size at which the store is full
   * @return whether the accounts are now up to date
   */
  @SuppressWarnings("ReferenceEquality") // a layout is only an identity
  boolean step(
      QuotaTable current, Claimants claimants, MvccEngine engine, long limitBytes, long stepNs) {
    PinRegistry.Pin held = pin;
    boolean continues =
        held != null && !held.broken() && held.isOf(engine) && current.layout == table.layout;
    table = current;
    nowNs = stepNs;
    if (held == null || !continues) {
      held = restart(engine);
      if (held == null) {
        return table.isEmpty();
      }
    }
    table.accounts().forEach(account -> tallyOf(account).covers = account.applied());
    try (Snapshot snapshot = engine.snapshot()) {
      boolean complete = followChanges(snapshot) && scanKeys(snapshot);
      PinRegistry.Pin moved = held.above(nextChange.main() - 1, nowNs + PIN_NS);
      pin = moved;
      held.close();
      if (held.broken()) {
        reset();
        return false;
      }
      if (complete) {
        publish(claimants, snapshot.state().logicalBytes(), limitBytes);
      }
      return complete;
    } catch (RuntimeException e) {
      reset(); // the tallies may include part of this step
      throw e;
    }
  }

  /** Returns the size of all accounts' live keys, as of the last complete step. */
  long liveBytes() {
    return liveBytes;
  }

  /** Releases the pin and discards all progress. */
  void reset() {
    if (pin != null) {
      pin.close();
      pin = null;
    }
    tallies.clear();
    unscanned.clear();
  }

  private PinRegistry.@Nullable Pin restart(MvccEngine engine) {
    reset();
    if (table.isEmpty()) {
      return null;
    }
    long revision =
        measuresHistory()
            ? Math.max(1, engine.state().compactRevision())
            : engine.state().revision();
    nextChange = new Revision(revision + 1, 0);
    unscanned.addAll(table.ranges());
    pin = pins.tryPin(engine, revision, "quota usage", nowNs + PIN_NS);
    return pin;
  }

  private boolean measuresHistory() {
    return countsHistory && table.hasShares();
  }

  /** Keys that belong to no namespace are measured too, because they take space from the shares. */
  private List<QuotaAccount> accountsOf(byte[] key) {
    List<QuotaAccount> accounts = table.openAccountsOf(key, nowNs);
    return accounts.isEmpty() && table.hasShares() ? unowned : accounts;
  }

  private Tally tallyOf(QuotaAccount account) {
    return tallies.computeIfAbsent(account, first -> new Tally());
  }

  /** Reads some changes, and returns whether it has reached the snapshot's revision. */
  private boolean followChanges(Snapshot snapshot) {
    long revision = snapshot.state().revision();
    if (nextChange.main() > revision) {
      return true;
    }
    KeyRange pending = unscanned.peek();
    long readBytes = 0;
    try (ChangeCursor change = snapshot.changes(nextChange, revision)) {
      for (int records = 0; change.next(); records++) {
        if (records == MAX_STEP_RECORDS || readBytes >= MAX_STEP_BYTES) {
          nextChange = new Revision(change.modRevision(), change.modSub());
          return false;
        }
        byte[] key = Buffers.toArray(change.key());
        List<QuotaAccount> accounts = accountsOf(key);
        if (accounts.isEmpty()) {
          continue;
        }
        boolean creates = !change.tombstone() && change.version() == 1;
        boolean scanned = pending == null || Arrays.compareUnsigned(key, pending.from()) < 0;
        long replacedBytes = ChangeSizes.replacedBytes(snapshot, change);
        long addedBytes = change.tombstone() ? 0 : key.length + change.payload().remaining();
        readBytes += replacedBytes + addedBytes;
        for (QuotaAccount account : accounts) {
          Tally tally = tallyOf(account);
          if (measuresHistory()) {
            tally.historyBytes += replacedBytes + (change.tombstone() ? key.length : 0);
          }
          if (scanned) {
            tally.bytes += addedBytes - replacedBytes;
            tally.keys += (creates ? 1 : 0) - (change.tombstone() ? 1 : 0);
          }
        }
      }
    }
    nextChange = new Revision(revision + 1, 0);
    return true;
  }

  /** Scans some keys, and returns whether the scan is complete. */
  private boolean scanKeys(Snapshot snapshot) {
    int records = 0;
    long readBytes = 0;
    for (KeyRange range; (range = unscanned.poll()) != null; ) {
      try (VersionCursor cursor =
          snapshot.range(range.from(), range.to(), snapshot.state().revision())) {
        for (VersionCursor.Step step; (step = cursor.step()) != VersionCursor.Step.END; records++) {
          byte[] key = Buffers.toArray(cursor.key());
          if (records == MAX_STEP_RECORDS || readBytes >= MAX_STEP_BYTES) {
            unscanned.addFirst(new KeyRange(key, range.to(), false));
            return false;
          }
          List<QuotaAccount> accounts =
              step == VersionCursor.Step.VERSION ? accountsOf(key) : List.of();
          for (QuotaAccount account : accounts) {
            long bytes = (long) key.length + cursor.payload().remaining();
            Tally tally = tallyOf(account);
            tally.bytes += bytes;
            tally.keys++;
            readBytes += bytes;
          }
        }
      }
    }
    return true;
  }

  private void publish(Claimants claimants, long storeBytes, long limitBytes) {
    // Every key is in one namespace, whereas prefixes overlap.
    List<Tally> namespaces =
        tallies.keySet().stream()
            .filter(it -> it.scope().isNamespace())
            .map(this::tallyOf)
            .toList();
    liveBytes = namespaces.stream().mapToLong(tally -> tally.bytes).sum();
    // Attributing a compaction exactly would mean reading the history again, so assume that it
    // removed the same fraction of every account's history.
    long historyBytes = namespaces.stream().mapToLong(tally -> tally.historyBytes).sum();
    if (historyBytes > Math.max(0, storeBytes - liveBytes)) {
      double kept = (double) Math.max(0, storeBytes - liveBytes) / historyBytes;
      tallies.values().forEach(tally -> tally.historyBytes = (long) (tally.historyBytes * kept));
    }
    long usedBytes = countsHistory ? storeBytes : liveBytes;
    Budget store = Budget.of(limitBytes).sharedWithin(SHARE_MULTIPLE);
    tallies.forEach((account, tally) -> {
      long otherBytes = usedBytes - tally.bytes - tally.historyBytes;
      long shareBytes =
          hasShare(account, claimants) ? Math.max(1, store.shareBeside(otherBytes)) : 0;
      account.publish(
          new Measured(tally.bytes, tally.keys, tally.historyBytes, shareBytes, tally.covers));
    });
    if (table.hasShares()) {
      tallies.entrySet().removeIf(each -> closeIfEmpty(each.getKey(), each.getValue()));
    }
  }

  /**
   * A namespace must leave room if another one claims it. A size limit covers only live data, so
   * its keys also have a share if their history could otherwise fill the store.
   */
  private boolean hasShare(QuotaAccount account, Claimants claimants) {
    return table.hasShares()
        && ((account.scope().isNamespace() && claimants.limit(account.scope()))
            || (countsHistory && account.limit(QuotaAccount.Resource.BYTES) > 0));
  }

  private boolean closeIfEmpty(QuotaAccount account, Tally tally) {
    boolean empty = tally.keys == 0 && tally.historyBytes == 0;
    if (empty) {
      table.close(account);
    }
    return empty;
  }
}
