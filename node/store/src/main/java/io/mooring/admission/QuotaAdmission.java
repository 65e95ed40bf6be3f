package io.mooring.admission;

import com.google.protobuf.ByteString;
import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.MooringError;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.internalpb.Command;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.Version;
import io.mooring.base.BackPressure;
import io.mooring.base.Budget.Priority;
import io.mooring.base.LimitWarnings;
import io.mooring.base.LimitWarnings.Kind;
import io.mooring.base.LogThrottle;
import io.mooring.machine.CommandFootprint;
import io.mooring.machine.Outcome;
import io.mooring.machine.View;
import io.mooring.machine.auth.Access;
import io.mooring.machine.auth.Authorizer;
import io.mooring.machine.auth.Caller;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.machine.mvcc.KeyValueCodec;
import io.mooring.quota.QuotaAccount;
import io.mooring.quota.QuotaAccount.Resource;
import io.mooring.quota.QuotaAccount.Usage;
import io.mooring.quota.QuotaScope;
import io.mooring.quota.QuotaTable;
import io.mooring.quota.Quotas;
import io.mooring.raft.ClientWrite;
import io.mooring.read.ReaderPool;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Enforces {@link Quotas}, and protects the keys that store them. Only puts are limited, and a
 * transaction is rejected as a whole.
 *
 * <p>A write that would fit even if it only created keys passes immediately. For any other write,
 * the usage is brought up to date and a reader thread looks up the values that the write replaces,
 * so a write that doesn't grow the data passes the size limits. If the answer then depends on
 * writes in flight or on a scan of the keys, the write waits for them.
 *
 * <p>A write with a {@link Priority}, or one that {@linkplain ClientWrite#recordKeys updates a
 * record}, draws on the account's reserve. Any client can imitate those, so the reserve is bounded.
 *
 * <p>One instance per node. Any thread.
 */
public final class QuotaAdmission {

  private static final Logger LOG = LoggerFactory.getLogger(QuotaAdmission.class);

  /** The typical size of a stored version's revisions, lease and field tags. */
  private static final int VERSION_OVERHEAD_BYTES = 24;

  /** An update of a record draws on the reserve only if it adds at most this much. */
  private static final int MAX_UPDATE_GROWTH_BYTES = 1_024;

  private static final long RECHECK_NS = TimeUnit.MILLISECONDS.toNanos(10);
  private static final long MAX_WAIT_NS = TimeUnit.SECONDS.toNanos(5);

  private final Quotas quotas;
  private final ReaderPool readers;
  private final LimitWarnings warnings;
  private final LogThrottle rateLogThrottle = new LogThrottle(TimeUnit.MINUTES.toNanos(1));

  QuotaAdmission(Quotas quotas, ReaderPool readers, LimitWarnings warnings) {
    this.warnings = warnings;
    this.quotas = quotas;
    this.readers = readers;
  }

  /** What one write adds to one account. */
  private static final class Charge {
    final QuotaAccount account;
    long writes;

    /** The size of the new versions, regardless of what they replace. */
    long putBytes;

    // The growth of the live data. An upper bound until the replaced values have been read.
    long bytes;
    long keys;

    Charge(QuotaAccount account) {
      this.account = account;
    }
  }

  /** Returns whether a write failed because it exceeded a quota or fair share. */
  public static boolean isRejection(Throwable failure) {
    return MooringError.QUOTA_EXCEEDED.caused(failure)
        || MooringError.WRITE_RATE_EXCEEDED.caused(failure);
  }

  /** Returns whether a command must go through {@link #admit}. Allocates nothing. */
  boolean appliesTo(CommandFootprint footprint) {
    for (int i = 0; i < footprint.puts().size(); i++) {
      if (appliesTo(footprint.puts().get(i))) {
        return true;
      }
    }
    return !footprint.deletes().isEmpty() && !quotas.table().isEmpty();
  }

  boolean appliesTo(PutRequest put) {
    return !quotas.table().isEmpty() || QuotaScope.isQuotaKey(put.getKey());
  }

  /** Calls {@code proceed} if the command is within its quotas, and fails otherwise. */
  Future<Outcome> admit(Permit permit, View view, Supplier<Future<Outcome>> proceed) {
    QuotaTable table = quotas.table();
    WireError invalid = checkQuotaKeys(permit.command, permit.footprint, table, view);
    if (invalid != null) {
      return Future.failedFuture(invalid.exception());
    }
    List<Charge> charges = chargesOf(permit.footprint.puts(), table);
    // An unauthorized command is rejected when it is applied. Until then, it must neither use up a
    // quota nor reveal one.
    if (charges.isEmpty() || !Admission.isPermitted(permit.command, view)) {
      return proceed.get();
    }
    long nowNs = permit.loop.nowNs();
    boolean fits = true;
    for (Charge charge : charges) {
      QuotaAccount account = charge.account;
      if (account.exceedsRate(nowNs)) {
        if (permit.priority == Priority.ORDINARY && recordKeysOf(permit).isEmpty()) {
          return reject(account, Resource.WRITES, nowNs);
        }
        fits = false;
      } else if (!account.certainlyFits(charge.bytes, charge.keys, nowNs)) {
        fits &= !account.isMeasured() && quotas.isScanning();
      }
    }
    if (fits) {
      return send(permit, charges, proceed);
    }
    long giveUpNs = Math.min(permit.deadlineNs, nowNs + MAX_WAIT_NS);
    return readers
        .submit(
            permit.loop, () -> measure(permit, charges, table, view), EtcdError.TOO_MANY_REQUESTS)
        .compose(priority -> catchUpAndDecide(permit, charges, priority, giveUpNs, proceed));
  }

  private static List<ByteString> recordKeysOf(Permit permit) {
    return permit.write == null ? List.of() : permit.write.recordKeys();
  }

  /**
   * Lets only the root role change quotas, even if another role covers their keys, and only to
   * valid values. Apply cannot check this, because older members would disagree.
   */
  private static @Nullable WireError checkQuotaKeys(
      Command command, CommandFootprint footprint, QuotaTable table, View view) {
    int quotaPuts = 0;
    String problem = null;
    for (PutRequest put : footprint.puts()) {
      if (QuotaScope.isQuotaKey(put.getKey())) {
        try {
          table.validate(put.getKey(), put.getValue(), quotaPuts++);
          problem = put.getLease() == 0 ? problem : "a quota cannot have a lease";
        } catch (IllegalArgumentException e) {
          problem = e.getMessage();
        }
      }
    }
    if (quotaPuts == 0 && !(view.auth().enabled() && deletesQuota(footprint, table))) {
      return null;
    }
    WireError denied =
        Authorizer.check(view.auth(), Caller.of(command), Access.need(Access.Privilege.ROOT));
    return denied != null || problem == null
        ? denied
        : new TransportError(Code.INVALID_ARGUMENT, "mooring: invalid quota: " + problem);
  }

  private static boolean deletesQuota(CommandFootprint footprint, QuotaTable table) {
    for (DeleteRangeRequest delete : footprint.deletes()) {
      if (table.hasQuotaKeyIn(KeyRange.of(delete.getKey(), delete.getRangeEnd()))) {
        return true;
      }
    }
    return false;
  }

  private static List<Charge> chargesOf(List<PutRequest> puts, QuotaTable table) {
    List<Charge> charges = new ArrayList<>(1);
    for (PutRequest put : puts) {
      for (QuotaAccount account : table.accountsOf(put.getKey().toByteArray())) {
        Charge charge = chargeOf(account, charges);
        charge.writes += QuotaAccount.writesFor((long) put.getKey().size() + put.getValue().size());
        charge.putBytes += storedBytes(put.getKey(), put.getValue().size());
        charge.bytes = charge.putBytes;
        charge.keys++;
      }
    }
    return charges;
  }

  /** Returns an account's charge, which is added to the list if it is missing. */
  private static Charge chargeOf(QuotaAccount account, List<Charge> charges) {
    for (Charge charge : charges) {
      if (charge.account.equals(account)) {
        return charge;
      }
    }
    Charge added = new Charge(account);
    charges.add(added);
    return added;
  }

  /** The store counts the key twice: in its index, and in the encoded key-value. */
  private static long storedBytes(ByteString key, int valueBytes) {
    return 2L * key.size() + valueBytes + VERSION_OVERHEAD_BYTES;
  }

  /**
   * Lowers each charge to the growth of the command's larger branch. Runs on a reader thread.
   *
   * @return the command's priority, which is at least {@code RECOVERY} if it only updates a record
   */
  private Priority measure(Permit permit, List<Charge> charges, QuotaTable table, View view) {
    Command command = permit.command;
    List<List<RequestOp>> branches =
        command.hasPut()
            ? List.of(List.of(RequestOp.newBuilder().setRequestPut(command.getPut()).build()))
            : List.of(command.getTxn().getSuccessList(), command.getTxn().getFailureList());
    for (Charge charge : charges) {
      charge.bytes = 0;
      charge.keys = 0;
    }
    try (Snapshot snapshot = view.engine().snapshot()) {
      for (List<RequestOp> branch : branches) {
        List<Charge> growth = growthOf(branch, table, snapshot);
        for (Charge charge : charges) {
          Charge inBranch = chargeOf(charge.account, growth);
          charge.bytes = Math.max(charge.bytes, inBranch.bytes);
          charge.keys = Math.max(charge.keys, inBranch.keys);
        }
      }
      List<ByteString> record = recordKeysOf(permit);
      if (permit.priority != Priority.ORDINARY || record.isEmpty()) {
        return permit.priority;
      }
      long movedBytes = record.stream().skip(1).mapToLong(key -> sizeOf(key, snapshot)).sum();
      long maxKeys = Long.signum(movedBytes);
      long maxBytes = movedBytes + MAX_UPDATE_GROWTH_BYTES;
      boolean isUpdate =
          (movedBytes > 0 || sizeOf(record.getFirst(), snapshot) > 0)
              && charges.stream().allMatch(it -> it.keys <= maxKeys && it.bytes <= maxBytes);
      return isUpdate ? Priority.RECOVERY : Priority.ORDINARY;
    }
  }

  /**
   * Returns the most that a branch can add to each account. A nested operation may not run, so it
   * counts only if it adds something.
   */
  private static List<Charge> growthOf(
      List<RequestOp> branch, QuotaTable table, Snapshot snapshot) {
    // The largest size that each key may have afterward, or 0 if it is deleted.
    Map<ByteString, Long> sizes = new HashMap<>();
    for (RequestOp op : branch) {
      if (op.hasRequestDeleteRange() && op.getRequestDeleteRange().getRangeEnd().isEmpty()) {
        sizes.merge(op.getRequestDeleteRange().getKey(), 0L, Math::max);
      } else if (op.hasRequestPut() && !op.getRequestPut().getIgnoreValue()) {
        PutRequest put = op.getRequestPut();
        sizes.merge(put.getKey(), storedBytes(put.getKey(), put.getValue().size()), Math::max);
      } else if (op.hasRequestTxn()) {
        Command nested = Command.newBuilder().setTxn(op.getRequestTxn()).build();
        for (PutRequest put : CommandFootprint.of(nested).puts()) {
          long bytes = storedBytes(put.getKey(), put.getValue().size());
          sizes.merge(put.getKey(), Math.max(bytes, sizeOf(put.getKey(), snapshot)), Math::max);
        }
      }
    }
    List<Charge> growth = new ArrayList<>();
    sizes.forEach((key, newBytes) -> {
      long oldBytes = sizeOf(key, snapshot);
      for (QuotaAccount account : table.accountsOf(key.toByteArray())) {
        Charge charge = chargeOf(account, growth);
        charge.bytes += newBytes - oldBytes;
        charge.keys += Long.signum(newBytes) - Long.signum(oldBytes);
      }
    });
    return growth;
  }

  private static long sizeOf(ByteString key, Snapshot snapshot) {
    Version version = snapshot.get(key.toByteArray(), Long.MAX_VALUE, true);
    byte[] payload = version == null ? null : version.payload();
    return payload == null ? 0 : storedBytes(key, KeyValueCodec.value(payload).size());
  }

  private Future<Outcome> catchUpAndDecide(
      Permit permit,
      List<Charge> charges,
      Priority priority,
      long giveUpNs,
      Supplier<Future<Outcome>> proceed) {
    boolean upToDate = charges.stream().allMatch(charge -> charge.account.isUpToDate());
    return (upToDate ? Future.<Void>succeededFuture() : quotas.catchUp(permit.loop))
        .compose(_ -> decide(permit, charges, priority, giveUpNs, proceed));
  }

  private Future<Outcome> decide(
      Permit permit,
      List<Charge> charges,
      Priority priority,
      long giveUpNs,
      Supplier<Future<Outcome>> proceed) {
    long nowNs = permit.loop.nowNs();
    boolean ordinary = priority == Priority.ORDINARY;
    boolean undecided = false;
    for (Charge charge : charges) {
      QuotaAccount account = charge.account;
      long shareBytes = quotas.countsHistory() ? charge.putBytes : charge.bytes;
      Resource exceeded =
          account.exceededSize(Usage.MEASURED, charge.bytes, charge.keys, shareBytes);
      if (exceeded != null && !account.fitsReserve(charge.bytes, priority)) {
        return reject(account, exceeded, nowNs);
      }
      // The reserve bounds only live data, so exempt writes that add history are also throttled.
      boolean overRate = account.exceedsRate(nowNs);
      if ((overRate || exceeded == Resource.SHARE)
          && !account.tryExemptWrite(charge.writes, priority, nowNs)) {
        return reject(account, overRate ? Resource.WRITES : Resource.SHARE, nowNs);
      }
      Usage possible = quotas.isScanning() ? Usage.WORST_CASE : Usage.WITH_NEW_KEYS;
      if (ordinary
          && account.exceededSize(possible, charge.bytes, charge.keys, shareBytes) != null) {
        account.measureWritesUntil(nowNs + 10 * RECHECK_NS);
        undecided = true;
      }
    }
    if (!undecided) {
      return send(permit, charges, proceed);
    }
    if (nowNs >= giveUpNs) {
      return Future.failedFuture(BackPressure.Reason.WAITING_WRITES.exception());
    }
    Promise<Void> later = permit.loop.promise();
    permit.loop.timer(RECHECK_NS, later::complete);
    return later
        .future()
        .compose(_ -> catchUpAndDecide(permit, charges, priority, giveUpNs, proceed));
  }

  private static Future<Outcome> send(
      Permit permit, List<Charge> charges, Supplier<Future<Outcome>> proceed) {
    addInFlight(charges, 1);
    return permit.holding(() -> addInFlight(charges, -1), proceed);
  }

  private static void addInFlight(List<Charge> charges, int sign) {
    for (Charge charge : charges) {
      charge.account.addInFlight(sign * charge.bytes, sign * charge.keys, sign * charge.writes);
    }
  }

  private Future<Outcome> reject(QuotaAccount account, Resource resource, long nowNs) {
    account.recordRejection();
    String quota = "the quota of " + account.scope() + ": ";
    String usage = account.used(resource) + " of " + account.limit(resource);
    String advice = "; delete keys, or have root raise the limit with mooring quota set";
    WireError error =
        switch (resource) {
          case BYTES -> MooringError.QUOTA_EXCEEDED.error(quota + usage + " bytes used" + advice);
          case KEYS -> MooringError.QUOTA_EXCEEDED.error(quota + usage + " keys used" + advice);
          case SHARE ->
              MooringError.QUOTA_EXCEEDED.error(
                  "the store for "
                      + account.scope()
                      + ": "
                      + usage
                      + " bytes of its fair share used; delete keys"
                      + (quotas.countsHistory() ? " and compact" : "")
                      + ", or give the store more space");
          case WRITES ->
              MooringError.WRITE_RATE_EXCEEDED.error(
                  account.scope()
                      + " has used up its quota of "
                      + account.limit(resource)
                      + " writes per second (recent average: "
                      + account.used(resource)
                      + "); retry later");
        };
    if (resource != Resource.WRITES) {
      warnings.record(
          resource == Resource.SHARE ? Kind.SHARE : Kind.QUOTA,
          account.scope().toString(),
          error.text(),
          nowNs);
    } else if (rateLogThrottle.tryAcquire(nowNs)) { // a rate limit only slows its writers down
      LOG.warn("rejecting writes: {}", error.text());
    }
    return Future.failedFuture(error.exception());
  }
}
