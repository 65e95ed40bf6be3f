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
 * The apply thread's side of large deletes. It recognizes them, lets the writer continue with a
 * preview while a {@link LargeDelete} runs, and keeps what must wait for the end of that. Confined
 * to the apply thread.
 */
public final class LargeDeleteDriver {

  /**
   * Range tombstones, and large deletes, after which the next large delete waits for the end of the
   * preview. Otherwise a stream of them would leave the real machine further and further behind.
   */
  public static final int MAX_DELETES = 16;

  /**
   * Which deletes are large, and where they run.
   *
   * @param loop a loop whose tasks may block, and that does nothing else
   * @param minKeys number of keys from which a delete is large, 1 or more
   * @param previewMemory heap for writes applied while such a delete runs; further ones wait
   */
  public record Config(Loop loop, int minKeys, MemoryAccount previewMemory) {}

  /** The owner of machine, engine and batch. Called on the apply thread. */
  public interface Writer {

    /** Runs a step as a task of the apply loop; an exception in it stops the member. */
    void runGuarded(Runnable step);

    /** Applies a command as the first of a batch, which is open from now on. */
    Outcome execute(WriteBatch batch, Entry entry, Command command, @Nullable Reply<Outcome> reply);

    /** Answers the caller of a command, if there is one, when the open batch is committed. */
    void answer(Command command, Outcome outcome, @Nullable Reply<Outcome> reply);

    /**
     * Commits the open batch, and publishes it.
     *
     * @param unlisted keys whose events watchers must read from the engine, or null
     */
    void commit(@Nullable KeyRange unlisted);

    /** Continues with a preview. */
    void previewBegan(Machine preview, MvccEngine engine);

    /** The real engine has committed a large delete, and no later entry yet. */
    void deleted(Outcome outcome, @Nullable Reply<Outcome> reply, MvccEngine engine, long tookNs);

    /** Continues with the real machine, which has caught up. */
    void previewEnded(Machine real, MvccEngine engine);
  }

  private final Config config;
  private final Loop loop;
  private final Writer writer;
  private final FatalHandler fatal;

  /**
   * Entries and other steps that wait for the end of {@link #running}, in the order of their
   * arrival. The raft core limits the entries.
   */
  private final List<Runnable> held = new ArrayList<>();

  /** Reads that wait for the real engine; later entries do not wait for them. */
  private final List<Runnable> reads = new ArrayList<>();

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

  /** Whether the writer works on a preview. */
  public boolean isRunning() {
    return running != null;
  }

  /** Whether another entry may be applied now; otherwise it is for {@link #hold}. */
  public boolean acceptsEntries() {
    return running == null || (held.isEmpty() && running.acceptsEntries());
  }

  /** Whether that entry may be a large delete. */
  public boolean acceptsLarge() {
    return running == null || running.acceptsLarge();
  }

  /** Returns what makes a command a large delete; nothing for all other commands. */
  public List<DeleteTarget> targetsOf(Command command, Machine machine, WriteBatch open) {
    return machine.largeDeletes(command, open, config.minKeys());
  }

  /** Reports an entry without targets, which the writer has applied. */
  public void applied(Entry entry) {
    if (running != null) {
      running.add(entry);
    }
  }

  /**
   * Applies a large delete to the preview, as a batch of its own, and passes it on to the real
   * machine. The first one begins the preview.
   *
   * @param machine the writer's machine
   * @param engine the writer's engine, which has no open batch
   */
  public void apply(
      Entry entry,
      Command command,
      @Nullable Reply<Outcome> reply,
      List<DeleteTarget> targets,
      Machine machine,
      MvccEngine engine) {
    LargeDelete before = running;
    LargeDelete delete = before == null ? beginPreview(machine, engine) : before;
    RangeTombstoneEngine.Batch hiding = delete.preview().begin(targets);
    Outcome outcome = writer.execute(hiding, entry, command, reply);
    KeyRange unlisted = hiding.hiddenChanges();
    // Only the real machine finds out which keys a range had. The end of a lease does not tell.
    boolean answersNow = unlisted == null || targets.get(0).isLease();
    writer.answer(command, outcome, answersNow ? reply : null);
    writer.commit(unlisted);
    if (unlisted == null) {
      delete.add(entry); // it was refused, or has taken another branch
    } else {
      delete.addLarge(entry, answersNow ? null : reply);
    }
    if (before == null) {
      delete.start();
    }
  }

  /** Runs a step when the running delete has ended. Later entries wait for it. */
  public void hold(Runnable step) {
    held.add(step);
  }

  /** Runs a read when the running delete has ended, before the steps of {@link #hold}. */
  public void holdRead(Runnable read) {
    reads.add(read);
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
    writer.previewBegan(machine.preview(preview), preview);
    return delete;
  }

  private final class Results implements LargeDelete.Listener {

    @Override
    public void deleted(
        Outcome outcome, @Nullable Reply<Outcome> reply, MvccEngine engine, long tookNs) {
      writer.deleted(outcome, reply, engine, tookNs);
    }

    @Override
    public void caughtUp(Machine real, MvccEngine engine) {
      running = null;
      config.previewMemory().resize(0);
      writer.previewEnded(real, engine);
      reads.forEach(Runnable::run);
      reads.clear();
      // A step may begin the next large delete, and then hold itself again.
      List<Runnable> steps = List.copyOf(held);
      held.clear();
      steps.forEach(writer::runGuarded);
    }
  }
}
