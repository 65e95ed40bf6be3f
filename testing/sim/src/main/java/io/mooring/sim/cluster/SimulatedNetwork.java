package io.mooring.sim.cluster;

import com.google.protobuf.InvalidProtocolBufferException;
import io.mooring.api.internalpb.PeerMessage;
import io.mooring.eventloop.Loop;
import io.mooring.peer.MessageCodec;
import io.mooring.peer.SnapshotSource;
import io.mooring.raft.core.Message;
import io.mooring.simulated.SimScheduler.SimLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The network between members. It drops, duplicates and delays messages, cuts links, and carries
 * Raft snapshots.
 */
final class SimulatedNetwork {

  /** The trace text for each kind of message. */
  private static final Map<Class<?>, String> TRACE_FORMATS =
      Stream.of(Message.class.getPermittedSubclasses())
          .collect(
              Collectors.toMap(
                  kind -> kind, kind -> kind.getSimpleName() + " from member %d to %d in term %d"));

  private final World world;
  private final SplittableRandom random;
  private final SimLoop networkLoop;
  private final Set<Link> cutLinks = new HashSet<>();
  private final Map<Link, Long> lastArrivalNs = new HashMap<>();
  private final List<SimulatedTransfer> transfers = new ArrayList<>();

  private final Set<Class<? extends Message>> droppedKinds = new HashSet<>();

  private boolean faultsEnded;

  /** Whether the receiver of a link accepts its sender. */
  Predicate<Link> accepts = link -> true;

  /** One direction of the link between two members. */
  record Link(long from, long to) {}

  SimulatedNetwork(World world) {
    this.world = world;
    this.random = world.random.split();
    this.networkLoop = world.scheduler.loop("network");
  }

  void send(Message message) {
    if (droppedKinds.contains(message.getClass())) {
      return;
    }
    if (chance(world.settings.lossPercent())) {
      world.countFault("lost");
      maybeReportUnreachable(message);
      return;
    }
    deliverLater(maybeStripEntries(message));
    // A peer stream never duplicates a message. Duplicates arise only from resends, and a member
    // never resends a proposal, because it would be written twice.
    boolean mayDuplicate = !(message instanceof Message.Propose);
    if (mayDuplicate && chance(world.settings.doublePercent())) {
      world.countFault("doubled");
      deliverLater(message);
    }
  }

  /**
   * Sometimes strips the entries from an append whose previous entry has an older term, as if the
   * leader had sent them in a second message that was lost. The follower then learns the commit
   * index while its log may still end with another leader's entries.
   */
  private Message maybeStripEntries(Message message) {
    if (message instanceof Message.AppendEntries append
        && append.previous().term() < append.term()
        && append.previous().index() < append.commitIndex()
        && world.settings.partitions()
        && chance(70)) {
      world.count("append without its entries");
      return new Message.AppendEntries(
          append.from(),
          append.to(),
          append.term(),
          append.previous(),
          List.of(),
          append.commitIndex(),
          Math.min(append.announcedIndex(), append.previous().index()),
          append.commitOnly());
    }
    return message;
  }

  private boolean chance(int percent) {
    return !faultsEnded && random.nextInt(100) < percent;
  }

  private void deliverLater(Message sent) {
    Message message = world.settings.encodes() ? roundTrip(sent) : sent;
    Link link = new Link(message.from(), message.to());
    long arrivesNs = world.nowNs() + 1 + random.nextLong(world.settings.delayNs());
    if (!world.settings.reorders()) {
      arrivesNs = Math.max(arrivesNs, lastArrivalNs.getOrDefault(link, 0L));
      lastArrivalNs.put(link, arrivesNs);
    }
    networkLoop.timer(arrivesNs - world.nowNs(), () -> arrive(link, message));
  }

  /** Round-trips a message through the codec of the {@code peer} package. */
  private static Message roundTrip(Message sent) {
    try {
      byte[] bytes = MessageCodec.encode(sent).toByteArray();
      Message arrived = MessageCodec.decode(PeerMessage.parseFrom(bytes));
      if (arrived == null || !arrived.isWellFormed()) {
        throw new AssertionError("the codec of peers damages " + sent);
      }
      return arrived;
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError("the codec of peers damages " + sent, e);
    }
  }

  private void arrive(Link link, Message message) {
    SimulatedMember to = world.member(link.to());
    Incarnation incarnation = to == null ? null : to.incarnation();
    if (incarnation == null || isBlocked(link) || !accepts.test(link)) {
      maybeReportUnreachable(message);
      return;
    }
    // As in the peer package, a member ignores messages from removed members (R17).
    if (incarnation.apply.view().members().wasRemoved(link.from())) {
      return;
    }
    world.trace.recordDetail(
        Objects.requireNonNull(TRACE_FORMATS.get(message.getClass())),
        link.from(),
        link.to(),
        message.term());
    if (incarnation.raft.receive(List.of(message), message.sizeBytes())) {
      world.invariants.onArrival(message);
    }
  }

  private boolean isBlocked(Link link) {
    return cutLinks.contains(link) || world.supervisor.isRejected(link);
  }

  private void maybeReportUnreachable(Message message) {
    SimulatedMember from = world.member(message.from());
    Incarnation incarnation = from == null ? null : from.incarnation();
    if (incarnation != null && incarnation.raft != null && random.nextInt(4) == 0) {
      incarnation.raft.reportUnreachable(message.to());
    }
  }

  /**
   * Sends a request to another member and returns its response. Either may be lost.
   *
   * @param caller the sender's loop, on which the future completes
   * @param serve handles the request on the other member's peer loop
   */
  <T> Future<T> call(
      SimulatedMember from,
      Loop caller,
      long to,
      long timeoutNs,
      Function<Incarnation, Future<T>> serve) {
    Promise<T> response = caller.promise();
    caller.timer(
        timeoutNs,
        () -> {
          if (!response.future().isComplete()) {
            response.tryFail(new TimeoutException("no answer"));
          }
        });
    Link back = new Link(to, from.id);
    deliver(
        new Link(from.id, to),
        () -> {
          SimulatedMember member = world.member(to);
          Incarnation remote = member == null ? null : member.incarnation();
          if (remote != null) {
            remote.peerLoop.execute(() ->
                serve
                    .apply(remote)
                    .onComplete(
                        value -> deliver(back, () -> response.tryComplete(value)),
                        cause -> deliver(back, () -> response.tryFail(cause))));
          }
        });
    return response.future();
  }

  private void deliver(Link link, Runnable task) {
    if (!chance(world.settings.lossPercent())) {
      networkLoop.timer(
          1 + random.nextLong(world.settings.delayNs()),
          () -> {
            if (!isBlocked(link)) {
              task.run();
            }
          });
    }
  }

  // Raft snapshots.

  void startTransfer(Incarnation from, long to, long term, SnapshotSource source) {
    world.count("transfer");
    SimulatedTransfer transfer = new SimulatedTransfer(this, from, to, term, source);
    transfers.add(transfer);
    transfer.begin();
  }

  /**
   * Runs a task at the other end of a connection after a delay. A cut link or a lost message breaks
   * the connection instead.
   */
  void sendOver(SimulatedTransfer connection, Link link, SimLoop end, Runnable task) {
    networkLoop.timer(
        1 + random.nextLong(world.settings.delayNs()),
        () -> {
          // A simulated snapshot has few chunks, so message loss alone would hardly ever interrupt
          // it.
          boolean reset = world.settings.partitions() && connection.isResumable() && chance(25);
          if (reset || cutLinks.contains(link) || chance(world.settings.lossPercent() / 4)) {
            connection.onConnectionBroken();
          } else {
            end.execute(task);
          }
        });
  }

  /** Cancels the Raft snapshots that a former leader is sending, without notifying the sender. */
  void cancelSends(Incarnation incarnation) {
    incarnation.peerLoop.execute(() ->
        List.copyOf(transfers).stream()
            .filter(each -> each.isSentBy(incarnation))
            .forEach(each -> {
              world.count("canceled transfer");
              each.cancel();
            }));
  }

  /** Randomly decides whether a receiver's disk is too full for a Raft snapshot. */
  boolean diskIsFull() {
    boolean full = !faultsEnded && random.nextInt(10) == 0;
    if (full) {
      world.count("no room for a state");
    }
    return full;
  }

  boolean shouldCorruptChunk() {
    return !faultsEnded && random.nextInt(200) == 0;
  }

  void onTransferEnded(SimulatedTransfer connection) {
    transfers.remove(connection);
  }

  /** Breaks the connections to and from a process that died. */
  void onProcessDied(SimulatedMember member) {
    List.copyOf(transfers).forEach(each -> each.onProcessDied(member));
    if (world.settings.linksKnow()) {
      for (SimulatedMember other : world.servers()) {
        Incarnation incarnation = other.incarnation();
        if (incarnation != null && other != member && !isCut(other.id, member.id)) {
          // About the time that a few connection attempts take.
          networkLoop.timer(
              10 * Settings.MS + random.nextLong(20 * Settings.MS),
              () -> reportPeerDown(other, incarnation, member));
        }
      }
    }
  }

  private static void reportPeerDown(
      SimulatedMember observer, Incarnation incarnation, SimulatedMember dead) {
    if (observer.incarnation() == incarnation && incarnation.raft != null) {
      incarnation.raft.reportSeemsDown(dead.id);
    }
  }

  boolean isTransferring(Incarnation from, long to) {
    return transfers.stream().anyMatch(each -> each.isSentBy(from) && each.isTo(to));
  }

  boolean isReceivingSnapshot(SimulatedMember member) {
    return transfers.stream().anyMatch(each -> each.isTo(member.id));
  }

  boolean isSendingSnapshot(SimulatedMember member) {
    return transfers.stream().anyMatch(each -> each.isFrom(member));
  }

  World world() {
    return world;
  }

  // Faults.

  /**
   * Partitions one member from all others. Each read replica ends up on a random side, or can reach
   * both.
   */
  void isolate(SimulatedMember member) {
    for (SimulatedMember other : world.members()) {
      if (other != member) {
        cut(member, other, false);
      }
    }
    for (SimulatedMember replica : world.replicas()) {
      int side = random.nextInt(3);
      for (SimulatedMember other : world.members()) {
        if (side == (other == member ? 0 : 1)) {
          cut(replica, other, false);
        }
      }
    }
  }

  /**
   * Splits the servers into two groups. Sometimes it cuts only one direction, and sometimes only
   * one link.
   */
  void partition() {
    List<SimulatedMember> all = world.servers();
    boolean oneWay = random.nextInt(3) == 0;
    if (random.nextInt(4) == 0) {
      cut(all.get(random.nextInt(all.size())), all.get(random.nextInt(all.size())), oneWay);
      return;
    }
    Set<Long> side = new HashSet<>();
    all.stream().filter(member -> random.nextBoolean()).forEach(member -> side.add(member.id));
    for (SimulatedMember from : all) {
      for (SimulatedMember to : all) {
        if (side.contains(from.id) && !side.contains(to.id)) {
          cut(from, to, oneWay);
        }
      }
    }
  }

  void cut(SimulatedMember from, SimulatedMember to, boolean oneWay) {
    world.trace.recordEvent(
        oneWay ? "link from %d to %d is cut" : "link between %d and %d is cut", from.id, to.id);
    cutLinks.add(new Link(from.id, to.id));
    if (!oneWay) {
      cutLinks.add(new Link(to.id, from.id));
    }
  }

  /** Drops every message of one kind until {@link #heal} is called. */
  void drop(Class<? extends Message> kind) {
    world.trace.recordEvent("all " + kind.getSimpleName() + " messages are lost");
    droppedKinds.add(kind);
  }

  void heal() {
    world.trace.recordEvent("all links work again");
    cutLinks.clear();
    droppedKinds.clear();
  }

  /**
   * Permanently ends all network faults: no more messages are lost or duplicated, and all links are
   * restored.
   */
  void endFaults() {
    faultsEnded = true;
    cutLinks.clear();
    droppedKinds.clear();
  }

  boolean isCut(long from, long to) {
    return cutLinks.contains(new Link(from, to)) || cutLinks.contains(new Link(to, from));
  }
}
