package io.mooring.sim.cluster;

import static io.mooring.sim.cluster.ReferenceStore.that;
import static io.mooring.sim.cluster.Settings.MS;
import static io.mooring.sim.cluster.Settings.SECOND;

import io.mooring.check.Change;
import io.mooring.log.LogReader;
import io.mooring.log.SegmentLog;
import io.mooring.machine.cluster.MemberTable;
import io.mooring.membership.JoinDecision.StartAsMember;
import io.mooring.raft.core.Entry;
import io.mooring.sim.cluster.SharedFlags.State;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Checks a {@link MembershipRun}, in addition to the Raft invariants that {@link World} checks. It
 * relies only on what actually happened to disks, processes and links, never on what a member
 * believes.
 *
 * <pre>
 *   R30  each member ID is used by only one data directory
 *   R31  there is only one cluster, unless the operator starts over
 *   R32  no voter with an intact disk is removed
 *   R33  a joining member keeps up before it requests promotion
 *   P5   no acknowledged write is lost; a recovery loses only those that its survivor is missing
 * </pre>
 */
final class MembershipInvariants {

  /** A member is keeping up if it has applied everything that was committed this many ticks ago. */
  private static final int LAG_TICKS = 25;

  /**
   * An empty server must learn of any member that can reach it for this long. It listens for 2 s.
   */
  private static final long CONTACT_NS = 1_750 * MS;

  /**
   * Upper bound on the age of an init request, and of the responses on which an initial member
   * bases its decision.
   */
  private static final long ROUND_NS = 2_600 * MS;

  /** A running member that can reach an empty server. */
  private record Contact(SimulatedServer.Running member, SimulatedServer.Search empty) {}

  private final SharedFlags flags;
  private final ServerNetwork network;
  private final World world;

  private final Map<Long, Long> heardDirectories = new HashMap<>();
  private final Set<Long> lostIds = new HashSet<>();
  private final Set<Long> formerVoters = new HashSet<>();
  private final Set<String> acknowledged = new TreeSet<>();
  private final Map<SimulatedServer, Long> laggedNs = new HashMap<>();

  /** The commit index at each tick. */
  private final List<Long> commitIndexes = new ArrayList<>();

  private Map<Contact, Long> contactSinceNs = Map.of();

  /**
   * The time since which each empty disk must know of the cluster, by the member ID that it would
   * use.
   */
  private final Map<Long, Long> mustKnowSinceNs = new HashMap<>();

  private long clusterId;
  private long initNs = Long.MIN_VALUE;

  MembershipInvariants(World world, SharedFlags flags, ServerNetwork network) {
    this.flags = flags;
    this.network = network;
    this.world = world;
  }

  /** Observes the servers, and checks the member table. */
  void tick() {
    commitIndexes.add(world.reference.last().index());
    network.servers.forEach(this::observeLag);
    observeContacts();
    MemberTable members = world.reference.members();
    formerVoters.addAll(members.voters());
    formerVoters.stream().filter(members::wasRemoved).forEach(this::checkRemoval);
    that(
        members.voters().size() <= network.servers.size(),
        "R32 a successor votes beside the voter that it replaces");
  }

  // One data directory per member ID.

  void checkSingleDirectory(long memberId, long directory) {
    that(
        heardDirectories.computeIfAbsent(memberId, id -> directory) == directory,
        () -> "R30 member " + memberId + " is heard from a second data directory");
  }

  // One cluster.

  private void observeContacts() {
    Map<Contact, Long> lasting = new HashMap<>();
    for (SimulatedServer empty : network.servers) {
      for (SimulatedServer other : network.servers) {
        SimulatedServer.Search search = empty.search();
        SimulatedServer.Running process = other.process();
        if (search != null
            && process != null
            && other.disk.hasData
            && network.reaches(other, empty)) {
          Contact contact = new Contact(process, search);
          long sinceNs = contactSinceNs.getOrDefault(contact, world.nowNs());
          lasting.put(contact, sinceNs);
          if (world.nowNs() - sinceNs >= CONTACT_NS) {
            mustKnowSinceNs.putIfAbsent(empty.memberId(), world.nowNs());
          }
        }
      }
    }
    contactSinceNs = lasting;
  }

  /**
   * Resets all contacts, because a partition can block a call and still be over by the next tick.
   */
  void partitioned() {
    contactSinceNs = Map.of();
  }

  void initRequested() {
    initNs = world.nowNs();
  }

  /**
   * Checks the cluster that a server bootstraps or joins.
   *
   * @return false if this is the second cluster that the manual warns about, where all initial
   *     members are empty and no member has reached any of them. The run undoes that bootstrap and
   *     continues with the first cluster
   */
  boolean checkClusterChoice(SimulatedServer server, StartAsMember place) {
    String who = "R31 server " + server.number;
    if (place.clusterId() != clusterId) {
      checkInListener(place.bootstrapping(), who + " joins a second cluster");
      checkInListener(
          place.members().size() == flags.founderCount(),
          who + " founds a cluster without all founders");
      checkInListener(
          flags.state() != State.JOIN || initNs + 2 * ROUND_NS >= world.nowNs(),
          who + " founds a cluster without init");
      if (clusterId != 0) {
        checkInListener(!anyFounderMustKnow(place), who + " founds a second cluster");
        world.count("second cluster out of reach");
        return false;
      }
      clusterId = place.clusterId();
    }
    world.count(place.bootstrapping() ? "founder placed" : "newcomer placed");
    return true;
  }

  private boolean anyFounderMustKnow(StartAsMember place) {
    long answeredNs = world.nowNs() - ROUND_NS;
    return mustKnowSinceNs.containsKey(place.memberId())
        || place.members().stream()
            .anyMatch(it -> mustKnowSinceNs.getOrDefault(it.getID(), Long.MAX_VALUE) <= answeredNs);
  }

  /** Records that all disks were lost and the operator is bootstrapping a new cluster. */
  void onStartOver() {
    clusterId = 0;
    rewind(0);
  }

  // Removals.

  void diskLost(long memberId) {
    lostIds.add(memberId);
  }

  boolean anyDiskLost() {
    return !lostIds.isEmpty();
  }

  private void checkRemoval(long voterId) {
    that(
        lostIds.contains(voterId),
        () -> "R32 voter " + voterId + " is removed, and still has its disk");
  }

  /**
   * Checks a server that is about to remove all other members and continue from its own Raft log.
   */
  void onRecovery(SimulatedServer server, SegmentLog log) {
    world.reference.members().voters().stream()
        .filter(id -> id != server.memberId())
        .forEach(this::checkRemoval);
    rewind(lastCommittedIn(log));
  }

  private long lastCommittedIn(SegmentLog log) {
    long last = log.previous().index();
    try (LogReader reader = log.reader(last + 1)) {
      for (List<Entry> some = reader.next(1 << 16); !some.isEmpty(); some = reader.next(1 << 16)) {
        for (Entry entry : some) {
          if (entry.index() > world.reference.last().index()
              || entry.term() != world.reference.entry(entry.index()).term()) {
            return last;
          }
          last = entry.index();
        }
      }
    }
    return last;
  }

  private void rewind(long lastIndex) {
    world.rewind(lastIndex);
    commitIndexes.replaceAll(index -> Math.min(index, lastIndex));
    acknowledged.retainAll(
        world.reference.changes().stream().map(Change::key).collect(Collectors.toSet()));
  }

  // Promotions.

  private void observeLag(SimulatedServer server) {
    SimulatedServer.Running process = server.process();
    long due = commitIndexes.get(Math.max(0, commitIndexes.size() - 1 - LAG_TICKS));
    if (process == null || process.incarnation().raft.view().appliedIndex() < due) {
      laggedNs.put(server, world.nowNs());
    }
  }

  /**
   * Checks that a server kept up before it requested promotion. The bound allows for clock drift.
   */
  void checkPromotionRequest(SimulatedServer server) {
    world.count("asks to vote");
    checkInListener(
        world.nowNs() - laggedNs.getOrDefault(server, 0L) >= 9 * SECOND,
        "R33 server " + server.number + " asks to vote, and has not kept up");
  }

  // Writes.

  void acknowledged(String key) {
    acknowledged.add(key);
  }

  boolean anyAcknowledged() {
    return !acknowledged.isEmpty();
  }

  void checkWrites(SimulatedServer server, Collection<String> stored) {
    Set<String> missing = new TreeSet<>(acknowledged);
    stored.forEach(missing::remove);
    that(missing.isEmpty(), "P5 server " + server.number + " lacks " + missing);
  }

  /** Fails in a separate task, because a future may swallow an error that its listener throws. */
  private void checkInListener(boolean holds, String message) {
    network.loop.execute(() -> that(holds, message));
  }
}
