package io.mooring.client;

import static io.mooring.client.RegistryFormat.SERVING;
import static io.mooring.client.RegistryFormat.STANDBY;

import io.mooring.client.MooringException.Reason;
import io.mooring.client.ServiceInstance.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Makes the two keys of one instance, serving and standby, match what its {@link Registration}
 * wants: one of them while it is open, and neither afterwards.
 *
 * <p>Each write is conditional on the mod revisions of both keys, and reads them if they differ. So
 * a write can be repeated after a lost response, and one that arrives late overwrites nothing
 * newer. One write is under way at a time; changes that come meanwhile go into the next.
 *
 * <p>It runs on the steps of its {@link Registrar}.
 */
final class Publication {

  private final Registrar registrar;
  private final MooringClient client;
  private final Steps steps;

  private @Nullable Registration owner;
  private ServiceInstance wanted;

  /** What {@link #wanted} was at the last write that succeeded. */
  private ServiceInstance accepted;

  private volatile ServiceInstance published;

  /** The callers whose change is in no write yet, or in one that failed. */
  private List<CompletableFuture<Void>> waiting = new ArrayList<>();

  private Seen serving = Seen.ABSENT;
  private Seen standby = Seen.ABSENT;
  private Steps.@Nullable Watching ownKey;
  private boolean writing;
  private boolean writeAgain;

  /**
   * Whether the write replaces another process's instance with this id. One that only restores a
   * deleted key does not, or two processes with different statuses would displace each other for
   * ever.
   */
  private boolean displacing;

  /** The session of a put that got no response, and may still be applied. */
  private @Nullable Session latePut;

  /** What the last response showed of a key; {@code ours} if it is on a lease of this client. */
  private record Seen(long modRevision, boolean ours) {
    static final Seen ABSENT = new Seen(0, false);

    boolean isForeign() {
      return modRevision != 0 && !ours;
    }
  }

  Publication(Registrar registrar, MooringClient client, Steps steps, ServiceInstance instance) {
    this.registrar = registrar;
    this.client = client;
    this.steps = steps;
    this.wanted = instance;
    this.accepted = instance;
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

  void open(Registration by, ServiceInstance instance, CompletableFuture<Void> stored) {
    owner = by;
    accepted = instance;
    client.latePuts().forget(key(SERVING));
    client.latePuts().forget(key(STANDBY));
    change(by, old -> instance, stored);
  }

  void change(Registration by, UnaryOperator<ServiceInstance> how, CompletableFuture<Void> stored) {
    if (!by.equals(owner)) {
      stored.completeExceptionally(
          new MooringException(
              Reason.CLOSED, "the registration of " + key(SERVING) + " is closed"));
      return;
    }
    wanted = how.apply(wanted);
    await(stored);
  }

  void close(Registration by, CompletableFuture<Void> removed) {
    if (by.equals(owner)) {
      owner = null;
      await(removed);
    } else if (owner == null && (writing || !waiting.isEmpty())) {
      await(removed);
    } else {
      removed.complete(null);
    }
  }

  private void await(CompletableFuture<Void> written) {
    waiting.removeIf(CompletableFuture::isDone);
    waiting.add(written);
    rewrite();
  }

  void rewrite() {
    displacing = true;
    registrar.schedule(this);
  }

  /** Tells the callers, or else the log, why the instance cannot be written. */
  void refused(MooringException error) {
    if (waiting.isEmpty() && error.reason() != Reason.CLOSED) {
      registrar.warnRefused(key(SERVING), error);
    }
    wanted = accepted;
    takeWaiting().forEach(caller -> caller.completeExceptionally(error));
  }

  /** Begins to store the instance, and returns whether a write has begun. */
  boolean put(Session session, @Nullable String control) {
    if (!beginWrite()) {
      return false;
    }
    ServiceInstance asked = wanted;
    ServiceInstance target = control == null ? asked : obey(asked, control);
    boolean up = target.status() == Status.UP;
    String key = key(up ? SERVING : STANDBY);
    String value = RegistryFormat.encode(target);
    Seen other = up ? standby : serving;
    Txn txn = ifUnchanged().then(Put.of(key, value).withLease(session.leaseId()));
    if (other.modRevision() != 0) {
      txn = txn.then(Delete.key(key(up ? STANDBY : SERVING)));
    }
    send(
        txn,
        session,
        (done, found) -> {
          if (done.succeeded()) {
            serving = up ? new Seen(done.revision(), true) : Seen.ABSENT;
            standby = up ? Seen.ABSENT : new Seen(done.revision(), true);
          } else if (!displacing && (serving.isForeign() || standby.isForeign())) {
            watch(key(serving.isForeign() ? SERVING : STANDBY), done.revision());
            return true;
          } else if (found.size() != 1 || !matches(found.get(0), key, value, session)) {
            return false;
          }
          accepted = asked;
          published = target;
          watch(key, done.revision());
          return true;
        });
    return true;
  }

  /** Begins to delete the keys that are ours, and returns whether a write has begun. */
  boolean delete() {
    if (!beginWrite()) {
      return false;
    }
    Txn txn = ifUnchanged();
    if (serving.ours()) {
      txn = txn.then(Delete.key(key(SERVING)));
    }
    if (standby.ours()) {
      txn = txn.then(Delete.key(key(STANDBY)));
    }
    send(
        txn,
        null,
        (done, found) -> {
          if (!done.succeeded() && (serving.ours() || standby.ours())) {
            return false;
          }
          serving = Seen.ABSENT;
          standby = Seen.ABSENT;
          if (owner == null && !writeAgain) {
            forget();
          }
          return true;
        });
    return true;
  }

  private boolean beginWrite() {
    if (writing) {
      writeAgain = true;
      return false;
    }
    writing = true;
    if (ownKey != null) {
      ownKey.close();
      ownKey = null;
    }
    return true;
  }

  private Txn ifUnchanged() {
    return Txn.when(
        Compare.modRevision(key(SERVING)).isEqualTo(serving.modRevision()),
        Compare.modRevision(key(STANDBY)).isEqualTo(standby.modRevision()));
  }

  /** Judges a response. */
  private interface Verdict {
    /**
     * Returns whether the store is as wanted.
     *
     * @param found the keys that exist, if the condition failed
     */
    boolean isSettled(TxnResult done, List<KeyValue> found);
  }

  /**
   * Sends a write, and repeats it until the verdict is good.
   *
   * @param session that of a put; null for a delete
   */
  private void send(Txn write, @Nullable Session session, Verdict verdict) {
    Get readServing = Get.key(key(SERVING));
    Get readStandby = Get.key(key(STANDBY));
    List<CompletableFuture<Void>> callers = takeWaiting();
    steps.then(
        client.attempt(write.otherwise(readServing, readStandby)),
        done -> {
          List<KeyValue> found = new ArrayList<>();
          if (!done.succeeded()) {
            serving = see(done.result(readServing).first(), found);
            standby = see(done.result(readStandby).first(), found);
          }
          boolean settled = verdict.isSettled(done, found);
          if (settled) {
            displacing = writeAgain;
            callers.forEach(caller -> caller.complete(null));
          } else {
            waiting.addAll(callers);
          }
          endWrite(!settled);
        },
        error -> failed(error, session, callers));
  }

  private void failed(
      MooringException error, @Nullable Session session, List<CompletableFuture<Void>> callers) {
    waiting.addAll(callers);
    if (session != null && error.reason() == Reason.NOT_FOUND) {
      registrar.leaseIsGone(session);
      endWrite(true);
      return;
    }
    if (session != null && error.reason() == Reason.OUTCOME_UNKNOWN) {
      latePut = session;
    }
    if (!Steps.isTransient(error)) {
      refused(error);
      if (owner == null || error.reason() == Reason.CLOSED) {
        writeAgain = false;
        forget();
        endWrite(false);
        return;
      }
    }
    // The pause counts as a part of the write, which paces the other publications, too.
    steps.retry(() -> endWrite(true));
  }

  private void endWrite(boolean unsettled) {
    writing = false;
    if (unsettled || writeAgain) {
      writeAgain = false;
      registrar.schedule(this);
    }
    registrar.writeReturned();
  }

  private Seen see(Optional<KeyValue> key, List<KeyValue> found) {
    key.ifPresent(found::add);
    return key.map(it -> new Seen(it.modRevision(), registrar.ownsLease(it.lease())))
        .orElse(Seen.ABSENT);
  }

  private static boolean matches(KeyValue found, String key, String value, Session session) {
    return found.lease() == session.leaseId()
        && found.key().equals(Bytes.of(key))
        && found.value().equals(Bytes.of(value));
  }

  private void watch(String key, long revision) {
    ownKey =
        steps.watch(
            client,
            Watch.key(key).fromRevision(revision + 1),
            update -> {
              if (update.events().stream().anyMatch(it -> it.type() == WatchEvent.Type.DELETE)) {
                restore();
              }
            },
            error -> {
              if (error.reason() != Reason.CLOSED) {
                steps.retry(this::restore);
              }
            });
  }

  /** Writes the instance if neither key exists, and otherwise learns what they hold. */
  private void restore() {
    if (owner != null) {
      serving = Seen.ABSENT;
      standby = Seen.ABSENT;
      registrar.schedule(this);
    }
  }

  private void forget() {
    registrar.remove(this);
    if (latePut != null) {
      client.latePuts().undo(key(SERVING), latePut);
      client.latePuts().undo(key(STANDBY), latePut);
    }
  }

  private ServiceInstance obey(ServiceInstance instance, String control) {
    try {
      return RegistryFormat.controlled(instance, control);
    } catch (IllegalArgumentException e) {
      Steps.warn("ignoring " + key(RegistryFormat.CONTROL), e);
      return instance;
    }
  }

  private List<CompletableFuture<Void>> takeWaiting() {
    List<CompletableFuture<Void>> taken = waiting;
    waiting = new ArrayList<>();
    return taken;
  }

  private String key(String directory) {
    return RegistryFormat.key(directory, wanted);
  }
}
