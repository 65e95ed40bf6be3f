package io.mooring.raft.core;

import io.mooring.api.util.ReplicaIds;
import io.mooring.raft.core.SimDisk.MachineState;
import io.mooring.simulated.ConfigBuilder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * A simulated cluster of cores: a queue of timed events on one thread, with one seed. The network
 * loses, duplicates and delays messages and cuts members off.
 */
final class SimCluster {

  final SplittableRandom random;
  final SimChecker checker = new SimChecker();
  final TreeMap<Long, SimMember> members = new TreeMap<>();
  final Map<SnapshotMetadata, MachineState> states = new HashMap<>();
  final TreeMap<String, Integer> counts = new TreeMap<>();
  private final PriorityQueue<Event> queue = new PriorityQueue<>();
  private final RaftLimits limits;
  private final Set<Long> removed = new HashSet<>();

  /** Pairs of sender and receiver that are cut off from each other. */
  private final Set<EntryId> cut = new HashSet<>();

  int lossPercent;
  int doublePercent;
  int maxDelay = 50;
  long events;
  long now;
  private long sequence;
  private long nextId;

  private record Event(long due, long sequence, Runnable run) implements Comparable<Event> {
    @Override
    public int compareTo(Event other) {
      return due != other.due
          ? Long.compare(due, other.due)
          : Long.compare(sequence, other.sequence);
    }
  }

  SimCluster(long seed, int voters) {
    random = new SplittableRandom(seed);
    limits = randomLimits();
    long[] ids = new long[voters];
    for (int i = 0; i < voters; i++) {
      ids[i] = i + 1;
    }
    // The first members begin behind an entry that all of them share. A later member therefore
    // needs a snapshot, and gets its configuration from there.
    MachineState first = new MachineState(new EntryId(1, 1), 1, Configuration.of(ids));
    checker.state(first);
    for (long id : ids) {
      members.put(id, member(id, new SimDisk(new HardState(1, 0), first)));
    }
    nextId = voters + 1L;
    members.values().forEach(SimMember::start);
  }

  private RaftLimits randomLimits() {
    return ConfigBuilder.from(RaftLimits.DEFAULT)
        .with(RaftLimits::maxEntryBytes, 1_000)
        .with(RaftLimits::maxUncommittedBytes, 300 + random.nextInt(5_000))
        .with(RaftLimits::maxAppendBytes, 100 + random.nextInt(2_000))
        .with(RaftLimits::maxApplyingBytes, 100 + random.nextInt(2_000))
        .with(RaftLimits::maxBacklogBytes, 4_000 + random.nextInt(10_000))
        .with(RaftLimits::retainedBytes, random.nextInt(3_000))
        .with(RaftLimits::maxMessageBytes, 60 + random.nextInt(1_000))
        .with(RaftLimits::maxInflightBytes, 100 + random.nextInt(3_000))
        .with(RaftLimits::maxInflightMessages, 1 + random.nextInt(20))
        .with(RaftLimits::maxWaitingReads, 50)
        .build();
  }

  private SimMember member(long id, SimDisk disk) {
    return new SimMember(id, this, disk, limits, random.split());
  }

  void at(long delay, Runnable run) {
    queue.add(new Event(now + delay, sequence++, run));
  }

  void count(String what) {
    counts.merge(what, 1, Integer::sum);
  }

  /** Runs a number of events, with an action before each. */
  void run(int howMany, Runnable between) {
    for (long until = events + howMany; events < until; events++) {
      Event next = queue.remove();
      now = next.due;
      next.run.run();
      between.run();
    }
  }

  void send(Message message) {
    if (random.nextInt(100) < lossPercent) {
      count("lost");
      return;
    }
    deliverLater(message);
    // Only proposals never arrive twice; see Message.Propose.
    if (random.nextInt(100) < doublePercent && !(message instanceof Message.Propose)) {
      deliverLater(message);
    }
  }

  private void deliverLater(Message message) {
    at(
        random.nextInt(maxDelay),
        () -> {
          SimMember to = members.get(message.to());
          if (to != null && to.up && to.pausedUntil > now) {
            at(to.pausedUntil - now, () -> deliver(message));
            return;
          }
          deliver(message);
        });
  }

  private void deliver(Message message) {
    SimMember to = members.get(message.to());
    if (to == null || !to.up || cut.contains(new EntryId(message.from(), message.to()))) {
      SimMember from = members.get(message.from());
      if (from != null && from.up && random.nextInt(4) == 0) {
        from.raft.reportUnreachable(message.to());
        from.turn();
      }
      return;
    }
    // Like the real network, it drops messages of removed members (R17).
    if (!removed.contains(message.from())) {
      count(message.getClass().getSimpleName());
      to.receive(message);
    }
  }

  // Faults.

  /** Cuts two groups from each other for a while; sometimes one way only. */
  void partition() {
    count("partition");
    at(500 + random.nextInt(5_000), this::healNetwork);
    Set<Long> side = new HashSet<>();
    for (long id : members.keySet()) {
      if (random.nextBoolean()) {
        side.add(id);
      }
    }
    boolean oneWay = random.nextInt(3) == 0;
    for (long from : members.keySet()) {
      for (long to : members.keySet()) {
        if (side.contains(from) && !side.contains(to)) {
          cut.add(new EntryId(from, to));
          if (!oneWay) {
            cut.add(new EntryId(to, from));
          }
        }
      }
    }
  }

  void healNetwork() {
    cut.clear();
  }

  /** Crashes a member and restarts it some time later. */
  void crash(SimMember member) {
    if (!member.up) {
      return;
    }
    count("crash");
    member.crash();
    for (SimMember other : members.values()) {
      if (random.nextInt(3) > 0) {
        other.seemsDown(member.id);
      }
    }
    at(
        random.nextInt(4_000),
        () -> {
          if (!member.up && members.containsValue(member)) {
            member.start();
          }
        });
  }

  /** Pauses a member. Messages to it are delivered when it continues. */
  void pause(SimMember member) {
    if (member.up && member.pausedUntil <= now) {
      count("pause");
      member.pausedUntil = now + 200 + random.nextInt(5_000);
      // The first request after the pause reaches the member before any message does.
      member.later(0, member::read);
    }
  }

  SimMember any() {
    List<SimMember> all = new ArrayList<>(members.values());
    return all.get(random.nextInt(all.size()));
  }

  // Read replicas, which are listed among the members and get the same faults.

  /** Starts an empty replica with the configuration that a random member has applied. */
  void addReplica() {
    long id = ReplicaIds.newId(random);
    MachineState empty = new MachineState(EntryId.ZERO, 0, any().machine.configuration());
    SimMember replica = member(id, new SimDisk(HardState.NONE, empty));
    members.put(id, replica);
    replica.start();
  }

  void replaceReplica(SimMember replica) {
    count("replica replaced");
    replica.up = false;
    members.remove(replica.id);
    addReplica();
  }

  Set<Long> runningReplicas() {
    return members.values().stream()
        .filter(each -> each.up && ReplicaIds.isReplica(each.id))
        .map(each -> each.id)
        .collect(Collectors.toSet());
  }

  // Membership. A removed member never returns, and its disk is deleted.

  /** Proposes a random change to any member; ids of new members are never reused. */
  void change() {
    SimMember asked = any();
    if (!asked.up) {
      return;
    }
    Configuration now = asked.raft.configuration();
    List<ConfigChange.Step> steps = new ArrayList<>();
    for (int i = random.nextInt(3) == 0 ? 2 : 1; i > 0; i--) {
      steps.add(step(now));
    }
    byte[] context = {(byte) random.nextInt(8)};
    asked.raft.proposeConfChange(1, new ConfigChange(steps, context));
    asked.turn();
  }

  private ConfigChange.Step step(Configuration now) {
    List<Long> known = now.members();
    long some = known.get(random.nextInt(known.size()));
    if (known.size() < 5 && members.size() < 8 && random.nextBoolean()) {
      long id = nextId++;
      MachineState empty = new MachineState(EntryId.ZERO, 0, now);
      SimMember fresh = member(id, new SimDisk(HardState.NONE, empty));
      members.put(id, fresh);
      fresh.start();
      return new ConfigChange.Step(
          random.nextInt(3) > 0 ? ConfigChange.Kind.ADD_LEARNER : ConfigChange.Kind.ADD_VOTER, id);
    }
    if (now.isLearner(some)) {
      return new ConfigChange.Step(ConfigChange.Kind.ADD_VOTER, some);
    }
    boolean demote = random.nextInt(4) == 0;
    return new ConfigChange.Step(
        demote ? ConfigChange.Kind.ADD_LEARNER : ConfigChange.Kind.REMOVE, some);
  }

  /**
   * Whether the machine accepts a change; decided by the entry's bytes, so alike on all members.
   */
  boolean accepts(Entry entry) {
    ConfigChange change = java.util.Objects.requireNonNull(ConfigChange.decode(entry.data()));
    return change.isLeaveJoint() || change.context()[0] != 0;
  }

  /**
   * Deletes removed members once all remaining ones have applied the change. Until then the old
   * configuration is in force somewhere, and may still need their votes.
   */
  void removeForever() {
    SimMember newest = members.firstEntry().getValue();
    for (SimMember member : members.values()) {
      if (member.up && member.machine.last().index() > newest.machine.last().index()) {
        newest = member;
      }
    }
    Configuration configuration = newest.machine.configuration();
    for (long id : configuration.members()) {
      SimMember member = members.get(id);
      if (member != null && !member.machine.configuration().equals(configuration)) {
        return;
      }
    }
    for (SimMember member : List.copyOf(members.values())) {
      if (!configuration.contains(member.id) && !ReplicaIds.isReplica(member.id)) {
        member.up = false;
        removed.add(member.id);
        members.remove(member.id);
      }
    }
  }
}
