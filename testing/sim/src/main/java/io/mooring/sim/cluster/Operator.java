package io.mooring.sim.cluster;

import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.api.internalpb.AddMember;
import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.PromoteMember;
import io.mooring.api.internalpb.RemoveMember;
import io.mooring.machine.Membership;
import io.mooring.machine.View;
import io.mooring.raft.core.Configuration;
import io.mooring.read.ReplyBuffer;
import io.mooring.sim.cluster.ClientTransport.CallResult;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Acts as the cluster's administrator. It compacts the store, transfers leadership and restarts
 * members. It also adds, promotes and removes members, and starts the added ones.
 */
final class Operator {

  private static final long MAX_PAUSE_NS = 2 * Settings.SECOND;
  private static final int MAX_MEMBERS = 7;

  private final World world;
  private final SplittableRandom random;
  private boolean stopped;
  private long nextId;

  /** For each removed member, the applied index at which this class first saw the removal. */
  private final Map<Long, Long> removalIndexes = new HashMap<>();

  Operator(World world) {
    this.world = world;
    this.random = world.random.split();
    this.nextId = world.settings.voters() + 1L;
  }

  void start() {
    world.transport.loop.timer(
        random.nextLong(MAX_PAUSE_NS),
        () -> {
          reconcileMembers();
          if (!stopped) {
            performRandomAction(world.anyServer());
          }
          start();
        });
  }

  /** Stops sending requests. */
  void stop() {
    stopped = true;
  }

  /** Handles a process's report that its member was removed from the cluster. */
  void onRemovalDetected(Incarnation incarnation) {
    if (world.settings.switches().exitOnRemoval()) {
      ReferenceStore.that(
          world.reference.members().wasRemoved(incarnation.member.id),
          incarnation.member + " exited although it was not removed");
      world.count("exit after a removal");
      restart(incarnation.member); // as a supervisor would, until the member is deleted
    }
  }

  /** Gracefully restarts a serving member. A fault may kill the process during its shutdown. */
  private void restart(SimulatedMember member) {
    Incarnation incarnation = member.incarnation();
    if (incarnation == null || !incarnation.serving) {
      return;
    }
    world.trace.recordEvent("member %d stops", member.id);
    incarnation
        .stop(incarnation.peerLoop)
        .onSuccess(closed -> world.transport.loop.execute(() -> startAgain(incarnation)));
  }

  private void startAgain(Incarnation stoppedIncarnation) {
    SimulatedMember member = stoppedIncarnation.member;
    if (member.incarnation() == stoppedIncarnation) {
      member.cleanUpAfterStop();
      world.start(member);
    }
  }

  private void performRandomAction(SimulatedMember recipient) {
    if (world.settings.switches().cleanRestarts() && random.nextInt(3) == 0) {
      restart(recipient);
      return;
    }
    switch (random.nextInt(4)) {
      case 0 -> {
        if (!world.settings.switches().keepsLeader()) {
          transferLeadership(recipient);
        }
      }
      case 1 -> {
        if (world.settings.compactions()) {
          compact(recipient);
        }
      }
      default -> {
        if (world.settings.membership()) {
          changeMembership(recipient);
        }
      }
    }
  }

  private void compact(SimulatedMember recipient) {
    // A delete at exactly the compact revision must be kept, although older ones are removed (M5).
    long revision =
        random.nextBoolean()
            ? world.reference.lastDeleteRevision()
            : Math.max(1, world.reference.revision() - random.nextLong(30));
    CompactionRequest request =
        CompactionRequest.newBuilder()
            .setRevision(revision)
            .setPhysical(random.nextInt(3) == 0)
            .build();
    world.transport.send(
        recipient,
        (incarnation, context) -> incarnation.kv.compact(context, request),
        response -> countIfOk("compaction", response));
  }

  /**
   * If {@code recipient} is the leader, asks it to transfer leadership to a random other member.
   */
  void transferLeadership(SimulatedMember recipient) {
    List<SimulatedMember> others =
        world.members().stream().filter(other -> other != recipient).toList();
    if (others.isEmpty()) {
      return;
    }
    long to = others.get(random.nextInt(others.size())).id;
    world.transport.send(
        recipient,
        (incarnation, context) ->
            incarnation.raft.status().leaderId() == recipient.id
                ? incarnation
                    .raft
                    .transfer(context.loop(), to, context.deadlineNs())
                    .map(done -> Boolean.TRUE)
                : Future.succeededFuture(Boolean.FALSE),
        response -> {
          if (response.ok() && response.get()) {
            world.count("leadership moved");
          }
        });
  }

  private void changeMembership(SimulatedMember recipient) {
    View view = newestView();
    if (view == null || view.members().voters().isEmpty()) {
      return;
    }
    List<Long> voters = view.members().voters();
    List<Long> learners = view.members().learners();
    if (!learners.isEmpty() && random.nextInt(3) > 0) {
      PromoteMember promote = PromoteMember.newBuilder().setId(learners.get(0)).build();
      propose(recipient, "promotion", Command.newBuilder().setPromoteMember(promote));
    } else if (random.nextBoolean() && world.members().size() < MAX_MEMBERS) {
      long id = nextId++;
      AddMember add =
          AddMember.newBuilder()
              .setId(id)
              .addPeerUrls(World.peerUrl(id))
              .setLearner(random.nextBoolean())
              .setMaxLearners(1)
              .build();
      propose(recipient, "addition", Command.newBuilder().setAddMember(add));
    } else if (voters.size() > 3) {
      long id = voters.get(random.nextInt(voters.size()));
      RemoveMember remove = RemoveMember.newBuilder().setId(id).build();
      propose(recipient, "removal", Command.newBuilder().setRemoveMember(remove));
    }
  }

  private void propose(SimulatedMember recipient, String what, Command.Builder command) {
    world.transport.<ReplyBuffer>send(
        recipient,
        (incarnation, context) -> incarnation.proposer.propose(context, command),
        response -> countIfOk(what, response));
  }

  private void countIfOk(String what, CallResult<ReplyBuffer> response) {
    if (response.ok()) {
      response.get().close();
      world.count(what);
    }
  }

  /** Starts the members that were added and deletes those that were removed. */
  void reconcileMembers() {
    View view = newestView();
    if (view == null) {
      return;
    }
    Membership membership = view.membership();
    for (long id : concat(membership.voters(), membership.learners())) {
      if (world.member(id) == null) {
        world.start(
            world.add(
                id, new Configuration(membership.voters(), List.of(), membership.learners())));
      }
    }
    for (SimulatedMember member : world.members()) {
      if (view.members().wasRemoved(member.id)) {
        removalIndexes.putIfAbsent(member.id, view.appliedIndex());
        if (isDurableOnOthers(removalIndexes.get(member.id), member)) {
          world.delete(member);
        }
      }
    }
  }

  /**
   * Returns whether all other members have durably applied the removal. A removal takes effect when
   * a member applies it, so a member that restarts from an earlier state may still need the removed
   * member's vote.
   */
  private boolean isDurableOnOthers(long index, SimulatedMember removed) {
    return world.members().stream()
        .filter(member -> member != removed && !removalIndexes.containsKey(member.id))
        .allMatch(member -> {
          Incarnation incarnation = member.incarnation();
          return incarnation != null && incarnation.apply.view().engine().durableIndex() >= index;
        });
  }

  /**
   * Returns whether all added members have been started and all removed members have been deleted.
   */
  boolean isReconciled() {
    View view = newestView();
    return view != null
        && view.members().list().size() == world.members().size()
        && world.members().stream().noneMatch(member -> view.members().wasRemoved(member.id));
  }

  private @Nullable View newestView() {
    View newest = null;
    for (SimulatedMember member : world.members()) {
      Incarnation incarnation = member.incarnation();
      if (incarnation != null && incarnation.serving) {
        View view = incarnation.apply.view();
        newest = newest == null || view.appliedIndex() > newest.appliedIndex() ? view : newest;
      }
    }
    return newest;
  }

  private static List<Long> concat(List<Long> some, List<Long> others) {
    return java.util.stream.Stream.concat(some.stream(), others.stream()).toList();
  }
}
