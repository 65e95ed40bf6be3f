package io.mooring.dialect.eureka;

import io.mooring.catalogue.Change;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.InstanceOverride;
import io.mooring.catalogue.Service;
import io.vertx.core.json.JsonObject;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Whether an application's documents include explicit weights.
 *
 * <p>Eureka has no weights, but Spring's weighted load balancer reads {@code metadata.weight},
 * which defaults to 1 there and to 100 in the catalog. Therefore, every instance gets an explicit
 * weight whenever the registered metadata would give that load balancer different ratios from the
 * catalog's (G1).
 *
 * <p>An application that only Eureka clients have modified keeps its metadata, so its traffic is
 * distributed as it was with a Eureka server.
 */
enum WeightMode {
  /** The metadata is returned as it was registered. */
  AS_REGISTERED,
  EXPLICIT;

  private static final String METADATA_KEY = "weight";

  static WeightMode of(List<Service> services) {
    return new WeightRatios(services).mode();
  }

  /**
   * Returns whether the changes may have altered the weights in the documents of all of an
   * application's instances.
   *
   * @param services the application's services after the changes
   */
  static boolean wasSwitchedBy(List<Change> newestFirst, List<Service> services) {
    WeightRatios ratios = new WeightRatios(services);
    WeightMode currentMode = ratios.mode();
    for (Change change : newestFirst) {
      ratios.add(change.after(), -1);
      ratios.add(change.before(), 1);
      if (ratios.mode() != currentMode || isReweighted(change)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns whether the change alters the instance's weight. The removal of a weight override
   * becomes visible only when the registered weight is stored again.
   */
  private static boolean isReweighted(Change change) {
    Instance before = change.before();
    Instance after = change.after();
    return before != null && after != null && before.weight() != after.weight();
  }

  /**
   * Counts instances by the ratio of their catalog weight to the weight that their metadata
   * implies.
   */
  private static final class WeightRatios {
    private final Map<Double, Integer> counts = new HashMap<>();

    /** The number of instances that come from other APIs or have a weight override. */
    private int foreignCount;

    WeightRatios(List<Service> services) {
      services.forEach(service -> service.allInstances().forEach(instance -> add(instance, 1)));
    }

    void add(@Nullable Instance instance, int count) {
      if (instance != null) {
        double ratio = (double) instance.weight() / weightInMetadata(instance);
        counts.merge(ratio, count, (old, added) -> old + added == 0 ? null : old + added);
        foreignCount += isForeign(instance) ? count : 0;
      }
    }

    WeightMode mode() {
      return counts.size() > 1 && foreignCount > 0 ? EXPLICIT : AS_REGISTERED;
    }

    private static boolean isForeign(Instance instance) {
      InstanceOverride override = instance.override();
      return !instance.origin().via().equals(EurekaFlags.NAME)
          || (override != null && override.weight() > 0);
    }

    /**
     * Returns the weight as Spring's load balancer reads it, which is 1 unless the metadata has a
     * positive integer.
     */
    private static int weightInMetadata(Instance instance) {
      try {
        return Math.max(1, Integer.parseInt(instance.metadata().getOrDefault(METADATA_KEY, "1")));
      } catch (NumberFormatException malformed) {
        return 1;
      }
    }
  }

  /** Adds the weight to the document's metadata if required, and returns the document. */
  JsonObject applyTo(JsonObject document, Instance instance) {
    if (this == EXPLICIT) {
      document.getJsonObject("metadata").put(METADATA_KEY, Integer.toString(instance.weight()));
    }
    return document;
  }
}
