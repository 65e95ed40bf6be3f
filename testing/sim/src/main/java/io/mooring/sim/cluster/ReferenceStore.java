package io.mooring.sim.cluster;

import io.mooring.api.etcdserverpb.AlarmMember;
import io.mooring.api.etcdserverpb.AlarmType;
import io.mooring.api.internalpb.Command;
import io.mooring.api.storage.ChangeCursor;
import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.VersionCursor;
import io.mooring.api.storage.WriteBatch;
import io.mooring.check.Change;
import io.mooring.machine.CommandCodec;
import io.mooring.machine.Machine;
import io.mooring.machine.Outcome;
import io.mooring.machine.View;
import io.mooring.machine.auth.AuthTable;
import io.mooring.machine.cluster.MemberTable;
import io.mooring.machine.hash.StateHash;
import io.mooring.machine.lease.Lease;
import io.mooring.machine.mvcc.InlineReadBudget;
import io.mooring.machine.mvcc.RangeTombstoneEngine;
import io.mooring.raft.CommandEntry;
import io.mooring.raft.core.Entry;
import io.mooring.raft.core.EntryId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Applies each entry to a separate reference state machine as soon as the first member commits it.
 * The entries, state hashes and outcomes of all members must match those recorded here.
 */
final class ReferenceStore implements AutoCloseable {

  private final MvccEngine engine;
  private final Machine machine;
  private final RecordedChanges recorded;
  private final List<Entry> entries = new ArrayList<>();
  private final List<Long> hashes = new ArrayList<>();
  private final List<StateHash.Sums> sums = new ArrayList<>();
  private final List<@Nullable Outcome> outcomes = new ArrayList<>();
  private final List<Long> revisions = new ArrayList<>();

  /** Each voter set, keyed by the log index at which it took effect. */
  private final TreeMap<Long, List<Long>> voterSets = new TreeMap<>(Map.of(0L, List.of()));

  private long hashesCompared;
  private long outcomesCompared;

  /**
   * Creates an empty store.
   *
   * @param clock the simulator's clock, which has none of the members' drift
   */
  ReferenceStore(MvccEngine engine, LongSupplier clock) {
    this.engine = engine;
    this.recorded = new RecordedChanges(clock);
    this.machine = Machine.restore(engine);
  }

  /**
   * Checks that an entry committed by a member is the one that other members committed at its index
   * (R8, R5).
   *
   * @return true if no other member has committed the entry before
   */
  boolean checkAndApply(Entry entry) {
    long index = entry.index();
    if (index <= entries.size()) {
      Entry expected = entries.get((int) index - 1);
      that(
          expected.term() == entry.term() && Arrays.equals(expected.data(), entry.data()),
          () ->
              "R8 two entries were committed at "
                  + index
                  + ": of terms "
                  + expected.term()
                  + " and "
                  + entry.term());
      return false;
    }
    that(index == entries.size() + 1, () -> "R26 committed " + index + " after " + entries.size());

    entries.add(entry);
    byte[] data = CommandEntry.command(entry);
    if (data == null) {
      machine.skip(index, entry.term());
      outcomes.add(null);
    } else {
      Command command = CommandCodec.decode(data);
      WriteBatch batch = engine.begin();
      outcomes.add(
          machine.apply(
              batch, index, entry.term(), command, recorded, InlineReadBudget.unlimited()));
      machine.commit(batch);
    }
    hashes.add(machine.stateHash());
    try (Snapshot snapshot = engine.snapshot()) {
      sums.add(StateHash.restore(snapshot).sums());
    }
    revisions.add(machine.revision());
    List<Long> currentVoters = machine.membership().voters();
    if (!currentVoters.equals(voterSets.lastEntry().getValue())) {
      voterSets.put(index, currentVoters);
    }
    return true;
  }

  /**
   * Checks that the state published by a member is the state after its last applied entry (P25, M7,
   * M15).
   */
  void checkPublishedView(long memberId, View view) {
    if (view.appliedIndex() == 0) {
      return;
    }
    try (Snapshot snapshot = view.engine().snapshot()) {
      long index = snapshot.state().appliedIndex();
      that(
          index <= entries.size(), () -> "R9 member " + memberId + " applied an uncommitted entry");
      that(
          hasStateAt(index, view, snapshot),
          () -> "P25 member " + memberId + " has a state hash mismatch at index " + index);
      that(
          view.revision() == revisions.get((int) view.appliedIndex() - 1),
          () ->
              "M7 member " + memberId + " has revision " + view.revision() + " at index " + index);
      hashesCompared++;
    }
  }

  /** Whether the state hash that a member has computed matches that of the committed log. */
  boolean matchesStateHash(View view) {
    try (Snapshot snapshot = view.engine().snapshot()) {
      long index = snapshot.state().appliedIndex();
      return index == 0 || hasStateAt(index, view, snapshot);
    }
  }

  /**
   * Compares state hashes. The preview of a large delete has no hash, so its content is read
   * instead.
   */
  private boolean hasStateAt(long index, View view, Snapshot snapshot) {
    if (view.engine() instanceof RangeTombstoneEngine) {
      return StateHash.computeSums(snapshot).equals(sums.get((int) index - 1));
    }
    EngineState state = snapshot.state();
    return StateHash.restore(snapshot).value(state.revision(), state.compactRevision())
        == hashes.get((int) index - 1);
  }

  /** Checks that an entry has the same outcome on a member as here (P25, M9, S15). */
  void checkOutcome(long memberId, long index, Outcome outcome) {
    Outcome expected = outcomes.get((int) index - 1);
    that(
        outcome.deferred() == null
            ? outcome.equals(expected)
            : expected != null && outcome.revision() == expected.revision(),
        () ->
            "M9 member "
                + memberId
                + " answers "
                + outcome
                + " at index "
                + index
                + ", not "
                + expected);
    outcomesCompared++;
  }

  /**
   * Reads a member's whole store, and checks that its content matches the stored checksums (M10)
   * and that it has every change since the compact revision (M5).
   */
  void checkContent(long memberId, View view) {
    try (Snapshot snapshot = view.engine().snapshot()) {
      that(
          view.engine() instanceof RangeTombstoneEngine
              || StateHash.computeSums(snapshot).equals(StateHash.restore(snapshot).sums()),
          () -> "M10 member " + memberId + " has content that does not match its stored checksums");
      checkHistory(memberId, snapshot);
    }
  }

  private void checkHistory(long memberId, Snapshot snapshot) {
    long from = Math.max(1, snapshot.state().compactRevision());
    long to = snapshot.state().revision();
    try (ChangeCursor stored = snapshot.changes(from, to)) {
      for (Change change : changes()) {
        if (change.revision() >= from && change.revision() <= to) {
          that(
              stored.next()
                  && stored.modRevision() == change.revision()
                  && stored.tombstone() == (change.value() == null),
              () -> "M5 member " + memberId + ", compacted at " + from + ", lacks " + change);
        }
      }
    }
  }

  /**
   * Returns every voter set that was in effect at some index from {@code fromIndex} to {@code
   * toIndex}, inclusive.
   */
  Collection<List<Long>> voterSets(long fromIndex, long toIndex) {
    return voterSets.subMap(voterSets.floorKey(fromIndex), true, toIndex, true).values();
  }

  /** Returns the committed membership. */
  MemberTable members() {
    return machine.view(engine).members();
  }

  /** Returns the members that have a committed CORRUPT alarm. */
  List<Long> corruptMembers() {
    return machine.view(engine).alarms().list(AlarmType.CORRUPT).stream()
        .map(AlarmMember::getMemberID)
        .toList();
  }

  /** Returns the IDs that have a committed alarm of any type. */
  LongStream alarmedMembers() {
    return machine.view(engine).alarms().list(AlarmType.NONE).stream()
        .mapToLong(AlarmMember::getMemberID);
  }

  boolean noSpace() {
    return machine.view(engine).alarms().noSpace();
  }

  /** Returns whether a change after the compact revision has replaced or deleted a key. */
  boolean hasCompactableHistory() {
    Set<String> live = new HashSet<>();
    for (Change change : changes()) {
      boolean existed =
          change.value() == null ? live.remove(change.key()) : !live.add(change.key());
      if (existed && change.revision() > compactRevision()) {
        return true;
      }
    }
    return false;
  }

  /** Returns the size that the store would have without any history. */
  long liveBytes() {
    try (Snapshot snapshot = engine.snapshot();
        VersionCursor keys = snapshot.range(new byte[] {0}, null, snapshot.state().revision())) {
      long bytes = 0;
      while (keys.next()) {
        bytes += keys.key().remaining() + keys.payload().remaining();
      }
      return bytes;
    }
  }

  AuthTable auth() {
    return machine.view(engine).auth();
  }

  /** Returns the revision of the newest delete, or 1 if there is none. */
  long lastDeleteRevision() {
    return changes().stream()
        .filter(change -> change.value() == null)
        .mapToLong(Change::revision)
        .max()
        .orElse(1);
  }

  /** Returns the ID of the last committed entry. */
  EntryId last() {
    return entries.isEmpty() ? EntryId.ZERO : EntryId.of(entries.getLast());
  }

  /** Returns a committed entry. */
  Entry entry(long index) {
    return entries.get((int) index - 1);
  }

  /** Returns all key changes so far, in order. */
  List<Change> changes() {
    return recorded.changes();
  }

  /** Returns the committed state of a lease, or null if it does not exist. */
  @Nullable Lease lease(long leaseId) {
    return machine.view(engine).leases().get(leaseId);
  }

  /** Returns when a lease expired or was revoked, or null if neither has happened. */
  @Nullable Long leaseEndedNs(long leaseId) {
    return recorded.leaseEndedNs(leaseId);
  }

  long revision() {
    return machine.revision();
  }

  long compactRevision() {
    return machine.compactRevision();
  }

  long hashesCompared() {
    return hashesCompared;
  }

  long outcomesCompared() {
    return outcomesCompared;
  }

  @Override
  public void close() {
    engine.close();
  }

  static void that(boolean holds, Supplier<String> message) {
    if (!holds) {
      throw new AssertionError(message.get());
    }
  }

  static void that(boolean holds, String message) {
    if (!holds) {
      throw new AssertionError(message);
    }
  }
}
