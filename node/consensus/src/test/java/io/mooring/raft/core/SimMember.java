package io.mooring.raft.core;

import io.mooring.base.Check;
import io.mooring.raft.core.SimDisk.MachineState;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * One simulated member: a core, a disk, and a minimal driver between them. Each stage takes a
 * random time, so that completions come in every order.
 */
@SuppressWarnings("NullAway.Init") // set by start
final class SimMember {

  final long id;
  final SimCluster cluster;
  final SimDisk disk;
  private final SplittableRandom random;
  private final RaftLimits limits;

  Raft raft;
  MachineState machine;
  boolean up;
  long pausedUntil;

  /** Counts the starts; events from before a restart are ignored. */
  long life;

  private final ArrayDeque<Entry> toApply = new ArrayDeque<>();
  private boolean applying;
  private @Nullable Append inFlight;
  private long seenCommit;
  private long seenLast;
  private long context;
  private final Map<Long, Long> asked = new HashMap<>();

  /** Commands of this process that it has not applied, by their numbers. */
  private final TreeMap<Long, SimChecker.Command> proposed = new TreeMap<>();

  private long number;

  SimMember(long id, SimCluster cluster, SimDisk disk, RaftLimits limits, SplittableRandom random) {
    this.id = id;
    this.cluster = cluster;
    this.disk = disk;
    this.limits = limits;
    this.random = random;
  }

  void start() {
    up = true;
    pausedUntil = 0;
    life++;
    RaftStart start = disk.start();
    raft = new Raft(new RaftConfig(id, 10, 1, true, limits), start, random.split());
    raft.reportLogStart(disk.base.index());
    machine = disk.machine;
    seenCommit = raft.commitIndex();
    seenLast = raft.lastIndex();
    inFlight = null;
    applying = false;
    toApply.clear();
    asked.clear();
    proposed.clear();
    number = random.nextLong(Long.MAX_VALUE / 2);
    context = random.nextLong(Long.MAX_VALUE / 2) + 1;
    tickLater();
    turn();
  }

  /** Crashes. The append in flight may have reached the disk as a whole, or not at all. */
  void crash() {
    if (inFlight != null && random.nextBoolean()) {
      disk.write(inFlight);
    }
    up = false;
    life++;
  }

  private void tickLater() {
    // Clocks drift: a tick is 100 units, give or take.
    later(
        90 + random.nextInt(21),
        () -> {
          tickLater();
          raft.reportReplicas(cluster.runningReplicas());
          raft.tick();
        });
  }

  void later(long delay, Runnable event) {
    long bornIn = life;
    cluster.at(
        delay,
        () -> {
          if (up && life == bornIn && pausedUntil > cluster.now) {
            resumeLater(event, bornIn);
          } else if (up && life == bornIn) {
            event.run();
            turn();
          }
        });
  }

  private void resumeLater(Runnable event, long bornIn) {
    cluster.at(
        pausedUntil - cluster.now,
        () -> {
          if (up && life == bornIn) {
            event.run();
            turn();
          }
        });
  }

  boolean isRunning() {
    return up && pausedUntil <= cluster.now;
  }

  void propose(byte[] data) {
    byte[] own = data.clone(); // the checker tells commands apart by their identity
    long term = raft.hardState().term();
    if (raft.propose(++number, PaperCluster.commands(own)).accepted() == 1) {
      proposed.put(number, new SimChecker.Command(term, own));
    }
    turn();
  }

  void read() {
    context++;
    asked.put(context, cluster.checker.committedIndex);
    if (raft.readIndex(context) == null) {
      cluster.count("read");
    }
    turn();
  }

  /** Learns some time later that the process of a member seems to have ended. */
  void seemsDown(long other) {
    if (other != id && up) {
      later(random.nextInt(60), () -> raft.reportSeemsDown(other));
    }
  }

  void receive(Message message) {
    raft.step(message);
    turn();
  }

  boolean isLeader() {
    return up && raft.softState().role() == Role.Kind.LEADER;
  }

  /** Carries out the Ready of the core, and checks the invariants. */
  void turn() {
    checkChanges();
    for (Ready ready = raft.ready(); !ready.isEmpty(); ready = raft.ready()) {
      checkChanges();
      if (ready.append() != null) {
        write(ready.append());
      }
      for (Message message : ready.messages()) {
        cluster.checker.sends(message, disk);
        cluster.send(message);
      }
      toApply.addAll(ready.committed());
      for (ReadState read : ready.reads()) {
        Long floor = asked.remove(read.context());
        if (floor != null) {
          cluster.checker.read(floor, read.index());
          cluster.count("read confirmed");
        }
      }
      for (Message.ProposalsRejected refused : ready.rejected()) {
        for (long each = 0; each < refused.count(); each++) {
          SimChecker.Command command = proposed.remove(refused.firstNumber() + each);
          if (command != null) {
            cluster.count("refused");
            cluster.checker.neverWritten(command);
          }
        }
      }
      ready.logReads().forEach(this::readLog);
      for (long member : ready.snapshotRecipients()) {
        sendSnapshot(member);
      }
      if (ready.install() != null) {
        install(ready.install());
      }
    }
    applyLater();
  }

  /** Checks the changes since the last call. */
  private void checkChanges() {
    RaftLog log = raft.log();
    boolean leads = raft.softState().role() == Role.Kind.LEADER;
    if (leads) {
      cluster.checker.leads(id, raft.hardState().term(), log);
    }
    if (raft.lastIndex() != seenLast) {
      for (long i = Math.max(log.base().index(), seenCommit) + 1; i <= log.lastIndex(); i++) {
        cluster.checker.appended(log.get(i), log.idAt(i - 1));
      }
      seenLast = raft.lastIndex();
    }
    if (raft.commitIndex() != seenCommit) {
      if (raft.commitIndex() > cluster.checker.committedIndex) {
        cluster.count(leads ? "leader commit" : "follower commit");
        cluster.checker.commitsFirst(this, cluster.members);
      }
      cluster.checker.commits(this, seenCommit, raft.commitIndex());
      seenCommit = raft.commitIndex();
    }
  }

  private void write(Append append) {
    inFlight = append;
    later(
        random.nextInt(60),
        () -> {
          inFlight = null;
          disk.write(append);
          raft.reportPersisted(append.persisted());
        });
  }

  private void applyLater() {
    if (applying || toApply.isEmpty()) {
      return;
    }
    applying = true;
    later(
        random.nextInt(40),
        () -> {
          applying = false;
          for (int left = 1 + random.nextInt(toApply.size()); left > 0; left--) {
            apply(toApply.remove());
          }
          raft.reportApplied(machine.last().index());
          if (random.nextInt(10) == 0) {
            disk.machine = machine;
            disk.truncateBefore(
                machine.last().index() - random.nextInt(random.nextInt(4) * 40 + 20));
            raft.reportLogStart(disk.base.index());
          }
        });
  }

  @SuppressWarnings("ReferenceEquality") // an entry shares its proposal's data instance
  private void apply(Entry entry) {
    SimChecker.that(
        disk.holds(EntryId.of(entry)), "applied an entry that is not durable (S10): " + entry);
    Configuration configuration = machine.configuration();
    if (entry.kind() == Entry.Kind.CONFIG) {
      configuration = raft.applyConfigChange(entry.index(), cluster.accepts(entry));
      cluster.count("change applied");
    }
    proposed.values().removeIf(command -> command.data() == entry.data());
    cluster.checker.applied(entry);
    if (entry.term() > machine.last().term()) {
      // Whatever was proposed in an earlier term and is not in the log by now is lost.
      proposed
          .values()
          .removeIf(command -> {
            boolean lost = command.term() < entry.term();
            if (lost) {
              cluster.count("lost command");
              cluster.checker.neverWritten(command);
            }
            return lost;
          });
    }
    MachineState next = machine.after(entry, configuration);
    cluster.checker.applied(machine, next);
    machine = next;
  }

  private void readLog(LogRead read) {
    later(
        random.nextInt(60),
        () -> {
          cluster.count("read from disk");
          SimChecker.that(
              read.committedIndex() <= machine.last().index(), "reads uncommitted ones");
          List<Entry> entries = disk.read(read.previousIndex(), read.committedIndex());
          EntryId previous = entries.isEmpty() ? EntryId.ZERO : disk.idAt(read.previousIndex());
          raft.reportLogRead(read, previous, entries);
        });
  }

  private void sendSnapshot(long member) {
    MachineState state = machine;
    long term = raft.hardState().term();
    later(
        200 + random.nextInt(400),
        () -> {
          SnapshotMetadata transfer = new SnapshotMetadata(state.last(), state.configuration());
          cluster.states.put(transfer, state);
          cluster.count("transfer");
          if (random.nextInt(4) > 0 && raft.hardState().term() == term) {
            cluster.send(new Message.InstallSnapshot(id, member, term, transfer));
          }
          raft.reportSnapshot(member);
        });
  }

  /** Loads a snapshot, which may take longer than several election timeouts. */
  private void install(SnapshotMetadata transfer) {
    later(
        50 + random.nextInt(random.nextInt(4) == 0 ? 5_000 : 100),
        () -> {
          if (random.nextInt(5) == 0) {
            raft.reportInstallFailed(transfer);
            return;
          }
          raft.reportSnapshotLoaded(transfer);
          replace(transfer);
        });
  }

  private void replace(SnapshotMetadata transfer) {
    later(
        random.nextInt(20),
        () -> {
          if (applying || inFlight != null) {
            replace(transfer); // entries and appends handed out before come first
            return;
          }
          MachineState state = Check.present(cluster.states.get(transfer), "unknown transfer");
          cluster.checker.state(state);
          disk.install(state);
          machine = state;
          raft.reportSnapshotInstalled(transfer);
          proposed.clear(); // the state may contain them
          seenCommit = raft.commitIndex();
          cluster.count("install");
        });
  }
}
