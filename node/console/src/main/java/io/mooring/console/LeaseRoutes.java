package io.mooring.console;

import com.google.protobuf.ByteString;
import io.mooring.api.error.EtcdError;
import io.mooring.api.storage.tree.TreeCursor;
import io.mooring.machine.auth.Access.Privilege;
import io.mooring.machine.lease.Lease;
import io.mooring.machine.lease.LeaseTable;
import io.mooring.registry.web.ApiCall;
import io.mooring.service.call.CallContext;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import it.unimi.dsi.fastutil.longs.LongArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Serves the data for the page that shows leases, locks and elections. A user who may not list all
 * leases sees only the leases of readable keys, which a Range request would also reveal.
 *
 * <p>Only the leader knows when leases expire. While no leader responds, rows have no {@code
 * remainingMs}.
 */
final class LeaseRoutes {

  private static final int MAX_ROWS = 50;

  /** The maximum number of lease IDs in one query to the leader. */
  private static final int MAX_CANDIDATES = 20_000;

  private static final int MAX_LIST_COUNTED_KEYS = 1_000;
  private static final int MAX_DETAIL_KEYS = 200;
  private static final int MAX_DETAIL_COUNTED_KEYS = 100_000;

  /**
   * The leases from which a list is selected.
   *
   * @param all whether every lease is a candidate, in which case {@code ids} contains only the
   *     first few
   */
  private record Candidates(LongArrayList ids, boolean all, long total, boolean complete) {}

  private final ReadableKeys.Factory keysFactory;
  private final LeaseExpiryQuery expiries;

  LeaseRoutes(ReadableKeys.Factory keysFactory, LeaseExpiryQuery expiries) {
    this.keysFactory = keysFactory;
    this.expiries = expiries;
  }

  void addTo(ApiRoutes api) {
    api.post("leases/list", Privilege.USER, this::list);
    api.post("leases/one", Privilege.USER, this::leaseDetail);
    api.post("locks/list", Privilege.USER, this::listLocks);
    api.post("locks/one", Privilege.USER, this::lockDetail);
  }

  /**
   * Lists the leases that expire next. With a prefix, only leases attached to keys under it are
   * included.
   */
  private Future<JsonObject> list(ApiCall call) {
    CallContext context = call.context();
    ByteString prefix = call.arguments().bytes("prefix");
    return keysFactory
        .read(context, keys -> candidates(keys, prefix))
        .compose(found -> {
          Future<Map<Long, Long>> remainingMs =
              found.all
                  ? expiries.nextToExpire(context, MAX_ROWS)
                  : expiries.nextToExpireAmong(context, found.ids.toLongArray(), MAX_ROWS);
          return remainingMs.compose(
              known -> keysFactory.read(context, keys -> list(keys, found, known)));
        });
  }

  private static Candidates candidates(ReadableKeys keys, ByteString prefix) {
    LeaseTable table = keys.view().leases();
    LongArrayList ids = new LongArrayList();
    if (prefix.isEmpty() && keys.mayListLeases()) {
      for (TreeCursor<Lease> all = table.cursor(); ids.size() < MAX_ROWS && all.next(); ) {
        ids.add(all.value().id());
      }
      return new Candidates(ids, true, table.size(), true);
    }
    boolean complete =
        LeasedKeys.scan(
            keys,
            prefix,
            (id, key) -> {
              boolean known = !ids.isEmpty() && ids.getLong(ids.size() - 1) == id;
              return known || (ids.size() < MAX_CANDIDATES && ids.add(id));
            });
    return new Candidates(ids, false, ids.size(), complete);
  }

  private static JsonObject list(ReadableKeys keys, Candidates found, Map<Long, Long> remainingMs) {
    // The leader may return leases granted since the permission check, whose keys this user cannot
    // read.
    boolean unchecked = found.all && !keys.mayListLeases();
    Iterable<Long> ids = remainingMs.isEmpty() || unchecked ? found.ids : remainingMs.keySet();
    JsonArray rows = new JsonArray();
    for (long id : ids) {
      Lease lease = keys.view().leases().get(id);
      if (rows.size() == MAX_ROWS) {
        break;
      } else if (lease != null) {
        rows.add(LeasedKeys.describe(row(lease, remainingMs), keys, id, 1, MAX_LIST_COUNTED_KEYS));
      }
    }
    return new JsonObject()
        .put("rows", rows)
        .put("total", found.total)
        .put("all", found.all)
        .put("incomplete", !found.complete);
  }

  private Future<JsonObject> leaseDetail(ApiCall call) {
    CallContext context = call.context();
    long id = call.arguments().number("id", 0);
    return expiries
        .nextToExpireAmong(context, new long[] {id}, 1)
        .compose(
            remainingMs -> keysFactory.read(context, keys -> leaseDetail(keys, id, remainingMs)));
  }

  private static JsonObject leaseDetail(ReadableKeys keys, long id, Map<Long, Long> remainingMs) {
    Lease lease = keys.view().leases().get(id);
    if (lease == null) {
      throw EtcdError.LEASE_NOT_FOUND.exception();
    }
    return LeasedKeys.describe(
            row(lease, remainingMs), keys, id, MAX_DETAIL_KEYS, MAX_DETAIL_COUNTED_KEYS)
        .put("user", keys.leaseOwner(id))
        .put("revocable", keys.mayRevoke(id));
  }

  private static JsonObject row(Lease lease, Map<Long, Long> remainingMs) {
    return new JsonObject()
        .put("lease", Long.toString(lease.id()))
        .put("ttl", lease.ttlSeconds())
        .put("remainingMs", remainingMs.get(lease.id()));
  }

  private Future<JsonObject> listLocks(ApiCall call) {
    ByteString prefix = call.arguments().bytes("prefix");
    boolean numbered = call.arguments().number("numbered", 0) != 0;
    return withLeaseTimes(
        call.context(),
        keys -> LockQueues.list(keys, prefix, numbered),
        list -> objects(list.getJsonArray("rows")));
  }

  private Future<JsonObject> lockDetail(ApiCall call) {
    ByteString name = call.arguments().bytes("name");
    return withLeaseTimes(call.context(), keys -> LockQueues.detail(keys, name), List::of);
  }

  /**
   * Builds a response and adds the lease's TTL and remaining time to each request in its lock
   * queues.
   */
  private Future<JsonObject> withLeaseTimes(
      CallContext context,
      Function<ReadableKeys, JsonObject> read,
      Function<JsonObject, List<JsonObject>> queues) {
    record Found(JsonObject response, LeaseTable table) {}
    return keysFactory
        .read(context, keys -> new Found(read.apply(keys), keys.view().leases()))
        .compose(found -> {
          List<JsonObject> requests =
              queues.apply(found.response).stream()
                  .flatMap(queue -> objects(queue.getJsonArray("requests")).stream())
                  .toList();
          long[] ids = requests.stream().mapToLong(LeaseRoutes::leaseOf).toArray();
          return expiries
              .nextToExpireAmong(context, ids, ids.length)
              .map(remainingMs -> {
                for (JsonObject request : requests) {
                  Lease lease = found.table.get(leaseOf(request));
                  if (lease != null) {
                    request.mergeIn(row(lease, remainingMs));
                  }
                }
                return found.response;
              });
        });
  }

  private static long leaseOf(JsonObject row) {
    return Long.parseLong(row.getString("lease"));
  }

  private static List<JsonObject> objects(JsonArray array) {
    return array.stream().map(JsonObject.class::cast).toList();
  }
}
