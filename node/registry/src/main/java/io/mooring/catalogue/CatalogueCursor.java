package io.mooring.catalogue;

import io.mooring.eventloop.CoalescingTask;
import io.mooring.eventloop.Loop;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A follower's place in the catalogue's {@link History}. It holds no change, so a follower that
 * lags costs no memory.
 *
 * <p>A follower gets every change after its place, once and in order. Where that is not possible,
 * because it has no place yet or the history no longer reaches back to it, it gets one {@link
 * Follower#reset reset} with the whole state instead. Changes that a reload finds are changes like
 * others, so a follower misses at most a state that came and went meanwhile.
 *
 * <p>The follower decides when to {@link #deliver catch up}: when it is asked something, or when it
 * is {@linkplain #onChange woken}. Confined to the follower's thread.
 */
public final class CatalogueCursor {

  private static final long NO_PLACE = -1;

  /** Keeps something that is derived from the catalogue. */
  public interface Follower {

    /** Replaces all that it knows with a view. Later changes are those after that view. */
    void reset(CatalogueView view);

    /** Applies the next change. */
    void changed(Change change);

    /** Returns true to get the remaining changes in a later delivery. */
    default boolean isFull() {
      return false;
    }
  }

  private final CatalogueReader catalogue;
  private final Function<CatalogueView, History> historyOf;

  /** The number of the next change in the history. */
  private long next = NO_PLACE;

  private volatile boolean paused;

  /** Creates a cursor without a place, whose first delivery is a reset. */
  public CatalogueCursor(CatalogueReader catalogue) {
    this(catalogue, CatalogueView::history);
  }

  private CatalogueCursor(CatalogueReader catalogue, Function<CatalogueView, History> historyOf) {
    this.catalogue = catalogue;
    this.historyOf = historyOf;
  }

  /** Returns a new cursor without a place, which follows the {@link Nodes} and no instance. */
  public CatalogueCursor ofNodes() {
    return new CatalogueCursor(catalogue, view -> view.nodes().history());
  }

  // Catching up.

  /** Delivers what is new in the catalogue's newest view, and returns that view. */
  public CatalogueView deliver(Follower follower) {
    CatalogueView view = catalogue.view();
    deliver(view, follower);
    return view;
  }

  /** Delivers what is new in a view: nothing if it is not loaded, or older than the place. */
  public void deliver(CatalogueView view, Follower follower) {
    if (!view.loaded()) {
      return;
    }
    History history = historyOf.apply(view);
    if (next < history.start()) {
      next = history.end();
      follower.reset(view);
      return;
    }
    // The follower may rewind the cursor, or move it, while it applies a change.
    while (next >= history.start() && next < history.end() && !follower.isFull()) {
      follower.changed(history.get(next++));
    }
  }

  /** Returns whether a view has nothing left to deliver. */
  public boolean isAt(CatalogueView view) {
    return !view.loaded() || next >= historyOf.apply(view).end();
  }

  /** Moves to the end of a view without delivering anything. */
  public void skipTo(CatalogueView view) {
    next = view.loaded() ? historyOf.apply(view).end() : NO_PLACE;
  }

  /**
   * Moves to the first change after a revision.
   *
   * @return false, and does not move, if the view may lack a change after that revision
   */
  public boolean seekAfter(CatalogueView view, long revision) {
    if (revision < historyOf.apply(view).completeAfter()) {
      return false;
    }
    next = historyOf.apply(view).firstAfter(revision);
    return true;
  }

  /** Returns the number of its next change in the history; negative without a place. */
  long position() {
    return next;
  }

  /** Skips the changes before a {@link #position}, unless it is past them. */
  void advanceTo(long position) {
    next = Math.max(next, position);
  }

  /** Gives up its place, so that the next delivery is a reset. */
  public void rewind() {
    next = NO_PLACE;
  }

  // Waking up.

  /**
   * Runs a task on a loop after each new view, for as long as the catalogue lives. Views that
   * appear before the task has begun share one run.
   *
   * @param gatherNs delays each run, so that more views share it; 0 for none
   */
  public void onChange(Loop loop, long gatherNs, Runnable task) {
    catalogue.addListener(new WakeUp(loop, gatherNs, null, task));
  }

  /**
   * Like {@link #onChange}, without a delay, but only for some changes and for a reset.
   *
   * @param relevant runs on the catalogue's thread, so that other changes do not wake the loop
   */
  public void onRelevantChange(Loop loop, Predicate<Change> relevant, Runnable task) {
    catalogue.addListener(new WakeUp(loop, 0, relevant, task));
  }

  /** Stops the wake-ups, while the follower has no use for changes. */
  public void pause() {
    paused = true;
  }

  /** Resumes the wake-ups. None is made up for, so the follower reads the view after this call. */
  public void resume() {
    paused = false;
  }

  /** Listens on the catalogue's thread. */
  private final class WakeUp implements Runnable, Follower {
    private final @Nullable Predicate<Change> relevant;
    private final CoalescingTask task;

    /** The changes that {@link #relevant} has seen. */
    private final CatalogueCursor examined = new CatalogueCursor(catalogue, historyOf);

    private boolean foundRelevant;

    WakeUp(Loop loop, long gatherNs, @Nullable Predicate<Change> relevant, Runnable task) {
      this.relevant = relevant;
      Executor afterGathering = run -> loop.execute(() -> loop.timer(gatherNs, run));
      this.task = new CoalescingTask(gatherNs == 0 ? loop::execute : afterGathering, task);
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
    public void changed(Change change) {
      foundRelevant = relevant == null || relevant.test(change);
    }

    @Override
    public boolean isFull() {
      return foundRelevant;
    }
  }
}
