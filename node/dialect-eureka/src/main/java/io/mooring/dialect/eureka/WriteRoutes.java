package io.mooring.dialect.eureka;

import static io.mooring.registry.web.HttpTraffic.Type.RENEWAL;

import io.mooring.catalogue.InstanceName;
import io.mooring.dialect.eureka.InstanceOperations.Heartbeat;
import io.mooring.dialect.eureka.InstanceOperations.Outcome;
import io.mooring.registry.json.Fields;
import io.mooring.registry.web.Exchange;
import io.mooring.registry.web.HttpReply;
import io.mooring.registry.web.RouteTable;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** The routes that register, renew and modify instances. Confined to one client event loop. */
final class WriteRoutes {

  /** Four times the catalog's size limit for an instance, to allow for whitespace and escapes. */
  private static final int MAX_REGISTRATION_BYTES = 128 << 10;

  private static final int MAX_BATCH_BYTES = 4 << 20;

  /**
   * Estimated heap per byte of XML. A 12-byte element with one attribute becomes a map of about 300
   * bytes.
   */
  static final int HEAP_PER_XML_BYTE = 32;

  private static final String INSTANCE_PATH = "/eureka/apps/{app}/{id}";

  private final InstanceOperations instances;
  private final PeerBatch batches;

  WriteRoutes(InstanceOperations instances, PeerBatch batches) {
    this.instances = instances;
    this.batches = batches;
  }

  void addTo(RouteTable routes) {
    routes.add("POST", "/eureka/apps/{app}", this::register).body(MAX_REGISTRATION_BYTES);
    routes.add("PUT", INSTANCE_PATH, this::heartbeat).countsAs(RENEWAL);
    routes.add("DELETE", INSTANCE_PATH, this::cancel);
    routes.add("PUT", INSTANCE_PATH + "/status", this::setOverride);
    routes.add("DELETE", INSTANCE_PATH + "/status", this::deleteOverride);
    routes.add("PUT", INSTANCE_PATH + "/metadata", this::mergeMetadata);
    routes.add("POST", "/eureka/peerreplication/batch", this::batch).body(MAX_BATCH_BYTES);
  }

  private Future<HttpReply> register(Exchange exchange) {
    String mediaType = exchange.header("Content-Type").toLowerCase(Locale.ROOT);
    JsonObject body;
    if (mediaType.contains("json")) {
      body = exchange.json();
    } else if (mediaType.contains("xml")) {
      exchange.reserve((long) HEAP_PER_XML_BYTE * exchange.body().length());
      body = XmlReader.read(exchange.body().getBytes());
    } else {
      return Future.succeededFuture(HttpReply.empty(415));
    }
    if (!(body.getValue("instance") instanceof JsonObject document)) {
      throw Exchange.invalid("Missing instance");
    }
    EurekaRegistration sent = EurekaRegistration.parse(document);
    if (!sent.app().equalsIgnoreCase(exchange.path("app"))) {
      throw Exchange.invalid("Mismatched appName: the path and the request body differ");
    }
    // The Java and JavaScript clients treat 200 as a failure.
    return instances
        .register(exchange.requester(), sent, senderOf(exchange))
        .map(HttpReply.empty(204));
  }

  private Future<HttpReply> heartbeat(Exchange exchange) {
    InstanceName name = nameOf(exchange);
    JsonObject query =
        JsonObject.of(
            "lastDirtyTimestamp", exchange.parameter("lastDirtyTimestamp"),
            "status", exchange.parameter("status"),
            "overriddenStatus", exchange.parameter("overriddenstatus"));
    Heartbeat sent =
        Heartbeat.parse(new Fields(query, EurekaRegistration.SYNTAX), senderOf(exchange));
    return instances
        .heartbeat(exchange.requester(), name, sent)
        .compose(outcome -> {
          if (outcome != Outcome.OUTDATED) {
            return Future.succeededFuture(withoutBody(outcome));
          }
          return instances
              .document(exchange.requester(), name)
              .map(newer -> outdatedReply(exchange, newer));
        });
  }

  private static HttpReply outdatedReply(Exchange exchange, Optional<JsonObject> newer) {
    int status = Outcome.OUTDATED.statusCode();
    return newer
        .map(document -> ResponseFormat.of(exchange).instanceReply(status, document))
        .orElse(HttpReply.empty(status));
  }

  private Future<HttpReply> cancel(Exchange exchange) {
    return instances
        .cancel(exchange.requester(), nameOf(exchange), senderOf(exchange))
        .map(WriteRoutes::withoutBody);
  }

  private Future<HttpReply> setOverride(Exchange exchange) {
    InstanceStatus status = InstanceStatus.parseRequired("value", exchange.parameter("value"));
    return instances
        .setOverride(exchange.requester(), nameOf(exchange), status, senderOf(exchange))
        .map(WriteRoutes::withoutBody);
  }

  private Future<HttpReply> deleteOverride(Exchange exchange) {
    InstanceStatus status = InstanceStatus.parseOptional("value", exchange.parameter("value"));
    return instances
        .deleteOverride(exchange.requester(), nameOf(exchange), status, senderOf(exchange))
        .map(WriteRoutes::withoutBody);
  }

  private Future<HttpReply> mergeMetadata(Exchange exchange) {
    Map<String, String> entries = new LinkedHashMap<>();
    exchange.parameters().forEach((key, values) -> entries.put(key, values.get(0)));
    return instances
        .mergeMetadata(exchange.requester(), nameOf(exchange), entries)
        .map(WriteRoutes::withoutBody);
  }

  private Future<HttpReply> batch(Exchange exchange) {
    return batches
        .run(exchange.requester(), exchange.json())
        .map(body -> HttpReply.json(200, body));
  }

  private InstanceName nameOf(Exchange exchange) {
    return instances.nameOf(exchange.path("app"), exchange.path("id"));
  }

  private static Sender senderOf(Exchange exchange) {
    return exchange.header(Sender.REPLICATION_HEADER).equals("true") ? Sender.PEER : Sender.CLIENT;
  }

  private static HttpReply withoutBody(Outcome outcome) {
    return HttpReply.empty(outcome.statusCode());
  }
}
