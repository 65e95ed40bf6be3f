package io.mooring.dialect.eureka;

import io.mooring.api.error.EtcdException;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.store.Requester;
import io.mooring.dialect.eureka.InstanceOperations.Heartbeat;
import io.mooring.dialect.eureka.InstanceOperations.Outcome;
import io.mooring.registry.json.Fields;
import io.mooring.registry.web.Exchange;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Applies a replication batch from a Eureka server, and returns one result per item.
 *
 * <p>The sender waits only 200 ms by default, so items run concurrently. Only items for the same
 * instance run in order. The sender retries the whole batch after a 503, and drops it after any
 * other error. An item that can never succeed therefore gets its own error result, and any other
 * failure fails the whole batch.
 *
 * <p>Confined to its event loop.
 */
final class PeerBatch {

  /** Eureka sends at most 250 items per batch by default. */
  static final int MAX_ITEMS = 1_000;

  enum Action {
    REGISTER("Register"),
    HEARTBEAT("Heartbeat"),
    CANCEL("Cancel"),
    SET_OVERRIDE("StatusUpdate"),
    DELETE_OVERRIDE("DeleteStatusOverride");

    private final String wireName;

    Action(String wireName) {
      this.wireName = wireName;
    }

    String wireName() {
      return wireName;
    }

    static Action named(String wireName) {
      for (Action action : values()) {
        if (action.wireName.equals(wireName)) {
          return action;
        }
      }
      throw Exchange.invalid("unknown action");
    }
  }

  /**
   * One item of a batch.
   *
   * @param heartbeat the item's timestamp and status, which any action may include
   * @param status the status of an override action
   * @param registration null unless the action is a registration
   */
  record Item(
      Action action,
      String app,
      String id,
      Heartbeat heartbeat,
      InstanceStatus status,
      @Nullable EurekaRegistration registration) {

    /** Parses an item, or throws an {@link EtcdException} that describes the problem. */
    static Item parse(Fields sent) {
      Action action = Action.named(sent.text("action"));
      EurekaRegistration registration = null;
      if (action == Action.REGISTER) {
        if (!(sent.value("instanceInfo") instanceof JsonObject document)) {
          throw Exchange.invalid("Missing instanceInfo");
        }
        registration = EurekaRegistration.parse(document);
        if (!registration.app().equalsIgnoreCase(sent.text("appName"))) {
          throw Exchange.invalid(
              "Mismatched appName: the replication item and its instanceInfo differ");
        }
      }
      Heartbeat heartbeat = Heartbeat.parse(sent, Sender.PEER);
      boolean isStatusCall = action == Action.SET_OVERRIDE || action == Action.DELETE_OVERRIDE;
      InstanceStatus status =
          InstanceStatus.parseOptional("status", isStatusCall ? sent.text("status") : null);
      return new Item(
          action, sent.text("appName"), sent.text("id"), heartbeat, status, registration);
    }
  }

  private final InstanceOperations instances;
  private final PeerRejectionLog rejections;

  PeerBatch(InstanceOperations instances, PeerRejectionLog rejections) {
    this.instances = instances;
    this.rejections = rejections;
  }

  /** Returns the items of a batch, or throws an {@link EtcdException} if the batch is malformed. */
  static List<Fields> itemsOf(JsonObject batch) {
    if (!(batch.getValue("replicationList") instanceof JsonArray items)
        || items.size() > MAX_ITEMS
        || !items.stream().allMatch(JsonObject.class::isInstance)) {
      throw Exchange.invalid(
          "replicationList must be an array of at most " + MAX_ITEMS + " objects");
    }
    return new Fields(batch, EurekaRegistration.SYNTAX).objects("replicationList");
  }

  /** Applies a batch, and returns the response body. */
  Future<JsonObject> run(Requester requester, JsonObject batch) {
    Map<String, Future<?>> lastResultByInstance = new HashMap<>();
    List<Future<JsonObject>> results = new ArrayList<>();
    for (Fields item : itemsOf(batch)) {
      String instance = item.value("appName") + "/" + item.value("id");
      Future<JsonObject> result =
          lastResultByInstance
              .getOrDefault(instance, Future.succeededFuture())
              .compose(previous -> apply(requester, Item.parse(item)))
              .recover(cause -> resultOfFailure(instance, cause));
      lastResultByInstance.put(instance, result);
      results.add(result);
    }
    return Future.all(results).map(all -> JsonObject.of("responseList", new JsonArray(all.list())));
  }

  private Future<JsonObject> apply(Requester requester, Item item) {
    InstanceName name = instances.nameOf(item.app, item.id);
    Future<Outcome> outcome =
        switch (item.action) {
          case REGISTER ->
              instances.register(requester, Objects.requireNonNull(item.registration), Sender.PEER);
          case HEARTBEAT -> instances.heartbeat(requester, name, item.heartbeat);
          case CANCEL -> instances.cancel(requester, name, Sender.PEER);
          case SET_OVERRIDE -> instances.setOverride(requester, name, item.status, Sender.PEER);
          case DELETE_OVERRIDE ->
              instances.deleteOverride(requester, name, item.status, Sender.PEER);
        };
    return outcome.compose(ended -> resultOf(requester, name, ended));
  }

  private Future<JsonObject> resultOf(Requester requester, InstanceName name, Outcome outcome) {
    JsonObject result = JsonObject.of("statusCode", outcome.statusCode());
    if (outcome != Outcome.OUTDATED) {
      return Future.succeededFuture(result);
    }
    return instances
        .document(requester, name)
        .map(newer -> newer.map(document -> result.put("responseEntity", document)).orElse(result));
  }

  private Future<JsonObject> resultOfFailure(String instance, Throwable cause) {
    if (!(cause instanceof EtcdException rejection)
        || !ErrorResponses.isInstanceSpecific(rejection.error())) {
      return Future.failedFuture(cause);
    }
    rejections.add(instance, rejection.error());
    return Future.succeededFuture(JsonObject.of("statusCode", 400));
  }
}
