package io.mooring.apply;

import io.mooring.api.internalpb.Command;
import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.apply.largedelete.LargeDeleteDriver;
import io.mooring.base.Limits;
import io.mooring.base.MemoryAccount;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.Reply;
import io.mooring.machine.Commands;
import io.mooring.machine.Membership;
import io.mooring.machine.Outcome;
import io.mooring.machine.View;
import io.mooring.raft.AppliedListener;
import io.mooring.raft.CommittedBatch;
import io.mooring.raft.core.Entry;
import io.mooring.simulated.SimScheduler;
import io.mooring.simulated.SimScheduler.SimLoop;
import io.mooring.storage.memory.MemoryEngineProvider;
import io.vertx.core.Future;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An apply driver with a memory engine and simulated event loops, for tests of what happens to
 * entries after their commit. Tests add committed entries to it.
 */
public final class ApplyFixture {

  /** Heap for the writes that are applied during a large delete. */
  static final int PREVIEW_BYTES = 1 << 20;

  public final SimScheduler scheduler = new SimScheduler(1);
  final Loop applyLoop = scheduler.loop("apply");
  final SimLoop deleteLoop = scheduler.loop("delete");
  final Loop client = scheduler.loop("client");
  public final PinRegistry pins = new PinRegistry();
  public final MvccEngine engine;
  public final List<String> fatals = new ArrayList<>();
  final List<View> applied = new ArrayList<>();

  /** Membership changes reported to consensus: index, accepted, voters, learners. */
  final List<String> configured = new ArrayList<>();

  public ApplyDriver driver;

  private final List<Entry> entries = new ArrayList<>();
  private final List<@Nullable Reply<Outcome>> replies = new ArrayList<>();
  private final ApplyDriver.Settings settings;
  private long nextIndex = 1;

  public ApplyFixture(Path directory) {
    this(directory, Limits.LARGE_DELETE_KEYS);
  }

  ApplyFixture(Path directory, int largeDeleteKeys) {
    settings = settings(deleteLoop, largeDeleteKeys);
    engine =
        new MemoryEngineProvider()
            .open(EngineConfig.of(directory, ApplyFixture::engineFailed, pins).withSyncs(false));
    driver = newDriver();
  }

  /** Returns settings with which the apply thread itself does the prefetching. */
  public static ApplyDriver.Settings settings(Loop deleteLoop, int largeDeleteKeys) {
    return new ApplyDriver.Settings(
        100_000_000,
        new MemoryAccount(16 << 20),
        Runnable::run,
        new LargeDeleteDriver.Config(
            deleteLoop, largeDeleteKeys, new MemoryAccount(PREVIEW_BYTES)));
  }

  /** Returns a driver that restores its state from the engine. */
  ApplyDriver newDriver() {
    return newDriver(engine);
  }

  ApplyDriver newDriver(MvccEngine appliedTo) {
    AppliedListener listener =
        new AppliedListener() {
          @Override
          public void onConfigChangeApplied(long index, boolean accepted, Membership now) {
            configured.add(index + " " + accepted + " " + now.voters() + " " + now.learners());
          }

          @Override
          public void onApplied(View view) {
            applied.add(view);
          }
        };
    return new ApplyDriver(
        settings,
        applyLoop,
        appliedTo,
        pins,
        listener,
        (where, cause) -> fatals.add(where + ": " + cause));
  }

  /** Adds an entry with a waiting caller to the next {@link #send}. */
  public Future<Outcome> add(Command command) {
    Reply<Outcome> reply = Reply.on(client);
    add(Entry.Kind.COMMAND, Commands.data(command), reply);
    return reply.promise().future();
  }

  void add(Entry.Kind kind, byte[] data, @Nullable Reply<Outcome> reply) {
    entries.add(new Entry(nextIndex++, 1, kind, data));
    replies.add(reply);
  }

  /** Sets the index of the next entry. */
  void nextIndex(long index) {
    nextIndex = index;
  }

  /** Passes all added entries to the driver as one committed batch, without running anything. */
  void send() {
    driver.apply(new CommittedBatch(List.copyOf(entries), new ArrayList<>(replies)));
    entries.clear();
    replies.clear();
  }

  /** Passes all added entries to the driver, and runs all event loops. */
  public void run() {
    send();
    scheduler.runReady();
  }

  private static void engineFailed(EngineException cause) {
    throw new AssertionError(cause);
  }
}
