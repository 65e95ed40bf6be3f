package io.mooring.cli.registry;

import io.mooring.api.registry.OverrideValue;
import io.mooring.base.StartupException;
import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.Service;
import io.mooring.client.BlockingClient;
import io.mooring.client.Compare;
import io.mooring.client.Delete;
import io.mooring.client.Get;
import io.mooring.client.KeyValue;
import io.mooring.client.Put;
import io.mooring.client.Txn;
import io.mooring.config.catalogue.Source;
import io.mooring.member.bootstrap.RemoteCluster;
import io.mooring.registry.api.CatalogueJson;
import io.vertx.core.json.JsonObject;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Changes an instance's override by reading and writing keys over gRPC, which accepts client
 * certificates as credentials. It reads only the default prefixes, and cannot clear a drain that is
 * stored in the instance's own key.
 *
 * @param user the user that the certificate identifies
 * @param now the time to record in a drain
 */
record KvOverrideClient(RemoteCluster cluster, InstanceName name, String user, Instant now)
    implements OverrideClient {

  /**
   * The limit on compare-and-swap attempts. An attempt fails only if another writer has succeeded.
   */
  private static final int MAX_ATTEMPTS = 20;

  @Override
  public @Nullable String status() {
    List<Instance> found = instancesIn(readService());
    return found.isEmpty() ? null : found.get(0).status().name();
  }

  @Override
  public boolean hasOrphanedDrain() {
    return hasDrain();
  }

  @Override
  public List<String> instanceIds() {
    List<String> ids = new ArrayList<>();
    Service service = readService().service(name.service());
    if (service != null) {
      service.allInstances().forEach(instance -> ids.add(instance.id()));
    }
    return ids;
  }

  @Override
  public List<String> serviceNames() {
    List<String> names = new ArrayList<>();
    read(null).servicesOf(name.service().namespace()).forEach(it -> names.add(it.name()));
    return names;
  }

  @Override
  public JsonObject drain(String reason, String by) {
    String time = now.truncatedTo(ChronoUnit.SECONDS).toString();
    edit(old -> OverrideValue.withDrain(old, user, reason, time));
    return responseWithEffect();
  }

  @Override
  public JsonObject undrain() {
    if (!hasDrain() && "DRAINED".equals(status())) {
      throw new StartupException(
          "undrain: the instance was not drained by an operator. Clearing a Eureka status"
              + " override or Consul maintenance mode requires --user, and only the application"
              + " can clear its own drain");
    }
    edit(OverrideValue::withoutDrain);
    CatalogueView view = readService();
    return CatalogueJson.overrideResponse(view, name, instancesIn(view).isEmpty());
  }

  @Override
  public JsonObject setWeight(int weight) {
    edit(old -> OverrideValue.withWeight(old, weight));
    return responseWithEffect();
  }

  private JsonObject responseWithEffect() {
    CatalogueView view = readService();
    List<Instance> instances = instancesIn(view);
    JsonObject response = CatalogueJson.overrideResponse(view, name, instances.isEmpty());
    return CatalogueJson.withEffect(response, instances);
  }

  /**
   * Updates the override key with compare-and-swap, so that concurrent writes are not lost.
   *
   * @param edit maps the old value to the new one; an empty string means that the key is absent
   */
  private void edit(UnaryOperator<String> edit) {
    String key = name.overrideKey();
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      Optional<KeyValue> stored = readOverride();
      String old = textOf(stored);
      String newValue = edit.apply(old);
      Txn write =
          Txn.when(stored.map(Compare::unchanged).orElse(Compare.absent(key)))
              .then(newValue.isEmpty() ? Delete.key(key) : Put.of(key, newValue));
      if (newValue.equals(old) || store().execute(write).succeeded()) {
        return;
      }
    }
    throw new StartupException("the override is being modified concurrently; try again");
  }

  private boolean hasDrain() {
    return OverrideValue.parseOrNone(textOf(readOverride())).drain();
  }

  private Optional<KeyValue> readOverride() {
    return store().execute(Get.key(name.overrideKey())).keyValues().stream().findFirst();
  }

  private static String textOf(Optional<KeyValue> stored) {
    return stored.map(found -> found.value().toString()).orElse("");
  }

  private List<Instance> instancesIn(CatalogueView view) {
    Service service = view.service(name.service());
    return service == null ? List.of() : service.withId(name.id());
  }

  private CatalogueView readService() {
    return read(name.service().name());
  }

  private CatalogueView read(@Nullable String service) {
    return RemoteCatalogue.read(
            cluster,
            Source.DEFAULTS,
            name.service().namespace(),
            service,
            RemoteCatalogue.Consistency.LINEARIZABLE)
        .view();
  }

  private BlockingClient store() {
    return cluster.client().blocking();
  }
}
