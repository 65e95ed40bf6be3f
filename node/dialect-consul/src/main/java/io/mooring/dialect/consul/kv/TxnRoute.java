package io.mooring.dialect.consul.kv;

import io.mooring.api.error.Code;
import io.mooring.catalogue.store.Requester;
import io.mooring.catalogue.store.Transactions.Updated;
import io.mooring.dialect.StoreAccess;
import io.mooring.dialect.consul.http.ConsulApi;
import io.mooring.dialect.consul.http.ConsulLimits;
import io.mooring.dialect.consul.http.ConsulRequest;
import io.mooring.dialect.consul.http.IndexedReads;
import io.mooring.dialect.consul.http.JsonFields;
import io.mooring.dialect.consul.kv.KvReader.Pair;
import io.mooring.dialect.consul.kv.KvTransaction.Outcome;
import io.mooring.dialect.consul.kv.KvTransaction.TreeReads;
import io.mooring.registry.json.Fields;
import io.mooring.registry.web.Exchange;
import io.mooring.registry.web.HttpReply;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * The {@code PUT txn} route, which supports only KV operations. Vault and OpenTofu write all their
 * data through it.
 */
public final class TxnRoute {

  private final StoreAccess store;
  private final IndexedReads indexedReads;

  public TxnRoute(StoreAccess store, IndexedReads indexedReads) {
    this.store = store;
    this.indexedReads = indexedReads;
  }

  public void addTo(ConsulApi api) {
    api.add("PUT", "txn", this::serve).body(ConsulLimits.TXN_BYTES);
  }

  private Future<HttpReply> serve(ConsulRequest call) {
    String kvRoot = ConsulKeys.kvRoot(call.namespace());
    List<TxnOperation> operations = parse(call, kvRoot);
    indexedReads.requireLeader(call);
    KvTransaction transaction = new KvTransaction(operations);
    return Future.all(operations.stream().map(one -> authorize(call.requester(), one)).toList())
        .compose(allowed -> run(store.asRoot(call.requester()), transaction, kvRoot));
  }

  private Future<HttpReply> run(Requester asRoot, KvTransaction transaction, String kvRoot) {
    return store
        .transactions()
        .withMaxReplyBytes(ConsulLimits.TXN_BYTES)
        .updateWithRevision(asRoot, transaction.reads(), transaction::decide)
        .compose(updated ->
            treesBeforeWrite(asRoot, transaction, updated)
                .map(trees -> toReply(updated.result(), updated.revision(), trees, kvRoot)));
  }

  /**
   * Rereads the trees at the revision before the write, because other clients may have changed them
   * since the initial reads. This read has no size limit: the initial reads already rejected
   * oversized trees, and the write has taken effect.
   */
  private Future<Map<String, List<Pair>>> treesBeforeWrite(
      Requester asRoot, KvTransaction transaction, Updated<Outcome> updated) {
    Outcome outcome = updated.result();
    if (!outcome.writes() || outcome.trees().isEmpty()) {
      return Future.succeededFuture(outcome.trees());
    }
    TreeReads reads = transaction.treeReadsAt(updated.revision() - 1);
    return store.transactions().readAfterWrite(asRoot, reads.all()).map(reads::parse);
  }

  private static List<TxnOperation> parse(ConsulRequest call, String kvRoot) {
    // The Go client encodes an empty operation list as null.
    Object sent = Objects.requireNonNullElseGet(call.exchange().jsonValue(), JsonArray::new);
    if (!(sent instanceof JsonArray body)) {
      throw Exchange.invalid("the body must be a JSON array");
    }
    if (body.size() > ConsulLimits.TXN_OPERATIONS) {
      throw Exchange.error(
          Code.OUT_OF_RANGE,
          "Transaction contains too many operations (%s > %s)"
              .formatted(body.size(), ConsulLimits.TXN_OPERATIONS));
    }
    List<TxnOperation> operations = new ArrayList<>();
    for (Fields element : JsonFields.ofBody(JsonObject.of("body", body)).objects("body")) {
      if (!element.has("KV")
          || Stream.of("Node", "Service", "Check", "Session").anyMatch(element::has)) {
        throw Exchange.invalid("Only KV operations are supported in transactions");
      }
      call.requireInScope(element.object("KV"));
      TxnOperation operation = TxnOperation.parse(element.object("KV"), kvRoot);
      if (operation.value().size() > ConsulLimits.VALUE_BYTES) {
        // OpenTofu splits its state into chunks when an error contains "too large".
        throw Exchange.error(
            Code.OUT_OF_RANGE,
            "Value is too large: it exceeds " + ConsulLimits.VALUE_BYTES + " bytes");
      }
      operations.add(operation);
    }
    return operations;
  }

  private Future<?> authorize(Requester requester, TxnOperation operation) {
    if (operation.verb().writes()) {
      return store.requireWrite(requester, operation.keys());
    }
    return store.requireRead(requester, operation.keys());
  }

  private static HttpReply toReply(
      Outcome outcome, long revision, Map<String, List<Pair>> trees, String kvRoot) {
    if (!outcome.failures().isEmpty()) {
      JsonArray errors = new JsonArray();
      outcome
          .failures()
          .forEach(failure ->
              errors.add(JsonObject.of("OpIndex", failure.position(), "What", failure.reason())));
      return HttpReply.json(409, new JsonObject().putNull("Results").put("Errors", errors));
    }
    JsonArray results = new JsonArray();
    outcome.results().stream()
        .flatMap(result -> result.pairs(revision, trees))
        .forEach(pair -> results.add(JsonObject.of("KV", KvRoutes.toJson(pair, kvRoot))));
    return HttpReply.json(200, new JsonObject().put("Results", results).putNull("Errors"));
  }
}
