package io.mooring.client;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Deletes keys that reappear after their owner has released them.
 *
 * <p>A put that got no response may be stuck in a paused member, and be applied long after its
 * retry and the final delete. Its key would then block a lock, or advertise an instance, for as
 * long as the session lives. Such a key is therefore watched until the session ends, after which
 * the late put fails because its lease no longer exists.
 */
final class LatePutCleaner {

  /**
   * The limit on watched keys; each lost response adds one. Beyond the limit, the oldest key is
   * dropped, because its put is the least likely to arrive.
   */
  private static final int MAX_KEYS = 1024;

  private final MooringClient client;
  private final StepExecutor steps;
  private final Map<String, Watched> watched = new LinkedHashMap<>();

  LatePutCleaner(MooringClient client) {
    this.client = client;
    this.steps = new StepExecutor(client.transport());
  }

  /** Deletes the key whenever it appears attached to this session's lease. */
  void deleteIfRecreated(String key, Session session) {
    steps.run(() -> {
      stop(key);
      if (watched.size() == MAX_KEYS) {
        stop(watched.keySet().iterator().next());
      }
      watched.put(key, new Watched(key, session));
    });
  }

  /** Stops watching a key, because it has a new owner in this client. */
  void forget(String key) {
    steps.run(() -> stop(key));
  }

  private void stop(String key) {
    Watched entry = watched.remove(key);
    if (entry != null) {
      entry.keyWatch.close();
      entry.session.removeListener(entry);
    }
  }

  private final class Watched implements Consumer<Session.State> {
    final String key;
    final Session session;
    final StepExecutor.StepWatch keyWatch;

    Watched(String key, Session session) {
      this.key = key;
      this.session = session;
      this.keyWatch =
          steps.watch(client, Watch.key(key).withListing(), this::onUpdate, error -> end());
      session.addListener(this);
    }

    @Override
    public void accept(Session.State state) {
      if (state.isFinal()) {
        steps.run(this::end);
      }
    }

    private void onUpdate(WatchUpdate update) {
      for (WatchEvent event : update.events()) {
        if (event.type() == WatchEvent.Type.PUT && event.keyValue().lease() == session.leaseId()) {
          delete(event.keyValue());
        }
      }
    }

    private void delete(KeyValue version) {
      if (!equals(watched.get(key))) {
        return;
      }
      steps.then(
          client.executeFailIfUnresponsive(
              Txn.when(Compare.unchanged(version)).then(Delete.key(key))),
          done -> {},
          error -> {
            if (StepExecutor.isTransient(error)) {
              steps.retry(() -> delete(version));
            } else {
              StepExecutor.warn(
                  "cannot delete " + key + "; it will remain until its session ends", error);
            }
          });
    }

    private void end() {
      if (equals(watched.get(key))) {
        stop(key);
      }
    }
  }
}
