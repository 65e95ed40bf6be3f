package io.mooring.catalogue;

import io.mooring.eventloop.CoalescingTask;
import io.mooring.eventloop.Loop;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A consumer's position in the catalog's {@link ChangeHistory}. The cursor buffers no changes, so a
 * lagging consumer costs no memory.
 *
 * <p>The consumer, a {@link ChangeConsumer}, receives every change after its position, exactly once
 * and in order. If the cursor has no position yet, or the history no longer reaches back to it, the
 * consumer instead receives one {@link ChangeConsumer#reset reset} with the full state. Differences
 * found by a reload are delivered as ordinary changes, so a consumer can miss only a state that
 * came and went in the meantime.
 *
 * <p>The consumer decides when to {@link #deliver catch up}: on demand, or when it is {@linkplain
 * #onChange notified}. Confined to the consumer's thread.
 */
public final class CatalogueCursor {

  private static final long UNPOSITIONED = -1;

  /** A consumer that maintains state derived from the catalog. */
  public interface ChangeConsumer {

    /** Rebuilds all derived state from a view. Subsequent changes are those after that view. */
    void reset(CatalogueView view);

    /** Applies the next change. */
    void applyChange(Change change);

    /** Returns true to defer the remaining changes to a later delivery. */
    default boolean isFull() {
      return false;
    }
  }

  private final CatalogueReader catalogue;
  private final Function<CatalogueView, ChangeHistory> historyOf;

  /** The sequence number of the next change to deliver. */
  private long next = UNPOSITIONED;

  private volatile boolean paused;

  /** Creates an unpositioned cursor, whose first delivery is a reset. */
  public CatalogueCursor(CatalogueReader catalogue) {
    this(catalogue, CatalogueView::history);
  }

  private CatalogueCursor(
      CatalogueReader catalogue, Function<CatalogueView, ChangeHistory> historyOf) {
    this.catalogue = catalogue;
    this.historyOf = historyOf;
  }

  /** Returns a new unpositioned cursor that follows {@link Nodes} instead of instances. */
  public CatalogueCursor newNodeCursor() {
    return new CatalogueCursor(catalogue, view -> view.nodes().history());
  }

  // Catching up.

  /** Delivers the pending changes in the catalog's latest view, and returns that view. */
  public CatalogueView deliver(ChangeConsumer consumer) {
    CatalogueView view = catalogue.view();
    deliver(view, consumer);
    return view;
  }

  /**
   * Delivers the pending changes in a view. Does nothing if the view is not loaded or is behind the
   * cursor.
   */
  public void deliver(CatalogueView view, ChangeConsumer consumer) {
    if (!view.loaded()) {
      return;
    }
    ChangeHistory history = historyOf.apply(view);
    if (next < history.start()) {
      next = history.end();
      consumer.reset(view);
      return;
    }
    // The consumer may rewind or move the cursor while it applies a change.
    while (next >= history.start() && next < history.end() && !consumer.isFull()) {
      consumer.applyChange(history.get(next++));
    }
  }

  /** Returns whether all changes in a view have been delivered. */
  public boolean isCaughtUp(CatalogueView view) {
    return !view.loaded() || next >= historyOf.apply(view).end();
  }

  /** Moves to the end of a view without delivering anything. */
  public void skipTo(CatalogueView view) {
    next = view.loaded() ? historyOf.apply(view).end() : UNPOSITIONED;
  }

  /**
   * Moves to the first change after a revision.
   *
   * @return false, without moving, if the view may be missing changes after that revision
   */
  public boolean seekAfter(CatalogueView view, long revision) {
    if (revision < historyOf.apply(view).completeAfter()) {
      return false;
    }
    next = historyOf.apply(view).firstAfter(revision);
    return true;
  }

  /**
   * Returns the sequence number of the next change, or a negative number if the cursor is
   * unpositioned.
   */
  long position() {
    return next;
  }

  /** Moves forward to a {@link #position}. Does nothing if the cursor is already past it. */
  void advanceTo(long position) {
    next = Math.max(next, position);
  }

  /** Discards the position, so that the next delivery is a reset. */
  public void rewind() {
    next = UNPOSITIONED;
  }

  // Notifications.

  /**
   * Runs a task on an event loop after each new view, for the lifetime of the catalog. Views that
   * are published before the task starts are coalesced into one run.
   *
   * @param coalesceNs how long to delay each run in order to coalesce more views; 0 for no delay
   */
  public void onChange(Loop loop, long coalesceNs, Runnable task) {
    catalogue.addListener(new Notifier(loop, coalesceNs, null, task));
  }

  /**
   * Like {@link #onChange} with no delay, but runs the task only for relevant changes and for
   * resets.
   *
   * @param relevant evaluated on the catalog thread, so that other changes don't wake the event
   *     loop
   */
  public void onRelevantChange(Loop loop, Predicate<Change> relevant, Runnable task) {
    catalogue.addListener(new Notifier(loop, 0, relevant, task));
  }

  /** Suspends notifications, for a consumer that currently does not need changes. */
  public void pause() {
    paused = true;
  }

  /**
   * Resumes notifications. Missed ones are not replayed, so the consumer must read the view after
   * this call.
   */
  public void resume() {
    paused = false;
  }

  /** The catalog listener that schedules the consumer's task. Runs on the catalog thread. */
  private final class Notifier implements Runnable, ChangeConsumer {
    private final @Nullable Predicate<Change> relevant;
    private final CoalescingTask task;

    /** Tracks which changes have already been tested against {@link #relevant}. */
    private final CatalogueCursor examined = new CatalogueCursor(catalogue, historyOf);

    private boolean foundRelevant;

    Notifier(Loop loop, long coalesceNs, @Nullable Predicate<Change> relevant, Runnable task) {
      this.relevant = relevant;
      Executor delayedExecutor = run -> loop.execute(() -> loop.timer(coalesceNs, run));
      this.task = new CoalescingTask(coalesceNs == 0 ? loop::execute : delayedExecutor, task);
    }

    @Override
    public void run() {
      foundRelevant = relevant == null;
      examined.skipTo(examined.deliver(this));
      if (foundRelevant && !paused) {
        task.schedule();
      }
    }

    @Override
    public void reset(CatalogueView view) {
      foundRelevant = true;
    }

    @Override
    public void applyChange(Change change) {
      foundRelevant = relevant == null || relevant.test(change);
    }

    @Override
    public boolean isFull() {
      return foundRelevant;
    }
  }
}
