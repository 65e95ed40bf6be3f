package io.mooring.admission;

import io.mooring.base.Budget.Priority;
import com.google.protobuf.ByteString;
import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.MooringError;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.internalpb.Command;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.Version;
import io.mooring.base.LogThrottle;
import io.mooring.eventloop.Loop;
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
import io.mooring.quota.QuotaScope;
import io.mooring.quota.QuotaTable;
import io.mooring.quota.Quotas;
import io.mooring.read.ReaderPool;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Enforces {@link Quotas}, and protects the keys that store them. Only puts are limited, and a
 * transaction is rejected as a whole.
 *
 * <p>A write that would fit even if it only created keys passes immediately. For any other write,
 * the usage is brought up to date and a reader thread looks up the values that the write replaces,
 * so a write that doesn't grow the data passes the size limits.
 *
 * <p>A write with a {@link Priority}, or a transaction that updates a registered instance, is exempt.
 * Any client can imitate those, so each account has only a bounded reserve for them.
 *
 * <p>One instance per node. Any thread.
 */
public final class QuotaAdmission {

  private static final Logger LOG = LoggerFactory.getLogger(QuotaAdmission.class);

  /** The typical size of a stored version's revisions, lease and field tags. */
  private static final int VERSION_OVERHEAD_BYTES = 24;

  /** An update of an instance is exempt only if it adds at most this much. */
  private static final int MAX_UPDATE_GROWTH_BYTES = 1_024;

  private static final int MAX_INSTANCE_KEY_BYTES = 1_024;
  private static final Pattern INSTANCE_KEY =
      Pattern.compile("(/namespaces/[^/]+)?/(?:services|mooring/registry/standby)(/[^/]+/[^/]+)");
  private static final Pattern TTL_CHECK_KEY =
      Pattern.compile("(/namespaces/[^/]+)?/mooring/registry/alive/.+");

  private static final String QUOTA_OF = "the quota of ";
  private static final String STORE_FOR = "the store for ";
  private static final List<String> ERROR_PREFIXES =
      List.of(
          MooringError.TOO_LITTLE_SPACE.error(QUOTA_OF).text(),
          MooringError.TOO_LITTLE_SPACE.error(STORE_FOR).text(),
          MooringError.WRITE_RATE_EXCEEDED.error().text());

  private final Quotas quotas;
  private final ReaderPool readers;
  private final LogThrottle warningThrottle = new LogThrottle(TimeUnit.MINUTES.toNanos(1));

  QuotaAdmission(Quotas quotas, ReaderPool readers) {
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
    return failure instanceof EtcdException rejection
        && ERROR_PREFIXES.stream().anyMatch(rejection.error().text()::startsWith);
  }

  /** Returns whether a command must go through {@link #admit}. Allocates nothing. */
  boolean appliesTo(CommandFootprint footprint) {
    if (!quotas.table().isEmpty()) {
      return !footprint.puts().isEmpty() || !footprint.deletes().isEmpty();
    }
    for (int i = 0; i < footprint.puts().size(); i++) {
      if (QuotaScope.isQuotaKey(footprint.puts().get(i).getKey())) {
        return true;
      }
    }
    return false;
  }

  /** Calls {@code proceed} if the command is within its quotas, and fails otherwise. */
  Future<Outcome> admit(
      Loop loop,
      Command command,
      CommandFootprint footprint,
      Priority priority,
      View view,
      Supplier<Future<Outcome>> proceed) {
    QuotaTable table = quotas.table();
    WireError invalid = checkQuotaKeys(command, footprint, table, view);
    if (invalid != null) {
      return Future.failedFuture(invalid.exception());
    }
    List<Charge> charges = chargesOf(footprint.puts(), table);
    // An unauthorized command is rejected when it is applied. Until then, it must neither use up a
    // quota nor reveal one.
    if (charges.isEmpty() || !Admission.isPermitted(command, view)) {
      return proceed.get();
    }
    boolean fits = true;
    for (Charge charge : charges) {
      QuotaAccount account = charge.account;
      if (account.exceedsRate(loop.nowNs())) {
        if (priority == Priority.ORDINARY && instanceKeyOf(command) == null) {
          return reject(account, Resource.WRITES, loop);
        }
        fits = false;
      } else if (account.certainlyFits(charge.bytes, charge.keys)) {
        account.refillReserve();
      } else {
        fits &= !account.isMeasured() && quotas.isScanning();
      }
    }
    if (fits) {
      return send(charges, proceed);
    }
    boolean upToDate = charges.stream().allMatch(charge -> charge.account.isUpToDate());
    return (upToDate ? Future.<Void>succeededFuture() : quotas.catchUp(loop))
        .compose(ready ->
            readers.submit(
                loop, () -> measure(command, charges, table, view), EtcdError.TOO_MANY_REQUESTS))
        .compose(updatesInstance ->
            decide(
                loop,
                charges,
                priority == Priority.ORDINARY && updatesInstance ? Priority.RECOVERY : priority,
                proceed));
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

  /** Returns the instance key if a transaction puts only that and its TTL checks, or else null. */
  private static @Nullable ByteString instanceKeyOf(Command command) {
    if (!command.hasTxn()) {
      return null;
    }
    List<PutRequest> puts = CommandFootprint.of(command).puts();
    ByteString key = puts.get(0).getKey();
    return matches(INSTANCE_KEY, key)
            && puts.stream().skip(1).allMatch(put -> matches(TTL_CHECK_KEY, put.getKey()))
        ? key
        : null;
  }

  private static boolean matches(Pattern pattern, ByteString key) {
    return key.size() <= MAX_INSTANCE_KEY_BYTES && pattern.matcher(key.toStringUtf8()).matches();
  }

  /**
   * Lowers each charge to the growth of the command's larger branch. Runs on a reader thread.
   *
   * @return whether the command only updates a registered instance
   */
  private boolean measure(Command command, List<Charge> charges, QuotaTable table, View view) {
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
      ByteString instanceKey = instanceKeyOf(command);
      if (instanceKey == null) {
        return false;
      }
      // After a member moves an instance, the Java client puts the key that it last knew. It finds
      // out about the move only if that transaction runs and its compares fail.
      long movedBytes = sizeOf(otherKeyOf(instanceKey), snapshot);
      long maxKeys = Long.signum(movedBytes);
      long maxBytes = movedBytes + MAX_UPDATE_GROWTH_BYTES;
      return (movedBytes > 0 || sizeOf(instanceKey, snapshot) > 0)
          && charges.stream().allMatch(it -> it.keys <= maxKeys && it.bytes <= maxBytes);
    }
  }

  /** Returns the standby key for an instance's serving key, and vice versa. */
  private static ByteString otherKeyOf(ByteString instanceKey) {
    String key = instanceKey.toStringUtf8();
    String serving = INSTANCE_KEY.matcher(key).replaceFirst("$1/services$2");
    String standby = INSTANCE_KEY.matcher(key).replaceFirst("$1/mooring/registry/standby$2");
    return ByteString.copyFromUtf8(key.equals(serving) ? standby : serving);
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

  private Future<Outcome> decide(
      Loop loop, List<Charge> charges, Priority priority, Supplier<Future<Outcome>> proceed) {
    boolean exempt = priority != Priority.ORDINARY;
    for (Charge charge : charges) {
      QuotaAccount account = charge.account;
      long shareBytes = quotas.countsHistory() ? charge.putBytes : charge.bytes;
      Resource exceeded = account.exceededSize(charge.bytes, charge.keys, shareBytes);
      if (exceeded != null && !account.fitsReserve(charge.bytes, priority)) {
        return reject(account, exceeded, loop);
      }
      // The reserve bounds only live data, so exempt writes that add history are also throttled.
      boolean overRate = account.exceedsRate(loop.nowNs());
      if ((overRate || exceeded == Resource.SHARE)
          && !account.tryExemptWrite(charge.writes, priority, loop.nowNs())) {
        return reject(account, overRate ? Resource.WRITES : Resource.SHARE, loop);
      }
      if (exceeded == null && charge.keys > 0 && !exempt) {
        account.refillReserve();
      }
    }
    return send(charges, proceed);
  }

  private static Future<Outcome> send(List<Charge> charges, Supplier<Future<Outcome>> proceed) {
    addInFlight(charges, 1);
    return proceed.get().andThen(done -> addInFlight(charges, -1));
  }

  private static void addInFlight(List<Charge> charges, int sign) {
    for (Charge charge : charges) {
      charge.account.addInFlight(sign * charge.bytes, sign * charge.keys, sign * charge.writes);
    }
  }

  private Future<Outcome> reject(QuotaAccount account, Resource resource, Loop loop) {
    account.recordRejection();
    String quota = QUOTA_OF + account.scope() + ": ";
    String usage = account.used(resource) + " of " + account.limit(resource);
    String advice = "; delete keys, or raise the limit with mooring quota set";
    WireError error =
        switch (resource) {
          case BYTES -> MooringError.TOO_LITTLE_SPACE.error(quota + usage + " bytes used" + advice);
          case KEYS -> MooringError.TOO_LITTLE_SPACE.error(quota + usage + " keys used" + advice);
          case SHARE ->
              MooringError.TOO_LITTLE_SPACE.error(
                  STORE_FOR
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
    if (warningThrottle.tryAcquire(loop.nowNs())) {
      LOG.warn("rejecting writes: {}", error.text());
    }
    return Future.failedFuture(error.exception());
  }
}
