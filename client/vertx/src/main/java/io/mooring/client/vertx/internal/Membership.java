package io.mooring.client.vertx.internal;

import io.vertx.core.spi.cluster.NodeListener;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Tells Vert.x of joins and leaves. Its listener blocks while it takes over the verticles of a
 * node, which in turn register consumers, so it has a thread of its own. The list of nodes changes
 * on that thread too: during an event it is the same on all nodes, as Vert.x requires.
 */
public final class Membership {
  private final Loop events = new Loop("mooring-vertx-membership");
  private final ThreadLocal<Long> eventRevision = new ThreadLocal<>();
  private volatile List<String> nodes = List.of();
  private volatile @Nullable NodeListener listener;

  /** The ids of the nodes, oldest first. */
  public List<String> nodes() {
    return nodes;
  }

  public void listener(@Nullable NodeListener listener) {
    this.listener = listener;
  }

  /** The revision of the event that the calling thread handles; without one, the largest. */
  public long horizon() {
    Long revision = eventRevision.get();
    return revision == null ? Long.MAX_VALUE : revision;
  }

  /** Runs a task when the events so far have been handled. */
  public void afterEvents(Runnable task) {
    events.execute(task);
  }

  void added(String id, List<String> after, long revision) {
    publish(after, revision, told -> told.nodeAdded(id));
  }

  void left(String id, List<String> after, long revision) {
    publish(after, revision, told -> told.nodeLeft(id));
  }

  private void publish(List<String> after, long revision, Consumer<NodeListener> event) {
    events.execute(
        () -> {
          nodes = after;
          NodeListener told = listener;
          if (told == null) {
            return;
          }
          eventRevision.set(revision);
          try {
            event.accept(told);
          } finally {
            eventRevision.remove();
          }
        });
  }
}
