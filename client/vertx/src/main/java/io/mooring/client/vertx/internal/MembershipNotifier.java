package io.mooring.client.vertx.internal;

import io.vertx.core.spi.cluster.NodeListener;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Notifies Vert.x when nodes join and leave. Vert.x's listener runs on a dedicated thread, because
 * it blocks while taking over a node's verticles, which in turn register consumers. The node list
 * is also updated on that thread, so all nodes see the same list during an event, as Vert.x
 * requires.
 */
public final class MembershipNotifier {
  private final SerialExecutor events = new SerialExecutor("mooring-vertx-membership");
  private final ThreadLocal<Long> eventRevision = new ThreadLocal<>();
  private volatile List<String> nodes = List.of();
  private volatile @Nullable NodeListener listener;

  /** Returns the node IDs, oldest first. */
  public List<String> nodes() {
    return nodes;
  }

  public void setListener(@Nullable NodeListener listener) {
    this.listener = listener;
  }

  /**
   * Returns the revision of the event that the calling thread is handling, or {@link
   * Long#MAX_VALUE} if there is none.
   */
  public long currentEventRevision() {
    Long revision = eventRevision.get();
    return revision == null ? Long.MAX_VALUE : revision;
  }

  /** Runs a task once all earlier events have been handled. */
  public void runAfterEvents(Runnable task) {
    events.execute(task);
  }

  void onNodeAdded(String id, List<String> nodesAfterEvent, long revision) {
    publish(nodesAfterEvent, revision, nodeListener -> nodeListener.nodeAdded(id));
  }

  void onNodeLeft(String id, List<String> nodesAfterEvent, long revision) {
    publish(nodesAfterEvent, revision, nodeListener -> nodeListener.nodeLeft(id));
  }

  private void publish(List<String> nodesAfterEvent, long revision, Consumer<NodeListener> event) {
    events.execute(() -> {
      nodes = nodesAfterEvent;
      NodeListener nodeListener = listener;
      if (nodeListener == null) {
        return;
      }
      eventRevision.set(revision);
      try {
        event.accept(nodeListener);
      } finally {
        eventRevision.remove();
      }
    });
  }
}
