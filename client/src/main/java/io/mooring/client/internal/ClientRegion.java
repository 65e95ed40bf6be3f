package io.mooring.client.internal;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The region in which a client runs. Unless the application sets it, the first configured endpoint
 * that reports a region decides. It never changes after that, because a failover does not move the
 * application.
 *
 * <p>A response reports the region before its message is delivered, so the region is known in time
 * for the first instance list and the first registration. A running client learns it later only if
 * the servers are restarted with {@code --region}. Thread-safe.
 */
public final class ClientRegion {

  private static final System.Logger LOG = System.getLogger(ClientRegion.class.getName());

  private final Set<Runnable> listeners = ConcurrentHashMap.newKeySet();
  private volatile String name;

  /** Confined to the event loop. */
  private boolean warnsAboutOtherRegions;

  ClientRegion(ClientSettings settings) {
    name = settings.region;
    warnsAboutOtherRegions = name.isEmpty() && !settings.failFast;
  }

  /** Returns the region, or an empty string while there is none. */
  public String name() {
    return name;
  }

  /** Adds a listener that runs on the event loop when the client learns its region. */
  public void addListener(Runnable listener) {
    listeners.add(listener);
  }

  public void removeListener(Runnable listener) {
    listeners.remove(listener);
  }

  /** Records the region of a configured endpoint. Called on the event loop. */
  void onReported(Endpoint endpoint, String reported) {
    if (name.isEmpty()) {
      name = reported;
      LOG.log(System.Logger.Level.DEBUG, () -> "using region " + reported + " of " + endpoint);
      listeners.forEach(Runnable::run);
    } else if (warnsAboutOtherRegions && !name.equals(reported)) {
      warnsAboutOtherRegions = false;
      LOG.log(
          System.Logger.Level.WARNING,
          ("%s is in region %s, but the client stays in region %s, which it reached first. With"
                  + " endpoints in several regions, set ClientBuilder.region or mooring.region")
              .formatted(endpoint, reported, name));
    }
  }
}
