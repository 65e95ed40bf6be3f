package io.mooring.catalogue.control;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.api.error.Code;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.catalogue.Draft;
import io.mooring.catalogue.HealthCheck;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.InstanceName;
import io.mooring.eventloop.Loop;
import io.mooring.machine.View;
import io.mooring.machine.auth.Access;
import io.mooring.machine.auth.AuthTable;
import io.mooring.machine.auth.Caller;
import io.mooring.machine.lease.Lease;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.raft.Consensus;
import io.mooring.service.call.AccessControl;
import io.mooring.service.call.CallContext;
import io.mooring.service.call.Credentials;
import io.mooring.service.leader.LeaseClient;
import io.mooring.service.local.LocalClient;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * The one place in a member that writes the keys of instances. Each edit reads them, and writes on
 * condition that they are unchanged; both go through the KV service with the caller's credentials.
 *
 * <p>One for each loop that uses it, and confined to that.
 */
public final class InstanceRegistrar {

  private static final int ATTEMPTS = 10;
  private static final long OWN_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(2);
  private static final WireError CONTENDED =
      new TransportError(Code.ABORTED, "mooring: others keep changing the instance; try again");
  private static final WireError TOO_LARGE =
      new TransportError(
          Code.INVALID_ARGUMENT, "mooring: the instance is too large for the catalogue");

  /** A change of an instance. It is called again if the instance changes before it is stored. */
  @FunctionalInterface
  public interface Edit {
    /**
     * Returns what is to be stored, which may be the argument; null for no instance. What it throws
     * ends the edit, and an {@link IllegalArgumentException} becomes an error for the caller.
     *
     * @param stored null if there is no such instance
     */
    @Nullable Draft apply(@Nullable Draft stored);
  }

  private final Loop loop;
  private final Consensus consensus;
  private final AccessControl access;
  private final LocalClient client;
  private final LeaseClient leases;
  private final long minTtlSeconds;

  /**
   * Creates the registrar of a loop.
   *
   * @param minTtlSeconds the TTL that a lease gets if it asks for less
   */
  public InstanceRegistrar(
      Loop loop,
      Consensus consensus,
      AccessControl access,
      LocalClient client,
      LeaseClient leases,
      long minTtlSeconds) {
    this.loop = loop;
    this.consensus = consensus;
    this.access = access;
    this.client = client;
    this.leases = leases;
    this.minTtlSeconds = minTtlSeconds;
  }

  /** Returns the context of a write that no request causes, and which is made as root. */
  public CallContext asRoot() {
    Caller root = new Caller(AuthTable.ROOT, consensus.view().auth().revision());
    return new CallContext(loop, loop.nowNs() + OWN_TIMEOUT_NS, Credentials.of(root), false);
  }

  /**
   * Changes, adds or removes an instance. The caller must be allowed to write both of its keys.
   *
   * @return whether the instance existed before
   */
  public Future<Boolean> edit(CallContext context, InstanceName name, Edit edit) {
    // Checked here, since an edit that changes nothing writes nothing, and may still renew.
    return mayEdit(context, name).compose(allowed -> attempt(context, name, edit, ATTEMPTS));
  }

  /** Fails unless the caller may write both keys of an instance. */
  public Future<?> mayEdit(CallContext context, InstanceName name) {
    return mayWrite(context, name.key(true)).compose(allowed -> mayWrite(context, name.key(false)));
  }

  private Future<View> mayWrite(CallContext context, String key) {
    return access.local(
        context, () -> Access.writing(new KeyRange(key.getBytes(UTF_8), null, true)));
  }

  private Future<Boolean> attempt(CallContext context, InstanceName name, Edit edit, int attempts) {
    if (attempts == 0) {
      return Future.failedFuture(CONTENDED.exception());
    }
    return client
        .txn(context, InstanceKeys.read(name))
        .compose(
            found -> {
              InstanceKeys keys = new InstanceKeys(name, found);
              Draft stored = keys.draft();
              Draft wanted = checked(edit, stored);
              return withLeases(context, wanted, keys.draft())
                  .compose(ready -> write(context, keys.write(wanted)))
                  .compose(
                      done ->
                          done
                              ? Future.succeededFuture(stored != null)
                              : attempt(context, name, edit, attempts - 1));
            });
  }

  private static @Nullable Draft checked(Edit edit, @Nullable Draft stored) {
    boolean fitted = stored == null || stored.fitsCatalogue();
    try {
      Draft wanted = edit.apply(stored);
      if (wanted != null && !wanted.fitsCatalogue() && (fitted || !wanted.equals(stored))) {
        throw TOO_LARGE.exception();
      }
      return wanted;
    } catch (IllegalArgumentException e) {
      throw new TransportError(Code.INVALID_ARGUMENT, "mooring: " + e.getMessage()).exception();
    }
  }

  private Future<Boolean> write(CallContext context, @Nullable TxnRequest write) {
    return write == null
        ? Future.succeededFuture(true)
        : client.txn(context, write).map(TxnResponse::getSucceeded);
  }

  /** Gives a draft the leases that it asks for. One that is not used afterwards expires empty. */
  private Future<?> withLeases(
      CallContext context, @Nullable Draft wanted, @Nullable Draft before) {
    List<Future<?>> all = new ArrayList<>();
    if (wanted == null) {
      return Future.succeededFuture();
    }
    if (wanted.ownLeaseSeconds() > 0) {
      long had = before != null && before.via().equals(wanted.via()) ? before.leaseId() : 0;
      all.add(renewOrGrant(context, had, wanted.ownLeaseSeconds()).map(wanted::lease));
    }
    for (HealthCheck check : wanted.renewing()) {
      HealthCheck earlier = before == null ? null : before.check(check.id());
      all.add(
          renewOrGrant(context, earlier == null ? 0 : earlier.leaseId(), check.ttlSeconds())
              .map(lease -> wanted.put(check.onLease(lease))));
    }
    return Future.all(all);
  }

  private Future<Long> renewOrGrant(CallContext context, long leaseId, long ttlSeconds) {
    Lease lease = consensus.view().leases().get(leaseId);
    Future<Boolean> renewed =
        lease != null && lease.ttlSeconds() == Math.max(minTtlSeconds, ttlSeconds)
            ? renewLease(context, leaseId)
            : Future.succeededFuture(false);
    return renewed.compose(
        alive -> alive ? Future.succeededFuture(leaseId) : client.grant(context, ttlSeconds));
  }

  /**
   * Renews a lease, if the caller may write its keys: its id may come from a value that the caller
   * has written.
   *
   * @return false if the lease has ended
   */
  public Future<Boolean> renewLease(CallContext context, long leaseId) {
    return access
        .local(context, () -> Access.writingKeysOf(leaseId))
        .compose(allowed -> leases.renew(leaseId))
        .map(ttlSeconds -> ttlSeconds > 0);
  }

  /**
   * Starts the time of a TTL check again, and sets its status. While that stays the same, nothing
   * is written, not even a new reason.
   *
   * @param known the instance as this member's catalogue has it, which may lag; null if not at all
   * @return false if the cluster has no such TTL check
   */
  public Future<Boolean> renewCheck(
      CallContext context,
      InstanceName name,
      @Nullable Instance known,
      String checkId,
      HealthCheck.State state,
      String reason) {
    HealthCheck check = known == null ? null : known.check(checkId);
    Future<Boolean> renewed =
        check != null && check.state() == state && check.leaseId() != 0
            ? renewLease(context, check.leaseId())
            : Future.succeededFuture(false);
    AtomicBoolean found = new AtomicBoolean();
    Edit report =
        stored -> {
          HealthCheck current = stored == null ? null : stored.check(checkId);
          found.set(current != null && current.ttlSeconds() > 0);
          return stored == null || current == null || !found.get()
              ? stored
              : stored.renew(
                  current.state() == state && current.leaseId() != 0
                      ? current
                      : current.with(state, reason));
        };
    return renewed.compose(
        done ->
            done
                ? Future.succeededFuture(true)
                : edit(context, name, report).map(existed -> found.get()));
  }

  /**
   * Applies the control key, and makes the TTL checks critical whose keys have ended. It acts as
   * root: the permission for a control key is enough to change the instance.
   *
   * @return false if a key has changed since the read
   */
  Future<Boolean> reconcile(InstanceName name) {
    return client
        .txn(asRoot(), InstanceKeys.readWithChecks(name))
        .map(found -> new InstanceKeys(name, found))
        .compose(keys -> write(asRoot(), keys.write(keys.withLapsedChecks())));
  }
}
