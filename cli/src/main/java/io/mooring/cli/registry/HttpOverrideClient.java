package io.mooring.cli.registry;

import io.mooring.catalogue.InstanceName;
import io.mooring.member.bootstrap.RemoteCluster;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Changes an instance's override through the catalog API, which covers instances from every
 * registration protocol.
 */
record HttpOverrideClient(RemoteCluster cluster, InstanceName name, Duration timeout)
    implements OverrideClient {

  @Override
  public @Nullable String status() {
    List<JsonObject> found = list("instances", Map.of("service", service(), "id", name.id()));
    return found.isEmpty() ? null : found.get(0).getString("status");
  }

  @Override
  public boolean hasOrphanedDrain() {
    return list("controls", Map.of("service", service(), "orphaned", "true")).stream()
        .filter(control -> name.id().equals(control.getString("id")))
        .anyMatch(control -> control.getBoolean("drain"));
  }

  @Override
  public List<String> instanceIds() {
    return fieldValues(list("instances", Map.of("service", service())), "id");
  }

  @Override
  public List<String> serviceNames() {
    return fieldValues(list("services", Map.of()), "name");
  }

  @Override
  public JsonObject drain(String reason, String by) {
    return post("drain", JsonObject.of("reason", reason, "by", by));
  }

  @Override
  public JsonObject undrain() {
    return post("undrain", new JsonObject());
  }

  @Override
  public JsonObject setWeight(int weight) {
    return post("weight", weight == 0 ? new JsonObject() : JsonObject.of("weight", weight));
  }

  private String service() {
    return name.service().name();
  }

  private List<JsonObject> list(String route, Map<String, String> filter) {
    return CatalogueHttp.list(cluster, route, name.service().namespace(), filter, timeout);
  }

  private JsonObject post(String route, JsonObject arguments) {
    arguments
        .put("namespace", name.service().namespace().name())
        .put("service", service())
        .put("id", name.id());
    return CatalogueHttp.post(cluster, route, arguments, timeout);
  }

  private static List<String> fieldValues(List<JsonObject> objects, String field) {
    return objects.stream().map(object -> object.getString(field)).toList();
  }
}
