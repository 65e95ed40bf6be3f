package io.mooring.apply.largedelete;

import io.mooring.api.internalpb.Command;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.WriteBatch;
import io.mooring.base.MemoryAccount;
import io.mooring.eventloop.FatalHandler;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.Reply;
import io.mooring.machine.Machine;
import io.mooring.machine.Outcome;
import io.mooring.machine.mvcc.DeleteTarget;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.machine.mvcc.RangeTombstoneEngine;
import io.mooring.raft.core.Entry;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The apply thread's side of large deletes. It detects them, switches the {@link Writer} to a
 * preview while a {@link LargeDelete} runs, and queues whatever must wait for that to finish.
 * Confined to the apply thread.
 */
public final class LargeDeleteDriver {

  /**
   * Once a preview has this many range tombstones or large deletes, the next large delete waits for
   * the preview to finish. Otherwise a stream of them would leave the real state machine ever
   * further behind.
   */
  public static final int MAX_DELETES_PER_PREVIEW = 16;

  /**
   * Defines which deletes are large, and where they run.
   *
   * @param loop a dedicated loop whose tasks may block
   * @param minKeys the minimum number of keys in a large delete; at least 1
   * @param previewMemory the heap for writes that are applied during a large delete; additional
   *     writes wait
   */
  public record Config(Loop loop, int minKeys, MemoryAccount previewMemory) {}

  /** The owner of the state machine, the engine and the open batch. Called on the apply thread. */
  public interface Writer {

    /** Runs a step on the apply loop. An exception stops the member. */
    void runGuarded(Runnable step);

    /** Makes {@code batch} the open batch, and applies its first command. */
    Outcome execute(WriteBatch batch, Entry entry, Command command, @Nullable Reply<Outcome> reply);

    /** Responds to the command's caller, if there is one, once the open batch is committed. */
    void respond(Command command, Outcome outcome, @Nullable Reply<Outcome> reply);

    /**
     * Commits and publishes the open batch.
     *
     * @param unlisted the keys whose events watchers must read from the engine, or null
     */
    void commit(@Nullable KeyRange unlisted);

    /** Switches to a preview. */
    void onPreviewStarted(Machine preview, MvccEngine engine);

    /**
     * Called when the real engine has committed a large delete, before it commits any later entry.
     */
    void onDeleted(Outcome outcome, @Nullable Reply<Outcome> reply, MvccEngine engine, long tookNs);

    /** Switches back to the real state machine, which has caught up. */
    void onPreviewEnded(Machine real, MvccEngine engine);
  }

  private final Config config;
  private final Loop loop;
  private final Writer writer;
  private final FatalHandler fatal;

  /**
   * Entries and other steps that are waiting for {@link #running} to finish, in arrival order. The
   * Raft core limits the entries.
   */
  private final List<Runnable> deferred = new ArrayList<>();

  /**
   * Reads that are waiting for the real engine. Unlike {@link #deferred}, they do not block later
   * entries.
   */
  private final List<Runnable> deferredReads = new ArrayList<>();

  private @Nullable LargeDelete running;

  /**
   * Creates an idle driver.
   *
   * @param loop the apply loop
   */
  public LargeDeleteDriver(Config config, Loop loop, Writer writer, FatalHandler fatal) {
    this.config = config;
    this.loop = loop;
    this.writer = writer;
    this.fatal = fatal;
  }

  /**
   * Returns the loop that builds the revisions of large deletes. The heap has room for only one
   * such revision, so other background work that needs one runs there too. Any thread.
   */
  public Loop deleteLoop() {
    return config.loop();
  }

  /** Whether the writer is using a preview. */
  public boolean isRunning() {
    return running != null;
  }

  /** Whether another entry may be applied now. If not, pass it to {@link #defer}. */
  public boolean acceptsEntries() {
    return running == null || (deferred.isEmpty() && running.acceptsEntries());
  }

  /** Whether the next entry may be a large delete. */
  public boolean acceptsLargeDelete() {
    return running == null || running.acceptsLargeDelete();
  }

  /**
   * Returns the targets that make a command a large delete, or an empty list for any other command.
   */
  public List<DeleteTarget> targetsOf(Command command, Machine machine, WriteBatch open) {
    return machine.largeDeletes(command, open, config.minKeys());
  }

  /** Reports that the writer has applied an entry that is not a large delete. */
  public void onApplied(Entry entry) {
    if (running != null) {
      running.add(entry);
    }
  }

  /**
   * Applies a large delete to the preview in a separate batch, and passes it on to the real state
   * machine. Starts a preview if none is running.
   *
   * @param machine the writer's state machine
   * @param engine the writer's engine, which must have no open batch
   */
  public void apply(
      Entry entry,
      Command command,
      @Nullable Reply<Outcome> reply,
      List<DeleteTarget> targets,
      Machine machine,
      MvccEngine engine) {
    LargeDelete alreadyRunning = running;
    LargeDelete delete = alreadyRunning == null ? beginPreview(machine, engine) : alreadyRunning;
    RangeTombstoneEngine.Batch tombstoneBatch = delete.preview().begin(targets);
    Outcome outcome = writer.execute(tombstoneBatch, entry, command, reply);
    KeyRange unlisted = tombstoneBatch.changedRange();
    // Only the real state machine finds out which keys a range contained. A lease revocation or
    // expiry doesn't report its keys, so the preview can respond to it.
    boolean respondsNow = unlisted == null || targets.get(0).isLease();
    writer.respond(command, outcome, respondsNow ? reply : null);
    writer.commit(unlisted);
    if (unlisted == null) {
      delete.add(entry); // the command was rejected, or its transaction took the other branch
    } else {
      delete.addLargeDelete(entry, respondsNow ? null : reply);
    }
    if (alreadyRunning == null) {
      delete.start();
    }
  }

  /** Defers a step until the running delete has finished. Later entries wait behind it. */
  public void defer(Runnable step) {
    deferred.add(step);
  }

  /**
   * Defers a read until the running delete has finished. It runs before the steps passed to {@link
   * #defer}.
   */
  public void deferRead(Runnable read) {
    deferredReads.add(read);
  }

  private LargeDelete beginPreview(Machine machine, MvccEngine engine) {
    RangeTombstoneEngine preview = new RangeTombstoneEngine(engine);
    LargeDelete delete =
        new LargeDelete(
            config,
            step -> loop.execute(() -> writer.runGuarded(step)),
            fatal,
            machine,
            preview,
            new Results());
    running = delete;
    writer.onPreviewStarted(machine.preview(preview), preview);
    return delete;
  }

  private final class Results implements LargeDelete.Listener {

    @Override
    public void onDeleted(
        Outcome outcome, @Nullable Reply<Outcome> reply, MvccEngine engine, long tookNs) {
      writer.onDeleted(outcome, reply, engine, tookNs);
    }

    @Override
    public void onCaughtUp(Machine real, MvccEngine engine) {
      running = null;
      config.previewMemory().resize(0);
      writer.onPreviewEnded(real, engine);
      deferredReads.forEach(Runnable::run);
      deferredReads.clear();
      // Copy the list, because a step may start the next large delete and be deferred again.
      List<Runnable> steps = List.copyOf(deferred);
      deferred.clear();
      steps.forEach(writer::runGuarded);
    }
  }
}
