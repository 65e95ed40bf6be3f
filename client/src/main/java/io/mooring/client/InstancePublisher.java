package io.mooring.client;

import io.mooring.api.registry.InstanceRecord;
import io.mooring.api.registry.NamespaceKeys;
import io.mooring.api.registry.OverrideValue;
import io.mooring.api.registry.Regions;
import io.mooring.client.MooringException.Reason;
import io.mooring.client.ServiceInstance.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Reconciles an instance's two keys, serving and standby, with the desired state of its {@link
 * Registration}. Exactly one of the keys exists while the registration is open. This client owns
 * neither key after the registration is closed, or while a newer process owns the ID.
 *
 * <p>Each write is conditional on the mod revisions of both keys, and reads the keys if the
 * condition fails. A write is therefore safe to retry after a lost response, and one that arrives
 * late cannot overwrite anything newer. A put is also conditional on the override key, so it never
 * undoes a drain. Only one write is in flight at a time, and changes made in the meantime go into
 * the next one.
 *
 * <pre>
 *   state     event                                                    next state
 *   DUE       the manager has a lease and capacity for a write         WRITING
 *   WRITING   a change (*)                                             OUTDATED
 *             the keys are as desired                                  SETTLED, or GONE if closed
 *             the condition failed, and the keys are not as desired    DUE
 *             an error                                                 PAUSED, or GONE (**)
 *   OUTDATED  a response                                               DUE
 *             an error                                                 PAUSED, or GONE (**)
 *   PAUSED    the backoff elapses                                      DUE
 *   SETTLED   a change (*), or the key is deleted or changes its lease DUE
 *
 *   (*)  to the registration, its override, or the client's lease or region
 *   (**) the client is closed, or the registration is closed and was never stored
 * </pre>
 *
 * <p>Confined to the {@link StepExecutor} of its {@link RegistrationManager}.
 */
final class InstancePublisher {

  private static final System.Logger LOG = System.getLogger(InstancePublisher.class.getName());

  private enum State {
    DUE,
    WRITING,
    OUTDATED,
    PAUSED,
    SETTLED,
    GONE
  }

  /**
   * The state of a key according to the last response.
   *
   * @param ours whether the key is attached to one of this client's leases
   * @param since see {@link RegistrationEpoch}
   */
  private record ObservedKey(long modRevision, long lease, boolean ours, long since) {
    static final ObservedKey ABSENT = new ObservedKey(0, 0, false, 0);

    /** Returns whether another process owns the key. A key without a lease has no owner. */
    boolean isForeign() {
      return lease != 0 && !ours;
    }
  }

  /**
   * A caller that is waiting for a write. {@code status} is the new status if the call changes only
   * the status, and null otherwise.
   */
  private record Caller(CompletableFuture<Void> future, @Nullable Status status) {}

  /**
   * One attempt to store an instance. {@code value} is the instance's record after applying the
   * override.
   */
  private record PutAttempt(ServiceInstance requested, InstanceRecord value, Session session) {}

  /** The reads that a write performs if its condition fails. */
  private record Reads(Get serving, Get standby, Get overrideKey) {}

  private final RegistrationManager manager;
  private final MooringClient client;
  private final StepExecutor steps;
  private final NamespaceKeys keys;

  private State state = State.DUE;
  private @Nullable Registration owner;

  /** The future that delivers the {@link #owner} to the application. */
  private CompletableFuture<Registration> ownerResult = new CompletableFuture<>();

  private RegistrationEpoch epoch = new RegistrationEpoch();
  private ServiceInstance desired;

  /**
   * The last stored instance, with any later status change. It replaces {@link #desired} if the
   * desired instance can never be stored.
   */
  private ServiceInstance fallback;

  private volatile ServiceInstance published;

  /** The callers whose changes have not been sent yet, or were part of a write that failed. */
  private List<Caller> waitingCallers = new ArrayList<>();

  private ObservedKey serving = ObservedKey.ABSENT;
  private ObservedKey standby = ObservedKey.ABSENT;
  private OverrideValue override = OverrideValue.NONE;
  private long overrideRevision;

  /**
   * The health checks in our value as last read. The members write the check results into that
   * value.
   */
  private List<InstanceRecord.Check> checkResults = List.of();

  /** Whether we have logged that a health check is keeping the instance down. */
  private boolean failedCheckLogged;

  /** While {@link State#SETTLED}, watches the key of whichever process owns the ID. */
  private StepExecutor.@Nullable StepWatch ownerKeyWatch;

  /** The session of a put that got no response and may still be applied. */
  private @Nullable Session latePutSession;

  InstancePublisher(
      RegistrationManager manager,
      MooringClient client,
      StepExecutor steps,
      ServiceInstance instance) {
    this.manager = manager;
    this.client = client;
    this.steps = steps;
    this.keys = client.namespace();
    this.desired = instance;
    this.fallback = instance;
    this.published = instance;
  }

  String name() {
    return desired.name();
  }

  String id() {
    return desired.id();
  }

  ServiceInstance published() {
    return published;
  }

  boolean isOwned() {
    return owner != null;
  }

  /**
   * Returns whether a second registration for this ID must be rejected. An owner whose future has
   * failed or been canceled does not count, because the application sees that outcome, and may
   * register again, shortly before the owner is closed.
   */
  boolean isTaken() {
    return isOwned() && !ownerResult.isCompletedExceptionally();
  }

  // Changes to the desired state.

  void open(
      Registration registration,
      CompletableFuture<Registration> result,
      ServiceInstance instance,
      CompletableFuture<Void> stored) {
    owner = registration;
    ownerResult = result;
    epoch = new RegistrationEpoch();
    fallback = instance;
    checkResults = List.of();
    client.latePuts().forget(key(keys.serving()));
    client.latePuts().forget(key(keys.standby()));
    update(registration, instance, stored);
  }

  void update(Registration registration, ServiceInstance instance, CompletableFuture<Void> stored) {
    if (checkOpen(registration, stored)) {
      desired = instance;
      enqueueCaller(new Caller(stored, null));
    }
  }

  void setStatus(Registration registration, Status status, CompletableFuture<Void> stored) {
    if (checkOpen(registration, stored)) {
      desired = withStatus(status, desired);
      fallback = withStatus(status, fallback);
      enqueueCaller(new Caller(stored, status));
    }
  }

  void close(Registration registration, CompletableFuture<Void> removed) {
    if (registration.equals(owner)) {
      owner = null;
    }
    if (owner == null && state != State.GONE) {
      enqueueCaller(new Caller(removed, null));
    } else {
      removed.complete(null);
    }
  }

  private boolean checkOpen(Registration registration, CompletableFuture<Void> stored) {
    boolean open = registration.equals(owner) && state != State.GONE;
    if (!open) {
      stored.completeExceptionally(
          new MooringException(
              Reason.CLOSED, "the registration of " + key(keys.serving()) + " is closed"));
    }
    return open;
  }

  private void enqueueCaller(Caller caller) {
    waitingCallers.removeIf(earlier -> earlier.future().isDone());
    waitingCallers.add(caller);
    scheduleWrite();
  }

  /** Schedules a write after a change. */
  void scheduleWrite() {
    switch (state) {
      case DUE, SETTLED -> becomeDue();
      case WRITING -> state = State.OUTDATED;
      case OUTDATED, PAUSED, GONE -> {}
    }
  }

  private void becomeDue() {
    if (ownerKeyWatch != null) {
      ownerKeyWatch.close();
      ownerKeyWatch = null;
    }
    state = State.DUE;
    manager.schedule(this);
  }

  /**
   * Fails the waiting callers and logs why the instance cannot be written now. The desired state is
   * kept for a retry.
   */
  void onRejected(MooringException error) {
    if (error.reason() != Reason.CLOSED && epoch.isEstablished()) {
      manager.warnRejected(key(keys.serving()), error);
    }
    takeWaiting().forEach(caller -> caller.future().completeExceptionally(error));
  }

  // Writes.

  /** Starts storing the instance, unless a newer process owns its ID. */
  void put(Session session) {
    if (isSuperseded()) {
      delete();
      return;
    }
    for (ObservedKey key : List.of(serving, standby)) {
      if (key.isForeign()) {
        epoch.displace(key.lease(), key.since());
      }
    }
    PutAttempt attempt = newPutAttempt(desired, session);
    InstanceRecord value = attempt.value();
    Txn txn =
        ifUnchanged(Compare.modRevision(key(keys.overrides())).isEqualTo(overrideRevision))
            .then(
                Put.of(key(keys.instances(value.isServing())), value.encode())
                    .withLease(session.leaseId()));
    if ((value.isServing() ? standby : serving).modRevision() != 0) {
      txn = txn.then(Delete.key(key(keys.instances(!value.isServing()))));
    }
    send(txn, attempt);
  }

  /** Starts deleting the keys that this client owns. */
  void delete() {
    Txn txn = ifUnchanged();
    if (serving.ours()) {
      txn = txn.then(Delete.key(key(keys.serving())));
    }
    if (standby.ours()) {
      txn = txn.then(Delete.key(key(keys.standby())));
    }
    send(txn, null);
  }

  private PutAttempt newPutAttempt(ServiceInstance requested, Session session) {
    InstanceRecord own =
        RegistryFormat.toRecord(withRegion(requested), epoch.since())
            .copyCheckResults(checkResults);
    return new PutAttempt(requested, own.toStoredForm(override), session);
  }

  /** Adds the client's region, unless the instance states its own. */
  private ServiceInstance withRegion(ServiceInstance instance) {
    String region = client.transport().region.name();
    return region.isEmpty() || instance.metadata().containsKey(Regions.METADATA_KEY)
        ? instance
        : instance.toBuilder().metadata(Regions.METADATA_KEY, region).build();
  }

  private Txn ifUnchanged(Compare... extraConditions) {
    List<Compare> all = new ArrayList<>(List.of(extraConditions));
    all.add(Compare.modRevision(key(keys.serving())).isEqualTo(serving.modRevision()));
    all.add(Compare.modRevision(key(keys.standby())).isEqualTo(standby.modRevision()));
    return Txn.when(all.toArray(Compare[]::new));
  }

  /** Sends a write, which is a delete if the put attempt is null. */
  private void send(Txn write, @Nullable PutAttempt attempt) {
    state = State.WRITING;
    List<Caller> callers = takeWaiting();
    RegistrationEpoch epochAtSend = epoch;
    Reads reads =
        new Reads(
            Get.key(key(keys.serving())),
            Get.key(key(keys.standby())),
            Get.key(key(keys.overrides())));
    Txn txn = write.otherwise(reads.serving(), reads.standby());
    steps.then(
        client.executeFailIfUnresponsive(
            attempt == null ? txn : txn.otherwise(reads.overrideKey())),
        txnResult -> {
          if (!txnResult.succeeded()) {
            serving = observeKey(txnResult.result(reads.serving()).first());
            standby = observeKey(txnResult.result(reads.standby()).first());
          }
          boolean inDesiredState =
              attempt == null
                  ? onDeleteResponse(txnResult)
                  : onPutResponse(txnResult, reads, attempt);
          if (inDesiredState) {
            if (attempt != null) {
              epochAtSend.establish();
            }
            callers.forEach(caller -> caller.future().complete(null));
          } else {
            waitingCallers.addAll(0, callers);
          }
          if (inDesiredState && state == State.WRITING) {
            settle(txnResult.revision());
          } else {
            becomeDue();
          }
          manager.onWriteFinished();
        },
        error -> onWriteFailed(error, attempt, callers));
  }

  /** Processes the response to a delete, and returns whether the keys are in the desired state. */
  private boolean onDeleteResponse(TxnResult txnResult) {
    if (txnResult.succeeded()) {
      serving = serving.ours() ? ObservedKey.ABSENT : serving;
      standby = standby.ours() ? ObservedKey.ABSENT : standby;
    }
    return !hasKey() && (owner == null || isSuperseded());
  }

  /** Processes the response to a put, and returns whether the keys are in the desired state. */
  private boolean onPutResponse(TxnResult txnResult, Reads reads, PutAttempt attempt) {
    InstanceRecord value = attempt.value();
    long lease = attempt.session().leaseId();
    if (txnResult.succeeded()) {
      ObservedKey written = new ObservedKey(txnResult.revision(), lease, true, 0);
      serving = value.isServing() ? written : ObservedKey.ABSENT;
      standby = value.isServing() ? ObservedKey.ABSENT : written;
    } else {
      observeOverride(txnResult.result(reads.overrideKey()).first());
      // An earlier attempt, or a member applying the override, may already have written this value.
      value = newPutAttempt(attempt.requested(), attempt.session()).value();
      Bytes json = Bytes.of(value.encode());
      if ((value.isServing() ? standby : serving).modRevision() != 0
          || txnResult
              .result(value.isServing() ? reads.serving() : reads.standby())
              .first()
              .filter(key -> key.lease() == lease && key.value().equals(json))
              .isEmpty()) {
        return false;
      }
    }
    published = RegistryFormat.toInstance(name(), id(), value);
    logHealthCheckChange(attempt.requested(), value);
    fallback = attempt.requested();
    for (Caller later : waitingCallers) {
      fallback = later.status() == null ? fallback : withStatus(later.status(), fallback);
    }
    return true;
  }

  /**
   * Logs when a failed health check makes an {@code UP} instance {@code DOWN}, and when the check
   * recovers. Both events move the instance to its other key, which causes this class to read the
   * check result.
   */
  private void logHealthCheckChange(ServiceInstance requested, InstanceRecord value) {
    Optional<InstanceRecord.Check> failed =
        value.checks().stream().filter(check -> check.status().equals("critical")).findFirst();
    String instance = name() + "/" + id();
    if (failed.isPresent() && requested.status() == Status.UP && !failedCheckLogged) {
      failedCheckLogged = true;
      StepExecutor.warn(
          "Mooring marked %s as DOWN, so it gets no traffic. Its health check failed: %s"
              .formatted(instance, failed.get().reason()));
    } else if (failed.isEmpty() && failedCheckLogged) {
      failedCheckLogged = false;
      LOG.log(
          System.Logger.Level.INFO,
          "Mooring marked %s as %s: its health check has recovered"
              .formatted(instance, value.status()));
    }
  }

  private void onWriteFailed(
      MooringException error, @Nullable PutAttempt attempt, List<Caller> callers) {
    boolean dropped =
        attempt != null
            && error.reason() == Reason.INVALID_REQUEST
            && dropUpdate(attempt.requested(), callers, error);
    waitingCallers.addAll(0, callers);
    if (attempt != null && error.reason() == Reason.NOT_FOUND) {
      manager.onLeaseNotFound(attempt.session());
      resume();
      return;
    }
    if (attempt != null && error.reason() == Reason.OUTCOME_UNKNOWN) {
      latePutSession = attempt.session();
    }
    if (!StepExecutor.isTransient(error) && !dropped) {
      onRejected(error);
      if (error.reason() == Reason.CLOSED || (owner == null && !mayHaveKey())) {
        forget();
        manager.onWriteFinished();
        return;
      }
    }
    // This write keeps its concurrency slot during the backoff, which also throttles the other
    // publishers.
    state = State.PAUSED;
    steps.retry(this::resume);
  }

  /**
   * Drops an update that is too large, but keeps the changes made before and after it. Returns
   * whether the desired state now differs from the rejected one.
   */
  private boolean dropUpdate(
      ServiceInstance requested, List<Caller> callers, MooringException error) {
    if (withStatus(requested.status(), desired).equals(requested)) {
      desired = fallback;
    }
    for (Caller caller : callers) {
      if (caller.status() == null) {
        caller.future().completeExceptionally(error);
      }
    }
    return !requested.equals(desired);
  }

  private void resume() {
    becomeDue();
    manager.onWriteFinished();
  }

  private void settle(long revision) {
    if (owner == null) {
      forget();
      return;
    }
    state = State.SETTLED;
    if (!hasKey() && epoch.yieldId()) {
      StepExecutor.warn(
          "a newer process has registered "
              + key(keys.serving())
              + "; waiting for it to deregister");
    }
    boolean onStandby = hasKey() ? standby.ours() : belongsToNewerProcess(standby);
    long lease = (onStandby ? standby : serving).lease();
    ownerKeyWatch =
        steps.watch(
            client,
            Watch.key(key(keys.instances(!onStandby))).fromRevision(revision + 1),
            update -> {
              if (update.events().stream()
                  .anyMatch(it ->
                      it.type() == WatchEvent.Type.DELETE || it.keyValue().lease() != lease)) {
                recheckKeys();
              }
            },
            error -> {
              if (error.reason() != Reason.CLOSED) {
                steps.retry(this::recheckKeys);
              }
            });
  }

  /**
   * Schedules a write that stores the instance if neither key exists, and otherwise reads their
   * contents.
   */
  private void recheckKeys() {
    if (state == State.SETTLED) {
      serving = ObservedKey.ABSENT;
      standby = ObservedKey.ABSENT;
      becomeDue();
    }
  }

  private void forget() {
    state = State.GONE;
    manager.remove(this);
    if (latePutSession != null) {
      client.latePuts().deleteIfRecreated(key(keys.serving()), latePutSession);
      client.latePuts().deleteIfRecreated(key(keys.standby()), latePutSession);
    }
  }

  // The observed state of the store.

  private boolean hasKey() {
    return serving.ours() || standby.ours();
  }

  private boolean mayHaveKey() {
    return hasKey() || epoch.isEstablished() || latePutSession != null;
  }

  private boolean isSuperseded() {
    return belongsToNewerProcess(serving) || belongsToNewerProcess(standby);
  }

  private boolean belongsToNewerProcess(ObservedKey key) {
    return key.isForeign() && epoch.yieldsTo(key.lease(), key.since());
  }

  private ObservedKey observeKey(Optional<KeyValue> found) {
    if (desired.healthCheck().isPresent()) {
      found
          .filter(key -> manager.ownsLease(key.lease()))
          .ifPresent(key -> checkResults = RegistryFormat.fieldsOf(key).checks());
    }
    return found
        .map(key ->
            new ObservedKey(
                key.modRevision(),
                key.lease(),
                manager.ownsLease(key.lease()),
                RegistryFormat.fieldsOf(key).since()))
        .orElse(ObservedKey.ABSENT);
  }

  private void observeOverride(Optional<KeyValue> found) {
    long revision = found.map(KeyValue::modRevision).orElse(0L);
    try {
      override =
          found.map(key -> OverrideValue.parse(key.value().toString())).orElse(OverrideValue.NONE);
    } catch (IllegalArgumentException e) {
      override = OverrideValue.NONE;
      if (revision != overrideRevision) {
        StepExecutor.warn("ignoring invalid override " + key(keys.overrides()), e);
      }
    }
    overrideRevision = revision;
  }

  private List<Caller> takeWaiting() {
    List<Caller> taken = waitingCallers;
    waitingCallers = new ArrayList<>();
    return taken;
  }

  private String key(String directory) {
    return RegistryFormat.key(directory, desired);
  }

  private static ServiceInstance withStatus(Status status, ServiceInstance instance) {
    return instance.toBuilder().status(status).build();
  }
}
