package io.mooring.catalogue;

import java.util.ArrayList;
import java.util.List;

/** A catalogue without a store or a thread, for the tests of its followers. */
public final class CatalogueFixture implements CatalogueReader {

  private final Keys keys = new Keys(Nodes.UP, Nodes.DOWN);
  private final List<Runnable> listeners = new ArrayList<>();
  private CatalogueView view = keys.view();

  /** Writes a key, and publishes the view. JSON may have single quotes. */
  public void put(String key, String value) {
    publish(keys.put(key, value));
  }

  /** Deletes a key, and publishes the view. */
  public void delete(String key) {
    publish(keys.delete(key));
  }

  private void publish(Keys changed) {
    view = changed.view();
    listeners.forEach(Runnable::run);
  }

  @Override
  public CatalogueView view() {
    return view;
  }

  @Override
  public long unixMs() {
    return 0;
  }

  @Override
  public void addListener(Runnable listener) {
    listeners.add(listener);
  }
}
