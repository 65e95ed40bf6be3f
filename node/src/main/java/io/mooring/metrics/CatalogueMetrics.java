package io.mooring.metrics;

import io.mooring.catalogue.Catalogue;
import java.util.function.IntSupplier;

/** The catalogue of services. No series has a service's name, of which there may be very many. */
public final class CatalogueMetrics {

  private static final String PREFIX = "mooring_catalogue_";

  private CatalogueMetrics() {}

  /**
   * Registers the metrics.
   *
   * @param streams the open streams of changes
   */
  public static void register(Registrar metrics, Catalogue catalogue, IntSupplier streams) {
    metrics.gauge(
        PREFIX + "services",
        "Services in the catalogue.",
        () -> catalogue.view().services().size());
    metrics.gauge(
        PREFIX + "instances", "Instances of any status.", () -> catalogue.view().instanceCount());
    metrics.gauge(
        PREFIX + "skipped_keys",
        "Keys under a followed prefix that do not decode.",
        () -> catalogue.view().skipped().size());
    metrics.gauge(
        PREFIX + "control_keys",
        "Drains and weights of operators.",
        () -> catalogue.view().controls().size());
    metrics.gauge(
        PREFIX + "bytes", "Estimate of the catalogue's heap.", () -> catalogue.view().bytes());
    metrics.gauge(PREFIX + "max_bytes", "Limit of the catalogue's heap.", catalogue::maxBytes);
    metrics.gauge(
        PREFIX + "incomplete",
        "1 while instances are left out for lack of memory.",
        () -> catalogue.view().incomplete() ? 1 : 0);
    metrics.gauge(PREFIX + "streams", "Open streams of changes.", streams::getAsInt);
    metrics.counter(
        PREFIX + "changes_total",
        "Instances that have arrived, changed or left.",
        () -> catalogue.view().history().end());
    metrics.counter(
        PREFIX + "reloads_total",
        "Full reads: at the start, and after a snapshot, a large delete or a full queue.",
        catalogue::reloads);
  }
}
