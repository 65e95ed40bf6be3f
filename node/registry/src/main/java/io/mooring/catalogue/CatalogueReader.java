package io.mooring.catalogue;

/** Read-only access to the catalog, for consumers such as DNS. Thread-safe and non-blocking. */
public interface CatalogueReader {

  /** Returns the latest view. */
  CatalogueView view();

  /** Returns the current time on the clock that timestamps changes. */
  long unixMs();

  /**
   * Adds a listener that runs after each new {@link #view} is published. It runs on the catalog
   * thread and must return immediately.
   */
  void addListener(Runnable listener);
}
