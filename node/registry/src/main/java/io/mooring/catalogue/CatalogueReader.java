package io.mooring.catalogue;

/** What a protocol such as DNS needs of the catalogue. Any thread; nothing blocks. */
public interface CatalogueReader {

  /** Returns the newest state. */
  CatalogueView view();

  /**
   * Adds a listener that runs after each new {@link #view}. It runs on the catalogue's thread, and
   * must return at once.
   */
  void addListener(Runnable listener);
}
