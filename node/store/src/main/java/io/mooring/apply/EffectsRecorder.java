package io.mooring.apply;

import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.IssueToken;
import io.mooring.base.MemoryAccount;
import io.mooring.machine.CommandFootprint;
import io.mooring.machine.Effects;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Collects one engine batch's changes, as events for the watch hubs and as lease changes. Keys and
 * new values are already in memory, but previous values are not, so their total size is limited.
 * Watchers read any previous values beyond that limit from the engine. Confined to the apply
 * thread.
 */
final class EffectsRecorder implements Effects {

  private final MemoryAccount prevKvMemory;

  /** A batch stops collecting previous values once they reach this size. */
  private long maxPrevKvBytes;

  private List<RevisionEvents> revisions = new ArrayList<>();
  private List<ChangeEvent> currentEvents = new ArrayList<>();
  private long currentRevision;
  private DeleteCause currentCause = DeleteCause.UNKNOWN;
  private Command command = Command.getDefaultInstance();
  private List<LeaseDelta.Change> leaseChanges = new ArrayList<>();
  private long changeBytes;
  private long putBytes;
  private volatile TokenSink tokens = (index, token, authRevision) -> {};

  EffectsRecorder(MemoryAccount prevKvMemory) {
    this.prevKvMemory = prevKvMemory;
  }

  /**
   * Begins a batch.
   *
   * @param withPrevKv whether any watcher wants previous values
   */
  void begin(boolean withPrevKv) {
    maxPrevKvBytes = withPrevKv ? prevKvMemory.capacityBytes() : 0;
    changeBytes = 0;
    putBytes = 0;
    currentRevision = 0;
  }

  /** Sets the command that makes the following changes. */
  void beginCommand(Command next) {
    command = next;
  }

  /** Returns the cause of the latest command's deletes, until {@link #takeRevisions} is called. */
  DeleteCause deleteCause() {
    return DeleteCause.of(command);
  }

  /** Returns the estimated heap that the batch's rows use in the engine. */
  long changeBytes() {
    return changeBytes;
  }

  /** Returns the size of the keys and values that the batch has put. */
  long putBytes() {
    return putBytes;
  }

  /** Returns and clears the batch's events, grouped by revision. */
  List<RevisionEvents> takeRevisions() {
    prevKvMemory.resize(0); // the event queues account for the previous values from now on
    // Drop the command, which would keep its log entry in memory.
    command = Command.getDefaultInstance();
    endRevision();
    if (revisions.isEmpty()) {
      return List.of();
    }
    List<RevisionEvents> taken = revisions;
    revisions = new ArrayList<>();
    return taken;
  }

  /** Returns and clears the batch's lease changes, or returns null if there are none. */
  @Nullable LeaseDelta takeLeaseDelta(long appliedIndex) {
    if (leaseChanges.isEmpty()) {
      return null;
    }
    LeaseDelta delta = new LeaseDelta(leaseChanges, appliedIndex);
    leaseChanges = new ArrayList<>();
    return delta;
  }

  @Override
  public boolean wantsPrevious() {
    return prevKvMemory.usedBytes() < maxPrevKvBytes;
  }

  @Override
  public void put(
      long revision,
      byte[] key,
      byte[] payload,
      byte @Nullable [] previous,
      boolean previousKnown) {
    eventsAt(revision).add(ChangeEvent.put(key, payload, previous, previousKnown));
    changeBytes += CommandFootprint.CHANGE_BYTES + key.length + payload.length;
    putBytes += key.length + payload.length;
    countPrevious(previous);
  }

  @Override
  public void delete(long revision, byte[] key, byte @Nullable [] previous, boolean previousKnown) {
    eventsAt(revision).add(ChangeEvent.delete(key, previous, previousKnown));
    if (currentCause.kind() == DeleteCause.Kind.UNKNOWN) {
      currentCause = deleteCause();
    }
    changeBytes += CommandFootprint.CHANGE_BYTES + key.length;
    countPrevious(previous);
  }

  private void countPrevious(byte @Nullable [] previous) {
    if (previous != null) {
      prevKvMemory.acquire(previous.length);
    }
  }

  @Override
  public void onLeaseGranted(long leaseId, long ttlSeconds) {
    addLeaseChange(LeaseDelta.Kind.GRANTED, leaseId, ttlSeconds);
  }

  @Override
  public void onLeaseRevoked(long leaseId) {
    addLeaseChange(LeaseDelta.Kind.REVOKED, leaseId, 0);
  }

  @Override
  public void onKeyAttached(long leaseId) {
    addLeaseChange(LeaseDelta.Kind.KEY_ATTACHED, leaseId, 0);
  }

  @Override
  public void onLeaseCheckpointed(long leaseId, long remainingSeconds) {
    addLeaseChange(LeaseDelta.Kind.CHECKPOINTED, leaseId, remainingSeconds);
  }

  /** Sets the sink for new tokens. Any thread. */
  void setTokenSink(TokenSink sink) {
    tokens = sink;
  }

  @Override
  public void onTokenIssued(long index, IssueToken token, long authRevision) {
    tokens.onIssued(index, token, authRevision);
  }

  private void addLeaseChange(LeaseDelta.Kind kind, long leaseId, long ttlSeconds) {
    leaseChanges.add(new LeaseDelta.Change(kind, leaseId, ttlSeconds));
  }

  private List<ChangeEvent> eventsAt(long revision) {
    if (revision != currentRevision) {
      endRevision();
      currentRevision = revision;
    }
    return currentEvents;
  }

  private void endRevision() {
    if (!currentEvents.isEmpty()) {
      revisions.add(new RevisionEvents(currentRevision, currentEvents, currentCause));
      currentCause = DeleteCause.UNKNOWN;
      currentEvents = new ArrayList<>(1);
    }
  }
}
