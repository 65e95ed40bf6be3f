package io.mooring.registry.api;

import io.mooring.catalogue.Endpoint;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.ServiceName;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.Map;
import java.util.regex.Pattern;

/** Formats instances for Prometheus HTTP service discovery. */
final class PrometheusTargets {

  /**
   * This prefix keeps metadata from overriding labels that Prometheus interprets, such as the
   * address.
   */
  private static final String META = "__meta_mooring_";

  private static final Pattern INVALID_LABEL_CHARACTER = Pattern.compile("[^A-Za-z0-9_]");
  private static final Pattern PORT = Pattern.compile("[1-9][0-9]{0,4}");

  private PrometheusTargets() {}

  static JsonObject targetGroupOf(ServiceName service, Instance instance) {
    Map<String, String> metadata = instance.metadata();
    Endpoint web = instance.webEndpoint();
    JsonObject labels =
        new JsonObject()
            .put(META + "namespace", service.namespace().name())
            .put(META + "service", service.name())
            .put(META + "id", instance.id())
            .put(META + "status", instance.status().name())
            .put(META + "version", instance.version())
            .put(META + "scheme", web.scheme());
    metadata.forEach((key, value) ->
        labels.put(
            META + "metadata_" + INVALID_LABEL_CHARACTER.matcher(key).replaceAll("_"), value));
    if (web.scheme().equals("https")) {
      labels.put("__scheme__", "https");
    }
    String port = metadata.getOrDefault("management.port", "");
    Endpoint target =
        PORT.matcher(port).matches() ? new Endpoint("", web.host(), Integer.parseInt(port)) : web;
    return JsonObject.of("targets", JsonArray.of(target.address()), "labels", labels);
  }
}
