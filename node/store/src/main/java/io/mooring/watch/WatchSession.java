package io.mooring.watch;

import io.mooring.api.error.MooringError;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.RevisionGaps;
import io.mooring.base.BackPressure;
import io.mooring.base.Check;
import io.mooring.eventloop.ClientIdentity;
import io.mooring.eventloop.Loop;
import io.mooring.machine.mvcc.CredentialMask;
import io.mooring.machine.mvcc.KeyRange;
import it.unimi.dsi.fastutil.longs.Long2ObjectLinkedOpenHashMap;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Manages the watchers on one client stream: it creates and cancels them, and reports their
 * progress. Created by {@link WatchHub#open}. Confined to the hub's event loop.
 */
public final class WatchSession {

  private final WatchHub hub;
  private final SessionOutbox outbox;
  private final WatchResponses responses;
  private final Long2ObjectLinkedOpenHashMap<Watcher> watchers =
      new Long2ObjectLinkedOpenHashMap<>();
  private final long progressIntervalNs;
  private List<Watcher> blocked = new ArrayList<>();
  private long nextId;
  private Loop.@Nullable Timer progressTimer;
  private boolean closed;
  private @Nullable WatchClient client;
  private CredentialMask mask = CredentialMask.NONE;

  /**
   * The number of progress requests that are waiting for the hub to reach {@link
   * #progressRevision}.
   */
  private int progressRequestCount;

  private long progressRevision;

  WatchSession(
      WatchHub hub, WatchStream stream, WatchResponses responses, long progressIntervalNs) {
    this.hub = hub;
    this.outbox = new SessionOutbox(hub, stream, responses, this::onDrained);
    this.responses = responses;
    this.progressIntervalNs = progressIntervalNs;
  }

  /** Creates a watcher on behalf of the member itself. */
  public void create(WatchSpec spec) {
    if (!tryCreate(spec, ClientIdentity.MEMBER)) {
      reject(MooringError.TOO_MANY_WATCHERS.error().text());
    }
  }

  /**
   * Creates a watcher, or rejects an invalid request with a reason for the client. The stream stays
   * open either way. The response is written before any event.
   *
   * @return false if the client cannot get memory for the watcher, in which case nothing is written
   */
  public boolean tryCreate(WatchSpec spec, ClientIdentity identity) {
    Check.that(!closed, "a watcher was created on a closed stream");
    String rejection = validate(spec);
    if (rejection != null) {
      reject(rejection);
      return true;
    }
    if (!identity.tryAcquire(hub.limits().watcherMemory(), spec.heapBytes())) {
      identity.recordRejection(BackPressure.Reason.WATCHERS);
      return false;
    }
    long id = spec.watchId() == 0 ? nextFreeId() : spec.watchId();
    if (spec.watchId() == 0) {
      nextId++;
    }
    long current = hub.currentRevision();
    long start = spec.startRevision();
    Watcher watcher = new Watcher(this, id, spec, identity, start == 0 ? current + 1 : start);
    watcher.setResumeRevision(start == 0 ? current : start);
    watchers.put(id, watcher);
    hub.onWatcherCreated(watcher);
    long startedNs = hub.loop().nowNs();
    outbox.write(responses.created(current, id));
    hub.meter().controlNs.record(hub.loop().nowNs() - startedNs);
    long compactRevision = hub.compactRevision();
    RevisionGaps gaps = hub.latestView().gaps();
    if (gaps.contains(start)) {
      watcher.detach(Watcher.State.COMPACTED);
      outbox.write(responses.skipped(id, Math.max(compactRevision, gaps.firstUsedFrom(start))));
    } else if (watcher.minRevision() < compactRevision) {
      cancelCompacted(watcher, compactRevision);
    } else {
      hub.add(watcher);
    }
    if (spec.progressNotify() && progressTimer == null) {
      progressTimer = hub.loop().timer(progressIntervalNs, this::notifyProgress);
    }
    return true;
  }

  private @Nullable String validate(WatchSpec spec) {
    if (spec.startRevision() < 0) {
      return "etcdserver: mvcc: required revision has been compacted";
    }
    if (spec.range().isEmpty()) {
      return "mvcc: watcher range is empty";
    }
    if (spec.watchId() != 0 && watchers.containsKey(spec.watchId())) {
      return "mvcc: duplicate watch ID provided on the WatchStream";
    }
    return null;
  }

  private long nextFreeId() {
    while (watchers.containsKey(nextId)) {
      nextId++;
    }
    return nextId;
  }

  /**
   * Rejects a create request for a reason that the caller supplies, such as a missing permission.
   *
   * @param reason must be ASCII
   */
  public void reject(String reason) {
    outbox.write(responses.rejected(hub.currentRevision(), reason));
  }

  /** Cancels a watcher at the client's request. As in etcd, an unknown ID gets no response. */
  public void cancel(long watchId) {
    Watcher watcher = watchers.remove(watchId);
    if (watcher != null) {
      closeWatcher(watcher);
      outbox.write(responses.canceled(hub.currentRevision(), watchId));
    }
  }

  /**
   * Cancels the watchers that the client is no longer allowed to have.
   *
   * @param reasonOf returns the ASCII reason for canceling a watcher on a range, or null to keep it
   */
  public void cancelIf(Function<KeyRange, @Nullable String> reasonOf) {
    for (Watcher watcher : List.copyOf(watchers.values())) {
      String reason = reasonOf.apply(watcher.spec().range());
      if (reason != null && !closed) {
        cancel(watcher, reason);
      }
    }
  }

  /** Cancels a watcher on the server's initiative. {@code reason} must be ASCII. */
  void cancel(Watcher watcher, String reason) {
    watchers.remove(watcher.id());
    closeWatcher(watcher);
    outbox.write(responses.canceled(hub.currentRevision(), watcher.id(), reason));
  }

  /**
   * Responds to a progress request with the hub's revision, if every watcher on the stream has
   * received all events up to that revision. Otherwise there is no response. The response waits
   * until the hub has reached the member's revision as of the request, so a client that reads a key
   * and then requests progress gets at least the revision of its read.
   */
  public void requestProgress() {
    progressRequestCount++;
    progressRevision = hub.currentRevision();
    if (hub.isDelivered(progressRevision)) {
      respondToProgressRequests();
    } else {
      hub.sendProgressLater(this);
    }
  }

  /**
   * Responds to the waiting progress requests if the hub has reached their revision.
   *
   * @return true if no requests are left waiting
   */
  boolean respondToProgressRequests() {
    if (!hub.isDelivered(progressRevision) && !closed) {
      return false;
    }
    int count = progressRequestCount;
    progressRequestCount = 0;
    if (!closed && allUpToDate()) {
      for (int i = 0; i < count; i++) {
        writeProgress(WatchResponses.NO_WATCH);
      }
      watchers.values().forEach(watcher -> watcher.setResumeRevision(hub.revision()));
    }
    return true;
  }

  private void writeProgress(long watchId) {
    long startedNs = hub.loop().nowNs();
    outbox.write(responses.progress(hub.revision(), watchId));
    hub.meter().progressNs.record(hub.loop().nowNs() - startedNs);
  }

  private boolean allUpToDate() {
    int live = 0;
    for (Watcher watcher : watchers.values()) {
      if (watcher.state() != Watcher.State.COMPACTED) {
        live++;
        if (!isUpToDate(watcher)) {
          return false;
        }
      }
    }
    return live > 0;
  }

  /**
   * Returns whether a watcher has reached its start revision and has been sent all events up to the
   * hub's revision (W4).
   */
  private boolean isUpToDate(Watcher watcher) {
    return watcher.state() == Watcher.State.SYNCED
        && watcher.pending().isEmpty()
        && watcher.minRevision() <= hub.revision() + 1
        && watcher.spec().startRevision() <= hub.revision();
  }

  private void notifyProgress() {
    if (closed) {
      return;
    }
    for (Watcher watcher : watchers.values()) {
      if (watcher.spec().progressNotify()) {
        if (watcher.isIdle() && isUpToDate(watcher) && !outbox.full()) {
          writeProgress(watcher.id());
          watcher.setResumeRevision(hub.revision());
        }
        watcher.markIdle();
      }
    }
    progressTimer = hub.loop().timer(progressIntervalNs, this::notifyProgress);
  }

  /** Resumes the blocked watchers, because the stream is no longer full. */
  public void onDrained() {
    outbox.resume();
    if (!closed && !blocked.isEmpty()) {
      List<Watcher> waiting = blocked;
      blocked = new ArrayList<>();
      for (Watcher watcher : waiting) {
        if (watcher.state() == Watcher.State.BLOCKED) {
          hub.addUnsynced(watcher);
        }
      }
    }
  }

  /** Closes all watchers, because the stream has closed. */
  public void close() {
    if (!closed) {
      closed = true;
      if (progressTimer != null) {
        // Otherwise the timer would keep the whole session in memory for minutes.
        progressTimer.cancel();
      }
      watchers.values().forEach(this::closeWatcher);
      watchers.clear();
      blocked.clear();
      outbox.close();
      hub.onSessionClosed(this);
    }
  }

  /** Returns the number of watchers that are not closed. */
  public int watcherCount() {
    return watchers.size();
  }

  /**
   * Returns whether every watcher could resume on a new stream, because the history that it would
   * need has not been compacted.
   */
  public boolean isResumable() {
    long compactRevision = hub.compactRevision();
    return watchers.values().stream()
        .filter(watcher -> watcher.state() != Watcher.State.COMPACTED)
        .allMatch(watcher -> watcher.resumeRevision() >= compactRevision);
  }

  Iterable<Watcher> watchers() {
    return watchers.values();
  }

  private void closeWatcher(Watcher watcher) {
    hub.onWatcherClosing(watcher);
    watcher.detach(Watcher.State.CLOSED);
  }

  /** Returns the number of control responses that are waiting for a large response to finish. */
  public int deferredResponses() {
    return outbox.deferredCount();
  }

  /** Sets the mask for all events. Call it before creating a watcher. */
  public void setMask(CredentialMask mask) {
    this.mask = mask;
  }

  /** May be called on any thread. */
  CredentialMask mask() {
    return mask;
  }

  /** Sets the stream's client. The member's own streams have none. */
  public void setClient(WatchClient client) {
    this.client = client;
  }

  @Nullable WatchClient client() {
    return client;
  }

  SessionOutbox outbox() {
    return outbox;
  }

  /**
   * Sends a watcher its share of a large revision. The watcher must not be in a group.
   *
   * @param pin protects the revision; closed once the share has been sent
   */
  void sendLarge(RevisionShares.Share share, PinRegistry.@Nullable Pin pin) {
    share.watcher.detach(Watcher.State.SENDING);
    outbox.add(new LargeResponse(hub, responses, share, pin));
  }

  /**
   * Suspends an unsynced watcher until the stream is no longer full. The watcher must not be in a
   * group.
   */
  void block(Watcher watcher) {
    watcher.detach(Watcher.State.BLOCKED);
    blocked.add(watcher);
  }

  /**
   * Cancels a watcher because events that it needs have been compacted. The watcher must not be in
   * a group. As in etcd, its ID remains in use.
   */
  void cancelCompacted(Watcher watcher, long compactRevision) {
    watcher.detach(Watcher.State.COMPACTED);
    outbox.write(responses.compacted(watcher.id(), compactRevision));
  }
}
