package io.mooring.dialect.consul.session;

import io.mooring.catalogue.store.KeyWatch;
import io.mooring.catalogue.store.Keys;
import io.mooring.dialect.DialectLoop;
import io.mooring.dialect.RegistryAccess;
import io.mooring.dialect.StoreAccess;
import io.mooring.dialect.consul.http.ConsulLimits;
import io.mooring.dialect.consul.kv.ConsulKeys;
import io.mooring.registry.leader.LeaderTask;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Releases the locks of sessions whose leases have expired. It is safe for two members to do this
 * concurrently.
 *
 * <p>A watch reports each invalidated session. Every tick also scans for invalidated sessions, to
 * find those that predate the watch and those whose sweep failed. Confined to its event loop.
 */
public final class SessionSweeper implements LeaderTask.Job, KeyWatch.Listener {

  private static final Logger LOG = LoggerFactory.getLogger(SessionSweeper.class);

  /**
   * Delay before sweeping. A request that destroys a session releases the session's locks itself,
   * usually within this time.
   */
  private static final long SWEEP_DELAY_NS = TimeUnit.MILLISECONDS.toNanos(100);

  private final DialectLoop loop;
  private final RegistryAccess registry;
  private final StoreAccess store;
  private final SessionStore sessions;

  /** The IDs of invalidated sessions that are waiting to be swept, oldest first. */
  private final Set<String> waiting = new LinkedHashSet<>();

  private final Set<String> sweeping = new HashSet<>();
  private @Nullable KeyWatch watch;
  private boolean running;

  public SessionSweeper(DialectLoop loop, RegistryAccess registry, SessionStore sessions) {
    this.loop = loop;
    this.registry = registry;
    this.store = registry.store();
    this.sessions = sessions;
  }

  @Override
  public void start() {
    running = true;
  }

  @Override
  public Future<?> tick() {
    Future<?> watching = watch == null ? openWatch() : Future.succeededFuture();
    return Future.join(watching, sessions.findInvalidated(store.root()).onSuccess(this::enqueue));
  }

  @Override
  public void stop() {
    running = false;
    closeWatch();
    waiting.clear();
  }

  private Future<?> openWatch() {
    return store
        .watch(store.root(), Keys.prefix(ConsulKeys.ALIVE), registry.revision() + 1, this)
        .onSuccess(opened -> {
          watch = opened;
          if (!running) {
            closeWatch();
          }
        });
  }

  private void closeWatch() {
    if (watch != null) {
      watch.close();
      watch = null;
    }
  }

  @Override
  public void onChanges(long revision, List<KeyWatch.Change> changes) {
    List<String> ids = new ArrayList<>();
    for (KeyWatch.Change change : changes) {
      if (change.deleted()) {
        ids.add(change.key().substring(ConsulKeys.ALIVE.length()));
      }
    }
    if (!ids.isEmpty()) {
      var _ = loop.timer(SWEEP_DELAY_NS, () -> enqueue(ids));
    }
  }

  @Override
  public void onCanceled() {
    loop.execute(this::closeWatch);
  }

  /** Queues sessions for sweeping. Any that do not fit are picked up by a later scan. */
  private void enqueue(Collection<String> ids) {
    for (String id : ids) {
      if (running && waiting.size() < ConsulLimits.SESSIONS && !sweeping.contains(id)) {
        waiting.add(id);
      }
    }
    sweepWaiting();
  }

  /**
   * Sweeps several sessions concurrently, so that their reads and writes share Raft round trips.
   */
  private void sweepWaiting() {
    List<String> next =
        waiting.stream().limit(SessionStore.LOCKS_PER_STEP - sweeping.size()).toList();
    next.forEach(waiting::remove);
    sweeping.addAll(next);
    next.forEach(this::sweep);
  }

  private void sweep(String id) {
    // A step holds the values of its locked keys in memory, so concurrent sweeps split one step's
    // quota.
    sessions
        .releaseLocksAndDelete(
            store.root(), id, () -> SessionStore.LOCKS_PER_STEP / sweeping.size())
        .onFailure(cause -> LOG.debug("failed to destroy a session; will retry", cause))
        .onComplete(done -> loop.execute(() -> onSwept(id)));
  }

  private void onSwept(String id) {
    sweeping.remove(id);
    sweepWaiting();
  }
}
