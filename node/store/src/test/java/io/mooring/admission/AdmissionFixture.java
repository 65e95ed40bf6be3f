package io.mooring.admission;

import io.mooring.api.internalpb.Command;
import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.WriteBatch;
import io.mooring.api.storage.ordered.HeapStore;
import io.mooring.api.storage.ordered.OrderedEngine;
import io.mooring.api.storage.ordered.OrderedProfile;
import io.mooring.base.HealthWarnings;
import io.mooring.base.LimitWarnings;
import io.mooring.base.MemoryAccount;
import io.mooring.base.MemoryUse;
import io.mooring.eventloop.Loop;
import io.mooring.machine.Commands;
import io.mooring.machine.Effects;
import io.mooring.machine.Machine;
import io.mooring.machine.Outcome;
import io.mooring.machine.View;
import io.mooring.machine.mvcc.InlineReadBudget;
import io.mooring.raft.ClientWrite;
import io.mooring.raft.FakeConsensus;
import io.mooring.raft.RaftStatus;
import io.mooring.raft.StaleViewException;
import io.mooring.raft.core.LagLimit;
import io.mooring.simulated.SimScheduler;
import io.vertx.core.Future;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Queue;
import org.junit.jupiter.api.AfterEach;

/** Admission over a real machine, on one of two members. A proposal is applied at once. */
abstract class AdmissionFixture implements FakeConsensus {

  static final long MEMBER = 1;
  static final long OTHER_MEMBER = 2;

  final SimScheduler scheduler = new SimScheduler(1);
  final Loop loop = scheduler.loop("client");

  /** Committed commands that this member applies only when it waits for them. */
  final Queue<Command> unapplied = new ArrayDeque<>();

  /** Failures of the next linearizable reads. */
  final Queue<Throwable> readFailures = new ArrayDeque<>();

  Machine machine;
  ClusterCapacity capacity;
  Admission admission;
  long unlentBytes = ClusterCapacity.UNLIMITED;
  int measurements;
  int linearizableReads;
  private MvccEngine engine;

  /** Stands for an engine on disk. */
  static MvccEngine heapEngine() {
    return OrderedEngine.openWithoutThread(
        "heap",
        EngineConfig.of(
            Path.of("guarded"),
            cause -> {
              throw cause;
            },
            new PinRegistry()),
        OrderedProfile.eager(1 << 20),
        new HeapStore(new HeapStore.Disk(), true));
  }

  void open(MvccEngine opened, long revisionBytes) {
    open(opened, revisionBytes, MEMBER, Commands.found(MEMBER, OTHER_MEMBER));
  }

  void open(MvccEngine opened, long revisionBytes, long selfId, Command bootstrap) {
    engine = opened;
    machine = Machine.restore(engine);
    apply(bootstrap);
    capacity =
        new ClusterCapacity(selfId, revisionBytes, () -> unlentBytes, SpaceQuota.NONE, this::view);
    admission =
        new Admission(
            new Admission.Shared(
                selfId,
                this,
                this::measure,
                capacity,
                SpaceQuota.NONE,
                new MemoryAccount(MemoryUse.TRANSACTIONS.limitBytes(3 * revisionBytes)),
                () -> false,
                new LimitWarnings(new HealthWarnings())),
            1);
  }

  @AfterEach
  void close() {
    engine.close();
  }

  private boolean measure(Runnable task) {
    measurements++;
    loop.execute(task);
    return true;
  }

  /** Lets so much time pass without a report that the other member counts as away. */
  void outliveReports() {
    for (int i = 0; i < ClusterCapacity.REPORT_LIFETIME_MEASUREMENTS; i++) {
      capacity.recordDiskMeasurement(ClusterCapacity.UNLIMITED, false, 0);
    }
  }

  Future<Outcome> send(Command command) {
    Future<Outcome> outcome = admission.propose(loop, command, Long.MAX_VALUE);
    scheduler.runReady();
    return outcome;
  }

  Outcome apply(Command command) {
    WriteBatch batch = engine.begin();
    Outcome outcome =
        machine.apply(
            batch, machine.appliedIndex() + 1, 1, command, Effects.NONE, InlineReadBudget.small());
    machine.commit(batch);
    return outcome;
  }

  @Override
  public Future<Outcome> propose(Loop caller, Command command, long deadlineNs) {
    return Future.succeededFuture(apply(command));
  }

  @Override
  public Future<Outcome> propose(
      Loop caller, Command command, long deadlineNs, ClientWrite write, LagLimit limit) {
    return unapplied.stream().mapToLong(Command::getSerializedSize).sum() > limit.maxBytes()
        ? Future.failedFuture(new StaleViewException())
        : propose(caller, command, deadlineNs);
  }

  @Override
  public boolean isBacklogged() {
    return false;
  }

  @Override
  public Future<View> linearizable(Loop caller, long deadlineNs) {
    linearizableReads++;
    if (!readFailures.isEmpty()) {
      return Future.failedFuture(readFailures.remove());
    }
    while (!unapplied.isEmpty()) {
      apply(unapplied.remove());
    }
    return Future.succeededFuture(view());
  }

  @Override
  public View view() {
    return machine.view(engine);
  }

  @Override
  public RaftStatus status() {
    long index = machine.appliedIndex();
    return new RaftStatus(1, MEMBER, index, index, index, 1);
  }
}
