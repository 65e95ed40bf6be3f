package io.mooring.dialect.eureka;

import io.mooring.catalogue.Change;
import io.mooring.catalogue.Control;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.Service;
import io.vertx.core.json.JsonObject;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Whether the documents of an application state their weights.
 *
 * <p>Eureka has no weights, but Spring's weighted balancer reads {@code metadata.weight}, and takes
 * 1 where that is absent. The catalogue takes 100. So whenever the metadata would give that
 * balancer other ratios than the catalogue has, all instances state their weights (G1).
 *
 * <p>An application that only Eureka's clients have touched keeps its metadata, so that its traffic
 * is shared as it was with an Eureka server.
 */
enum Weights {
  /** The metadata are returned as they were registered. */
  AS_REGISTERED,
  STATED;

  private static final String METADATA_KEY = "weight";

  static Weights of(List<Service> services) {
    return new Scales(services).weights();
  }

  /**
   * Returns whether some changes have altered the documents of all instances of an application.
   *
   * @param services as they are after the changes
   */
  static boolean wereSwitchedBy(List<Change> newestFirst, List<Service> services) {
    Scales scales = new Scales(services);
    Weights now = scales.weights();
    for (Change change : newestFirst) {
      scales.add(change.after(), -1);
      scales.add(change.before(), 1);
      if (scales.weights() != now || isReweighted(change)) {
        return true;
      }
    }
    return false;
  }

  /** The end of an operator's weight shows only when the registered one is stored again. */
  private static boolean isReweighted(Change change) {
    Instance before = change.before();
    Instance after = change.after();
    return before != null && after != null && before.weight() != after.weight();
  }

  /** Counts instances by the factor between their weight and that which their metadata suggest. */
  private static final class Scales {
    private final Map<Double, Integer> counts = new HashMap<>();

    /** Instances of other protocols, and those that an operator has weighted. */
    private int foreignCount;

    Scales(List<Service> services) {
      services.forEach(service -> service.allInstances().forEach(instance -> add(instance, 1)));
    }

    void add(@Nullable Instance instance, int count) {
      if (instance != null) {
        double scale = (double) instance.weight() / weightInMetadata(instance);
        counts.merge(scale, count, (old, added) -> old + added == 0 ? null : old + added);
        foreignCount += isForeign(instance) ? count : 0;
      }
    }

    Weights weights() {
      return counts.size() > 1 && foreignCount > 0 ? STATED : AS_REGISTERED;
    }

    private static boolean isForeign(Instance instance) {
      Control control = instance.control();
      return !instance.origin().via().equals(EurekaFlags.NAME)
          || (control != null && control.weight() > 0);
    }

    /** Spring's balancer also takes 1 for what is no positive number. */
    private static int weightInMetadata(Instance instance) {
      try {
        return Math.max(1, Integer.parseInt(instance.metadata().getOrDefault(METADATA_KEY, "1")));
      } catch (NumberFormatException malformed) {
        return 1;
      }
    }
  }

  /** Completes the document of an instance, and returns it. */
  JsonObject applyTo(JsonObject document, Instance instance) {
    if (this == STATED) {
      document.getJsonObject("metadata").put(METADATA_KEY, Integer.toString(instance.weight()));
    }
    return document;
  }
}
