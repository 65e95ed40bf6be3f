package io.mooring.it.dialect.eureka;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.testing.JsonClient;
import io.vertx.core.json.JsonObject;
import java.net.URLEncoder;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * A write to one instance.
 *
 * @param parameters those of its query
 * @param document what it registers; otherwise empty
 */
record Call(Kind kind, Via via, Name name, Map<String, String> parameters, JsonObject document) {

  enum Kind {
    REGISTER("POST", "", "Register"),
    HEARTBEAT("PUT", "", "Heartbeat"),
    CANCEL("DELETE", "", "Cancel"),
    SET_OVERRIDE("PUT", "/status", "StatusUpdate"),
    DELETE_OVERRIDE("DELETE", "/status", "DeleteStatusOverride"),
    METADATA("PUT", "/metadata", "");

    private final String method;
    private final String suffix;
    private final String actionInBatch;

    Kind(String method, String suffix, String actionInBatch) {
      this.method = method;
      this.suffix = suffix;
      this.actionInBatch = actionInBatch;
    }
  }

  enum Via {
    CLIENT_JSON,
    CLIENT_XML,
    /** A request with the header of a peer. */
    PEER,
    /** An item of a peer's batch. */
    BATCH
  }

  record Name(String app, String id) {
    String path() {
      return "apps/" + app + "/" + id;
    }
  }

  boolean isFromPeer() {
    return via == Via.PEER || via == Via.BATCH;
  }

  /** Returns a parameter; empty if it is absent. */
  String parameter(String key) {
    return parameters.getOrDefault(key, "");
  }

  /** Sends it as a request of its own. */
  Answer sendTo(JsonClient server) {
    JsonClient sender =
        isFromPeer() ? server.with("x-netflix-discovery-replication", "true") : server;
    boolean xml = via == Via.CLIENT_XML;
    String type = xml ? Answer.XML : Answer.JSON;
    if (kind == Kind.REGISTER) {
      String body =
          xml ? Xml.write("instance", document) : JsonObject.of("instance", document).encode();
      return Answer.of(
          sender.send("POST apps/" + name.app, body, "Content-Type", type, "Accept", type));
    }
    String query =
        new TreeMap<>(parameters)
            .entrySet().stream()
                .map(entry ->
                    URLEncoder.encode(entry.getKey(), UTF_8)
                        + "="
                        + URLEncoder.encode(entry.getValue(), UTF_8))
                .collect(Collectors.joining("&"));
    String path = name.path() + kind.suffix + (query.isEmpty() ? "" : "?" + query);
    return Answer.of(sender.send(kind.method + " " + path, "", "Accept", type));
  }

  /** Returns it as an item of a batch. */
  JsonObject toItem() {
    Map<String, Object> item =
        new HashMap<>(Map.of("appName", name.app, "id", name.id, "action", kind.actionInBatch));
    parameters.forEach((key, value) -> {
      switch (key) {
        case "value" -> item.put("status", value);
        case "overriddenstatus" -> item.put("overriddenStatus", value);
        case "lastDirtyTimestamp" -> item.put(key, Long.parseLong(value));
        default -> item.put(key, value);
      }
    });
    if (kind == Kind.REGISTER) {
      item.put("instanceInfo", document);
    }
    return new JsonObject(item);
  }
}
