package io.mooring.dialect.eureka;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.TransportError;
import io.mooring.catalogue.InstanceName;
import io.mooring.dialect.Exchange;
import io.mooring.dialect.HttpReply;
import io.mooring.service.call.CallContext;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs a batch that an Eureka server replicates. Each item is safe to repeat. */
final class PeerBatch {

  private static final Logger LOG = LoggerFactory.getLogger(PeerBatch.class);

  /** Eureka sends at most 250 by default. */
  static final int MAX_ITEMS = 1_000;

  private final Instances instances;
  private final CallContext context;

  PeerBatch(Instances instances, CallContext context) {
    this.instances = instances;
    this.context = context;
  }

  /** Items of different instances run side by side, since the sender waits only 200 ms. */
  Future<HttpReply> run(JsonObject batch) {
    if (!(batch.getValue("replicationList") instanceof JsonArray items)
        || items.size() > MAX_ITEMS
        || !items.stream().allMatch(JsonObject.class::isInstance)) {
      throw Exchange.invalid("replicationList must have at most " + MAX_ITEMS + " objects");
    }
    Map<String, Future<JsonObject>> latest = new HashMap<>();
    List<Future<JsonObject>> results = new ArrayList<>();
    for (int i = 0; i < items.size(); i++) {
      JsonObject item = items.getJsonObject(i);
      String key = item.getValue("appName") + "/" + item.getValue("id");
      Future<JsonObject> result =
          latest
              .getOrDefault(key, Future.succeededFuture(item))
              .compose(before -> apply(item))
              .recover(PeerBatch::skipIfInvalid);
      latest.put(key, result);
      results.add(result);
    }
    return Future.all(results)
        .map(all -> HttpReply.json(200, JsonObject.of("responseList", new JsonArray(all.list()))));
  }

  /** Any other failure fails the batch, which the sender then repeats. */
  private static Future<JsonObject> skipIfInvalid(Throwable cause) {
    if (cause instanceof EtcdException e
        && e.error() instanceof TransportError error
        && error.code() == Code.INVALID_ARGUMENT) {
      LOG.debug("an item of a peer's batch was refused: {}", error.text());
      return Future.succeededFuture(JsonObject.of("statusCode", 400));
    }
    return Future.failedFuture(cause);
  }

  private Future<JsonObject> apply(JsonObject item) {
    InstanceName name =
        instances.nameOf(Registration.text(item, "appName"), Registration.text(item, "id"));
    Future<Integer> code =
        switch (Registration.text(item, "action")) {
          case "Register" -> {
            if (!(item.getValue("instanceInfo") instanceof JsonObject document)) {
              throw Exchange.invalid("Missing instanceInfo");
            }
            yield instances.register(context, Registration.parse(document), true);
          }
          case "Heartbeat" ->
              instances.heartbeat(
                  context,
                  name,
                  new Instances.Heartbeat(
                      Registration.number(item, "lastDirtyTimestamp", 0, Long.MAX_VALUE),
                      InstanceStatus.named(item.getValue("status")),
                      true));
          case "Cancel" -> instances.cancel(context, name, true);
          case "StatusUpdate" ->
              instances.override(context, name, InstanceStatus.orUnknown(item.getValue("status")));
          case "DeleteStatusOverride" -> instances.override(context, name, InstanceStatus.UNKNOWN);
          default -> throw Exchange.invalid("unknown action");
        };
    return code.map(
        status -> {
          JsonObject result = JsonObject.of("statusCode", status);
          return status == Instances.OUTDATED
              ? result.put("responseEntity", instances.document(name))
              : result;
        });
  }
}
