package io.mooring.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.error.EtcdError;
import io.mooring.api.internalpb.Command;
import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.WriteBatch;
import io.mooring.apply.LeaseDelta;
import io.mooring.apply.LeaseSink;
import io.mooring.eventloop.Clock;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.Reply;
import io.mooring.eventloop.Strand;
import io.mooring.machine.CommandCodec;
import io.mooring.machine.Commands;
import io.mooring.machine.Effects;
import io.mooring.machine.Machine;
import io.mooring.machine.Outcome;
import io.mooring.machine.View;
import io.mooring.machine.mvcc.InlineReadBudget;
import io.mooring.outage.OutageHistory;
import io.mooring.raft.FakeConsensus;
import io.mooring.raft.MemberLinks;
import io.mooring.raft.RaftStatus;
import io.mooring.simulated.ConfigBuilder;
import io.mooring.simulated.SimScheduler;
import io.mooring.storage.memory.MemoryEngineProvider;
import io.vertx.core.Future;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * A simulation for lease and background tests: one real machine with a memory engine, and several
 * members that lead in turn. Consensus between them is an ordered queue that delays, refuses, and
 * loses replies.
 */
public final class LeaseWorld {

  public static final long MS = 1_000_000;
  public static final long SECOND = TimeUnit.SECONDS.toNanos(1);

  private static final List<io.mooring.api.etcdserverpb.Member> MEMBERS =
      LongStream.rangeClosed(1, 3)
          .mapToObj(id ->
              io.mooring.api.etcdserverpb.Member.newBuilder()
                  .setID(id)
                  .addClientURLs("http://member")
                  .build())
          .toList();

  public final SimScheduler sim;
  public final Random random;
  public final SimScheduler.SimLoop client;
  public final SimScheduler.SimLoop raft;
  public final MvccEngine engine;
  public final Machine machine;
  public final List<Member> members = new ArrayList<>();

  /**
   * By lease: the earliest time at which it may expire, which is the last confirmed renewal plus
   * its TTL.
   */
  public final Map<Long, Long> promisedUntilNs = new HashMap<>();

  public final List<Command> proposals = new ArrayList<>();

  /** Commands that a follower may have acknowledged, but that the leader has not applied. */
  public final List<Command> unapplied = new ArrayList<>();

  /** Forwarded renewals wait for this, as they do for a busy Raft event loop. */
  Future<Void> raftLoopTurn = Future.succeededFuture();

  /** Leases that have been revoked by expiry. */
  public final Set<Long> expired = new HashSet<>();

  /** Members that no other member is connected to. */
  public final Set<Long> unreachable = new HashSet<>();

  /** The connections of any member to the others. */
  public final MemberLinks links =
      new MemberLinks() {
        @Override
        public long connectedNs(long memberId) {
          return unreachable.contains(memberId) ? -1 : SECOND;
        }

        @Override
        public long matchIndex(long memberId) {
          return UNKNOWN;
        }
      };

  /** Additional receivers of lease changes. */
  final List<LeaseSink> sinks = new ArrayList<>();

  public int expiriesInFlight;
  public int mostExpiriesInFlight;
  public int faultPercent;

  /** Whether consensus refuses all proposals. */
  public boolean failsProposals;

  /** Whether all mailboxes for lease changes are full. */
  public boolean deltasLost;

  /** How long a member takes to revoke a lease. */
  public long revocationNs;

  private long expiryNs;

  /** How far the clocks of the members are ahead of their loops. */
  private long aheadNs;

  /** How much longer than usual consensus takes for each proposal. */
  public long extraProposalNs;

  /** Whether proofs of leadership are delayed, as by a disk that hangs. */
  private boolean proofsHeld;

  final List<Runnable> heldProofs = new ArrayList<>();

  public long term = 1;
  public long leader;
  public long lastLeaderChangeNs;
  private View view;
  private final List<View> recent = new ArrayList<>();

  public LeaseWorld(long seed, Path directory) {
    this(seed, directory, 1_000);
  }

  /** Creates a simulation in which each task takes some time. */
  public LeaseWorld(long seed, Path directory, long stepNs) {
    sim = new SimScheduler(seed, stepNs);
    random = new Random(seed);
    client = sim.loop("client");
    raft = sim.loop("raft");
    try {
      Files.createDirectories(directory);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    engine =
        new MemoryEngineProvider()
            .open(
                EngineConfig.of(
                        directory,
                        cause -> {
                          throw new AssertionError(cause);
                        },
                        new PinRegistry())
                    .withSyncs(false));
    machine = Machine.restore(engine);
    publish();
  }

  /** Settings with small groups of leases, so that tests need only a few leases. */
  public static LeaseTiming timing() {
    return ConfigBuilder.from(LeaseTiming.of(SECOND))
        .with(LeaseTiming::maxLeasesPerExpiry, 50)
        .with(LeaseTiming::maxLeasesPerCheckpoint, 100)
        .with(LeaseTiming::minCheckpointTtlSeconds, 3)
        .with(LeaseTiming::leasesPerTask, 10)
        .with(LeaseTiming::maxWaiting, 1000)
        .build();
  }

  public Member member(LeaseTiming timing) {
    Member member = new Member(members.size() + 1, timing);
    members.add(member);
    member.expiry.start();
    return member;
  }

  /**
   * Changes the leader. The new one has all committed entries in its log, but may not have applied
   * all of them. Then it sees an older view until it has applied an entry of its own term.
   */
  public void lead(long memberId) {
    term++;
    leader = memberId;
    lastLeaderChangeNs = sim.nowNs();
    if (memberId > 0 && memberId <= members.size()) { // others are not simulated
      Member member = members.get((int) memberId - 1);
      member.lagging = recent.get(random.nextInt(recent.size()));
    }
    long newTerm = term;
    raft.timer(
        random.nextInt(300) * MS,
        () -> {
          if (newTerm == term) {
            WriteBatch batch = engine.begin();
            machine.skip(machine.appliedIndex() + 1, newTerm);
            machine.commit(batch);
            publish();
          }
        });
  }

  public void holdProofs(boolean hold) {
    proofsHeld = hold;
    heldProofs.forEach(raft::execute);
    heldProofs.clear();
  }

  /** Grants the leases 1 to {@code count} at once, before there is a leader. */
  public void grantAll(int count, long ttlSeconds) {
    Recorder unused = new Recorder();
    WriteBatch batch = engine.begin();
    for (long id = 1; id <= count; id++) {
      long index = machine.appliedIndex() + 1;
      Command grant = Commands.grant(id, ttlSeconds);
      machine.apply(batch, index, term, grant, unused, InlineReadBudget.noCaller());
    }
    machine.commit(batch);
    publish();
  }

  private void publish() {
    view = machine.view(engine);
    recent.add(view);
    if (recent.size() > 6) {
      recent.remove(0);
    }
    members.forEach(member -> member.lagging = null);
  }

  public View view() {
    return view;
  }

  /** Lets the clocks jump as the test kit does, and returns {@link LeaseExpiry#awaitSettled}. */
  public Future<Boolean> jump(long ns) {
    LeaseExpiry leases = members.get((int) leader - 1).expiry;
    return leases
        .awaitSettled(client)
        .compose(led -> {
          aheadNs += ns;
          return leases.awaitSettled(client);
        });
  }

  /** A member: its lease expiry, and its access to consensus. */
  public final class Member implements FakeConsensus {

    public final long id;
    public final SimScheduler.SimLoop loop;
    public final Strand strand;
    public final Clock clock;
    public final LeaseExpiry expiry;
    public final LeaseDelegate delegate;
    public final OutageHistory outages;
    public final int maxWaiting;
    private @Nullable View lagging;

    Member(long id, LeaseTiming timing) {
      this.id = id;
      this.loop = sim.loop("background-" + id);
      this.strand = new Strand(loop);
      this.clock = new Clock(loop::nowNs, () -> aheadNs);
      this.expiry = new LeaseExpiry(strand, clock, this, this, id, timing, () -> expiryNs);
      this.delegate = new LeaseDelegate(loop, clock, this, id, timing, expiry.renewals());
      this.outages = new OutageHistory(clock, this, links, () -> MEMBERS, id, 2 * SECOND);
      this.maxWaiting = timing.maxWaiting();
    }

    @Override
    public Future<Outcome> propose(Loop loop, Command command, long deadlineNs) {
      proposals.add(command);
      if (command.hasExpireLeases()) {
        assertThat(leader).as("P21: a member that does not lead proposes expiry").isEqualTo(id);
        assertThat(command.getExpireLeases().getTerm()).as("P21").isEqualTo(term);
        for (long leaseId : command.getExpireLeases().getIdsList()) {
          assertThat(sim.nowNs())
              .as("P18: expiry of lease %d is proposed early", leaseId)
              .isGreaterThanOrEqualTo(promisedUntilNs.getOrDefault(leaseId, 0L));
        }
      }
      Reply<Outcome> reply = Reply.on(loop);
      if (command.hasExpireLeases()) {
        mostExpiriesInFlight = Math.max(mostExpiriesInFlight, ++expiriesInFlight);
        reply.promise().future().onComplete(done -> expiriesInFlight--);
      }
      if (failsProposals || fault()) {
        reply.promise().fail(EtcdError.TOO_MANY_REQUESTS.exception());
        return reply.promise().future();
      }
      boolean answerLost = fault();
      long proposedIn = term;
      raft.timer(
          random.nextInt(20) * MS + extraProposalNs,
          () -> {
            // An entry that a later term has overtaken is proposed again in that term.
            Outcome outcome = apply(command, Math.max(proposedIn, machine.appliedTerm()));
            if (answerLost) {
              raft.timer(
                  Math.max(0, deadlineNs - sim.nowNs()),
                  () -> reply.promise().tryFail(EtcdError.TIMEOUT.exception()));
            } else {
              reply.promise().complete(outcome);
            }
          });
      return reply.promise().future();
    }

    @Override
    public boolean isBacklogged() {
      return false;
    }

    @Override
    public Future<View> linearizable(Loop loop, long deadlineNs) {
      Reply<View> reply = Reply.on(loop);
      long asked = term;
      Runnable answer =
          () -> {
            if (asked == term && leader == id && !fault()) {
              reply.promise().complete(view);
            } else {
              reply.promise().fail(EtcdError.LEADER_CHANGED.exception());
            }
          };
      if (proofsHeld) {
        heldProofs.add(answer);
      } else {
        raft.timer(random.nextInt(10) * MS, answer);
      }
      return reply.promise().future();
    }

    @Override
    public Future<List<byte[]>> unappliedCommands(Loop loop, long followerId, long followerTerm) {
      return raftLoopTurn.map(turn ->
          followerTerm == term && leader == id
              ? unapplied.stream().map(LeaseWorld::encode).toList()
              : null);
    }

    @Override
    public View view() {
      View old = lagging;
      return old == null ? view : old;
    }

    @Override
    public RaftStatus status() {
      long appliedIndex = view().appliedIndex();
      long lastIndex = view.appliedIndex() + unapplied.size();
      return new RaftStatus(term, leader, lastIndex, lastIndex, appliedIndex, 0);
    }
  }

  private static byte[] encode(Command command) {
    ByteBuffer entry = ByteBuffer.allocate(CommandCodec.HEADER_BYTES + command.getSerializedSize());
    return entry.put(CommandCodec.HEADER_BYTES, command.toByteArray()).array();
  }

  private boolean fault() {
    return random.nextInt(100) < faultPercent;
  }

  /** Applies a command at once, as an entry of a term. */
  public Outcome apply(Command command, long entryTerm) {
    Recorder recorder = new Recorder();
    WriteBatch batch = engine.begin();
    Outcome outcome =
        machine.apply(
            batch,
            machine.appliedIndex() + 1,
            entryTerm,
            command,
            recorder,
            InlineReadBudget.noCaller());
    machine.commit(batch);
    publish();
    if (command.hasExpireLeases()) {
      for (LeaseDelta.Change change : recorder.changes) {
        assertThat(sim.nowNs())
            .as("P18: lease %d expires early", change.leaseId())
            .isGreaterThanOrEqualTo(promisedUntilNs.getOrDefault(change.leaseId(), 0L));
        expired.add(change.leaseId());
        expiryNs += revocationNs;
      }
    }
    if (!recorder.changes.isEmpty()) {
      LeaseDelta delta = new LeaseDelta(List.copyOf(recorder.changes), view.appliedIndex());
      for (Member member : members) {
        for (int i = 0; deltasLost && i < member.maxWaiting; i++) {
          member.expiry.offer(new LeaseDelta(List.of(), 0), view);
        }
        member.expiry.offer(delta, view);
      }
      sinks.forEach(sink -> sink.offer(delta, view));
    }
    return outcome;
  }

  private static final class Recorder implements Effects {
    private final List<LeaseDelta.Change> changes = new ArrayList<>();

    @Override
    public boolean wantsPrevious() {
      return false;
    }

    @Override
    public void put(
        long revision, byte[] key, byte[] payload, byte @Nullable [] previous, boolean known) {}

    @Override
    public void delete(long revision, byte[] key, byte @Nullable [] previous, boolean known) {}

    @Override
    public void onLeaseGranted(long leaseId, long ttlSeconds) {
      changes.add(new LeaseDelta.Change(LeaseDelta.Kind.GRANTED, leaseId, ttlSeconds));
    }

    @Override
    public void onLeaseRevoked(long leaseId) {
      changes.add(new LeaseDelta.Change(LeaseDelta.Kind.REVOKED, leaseId, 0));
    }

    @Override
    public void onKeyAttached(long leaseId) {
      changes.add(new LeaseDelta.Change(LeaseDelta.Kind.KEY_ATTACHED, leaseId, 0));
    }

    @Override
    public void onLeaseCheckpointed(long leaseId, long remainingSeconds) {
      changes.add(new LeaseDelta.Change(LeaseDelta.Kind.CHECKPOINTED, leaseId, remainingSeconds));
    }
  }
}
