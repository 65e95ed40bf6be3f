package io.mooring.catalogue;

import io.mooring.eventloop.Loop;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Notifies only the watchers that a change affects. Each watcher subscribes to one <i>subject</i>,
 * such as a service, a node or a namespace. Each change is examined once, regardless of the number
 * of watchers.
 *
 * <p>Confined to one event loop, which is not woken while there are no subscriptions.
 */
public final class Subscriptions {

  /** Maps an instance or node change to the subjects that it affects. */
  @FunctionalInterface
  public interface Subjects {
    /**
     * Returns the affected subjects, which are compared with {@code equals}, or null if the change
     * may affect any subject.
     */
    @Nullable Collection<?> of(Change change);
  }

  private final CatalogueReader catalogue;
  private final Subjects subjects;
  private final CatalogueCursor instances;
  private final CatalogueCursor nodes;
  private final Map<Object, Set<Subscription>> bySubject = new HashMap<>();
  private long revision;

  /**
   * Creates the subscriptions of one event loop, which last for the lifetime of the catalog.
   *
   * @param coalesceNs changes within this interval are coalesced into one notification
   */
  public Subscriptions(CatalogueReader catalogue, Loop loop, long coalesceNs, Subjects subjects) {
    this.catalogue = catalogue;
    this.subjects = subjects;
    this.instances = new CatalogueCursor(catalogue);
    this.nodes = instances.newNodeCursor();
    instances.pause();
    instances.onChange(loop, coalesceNs, this::dispatch);
  }

  /** Runs a task whenever a subject changes after the current {@link #revision}. */
  public Subscription add(Object subject, Runnable task) {
    if (bySubject.isEmpty()) {
      instances.resume();
      CatalogueView view = catalogue.view();
      instances.skipTo(view);
      nodes.skipTo(view);
      revision = view.revision();
    }
    Subscription subscription = new Subscription(subject, task);
    bySubject.computeIfAbsent(subject, any -> new LinkedHashSet<>()).add(subscription);
    return subscription;
  }

  /**
   * Returns the revision up to which changes have been examined. Valid only while there is a
   * subscription.
   */
  public long revision() {
    return revision;
  }

  private void dispatch() {
    if (bySubject.isEmpty()) {
      return;
    }
    Dispatch dispatch = new Dispatch();
    CatalogueView view = instances.deliver(dispatch);
    nodes.deliver(view, dispatch);
    revision = view.revision();
    dispatch.affected.forEach(subscription -> subscription.unaffectedFrom = instances.position());
    dispatch.affected.forEach(Subscription::wake);
  }

  /** One watcher's subscription to a subject. */
  public final class Subscription {
    private final Object subject;
    private final Runnable task;
    private final CatalogueCursor cursor = new CatalogueCursor(catalogue);

    /** No examined change at or after this position affects the subscription. */
    private long unaffectedFrom = instances.position();

    private boolean closed;

    private Subscription(Object subject, Runnable task) {
      this.subject = subject;
      this.task = task;
    }

    /**
     * Returns the subscription's cursor, for a watcher that needs the changes themselves. The
     * cursor is initially unpositioned. Call this before each delivery: it skips the changes that
     * are known to affect only other subjects, so that the cursor does not fall out of the history
     * while its watcher is idle.
     */
    public CatalogueCursor cursor() {
      skipUnaffectedBefore(instances.position());
      return cursor;
    }

    private void skipUnaffectedBefore(long position) {
      if (cursor.position() >= unaffectedFrom) {
        cursor.advanceTo(position);
      }
    }

    private void wake() {
      if (!closed) {
        task.run();
      }
    }

    /** Stops the notifications. Idempotent. */
    public void close() {
      closed = true;
      Set<Subscription> others = bySubject.get(subject);
      if (others != null && others.remove(this) && others.isEmpty()) {
        bySubject.remove(subject);
      }
      if (bySubject.isEmpty()) {
        instances.pause();
      }
    }
  }

  /** Collects the subscriptions that are affected by the changes in one view. */
  private final class Dispatch implements CatalogueCursor.ChangeConsumer {
    final Set<Subscription> affected = new LinkedHashSet<>();

    /**
     * Ensures that each subject's subscriptions are visited once, even if the subject changed many
     * times.
     */
    private final Set<Object> seen = new HashSet<>();

    /** The position before this dispatch. */
    private final long start = instances.position();

    @Override
    public void reset(CatalogueView view) {
      bySubject.keySet().forEach(subject -> mark(subject, start));
    }

    @Override
    public void applyChange(Change change) {
      Collection<?> affectedSubjects = subjects.of(change);
      long position = change.service().containsNodes() ? start : instances.position() - 1;
      (affectedSubjects == null ? bySubject.keySet() : affectedSubjects)
          .forEach(affectedSubject -> mark(affectedSubject, position));
    }

    private void mark(Object subject, long position) {
      if (!seen.add(subject)) {
        return;
      }
      for (Subscription subscription : bySubject.getOrDefault(subject, Set.of())) {
        affected.add(subscription);
        subscription.skipUnaffectedBefore(position);
      }
    }
  }
}
