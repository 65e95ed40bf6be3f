package io.mooring.sim.cluster;

import io.mooring.api.error.EtcdError;
import io.mooring.api.etcdserverpb.MemberPromoteRequest;
import io.mooring.api.etcdserverpb.MemberPromoteResponse;
import io.mooring.api.internalpb.CompareRequest;
import io.mooring.api.internalpb.CompareResponse;
import io.mooring.api.internalpb.DelegateReport;
import io.mooring.eventloop.Loop;
import io.mooring.machine.View;
import io.mooring.machine.auth.Caller;
import io.mooring.peer.SnapshotSink;
import io.mooring.peer.SnapshotSource;
import io.mooring.raft.MemberLinks;
import io.mooring.raft.RaftDriver;
import io.mooring.raft.RegionView;
import io.mooring.raft.SnapshotTransport;
import io.mooring.raft.core.Message;
import io.mooring.raft.core.SnapshotMetadata;
import io.mooring.service.leader.LeaderClient;
import io.mooring.service.leader.LeaderRouter;
import io.mooring.snapshot.SnapshotService;
import io.mooring.store.Peers;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.List;
import java.util.Set;

/**
 * Connects a process's store to the {@link SimulatedNetwork} and to the invariant checks. Unlike
 * Raft's links, those from {@link #links} always know whether a process is running at the other
 * end.
 */
final class SimulatedPeers implements Peers, LeaderClient {

  private final Incarnation incarnation;
  private final SimulatedMember member;
  private final World world;

  SimulatedPeers(Incarnation incarnation) {
    this.incarnation = incarnation;
    this.member = incarnation.member;
    this.world = incarnation.world;
  }

  /**
   * Does nothing. The network outlives the driver and the sink, so it looks them up through the
   * member's current process.
   */
  @Override
  public void connect(RaftDriver messages, SnapshotSink snapshots) {}

  @Override
  public void updateMembers(View view) {
    incarnation.onApplied(view);
  }

  @Override
  public void send(List<Message> messages) {
    for (Message message : messages) {
      world.invariants.onSend(incarnation, message);
      world.network.send(message);
      world.injector.onSend(incarnation, message);
    }
  }

  @Override
  public long connectedNs(long to) {
    boolean down = world.settings.linksKnow() && world.network.isCut(member.id, to);
    return down ? -1 : world.nowNs();
  }

  @Override
  public RegionView regions() {
    return incarnation.region == null ? RegionView.NONE : incarnation.region.regions();
  }

  @Override
  public Set<Long> connectedReplicas() {
    return world.supervisor.connectedTo(member);
  }

  @Override
  public void send(long to, long term, SnapshotSource source) {
    world.network.startTransfer(incarnation, to, term, new ObservedSource(to, source));
  }

  @Override
  public void cancelSends() {
    world.network.cancelSends(incarnation);
  }

  @Override
  public Future<Boolean> receive(Loop caller, Message.InstallSnapshot snapshot) {
    return incarnation
        .raft
        .receive(caller, snapshot)
        .onSuccess(installed -> {
          if (installed) {
            world.count("snapshot installed by a " + (member.isReplica() ? "replica" : "member"));
            world.injector.onSnapshotInstalled(incarnation, snapshot);
          }
        });
  }

  @Override
  public Future<CompareResponse> compare(long to, CompareRequest request, long timeoutNs) {
    CompareRequest withGreeting = request.toBuilder().setGreeting(member.greeting()).build();
    return world.network.call(
        member,
        incarnation.peerLoop,
        to,
        timeoutNs,
        other -> Future.succeededFuture(other.store.comparison().respond(withGreeting)));
  }

  @Override
  public boolean sendForRepair(long to, SnapshotSource source) {
    if (!world.network.isTransferring(incarnation, to)) {
      world.network.startTransfer(incarnation, to, SimulatedTransfer.REPAIR_TERM, source);
    }
    return true;
  }

  @Override
  public SnapshotTransport transport(SnapshotService snapshots) {
    return new SlowLoading(snapshots);
  }

  /**
   * Adds a placeholder client URL, because simulated members all serve clients but publish no URLs.
   */
  @Override
  public List<io.mooring.api.etcdserverpb.Member> members(View view) {
    return view.members().list().stream()
        .map(each -> each.toBuilder().addClientURLs("simulated").build())
        .toList();
  }

  @Override
  public MemberLinks links(RaftDriver raft) {
    return new MemberLinks() {
      @Override
      public long connectedNs(long id) {
        SimulatedMember other = world.member(id);
        return other == null || other.incarnation() == null || world.network.isCut(member.id, id)
            ? -1
            : 0;
      }

      @Override
      public long matchIndex(long id) {
        return raft.links().matchIndex(id);
      }
    };
  }

  @Override
  public Future<long[]> renew(Loop loop, long leaderId, long term, long[] ids, long timeoutNs) {
    long sentNs = world.nowNs();
    return world.network.call(
        member,
        loop,
        leaderId,
        timeoutNs,
        leader ->
            leader.serving && LeaderRouter.isLeader(leader.raft, leaderId)
                ? renewAt(leader, term, ids, sentNs)
                : Future.failedFuture(EtcdError.NOT_LEADER.exception()));
  }

  private Future<long[]> renewAt(Incarnation leader, long term, long[] ids, long sentNs) {
    return RenewalInvariants.serve(
        leader, new RenewalInvariants.Forwarded(member.id, term, ids, sentNs));
  }

  @Override
  public Future<Long> report(Loop loop, long leaderId, DelegateReport report, long timeoutNs) {
    return world.reports.send(member, loop, leaderId, report, timeoutNs);
  }

  @Override
  public Future<Long> remainingNs(Loop loop, long leaderId, long leaseId, long timeoutNs) {
    throw new AssertionError("simulated clients make no such call");
  }

  @Override
  public Future<MemberPromoteResponse> promote(
      Loop loop, long leaderId, Caller caller, MemberPromoteRequest request, long timeoutNs) {
    throw new AssertionError("simulated clients make no such call");
  }

  /**
   * Notifies the checks when a member is denied a Raft snapshot because this member has a state
   * hash mismatch.
   */
  private final class ObservedSource implements SnapshotSource {
    private final long to;
    private final SnapshotSource source;

    ObservedSource(long to, SnapshotSource source) {
      this.to = to;
      this.source = source;
    }

    @Override
    public Future<Outgoing> open(Loop caller) {
      Future<Outgoing> opened = source.open(caller);
      if (incarnation.store.comparison().hasMismatch()) {
        ReferenceStore.that(
            opened.failed(), member + " sends a Raft snapshot despite a state hash mismatch");
        world.count("snapshot refused in a dispute");
        world.corruption.onSnapshotNeeded(to);
      }
      return opened;
    }

    @Override
    public void onRejected() {
      source.onRejected();
    }
  }

  /** Delays loading a received Raft snapshot, as if it were gigabytes in size. */
  private final class SlowLoading implements SnapshotTransport {
    private final SnapshotService snapshots;

    SlowLoading(SnapshotService snapshots) {
      this.snapshots = snapshots;
    }

    @Override
    public void send(long memberId, long term) {
      snapshots.send(memberId, term);
    }

    @Override
    public void cancelSends() {
      snapshots.cancelSends();
    }

    @Override
    public Future<Void> load(Loop caller, SnapshotMetadata transfer) {
      world.count("loading");
      world.invariants.checkSnapshotIsNewer(incarnation, transfer.last());
      world.injector.onSnapshotLoad();
      Promise<Void> begins = caller.promise();
      incarnation.raftLoop.timer(member.nextLoadingNs(), begins::complete);
      return begins.future().compose(begun -> snapshots.load(caller, transfer));
    }

    @Override
    public Future<View> install(Loop caller, SnapshotMetadata transfer) {
      return snapshots.install(caller, transfer);
    }
  }
}
