package io.mooring.dialect.eureka;

import io.mooring.catalogue.Change;
import io.mooring.catalogue.Control;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.Service;
import io.vertx.core.json.JsonObject;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Whether the documents of an application state their weights.
 *
 * <p>Eureka has no weights, but Spring's weighted balancer reads {@code metadata.weight}, and takes
 * 1 where that is absent. If an operator lowered one instance from the default of 100 to 10, it
 * would get ten times the traffic of the others. So while an operator has weighted one instance,
 * all instances of its application state their weights (G1).
 */
enum Weights {
  /** The metadata are returned as they were registered. */
  AS_REGISTERED,
  STATED;

  static Weights of(List<Service> services) {
    for (Service service : services) {
      if (service.hasDefaultWeights()) {
        continue;
      }
      for (Instance instance : service.allInstances()) {
        if (isWeightedByOperator(instance)) {
          return STATED;
        }
      }
    }
    return AS_REGISTERED;
  }

  /** Returns whether a change may have altered the documents of all instances of an application. */
  static boolean mayBeSwitchedBy(Change change) {
    Instance before = change.before();
    Instance after = change.after();
    // The end of a control key shows only when the registered weight is stored again.
    boolean reweighted = before != null && after != null && before.weight() != after.weight();
    return reweighted || isWeightedByOperator(before) != isWeightedByOperator(after);
  }

  private static boolean isWeightedByOperator(@Nullable Instance instance) {
    Control control = instance == null ? null : instance.control();
    return control != null && control.weight() > 0 && control.weight() != Instance.DEFAULT_WEIGHT;
  }

  /** Completes the document of an instance, and returns it. */
  JsonObject applyTo(JsonObject document, Instance instance) {
    if (this == STATED) {
      document.getJsonObject("metadata").put("weight", Integer.toString(instance.weight()));
    }
    return document;
  }
}
