package io.mooring.client;

import io.mooring.client.MooringException.Reason;
import io.mooring.client.ServiceInstance.Status;
import io.mooring.client.internal.ControlValue;
import io.mooring.client.internal.InstanceRecord;
import io.mooring.client.internal.NamespaceKeys;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Reconciles an instance's two keys, serving and standby, with the desired state of its {@link
 * Registration}. Exactly one of the keys exists while the registration is open. Neither is ours
 * after it is closed, or while a newer process owns the ID.
 *
 * <p>Each write is conditional on the mod revisions of both keys, and reads the keys if the
 * condition fails. A write is therefore safe to retry after a lost response, and one that arrives
 * late cannot overwrite anything newer. A put is also conditional on the override key, so it never
 * undoes a drain. Only one write is in flight at a time, and changes made in the meantime go into
 * the next one.
 *
 * <pre>
 *   state     event                                                    next state
 *   DUE       the registrar has a lease and capacity for a write       WRITING
 *   WRITING   a change (*)                                             OUTDATED
 *             the keys are as desired                                  SETTLED, or GONE if closed
 *             the condition failed, and the keys are not as desired    DUE
 *             an error                                                 PAUSED, or GONE (**)
 *   OUTDATED  a response                                               DUE
 *             an error                                                 PAUSED, or GONE (**)
 *   PAUSED    the backoff elapses                                      DUE
 *   SETTLED   a change (*), or the key is deleted or changes its lease DUE
 *
 *   (*)  to the registration, its override, or the client's lease
 *   (**) the client is closed, or the registration is closed and was never stored
 * </pre>
 *
 * <p>Confined to the {@link Steps} of its {@link Registrar}.
 */
final class Publication {

  private static final System.Logger LOG = System.getLogger(Publication.class.getName());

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
   * @param since see {@link Seniority}
   */
  private record Seen(long modRevision, long lease, boolean ours, long since) {
    static final Seen ABSENT = new Seen(0, 0, false, 0);

    /** Returns whether another process owns the key. A key without a lease has no owner. */
    boolean isForeign() {
      return lease != 0 && !ours;
    }
  }

  /**
   * A caller that is waiting for a write. {@code status} is non-null if the call changes only the
   * status.
   */
  private record Caller(CompletableFuture<Void> future, @Nullable Status status) {}

  /**
   * One attempt to store {@code asked}. {@code value} is the record after applying the override.
   */
  private record Offer(ServiceInstance asked, InstanceRecord value, Session session) {}

  /** The reads that a write performs if its condition fails. */
  private record Reads(Get serving, Get standby, Get control) {}

  private final Registrar registrar;
  private final MooringClient client;
  private final Steps steps;
  private final NamespaceKeys keys;

  private State state = State.DUE;
  private @Nullable Registration owner;

  /** The future that delivers the {@link #owner} to the application. */
  private CompletableFuture<Registration> ownerResult = new CompletableFuture<>();

  private Seniority seniority = new Seniority();
  private ServiceInstance wanted;

  /**
   * Replaces {@link #wanted} if that can never be stored: the last stored instance, with any later
   * status change.
   */
  private ServiceInstance fallback;

  private volatile ServiceInstance published;

  /** The callers whose changes have not been sent yet, or were part of a write that failed. */
  private List<Caller> waiting = new ArrayList<>();

  private Seen serving = Seen.ABSENT;
  private Seen standby = Seen.ABSENT;
  private ControlValue control = ControlValue.NONE;
  private long controlRevision;

  /**
   * The health checks in our value as last read. The members write the check results into that
   * value.
   */
  private List<InstanceRecord.Check> results = List.of();

  /** Whether we have logged that a health check is keeping the instance down. */
  private boolean failedCheckLogged;

  /** While {@link State#SETTLED}, watches the key of whichever process owns the ID. */
  private Steps.@Nullable Watching holder;

  /** The session of a put that got no response and may still be applied. */
  private @Nullable Session latePut;

  Publication(Registrar registrar, MooringClient client, Steps steps, ServiceInstance instance) {
    this.registrar = registrar;
    this.client = client;
    this.steps = steps;
    this.keys = client.namespace();
    this.wanted = instance;
    this.fallback = instance;
    this.published = instance;
  }

  String name() {
    return wanted.name();
  }

  String id() {
    return wanted.id();
  }

  ServiceInstance published() {
    return published;
  }

  boolean isOwned() {
    return owner != null;
  }

  /**
   * Returns whether a second registration for this ID must be rejected. An owner whose future has
   * failed or been canceled does not count, because the application learns of that a few steps
   * before the owner is closed.
   */
  boolean isTaken() {
    return isOwned() && !ownerResult.isCompletedExceptionally();
  }

  // Changes to the desired state.

  void open(
      Registration by,
      CompletableFuture<Registration> result,
      ServiceInstance instance,
      CompletableFuture<Void> stored) {
    owner = by;
    ownerResult = result;
    seniority = new Seniority();
    fallback = instance;
    results = List.of();
    client.latePuts().forget(key(keys.serving()));
    client.latePuts().forget(key(keys.standby()));
    update(by, instance, stored);
  }

  void update(Registration by, ServiceInstance instance, CompletableFuture<Void> stored) {
    if (checkOpen(by, stored)) {
      wanted = instance;
      await(new Caller(stored, null));
    }
  }

  void setStatus(Registration by, Status status, CompletableFuture<Void> stored) {
    if (checkOpen(by, stored)) {
      wanted = with(status, wanted);
      fallback = with(status, fallback);
      await(new Caller(stored, status));
    }
  }

  void close(Registration by, CompletableFuture<Void> removed) {
    if (by.equals(owner)) {
      owner = null;
    }
    if (owner == null && state != State.GONE) {
      await(new Caller(removed, null));
    } else {
      removed.complete(null);
    }
  }

  private boolean checkOpen(Registration by, CompletableFuture<Void> stored) {
    boolean open = by.equals(owner) && state != State.GONE;
    if (!open) {
      stored.completeExceptionally(
          new MooringException(
              Reason.CLOSED, "the registration of " + key(keys.serving()) + " is closed"));
    }
    return open;
  }

  private void await(Caller caller) {
    waiting.removeIf(earlier -> earlier.future().isDone());
    waiting.add(caller);
    rewrite();
  }

  /** Schedules a write after a change. */
  void rewrite() {
    switch (state) {
      case DUE, SETTLED -> becomeDue();
      case WRITING -> state = State.OUTDATED;
      case OUTDATED, PAUSED, GONE -> {}
    }
  }

  private void becomeDue() {
    if (holder != null) {
      holder.close();
      holder = null;
    }
    state = State.DUE;
    registrar.schedule(this);
  }

  /**
   * Fails the waiting callers and logs why the instance cannot be written now. The desired state is
   * kept for a retry.
   */
  void refused(MooringException error) {
    if (error.reason() != Reason.CLOSED && seniority.isEstablished()) {
      registrar.warnRefused(key(keys.serving()), error);
    }
    takeWaiting().forEach(caller -> caller.future().completeExceptionally(error));
  }

  // Writes.

  /** Starts storing the instance, unless a newer process owns its ID. */
  void put(Session session) {
    if (isOutranked()) {
      delete();
      return;
    }
    for (Seen key : List.of(serving, standby)) {
      if (key.isForeign()) {
        seniority.displace(key.lease(), key.since());
      }
    }
    Offer offer = offer(wanted, session);
    InstanceRecord value = offer.value();
    Txn txn =
        ifUnchanged(Compare.modRevision(key(keys.control())).isEqualTo(controlRevision))
            .then(
                Put.of(key(keys.instances(value.isServing())), value.encode())
                    .withLease(session.leaseId()));
    if ((value.isServing() ? standby : serving).modRevision() != 0) {
      txn = txn.then(Delete.key(key(keys.instances(!value.isServing()))));
    }
    send(txn, offer);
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

  private Offer offer(ServiceInstance asked, Session session) {
    InstanceRecord own = RegistryFormat.toRecord(asked, seniority.since()).keepResults(results);
    return new Offer(asked, own.stored(control), session);
  }

  private Txn ifUnchanged(Compare... more) {
    List<Compare> all = new ArrayList<>(List.of(more));
    all.add(Compare.modRevision(key(keys.serving())).isEqualTo(serving.modRevision()));
    all.add(Compare.modRevision(key(keys.standby())).isEqualTo(standby.modRevision()));
    return Txn.when(all.toArray(Compare[]::new));
  }

  /** Sends a put, or a delete if {@code offer} is null. */
  private void send(Txn write, @Nullable Offer offer) {
    state = State.WRITING;
    List<Caller> callers = takeWaiting();
    Seniority sender = seniority;
    Reads reads =
        new Reads(
            Get.key(key(keys.serving())),
            Get.key(key(keys.standby())),
            Get.key(key(keys.control())));
    Txn txn = write.otherwise(reads.serving(), reads.standby());
    steps.then(
        client.attempt(offer == null ? txn : txn.otherwise(reads.control())),
        done -> {
          if (!done.succeeded()) {
            serving = see(done.result(reads.serving()).first());
            standby = see(done.result(reads.standby()).first());
          }
          boolean asWanted = offer == null ? deleted(done) : stored(done, reads, offer);
          if (asWanted) {
            if (offer != null) {
              sender.establish();
            }
            callers.forEach(caller -> caller.future().complete(null));
          } else {
            waiting.addAll(0, callers);
          }
          if (asWanted && state == State.WRITING) {
            settle(done.revision());
          } else {
            becomeDue();
          }
          registrar.writeReturned();
        },
        error -> failed(error, offer, callers));
  }

  /** Processes the response to a delete, and returns whether the keys are in the desired state. */
  private boolean deleted(TxnResult done) {
    if (done.succeeded()) {
      serving = serving.ours() ? Seen.ABSENT : serving;
      standby = standby.ours() ? Seen.ABSENT : standby;
    }
    return !hasKey() && (owner == null || isOutranked());
  }

  /** Processes the response to a put, and returns whether the keys are in the desired state. */
  private boolean stored(TxnResult done, Reads reads, Offer offer) {
    InstanceRecord value = offer.value();
    long lease = offer.session().leaseId();
    if (done.succeeded()) {
      Seen written = new Seen(done.revision(), lease, true, 0);
      serving = value.isServing() ? written : Seen.ABSENT;
      standby = value.isServing() ? Seen.ABSENT : written;
    } else {
      seeControl(done.result(reads.control()).first());
      // An earlier attempt, or a member applying the override, may already have written this value.
      value = offer(offer.asked(), offer.session()).value();
      Bytes json = Bytes.of(value.encode());
      if ((value.isServing() ? standby : serving).modRevision() != 0
          || done.result(value.isServing() ? reads.serving() : reads.standby())
              .first()
              .filter(key -> key.lease() == lease && key.value().equals(json))
              .isEmpty()) {
        return false;
      }
    }
    published = RegistryFormat.toInstance(name(), id(), value);
    logCheck(offer.asked(), value);
    fallback = offer.asked();
    for (Caller later : waiting) {
      fallback = later.status() == null ? fallback : with(later.status(), fallback);
    }
    return true;
  }

  /**
   * Logs when a health check marks down an instance whose own status is up, and when the instance
   * recovers. Both events move the instance to its other key, which causes this class to read the
   * check result.
   */
  private void logCheck(ServiceInstance asked, InstanceRecord value) {
    Optional<InstanceRecord.Check> failed =
        value.checks().stream().filter(check -> check.status().equals("critical")).findFirst();
    String instance = name() + "/" + id();
    if (failed.isPresent() && asked.status() == Status.UP && !failedCheckLogged) {
      failedCheckLogged = true;
      Steps.warn(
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

  private void failed(MooringException error, @Nullable Offer offer, List<Caller> callers) {
    boolean dropped =
        offer != null
            && error.reason() == Reason.INVALID_REQUEST
            && dropUpdate(offer.asked(), callers, error);
    waiting.addAll(0, callers);
    if (offer != null && error.reason() == Reason.NOT_FOUND) {
      registrar.leaseIsGone(offer.session());
      resume();
      return;
    }
    if (offer != null && error.reason() == Reason.OUTCOME_UNKNOWN) {
      latePut = offer.session();
    }
    if (!Steps.isTransient(error) && !dropped) {
      refused(error);
      if (error.reason() == Reason.CLOSED || (owner == null && !mayHaveKey())) {
        forget();
        registrar.writeReturned();
        return;
      }
    }
    // The backoff keeps this write's slot in the registrar, which also throttles the other
    // publications.
    state = State.PAUSED;
    steps.retry(this::resume);
  }

  /**
   * Drops an update that is too large, but keeps the changes made before and after it. Returns
   * whether the desired state now differs from the rejected one.
   */
  private boolean dropUpdate(ServiceInstance asked, List<Caller> callers, MooringException error) {
    if (with(asked.status(), wanted).equals(asked)) {
      wanted = fallback;
    }
    for (Caller caller : callers) {
      if (caller.status() == null) {
        caller.future().completeExceptionally(error);
      }
    }
    return !asked.equals(wanted);
  }

  private void resume() {
    becomeDue();
    registrar.writeReturned();
  }

  private void settle(long revision) {
    if (owner == null) {
      forget();
      return;
    }
    state = State.SETTLED;
    if (!hasKey() && seniority.yieldId()) {
      Steps.warn(
          "a newer process has registered "
              + key(keys.serving())
              + "; waiting for it to deregister");
    }
    boolean onStandby = hasKey() ? standby.ours() : outranks(standby);
    long lease = (onStandby ? standby : serving).lease();
    holder =
        steps.watch(
            client,
            Watch.key(key(keys.instances(!onStandby))).fromRevision(revision + 1),
            update -> {
              if (update.events().stream()
                  .anyMatch(
                      it ->
                          it.type() == WatchEvent.Type.DELETE || it.keyValue().lease() != lease)) {
                restore();
              }
            },
            error -> {
              if (error.reason() != Reason.CLOSED) {
                steps.retry(this::restore);
              }
            });
  }

  /**
   * Schedules a write that stores the instance if neither key exists, and otherwise reads their
   * contents.
   */
  private void restore() {
    if (state == State.SETTLED) {
      serving = Seen.ABSENT;
      standby = Seen.ABSENT;
      becomeDue();
    }
  }

  private void forget() {
    state = State.GONE;
    registrar.remove(this);
    if (latePut != null) {
      client.latePuts().undo(key(keys.serving()), latePut);
      client.latePuts().undo(key(keys.standby()), latePut);
    }
  }

  // The observed state of the store.

  private boolean hasKey() {
    return serving.ours() || standby.ours();
  }

  private boolean mayHaveKey() {
    return hasKey() || seniority.isEstablished() || latePut != null;
  }

  private boolean isOutranked() {
    return outranks(serving) || outranks(standby);
  }

  private boolean outranks(Seen key) {
    return key.isForeign() && seniority.yieldsTo(key.lease(), key.since());
  }

  private Seen see(Optional<KeyValue> found) {
    if (wanted.healthCheck().isPresent()) {
      found
          .filter(key -> registrar.ownsLease(key.lease()))
          .ifPresent(key -> results = RegistryFormat.fieldsOf(key).checks());
    }
    return found
        .map(
            key ->
                new Seen(
                    key.modRevision(),
                    key.lease(),
                    registrar.ownsLease(key.lease()),
                    RegistryFormat.fieldsOf(key).since()))
        .orElse(Seen.ABSENT);
  }

  private void seeControl(Optional<KeyValue> found) {
    long revision = found.map(KeyValue::modRevision).orElse(0L);
    try {
      control =
          found.map(key -> ControlValue.parse(key.value().toString())).orElse(ControlValue.NONE);
    } catch (IllegalArgumentException e) {
      control = ControlValue.NONE;
      if (revision != controlRevision) {
        Steps.warn("ignoring invalid override " + key(keys.control()), e);
      }
    }
    controlRevision = revision;
  }

  private List<Caller> takeWaiting() {
    List<Caller> taken = waiting;
    waiting = new ArrayList<>();
    return taken;
  }

  private String key(String directory) {
    return RegistryFormat.key(directory, wanted);
  }

  private static ServiceInstance with(Status status, ServiceInstance instance) {
    return instance.toBuilder().status(status).build();
  }
}
