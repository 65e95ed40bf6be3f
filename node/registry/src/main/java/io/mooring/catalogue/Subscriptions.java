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
 * Wakes the watchers that a change concerns, and no others. Each watcher subscribes to one
 * <i>subject</i>, such as a service, a node or a namespace. A change is examined once, however many
 * watchers there are.
 *
 * <p>Confined to one loop, which it does not wake while it has no subscription.
 */
public final class Subscriptions {

  /** Names what a change of an instance or of a node concerns. */
  @FunctionalInterface
  public interface Subjects {
    /** Returns values that are compared with {@code equals}; null if it may concern anything. */
    @Nullable Collection<?> of(Change change);
  }

  private final CatalogueReader catalogue;
  private final Subjects subjects;
  private final CatalogueCursor instances;
  private final CatalogueCursor nodes;
  private final Map<Object, Set<Subscription>> bySubject = new HashMap<>();
  private long revision;

  /**
   * Creates those of a loop, for as long as the catalogue lives.
   *
   * @param gatherNs changes that follow each other faster share a wake-up
   */
  public Subscriptions(CatalogueReader catalogue, Loop loop, long gatherNs, Subjects subjects) {
    this.catalogue = catalogue;
    this.subjects = subjects;
    this.instances = new CatalogueCursor(catalogue);
    this.nodes = instances.ofNodes();
    instances.pause();
    instances.onChange(loop, gatherNs, this::dispatch);
  }

  /**
   * Runs a task after each change of a subject that is later than the present {@link #revision}.
   */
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

  /** Returns the revision up to which the changes are examined, while there is a subscription. */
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
    dispatch.due.forEach(subscription -> subscription.unconcernedFrom = instances.position());
    dispatch.due.forEach(Subscription::wake);
  }

  /** The watch of one subject. */
  public final class Subscription {
    private final Object subject;
    private final Runnable task;
    private final CatalogueCursor cursor = new CatalogueCursor(catalogue);

    /** No examined change from this position on concerns it. */
    private long unconcernedFrom = instances.position();

    private boolean closed;

    private Subscription(Object subject, Runnable task) {
      this.subject = subject;
      this.task = task;
    }

    /**
     * Returns its cursor, for a watcher that needs the changes themselves. That has no place at
     * first. It skips what is known to concern only others, so it does not fall out of the history
     * while its watcher sleeps; call this before each delivery.
     */
    public CatalogueCursor cursor() {
      skipUnconcernedBefore(instances.position());
      return cursor;
    }

    private void skipUnconcernedBefore(long position) {
      if (cursor.position() >= unconcernedFrom) {
        cursor.advanceTo(position);
      }
    }

    private void wake() {
      if (!closed) {
        task.run();
      }
    }

    /** Ends the wake-ups. Further calls have no effect. */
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

  /** Finds the subscriptions that the changes of one view concern. */
  private final class Dispatch implements CatalogueCursor.Follower {
    final Set<Subscription> due = new LinkedHashSet<>();

    /** Those of a subject that changes often are visited once. */
    private final Set<Object> seen = new HashSet<>();

    /** The position before this dispatch. */
    private final long start = instances.position();

    @Override
    public void reset(CatalogueView view) {
      bySubject.keySet().forEach(subject -> mark(subject, start));
    }

    @Override
    public void changed(Change change) {
      Collection<?> concerned = subjects.of(change);
      long position = change.service().ofNodes() ? start : instances.position() - 1;
      (concerned == null ? bySubject.keySet() : concerned).forEach(one -> mark(one, position));
    }

    private void mark(Object subject, long position) {
      if (!seen.add(subject)) {
        return;
      }
      for (Subscription subscription : bySubject.getOrDefault(subject, Set.of())) {
        due.add(subscription);
        subscription.skipUnconcernedBefore(position);
      }
    }
  }
}
