package io.mooring.sim.cluster;

import static io.mooring.sim.cluster.ReferenceStore.that;

import io.mooring.api.internalpb.ClusterDescription;
import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.DescribeCluster;
import io.mooring.api.internalpb.DirectoryIds;
import io.mooring.api.internalpb.FoundCluster;
import io.mooring.api.internalpb.InitRequest;
import io.mooring.api.internalpb.InitResponse;
import io.mooring.api.internalpb.JoinRequest;
import io.mooring.api.internalpb.JoinResponse;
import io.mooring.api.internalpb.KnownCluster;
import io.mooring.api.internalpb.PeerGreeting;
import io.mooring.log.SegmentLog;
import io.mooring.machine.View;
import io.mooring.machine.cluster.MemberIds;
import io.mooring.membership.ClusterAnnouncer;
import io.mooring.membership.ClusterSearch;
import io.mooring.membership.CopyDecision;
import io.mooring.membership.CopyDecision.Location;
import io.mooring.membership.ForceDecision;
import io.mooring.membership.ForceDecision.PreviousStart;
import io.mooring.membership.JoinDecision.StartAsMember;
import io.mooring.membership.JoinDecision.Step;
import io.mooring.membership.JoinService;
import io.mooring.membership.JoiningMember;
import io.mooring.membership.LeaderDecision;
import io.mooring.membership.LearnerPromotion;
import io.mooring.peer.DirectoryGuard;
import io.mooring.raft.InitialEntries;
import io.mooring.raft.MemberLinks;
import io.mooring.raft.core.Configuration;
import io.mooring.sim.cluster.SharedFlags.State;
import io.mooring.simulated.SimScheduler.SimLoop;
import io.vertx.core.Future;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A simulated server: an address, a disk that may be emptied or copied, and a supervisor that
 * always starts its member with the same flags. It wires up the {@code membership} package and the
 * {@link DirectoryGuard} as the {@code member} package does.
 */
final class SimulatedServer implements ClusterSearch.Calls, DirectoryGuard.Listener {

  private static final String TOKEN = "token";
  private static final long ELECTION_TIMEOUT_NS = Settings.SECOND;

  final int number;
  final String name;
  final String url;
  private final SharedFlags flags;
  private final ServerNetwork network;
  private final MembershipInvariants invariants;
  private final World world;

  Disk disk;

  /** Whether its disk was replaced by an empty one. */
  boolean hasLostItsDisk;

  /** Whether {@code force-new-cluster} is set. */
  boolean forceFlag;

  /** The supervisor starts no process before this time. */
  long downUntilNs;

  private @Nullable Search search;
  private @Nullable Running process;

  /** The content of a data directory. */
  static final class Disk {
    DirectoryIds ids;
    long clusterId;
    KnownCluster knownCluster = KnownCluster.getDefaultInstance();
    List<String> formerPeers = List.of();
    PreviousStart previousStart = PreviousStart.WITHOUT_FLAG;

    /** Where the member last started; null before its first startup. */
    @Nullable Location location;

    /** Null until the server has bootstrapped or joined a cluster. */
    @Nullable SimulatedMember member;

    /** Whether the member joined automatically and has not yet requested promotion. */
    boolean joining;

    /** Whether the member is known to have applied an entry. */
    boolean hasData;

    /** Whether {@code mooring recover} has been run on this disk since the last startup. */
    boolean recovered;

    Disk(long id) {
      ids = DirectoryIds.newBuilder().setOwn(id).build();
    }

    Disk copy(World world) {
      Disk copy = new Disk(ids.getOwn());
      copy.ids = ids;
      copy.clusterId = clusterId;
      copy.previousStart = previousStart;
      copy.location = location;
      copy.member = world.copy(Objects.requireNonNull(member));
      return copy;
    }

    void close() {
      if (member != null) {
        member.engines.closeAll();
      }
    }
  }

  /** A process that is searching for its cluster. */
  record Search(SimLoop loop, ClusterSearch search) {}

  /** A process that is running as a cluster member. */
  record Running(Incarnation incarnation, DirectoryGuard guard, JoinService joinService) {}

  /**
   * Creates a server with an empty disk.
   *
   * @param settingsNumber the number of the server whose name and peer URL it uses; usually its own
   */
  SimulatedServer(
      World world,
      SharedFlags flags,
      ServerNetwork network,
      MembershipInvariants invariants,
      int number,
      int settingsNumber) {
    this.flags = flags;
    this.network = network;
    this.invariants = invariants;
    this.world = world;
    this.number = number;
    this.name = SharedFlags.nameOf(settingsNumber);
    this.url = World.peerUrl(settingsNumber);
    this.disk = emptyDisk();
  }

  /** Returns the ID that the member has or will have. */
  long memberId() {
    return flags.state() != State.NEW ? MemberIds.automatic(disk.ids.getOwn()) : number;
  }

  /** Returns the process if it is running as a cluster member, or null. */
  @Nullable Running process() {
    return process != null && process.incarnation.equals(process.incarnation.member.incarnation())
        ? process
        : null;
  }

  /** Returns the process if it is searching for its cluster, or null. */
  @Nullable Search search() {
    return search;
  }

  /** Whether startup would fail because the disk is a copy of another server's. */
  boolean refusesItsDisk() {
    return disk.location != null && CopyDecision.isCopy(disk.location, false, location(), "");
  }

  private Location location() {
    return new Location(name, List.of(url));
  }

  boolean isUp() {
    return search != null || process() != null;
  }

  void start() {
    if (disk.member == null && flags.state() == State.NEW) {
      disk.member = world.add(memberId(), null);
      disk.member.bootstrapCommand = bootstrapEntry(flags.fixedFounders());
    }
    if (disk.member == null) {
      startSearch();
    } else {
      startMember(disk.member);
    }
  }

  void crash(boolean powerLoss) {
    if (search != null) {
      search.loop.kill();
      search = null;
    }
    if (disk.member != null) {
      world.crash(disk.member, powerLoss);
    }
  }

  /** Kills the process, replaces its disk, and returns the old disk. */
  Disk swapDisk(Disk other) {
    crash(true);
    Disk old = disk;
    if (old.member != null) {
      world.detach(old.member);
    }
    disk = other;
    if (other.member != null) {
      world.attach(other.member);
    }
    return old;
  }

  Disk emptyDisk() {
    return new Disk(world.random.nextLong() | 1);
  }

  /** Starts over with an empty disk, undoing a startup that has not yet promised anything. */
  void resetToEmptyDisk() {
    Disk old = swapDisk(emptyDisk());
    disk.knownCluster = old.knownCluster;
    old.close();
  }

  private void startSearch() {
    var self =
        io.mooring.api.etcdserverpb.Member.newBuilder()
            .setID(memberId())
            .setName(name)
            .addPeerURLs(url);
    SimLoop loop = world.scheduler.loop("search-" + number);
    JoiningMember newcomer =
        new JoiningMember(self.build(), 0, flags.founders(), TOKEN, flags.state() == State.JOIN);
    search =
        new Search(
            loop,
            new ClusterSearch(
                loop,
                newcomer,
                this,
                disk.knownCluster,
                knownCluster -> disk.knownCluster = knownCluster,
                ELECTION_TIMEOUT_NS));
    search.search.start().onSuccess(this::onSearchFinished);
  }

  private void onSearchFinished(Step step) {
    crash(false);
    if (!(step instanceof StartAsMember place)) {
      world.count("id spent");
      resetToEmptyDisk();
      return;
    }
    world.trace.recordEvent("server %d takes place %d", number, place.memberId());
    if (!invariants.checkClusterChoice(this, place)) {
      resetToEmptyDisk();
      return;
    }
    Configuration joining = new Configuration(ids(place, false), List.of(), ids(place, true));
    SimulatedMember member = world.add(place.memberId(), place.bootstrapping() ? null : joining);
    member.bootstrapCommand = place.bootstrapping() ? bootstrapEntry(place.members()) : null;
    disk.member = member;
    disk.clusterId = place.clusterId();
    disk.joining = joining.learners().contains(member.id);
    // As with a real disk, the membership is recorded before the member connects.
    network.loop.execute(() -> {
      if (!isUp() && world.nowNs() >= downUntilNs) {
        start();
      }
    });
  }

  private static List<Long> ids(StartAsMember place, boolean learners) {
    return place.members().stream()
        .filter(member -> member.getIsLearner() == learners)
        .map(member -> member.getID())
        .toList();
  }

  private static Command bootstrapEntry(List<io.mooring.api.etcdserverpb.Member> founders) {
    return Command.newBuilder()
        .setFoundCluster(FoundCluster.newBuilder().addAllMembers(founders))
        .build();
  }

  private void startMember(SimulatedMember member) {
    that(!refusesItsDisk(), "server " + number + " takes its own disk for a copy");
    member.onOpen = log -> opened(member, log);
    world.start(member);
    Incarnation incarnation = member.incarnation();
    if (incarnation == null) {
      return;
    }
    JoinService joinService =
        new JoinService(
            incarnation.peerLoop,
            member.id,
            new LeaderDecision.LeaderSettings(disk.clusterId, flags.state() != State.NEW, TOKEN, 1),
            incarnation.raft,
            new Links(incarnation),
            id -> world.member(id) != null && world.network.isReceivingSnapshot(memberOf(id)),
            (to, newcomerId, timeoutNs) -> probe(incarnation, to, newcomerId, timeoutNs),
            ELECTION_TIMEOUT_NS);
    process = new Running(incarnation, new DirectoryGuard(member.id, disk.ids, this), joinService);
    incarnation.peerLoop.execute(() -> awaitServing(incarnation));
    if (flags.state() != State.NEW) {
      announce(incarnation);
    }
  }

  private void opened(SimulatedMember member, SegmentLog log) {
    if (disk.recovered || ForceDecision.takesEffect(forceFlag, disk.previousStart)) {
      invariants.onRecovery(this, log);
      disk.formerPeers =
          world.reference.members().list().stream()
              .flatMap(former -> former.getPeerURLsList().stream())
              .toList();
      var alone = io.mooring.api.etcdserverpb.Member.newBuilder().setID(member.id).addPeerURLs(url);
      FoundCluster.Builder forced = FoundCluster.newBuilder().addMembers(alone).setForce(true);
      InitialEntries.forceNewCluster(
          log, member.id, Command.newBuilder().setFoundCluster(forced).build());
      disk.recovered = false;
      disk.joining = false;
    } else if (forceFlag) {
      world.count("force flag ignored");
    }
    disk.previousStart = PreviousStart.of(forceFlag);
    disk.location = location();
  }

  /**
   * Starts announcing the cluster. Only a partition blocks these calls, because TCP would
   * retransmit a lost packet in time.
   */
  private void announce(Incarnation incarnation) {
    KnownCluster self =
        KnownCluster.newBuilder().setClusterId(disk.clusterId).addPeerUrls(url).build();
    ClusterAnnouncer.Call call =
        (to, request, timeoutNs) ->
            network.callWithoutLoss(
                this, incarnation.peerLoop, to, timeoutNs, other -> other.answer(request));
    new ClusterAnnouncer(
            incarnation.peerLoop,
            self,
            TOKEN,
            () -> incarnation.raft.view().members(),
            call,
            ELECTION_TIMEOUT_NS)
        .start(flags.founders().values().stream().flatMap(List::stream).toList(), disk.formerPeers);
  }

  private Future<ClusterDescription> probe(
      Incarnation incarnation, String to, long newcomerId, long timeoutNs) {
    DescribeCluster request = DescribeCluster.newBuilder().setJoiningMemberId(newcomerId).build();
    return network.call(this, incarnation.peerLoop, to, timeoutNs, other -> other.answer(request));
  }

  private SimulatedMember memberOf(long id) {
    return Objects.requireNonNull(world.member(id));
  }

  private void awaitServing(Incarnation incarnation) {
    if (!incarnation.serving) {
      incarnation.peerLoop.timer(100 * Settings.MS, () -> awaitServing(incarnation));
    } else if (!incarnation.raft.view().members().voters().contains(incarnation.member.id)) {
      LearnerPromotion promotion =
          new LearnerPromotion(
              incarnation.peerLoop,
              incarnation.member.id,
              incarnation.raft,
              leaderId -> askForPromotion(incarnation, leaderId),
              ELECTION_TIMEOUT_NS);
      var _ = promotion.start();
    }
  }

  private Future<JoinResponse> askForPromotion(Incarnation incarnation, long leaderId) {
    invariants.checkPromotionRequest(this);
    disk.joining = false;
    SimulatedServer leader = network.serverOf(leaderId);
    return network.call(
        this,
        incarnation.peerLoop,
        leader == null ? "" : leader.url,
        2 * ELECTION_TIMEOUT_NS,
        other ->
            other.asLeader((joinService, deadlineNs) ->
                joinService.promote(incarnation.member.id, deadlineNs)));
  }

  // Calls made by a joining member.

  @Override
  public Future<ClusterDescription> describe(String to, DescribeCluster request, long timeoutNs) {
    SimLoop loop = Objects.requireNonNull(search).loop;
    return network.call(this, loop, to, timeoutNs, other -> other.answer(request));
  }

  @Override
  public Future<JoinResponse> join(String to, JoinRequest request, long timeoutNs) {
    return network.call(
        this,
        Objects.requireNonNull(search).loop,
        to,
        timeoutNs,
        other ->
            other.asLeader((joinService, endNs) -> joinService.join(request, false, false, endNs)));
  }

  // Requests and events from other servers.

  /** Handles a {@code mooring init} request. */
  Future<InitResponse> init() {
    InitRequest request =
        InitRequest.newBuilder().setTokenDigest(JoiningMember.tokenDigest(TOKEN)).build();
    return search == null ? Future.failedFuture("not waiting") : search.search.init(request, false);
  }

  private Future<ClusterDescription> answer(DescribeCluster request) {
    Running running = process();
    if (running == null) {
      return search == null ? Future.failedFuture("down") : search.search.describe(request);
    }
    View view = running.incarnation.raft.view();
    return Future.succeededFuture(
        ClusterDescription.newBuilder()
            .setClusterId(disk.clusterId)
            .setAppliedIndex(view.appliedIndex())
            .addAllMembers(view.members().list())
            .setIsLeader(leads(running.incarnation))
            .build());
  }

  private interface LeaderCall {
    Future<JoinResponse> serve(JoinService joinService, long deadlineNs);
  }

  private Future<JoinResponse> asLeader(LeaderCall call) {
    Running running = process();
    if (running == null || !leads(running.incarnation)) {
      return Future.failedFuture("not the leader");
    }
    SimLoop loop = running.incarnation.peerLoop;
    return Future.future(answer ->
        loop.execute(() ->
            call.serve(running.joinService, loop.nowNs() + 2 * ELECTION_TIMEOUT_NS)
                .onComplete(answer)));
  }

  private static boolean leads(Incarnation incarnation) {
    return incarnation.serving && incarnation.raft.status().leaderId() == incarnation.member.id;
  }

  /** Handles a greeting or ping from a running member, and returns whether it is accepted. */
  boolean acceptsGreeting(SimulatedServer other) {
    Running caller = Objects.requireNonNull(other.process());
    Running running = process();
    if (search != null) {
      search.search.onGreeting(
          PeerGreeting.newBuilder()
              .setClusterId(other.disk.clusterId)
              .addPeerUrls(other.url)
              .build());
    }
    if (running == null) {
      return false;
    }
    if (caller.incarnation.raft.view().appliedIndex() > InitialEntries.FIRST_INDEX) {
      caller.guard.markServed();
    }
    long callerId = caller.incarnation.member.id;
    View view = running.incarnation.raft.view();
    if (other.disk.joining && view.members().wasRemoved(callerId)) {
      world.count("newcomer dropped");
      other.resetLater();
    }
    long disputed =
        running.guard.mergeOrDetectConflict(callerId, caller.guard.ids(), view.members().voters());
    return disputed == DirectoryGuard.NO_CONFLICT;
  }

  @Override
  public void onBindingsChanged(DirectoryIds ids) {
    disk.ids = ids;
  }

  @Override
  public void onDataLost(long witnessId) {
    that(hasLostItsDisk, "R30 server " + number + " is refused with its own disk");
    world.count("lost disk recognized");
    resetLater();
  }

  @Override
  public void onHistoryMismatch(List<Long> voterIds) {
    throw new AssertionError("R30 server " + number + " finds another history at " + voterIds);
  }

  private void resetLater() {
    Disk refused = disk;
    network.loop.execute(() -> {
      if (disk.equals(refused) && (refused.joining || flags.state() == State.NEW)) {
        resetToEmptyDisk();
      }
    });
  }

  /** A member's peer links. A link is up only if a process is running at its other end. */
  private final class Links implements MemberLinks {
    private final Incarnation incarnation;

    Links(Incarnation incarnation) {
      this.incarnation = incarnation;
    }

    @Override
    public long connectedNs(long id) {
      SimulatedServer other = network.serverOf(id);
      return other != null
              && other.process() != null
              && network.reaches(SimulatedServer.this, other)
          ? 0
          : -1;
    }

    @Override
    public long matchIndex(long id) {
      return incarnation.raft.links().matchIndex(id);
    }
  }
}
