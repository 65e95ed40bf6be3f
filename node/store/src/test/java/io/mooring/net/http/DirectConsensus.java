package io.mooring.net.http;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.WireError;
import io.mooring.api.internalpb.Command;
import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineListener;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.WriteBatch;
import io.mooring.apply.ChangePublisher;
import io.mooring.apply.EventSink;
import io.mooring.apply.TokenSink;
import io.mooring.base.Check;
import io.mooring.eventloop.Loop;
import io.mooring.machine.Machine;
import io.mooring.machine.Outcome;
import io.mooring.machine.View;
import io.mooring.machine.mvcc.DeferredReads;
import io.mooring.machine.mvcc.InlineReadBudget;
import io.mooring.raft.FakeConsensus;
import io.mooring.raft.RaftStatus;
import io.mooring.storage.memory.MemoryEngineProvider;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** A real machine over a real memory engine, which applies each command at once, without a log. */
public final class DirectConsensus implements FakeConsensus, AutoCloseable {

  private final PinRegistry pins = new PinRegistry();
  private final MvccEngine engine;
  private final Machine machine;
  private final ChangePublisher changes = new ChangePublisher();
  private final ExecutorService applier = Executors.newSingleThreadExecutor();
  private volatile boolean backlogged;
  private volatile View view;
  private volatile @Nullable WireError fault;
  private final AtomicBoolean leaderChanges = new AtomicBoolean();
  private volatile long leader = 0x10;
  private volatile long term = 1;
  private volatile Gate gate = (command, proceed) -> proceed.run();

  /** Decides when each proposal and linearizable read completes. */
  public interface Gate {
    /** The command is null for a read. */
    void arrived(@Nullable Command command, Runnable proceed);
  }

  public DirectConsensus(Path directory) throws IOException {
    Files.createDirectories(directory);
    engine =
        new MemoryEngineProvider()
            .open(
                EngineConfig.of(
                        directory,
                        new EngineListener() {
                          @Override
                          public void failed(EngineException cause) {
                            throw cause;
                          }
                        },
                        pins)
                    .withSyncs(false));
    machine = Machine.restore(engine);
    view = machine.view(engine);
  }

  /** Sets the receiver of new tokens. */
  public void sendTokensTo(TokenSink sink) {
    changes.sendTokensTo(sink);
  }

  /** Adds a receiver of the events of all further commands. */
  public void addEventSink(EventSink sink) {
    changes.addEventSink(sink);
  }

  /** Delays all further commands and linearizable reads until the returned action runs. */
  public Runnable hold() {
    CountDownLatch released = new CountDownLatch(1);
    applier.execute(() -> {
      try {
        released.await();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    });
    return released::countDown;
  }

  /** The pins of the engine. */
  public PinRegistry pins() {
    return pins;
  }

  /** Sets the error of all further proposals and linearizable reads; null for none. */
  public void fault(@Nullable WireError error) {
    fault = error;
  }

  /** Makes the next linearizable read fail, as a change of leader does. */
  public void changeLeaderInNextRead() {
    leaderChanges.set(true);
  }

  /** Sets whether this member has too many committed entries to apply. */
  public void backlogged(boolean value) {
    backlogged = value;
  }

  public void leader(long id) {
    leader = id;
  }

  public void term(long value) {
    term = value;
  }

  public void gate(Gate value) {
    gate = value;
  }

  private void pass(@Nullable Command command, Runnable step) {
    gate.arrived(command, () -> applier.execute(step));
  }

  @Override
  public Future<Outcome> propose(Loop loop, Command command, long deadlineNs) {
    Promise<Outcome> promise = loop.promise();
    WireError error = fault;
    if (error != null) {
      promise.fail(error.exception());
    } else {
      pass(
          command,
          () -> {
            try {
              promise.complete(apply(command, InlineReadBudget.small()));
            } catch (Throwable defect) {
              promise.fail(defect);
            }
          });
    }
    return promise.future();
  }

  /** Applies a command directly and waits for it. */
  public Outcome applyNow(Command command) {
    return applyNow(command, InlineReadBudget.small());
  }

  /** Applies a command. Without limits on its reads, its outcome has the complete response. */
  public Outcome applyNow(Command command, InlineReadBudget reads) {
    return CompletableFuture.supplyAsync(() -> apply(command, reads), applier).join();
  }

  private Outcome apply(Command command, InlineReadBudget reads) {
    WriteBatch batch = engine.begin();
    Outcome outcome =
        machine.apply(batch, machine.appliedIndex() + 1, 1, command, changes.begin(), reads);
    machine.commit(batch);
    View before = view;
    view = machine.view(engine);
    changes.publish(before, view);
    DeferredReads late = outcome.deferred();
    return late == null
        ? outcome
        : outcome.withPin(
            Check.present(
                pins.tryPin(engine, late.lowestRevision(), "test", Long.MAX_VALUE), "pin"));
  }

  @Override
  public boolean isBacklogged() {
    return backlogged;
  }

  @Override
  public Future<View> linearizable(Loop loop, long deadlineNs) {
    Promise<View> promise = loop.promise();
    WireError error = leaderChanges.getAndSet(false) ? EtcdError.LEADER_CHANGED : fault;
    if (error != null) {
      promise.fail(error.exception());
    } else {
      pass(null, () -> promise.complete(view));
    }
    return promise.future();
  }

  @Override
  public View view() {
    return view;
  }

  @Override
  public RaftStatus status() {
    long index = view.appliedIndex();
    return new RaftStatus(term, leader, index, index, index, 0);
  }

  @Override
  public void close() {
    applier.shutdown();
    engine.close();
  }
}
