package io.mooring.raft;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.internalpb.Command;
import io.mooring.base.BackPressure;
import io.mooring.base.Check;
import io.mooring.base.MemoryAccount;
import io.mooring.eventloop.CoalescingTask;
import io.mooring.eventloop.FatalHandler;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.Mailbox;
import io.mooring.eventloop.Reply;
import io.mooring.eventloop.ReplyBatch;
import io.mooring.log.LogWriter;
import io.mooring.machine.Membership;
import io.mooring.machine.Outcome;
import io.mooring.machine.View;
import io.mooring.raft.core.Configuration;
import io.mooring.raft.core.Entry;
import io.mooring.raft.core.EntryId;
import io.mooring.raft.core.HardState;
import io.mooring.raft.core.LagLimit;
import io.mooring.raft.core.LogRead;
import io.mooring.raft.core.Message;
import io.mooring.raft.core.Persisted;
import io.mooring.raft.core.Raft;
import io.mooring.raft.core.RaftStart;
import io.mooring.raft.core.ReadState;
import io.mooring.raft.core.Ready;
import io.mooring.raft.core.Role;
import io.mooring.raft.core.SnapshotMetadata;
import io.mooring.raft.core.SoftState;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drives one member's Raft core: feeds it requests, messages and I/O completions, and processes
 * each {@link Ready}.
 *
 * <pre>
 *   propose        → ProposalInbox → ProposalQueue ┐            ┌ LogWriter     → onPersisted
 *   linearizable   → readInbox     → ReadQueue     ├→ core →    ├ Applier       → onNewView
 *   receive        → messageInbox                  ┘   Ready    └ RaftTransport → other members
 * </pre>
 *
 * <p>One <i>turn</i> on the Raft event loop takes everything that has arrived, processes {@code
 * Ready} values until the core returns an empty one, and then sends the responses, as one task per
 * caller's loop. Methods marked "any thread" only enqueue work. All others run on the Raft event
 * loop and never block. An exception during a turn stops the member.
 */
public final class RaftDriver implements Consensus, Leadership, AppliedListener {

  private static final Logger LOG = LoggerFactory.getLogger(RaftDriver.class);

  /** Interval at which waiting requests are checked against their deadlines. */
  private static final long TIMEOUT_CHECK_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(50);

  /**
   * Represents "no deadline": far in the future, but not so far that nanosecond arithmetic
   * overflows.
   */
  private static final long NO_DEADLINE_NS = TimeUnit.DAYS.toNanos(365);

  /**
   * Peers may keep more than this in flight, but the event loop that reads their messages also
   * drains the inbox, so it holds only what was read in one iteration.
   */
  private static final long MAX_MESSAGE_INBOX_BYTES = 128L << 20;

  private static final int MAX_MESSAGE_INBOX_BATCHES = 16_384;

  /**
   * With more unapplied entries than this, a shared round of heartbeats is cheaper than searching
   * them for each request.
   */
  private static final int MAX_SEARCHED_ENTRIES = 256;

  private final DriverConfig config;
  private final Loop loop;
  private final LogWriter log;
  private final RaftTransport transport;
  private final SnapshotTransport snapshots;
  private final FatalHandler fatal;

  // Accessed from any thread.
  private final ProposalInbox proposalInbox;
  private final BacklogGrace backlogGrace;
  private final LagDetector lag;
  private final Mailbox<ReadQueue.Read> readInbox;
  private final Mailbox<ReceivedMessages> messageInbox;
  private final MemoryAccount messageMemory;
  private final MembershipSync membership;
  private final AppliedViewSignal appliedView;
  private final CoalescingTask timeoutCheck;
  private final RaftStatusPublisher status;

  /** Set by the first call to {@link #stop}, after which new requests are rejected. */
  private volatile boolean stopRequested;

  // Confined to the Raft event loop.
  private final ReplyBatch replies = new ReplyBatch();
  private final ProposalQueue proposals;
  private final ReadQueue reads;
  private final ReadHedge readHedge;
  private final LeadershipTransfers leadershipTransfers;
  private final WriteTimeoutReason writeTimeoutReason;
  private final LogTruncation truncation;
  private final DiskWatchdog diskWatchdog;
  private @Nullable Applier applier;

  /** Null unless the log is being replayed. */
  private @Nullable LogReplay replay;

  /** Null until the log has been replayed. */
  private @Nullable Raft raft;

  private SoftState softState = new SoftState(Role.Kind.FOLLOWER, 0, 0);

  /** How long the last log append took to become durable. */
  private long logWriteNs;

  /** The received snapshot that is being installed, or null. */
  private @Nullable SnapshotMetadata installing;

  /** Tells the transport that delivered the snapshot whether it was installed. */
  private @Nullable Promise<Boolean> installReply;

  /** The term in which this leader has sent snapshots, or 0 if it has sent none. */
  private long snapshotSendTerm;

  /**
   * The promises to complete when the driver has stopped. Nonempty from the first {@link #stop}
   * call until then.
   */
  private final List<Promise<Void>> stopPromises = new ArrayList<>(1);

  /** Whether the driver has stopped or failed, after which no more turns run. */
  private boolean stopped;

  /**
   * Messages that one member sent together.
   *
   * @param bytes their size in memory
   */
  private record ReceivedMessages(List<Message> messages, long bytes) {}

  /**
   * Creates the driver. Nothing runs until {@link #start}.
   *
   * @param inboxMemory accounts for the writes and messages that are queued for the loop
   * @param loop the Raft event loop
   * @param transport sends messages to other members
   * @param snapshots sends and installs Raft snapshots
   * @param fatal called when the member cannot continue
   */
  public RaftDriver(
      DriverConfig config,
      MemoryAccount inboxMemory,
      Loop loop,
      Recovery recovery,
      RaftTransport transport,
      SnapshotTransport snapshots,
      FatalHandler fatal) {
    this.config = config;
    this.loop = loop;
    this.timeoutCheck = CoalescingTask.after(loop, TIMEOUT_CHECK_INTERVAL_NS, this::checkTimeouts);
    this.log = recovery.log();
    this.transport = transport;
    this.snapshots = snapshots;
    this.fatal = fatal;
    this.appliedView = new AppliedViewSignal(loop, recovery.view(), () -> guarded(this::onNewView));
    this.membership = new MembershipSync(recovery.joining());
    this.status =
        new RaftStatusPublisher(config.core().memberId(), transport, recovery, loop::nowNs);
    this.proposals = new ProposalQueue(config, replies);
    this.lag = new LagDetector(config, loop.nowNs());
    this.reads = new ReadQueue(config, replies, status.meter(), lag);
    this.readHedge = new ReadHedge(loop, config.tickNs(), () -> report(Raft::broadcastReadRound));
    this.leadershipTransfers = new LeadershipTransfers(replies);
    this.writeTimeoutReason = new WriteTimeoutReason(config, transport);
    this.truncation = new LogTruncation(this::truncateLog, config.retainedEntries());
    this.diskWatchdog = new DiskWatchdog(config.tickNs());
    this.proposalInbox =
        new ProposalInbox(config, inboxMemory, loop, proposals.limiters(), this::onProposals);
    this.backlogGrace = new BacklogGrace(config);
    this.readInbox = new Mailbox<>(loop, config.maxWaiting(), this::onReads);
    // Received entries become backlog, so reuse the backlog limit, which scales with the heap.
    long maxMessageBytes =
        Math.max(
            Math.min(MAX_MESSAGE_INBOX_BYTES, config.core().limits().maxBacklogBytes()),
            2L * config.maxEntryBytes());
    this.messageMemory = inboxMemory.subaccount(maxMessageBytes);
    this.messageInbox = new Mailbox<>(loop, MAX_MESSAGE_INBOX_BATCHES, this::onMessages);
  }

  /**
   * Replays the committed entries that the engine is missing, and then starts participating in
   * consensus. Any thread.
   *
   * @param caller the loop on which the future completes
   * @param applier receives committed entries
   * @return a view that contains everything committed before this call. The member can serve
   *     clients once the future completes
   */
  public Future<View> start(Loop caller, Applier applier) {
    runOnRaftLoop(() -> replayLog(applier));
    return readWhenServing(caller);
  }

  /**
   * Performs a linearizable read with no deadline, retrying whenever the leader changes before
   * confirming it.
   */
  private Future<View> readWhenServing(Loop caller) {
    return read(caller, NO_DEADLINE_NS, EtcdError.TIMEOUT)
        .recover(cause ->
            EtcdException.is(cause, EtcdError.LEADER_CHANGED)
                ? readWhenServing(caller)
                : Future.failedFuture(cause));
  }

  // Client requests. Any thread.

  @Override
  public Future<Outcome> propose(Loop caller, Command command, long deadlineNs) {
    return propose(caller, command, deadlineNs, null, null);
  }

  @Override
  public Future<Outcome> propose(Loop caller, Command command, long deadlineNs, ClientWrite write) {
    return propose(caller, command, deadlineNs, write, null);
  }

  @Override
  public Future<Outcome> propose(
      Loop caller,
      Command command,
      long deadlineNs,
      @Nullable ClientWrite write,
      @Nullable LagLimit lagLimit) {
    Reply<Outcome> reply = Reply.on(caller);
    EtcdException rejection =
        stopRequested
            ? EtcdError.STOPPED.exception()
            : proposalInbox.offer(
                command, remainingNs(caller, deadlineNs), reply, write, lagLimit, applyGap());
    if (rejection != null) {
      reply.promise().fail(rejection);
    }
    return reply.promise().future();
  }

  @Override
  public boolean isBacklogged() {
    return proposalInbox.isBacklogged(applyGap());
  }

  /** The number of committed but unapplied entries that count against new writes. */
  private long applyGap() {
    return backlogGrace.isActive() ? 0 : status.status().commitIndex() - view().appliedIndex();
  }

  @Override
  public Future<View> linearizable(Loop caller, long deadlineNs) {
    if (stopRequested) {
      Promise<View> rejected = caller.promise();
      rejected.fail(EtcdError.STOPPED.exception());
      return rejected.future();
    }
    long remainingNs = remainingNs(caller, deadlineNs);
    return remainingNs < config.requestTimeoutNs()
        ? read(caller, remainingNs, EtcdError.DEADLINE_EXCEEDED)
        : read(caller, config.requestTimeoutNs(), EtcdError.TIMEOUT);
  }

  private Future<View> read(Loop caller, long timeoutNs, EtcdError timeoutError) {
    Reply<View> reply = Reply.on(caller);
    if (!readInbox.offer(
        new ReadQueue.Read(reply, loop.nowNs() + timeoutNs, timeoutError), caller)) {
      reply.promise().fail(BackPressure.Reason.READ_INDEX.exception());
    }
    return reply.promise().future();
  }

  @Override
  public Future<List<byte[]>> unappliedCommands(Loop caller, long deadlineNs) {
    Promise<List<byte[]>> promise = caller.promise();
    Reply<View> confirmed = Reply.on(loop);
    confirmed.promise().future().map(this::commandsAfter).onComplete(promise);
    long timeoutNs = Math.min(remainingNs(caller, deadlineNs), config.requestTimeoutNs());
    ReadQueue.Read read =
        new ReadQueue.Read(confirmed, loop.nowNs() + timeoutNs, EtcdError.TIMEOUT, false);
    if (stopRequested) {
      promise.fail(EtcdError.STOPPED.exception());
    } else if (!readInbox.offer(read)) {
      promise.fail(BackPressure.Reason.READ_INDEX.exception());
    }
    return promise.future();
  }

  @Override
  public Future<@Nullable List<byte[]>> unappliedCommands(Loop caller, long followerId, long term) {
    Promise<@Nullable List<byte[]>> promise = caller.promise();
    runOnRaftLoop(
        () -> {
          View view = view();
          boolean usable =
              raft != null
                  && raft.isConfirmedBy(followerId, term)
                  && raft.lastIndex() - view.appliedIndex() <= MAX_SEARCHED_ENTRIES;
          promise.complete(usable ? commandsAfter(view) : null);
        },
        () -> promise.complete(null));
    return promise.future();
  }

  private List<byte[]> commandsAfter(View view) {
    if (core().softState().role() != Role.Kind.LEADER) {
      throw EtcdError.NOT_LEADER.exception(); // a follower may be missing committed entries
    }
    return core().unappliedEntries().stream()
        .filter(entry -> entry.index() > view.appliedIndex() && entry.kind() == Entry.Kind.COMMAND)
        .map(Entry::data)
        .toList();
  }

  @Override
  public Future<Void> transfer(Loop caller, long memberId, long deadlineNs) {
    Reply<@Nullable Void> reply = Reply.on(caller);
    long raftDeadlineNs = loop.nowNs() + remainingNs(caller, deadlineNs);
    runOnRaftLoop(
        () -> {
          leadershipTransfers.begin(raft, memberId, raftDeadlineNs, reply);
          advance();
        },
        () -> {
          reject(reply);
          replies.flush();
        });
    return reply.promise().future();
  }

  /** Converts a deadline to a duration, because different loops' clocks have different origins. */
  private static long remainingNs(Loop caller, long deadlineNs) {
    return deadlineNs == Long.MAX_VALUE ? NO_DEADLINE_NS : deadlineNs - caller.nowNs();
  }

  // Member state. Any thread.

  /** Returns the state of the connections to other members, and their replication progress. */
  public MemberLinks links() {
    return status;
  }

  @Override
  public View view() {
    return appliedView.view();
  }

  @Override
  public RaftStatus status() {
    return status.status().withAppliedIndex(view().appliedIndex());
  }

  /**
   * Whether the cluster can do without this member: the others have elected a leader without its
   * vote since it started, and those connected to it form a majority. Any thread.
   */
  public boolean othersCanServe() {
    return status.othersCanServe(view().members().voters());
  }

  @Override
  public long leaderlessNs() {
    return status.leaderlessNs();
  }

  @Override
  public long lagNs() {
    return lag.lagNs();
  }

  @Override
  public long stateAgeNs() {
    return lag.stateAgeNs(loop.nowNs());
  }

  /** Sets the {@link #stateAgeNs} of the state at an index, as an earlier run saved it. */
  public void restoreStateAge(long index, long ageNs) {
    long timeNs = loop.nowNs() - ageNs;
    loop.execute(() -> {
      lag.restore(index, timeNs);
      lag.recordApplied(view().appliedIndex());
    });
  }

  /**
   * The last index that the core knows to be applied. The {@link #view} may be ahead of it, but a
   * membership change affects quorums only once this index has reached it.
   */
  public long coreAppliedIndex() {
    return status.status().appliedIndex();
  }

  /** Reads an applied entry's term from the log. The result is 0 if the log has no such entry. */
  public Future<Long> appliedTerm(Loop caller, long index) {
    Promise<Long> term = caller.promise();
    log.readCommitted(
        index - 1,
        Math.min(index, view().appliedIndex()),
        1,
        entriesRead ->
            term.complete(entriesRead == null ? 0 : entriesRead.entries().get(0).term()));
    return term.future();
  }

  // Events from the network and the apply thread. Any thread.

  /**
   * Enqueues messages from another member. The queue is bounded, because Raft tolerates lost
   * messages but not an exhausted heap. Any thread; never blocks.
   *
   * @param bytes the messages' size in memory
   * @return false if the queue is full and the messages were dropped
   */
  public boolean receive(List<Message> messages, long bytes) {
    // An empty queue accepts any size, because the leader may allow larger entries than this member
    // does.
    if (!messageMemory.tryAcquireOrIfEmpty(bytes)) {
      return false;
    }
    if (!messageInbox.offer(new ReceivedMessages(messages, bytes))) {
      messageMemory.release(bytes);
      return false;
    }
    return true;
  }

  /**
   * Installs a fully received snapshot. Any thread.
   *
   * @param caller the loop on which the future completes
   * @return whether the snapshot was installed; immediately false if this member does not need it
   */
  public Future<Boolean> receive(Loop caller, Message.InstallSnapshot snapshot) {
    Promise<Boolean> reply = caller.promise();
    runOnRaftLoop(() -> onSnapshot(snapshot, reply), () -> reply.tryComplete(false));
    return reply.future();
  }

  /**
   * Reports that a snapshot transfer to another member has finished, successfully or not. Any
   * thread.
   */
  public void reportSnapshotSent(long memberId) {
    report(core -> core.reportSnapshot(memberId));
  }

  /** Reports that a message to another member was probably lost. Any thread. */
  public void reportUnreachable(long memberId) {
    report(core -> core.reportUnreachable(memberId));
  }

  /** Reports that another member's process appears to have exited. Any thread. */
  public void reportSeemsDown(long memberId) {
    report(core -> core.reportSeemsDown(memberId));
  }

  /**
   * Starts an election immediately if this member is still in {@code term} and knows no leader. Any
   * thread.
   */
  public void campaignInTerm(long term) {
    report(core -> {
      if (core.softState().term() == term && core.softState().leaderId() == 0) {
        core.campaign();
      }
    });
  }

  private void report(Consumer<Raft> event) {
    runOnRaftLoop(() -> {
      if (raft != null) {
        event.accept(raft);
        advance();
      }
    });
  }

  /**
   * Called on the apply thread, before {@link #onApplied} is called with a view that includes the
   * entry.
   */
  @Override
  public void onConfigChangeApplied(long index, boolean accepted, Membership latest) {
    membership.onConfigChangeApplied(index, accepted, latest);
  }

  /** Called on the apply thread. */
  @Override
  public void onApplied(View latest) {
    appliedView.publish(latest);
  }

  // Turns on the Raft event loop.

  private void onProposals(List<Proposal> arrived) {
    if (stopped) {
      arrived.forEach(proposal -> reject(proposal.waiter().reply()));
      replies.flush();
      return;
    }
    guarded(() -> {
      proposals.add(arrived);
      proposals.releasePermits(proposalInbox); // counts the new writes before the core runs
      advance();
    });
  }

  private void onReads(List<ReadQueue.Read> arrived) {
    if (stopped) {
      arrived.forEach(read -> reject(read.reply()));
      replies.flush();
      return;
    }
    guarded(() -> {
      reads.add(arrived);
      advance();
    });
  }

  private void onMessages(List<ReceivedMessages> arrived) {
    for (ReceivedMessages each : arrived) {
      messageMemory.release(each.bytes);
    }
    guarded(() -> {
      Raft core = raft;
      if (core == null) {
        return; // still replaying; the other members will resend
      }
      for (ReceivedMessages each : arrived) {
        for (Message message : each.messages) {
          if (MembershipSync.canStore(message)) {
            core.step(message);
          } else {
            LOG.warn(
                "rejected a request from member {} to change several members at once",
                Long.toHexString(message.from()));
          }
        }
      }
      advance();
    });
  }

  private void onPersisted(Persisted persisted) {
    guarded(() -> {
      core().reportPersisted(persisted);
      advance();
    });
  }

  private void onNewView() {
    if (raft == null) {
      membership.onReplayed();
      Check.present(replay, "applied before the replay began").onApplied(view());
    } else {
      advance();
    }
  }

  private void replayLog(Applier newApplier) {
    applier = newApplier;
    replay = new LogReplay(config.core().limits(), log, newApplier, view(), this::guarded);
    replay.run(this::startCore);
  }

  private void startCore(LogReplay finished) {
    RaftStart start = finished.result(membership.adoptConfiguration(view().membership()), view());
    Check.that(start.applied().index() == view().appliedIndex(), "replay is not finished (R26)");
    raft = new Raft(config.core(), start, new SplittableRandom(config.processEpoch()));
    if (config.maxRetainedLogBytes() > 0) {
      raft.reportLogStart(log.openedLog().previous().index());
    }
    replay = null;
    Configuration members = raft.configuration();
    if (members.voters().equals(List.of(config.core().memberId())) && !members.isJoint()) {
      raft.campaign(); // a sole voter need not wait for an election timeout
    }
    advance();
    scheduleTick();
  }

  /** Finishes a turn: runs the core until it has no more work, and then sends the responses. */
  private void advance() {
    Raft core = raft;
    if (core != null) {
      View latest;
      do {
        latest = view();
        runCore(core, latest);
      } while (appliedView.setWaitingAndCheck(waitsForApply(core, latest), core.appliedIndex()));
      backlogGrace.update(
          core.commitIndex() - latest.appliedIndex(),
          softState.role() == Role.Kind.FOLLOWER,
          loop.nowNs());
      readHedge.watch(core.partialReadRound());
      status.publish(core, softState);
    }
    proposals.releasePermits(proposalInbox);
    if (isStopping()
        && proposalInbox.queuedCount() == 0
        && proposals.isEmpty()
        && reads.isEmpty()) {
      finishStop();
    }
    replies.flush();
    scheduleTimeoutCheck();
  }

  private void runCore(Raft core, View latest) {
    if (latest.appliedIndex() > core.appliedIndex() && !isFromInstallingSnapshot(latest)) {
      membership.applyChangesUpTo(core, latest.appliedIndex());
      core.reportApplied(latest.appliedIndex());
      proposals.onApplied(latest.appliedIndex(), loop.nowNs());
    }
    Ready ready;
    do {
      updateSoftState(core.softState());
      // Requests sent over a broken connection would be lost, so they wait for the connection.
      if (status.canReach(softState.leaderId())) {
        long nowNs = loop.nowNs();
        proposals.propose(core, nowNs);
        reads.maybeBeginRound(core, nowNs);
      }
      ready = core.ready();
      processReady(core, ready);
    } while (!ready.isEmpty());
    reads.resolve(latest);
    lag.recordApplied(latest.appliedIndex());
  }

  /** Whether this loop has work to do as soon as the state machine applies more entries. */
  private boolean waitsForApply(Raft core, View latest) {
    return !isFromInstallingSnapshot(latest)
        && (isStopping() || !reads.isEmpty() || core.isWaitingForApply());
  }

  private void processReady(Raft core, Ready ready) {
    if (!ready.messages().isEmpty()) {
      transport.send(ready.messages());
    }
    if (ready.append() != null) {
      long beganNs = loop.nowNs();
      log.append(
          ready.append(),
          persisted -> {
            logWriteNs = loop.nowNs() - beganNs;
            onPersisted(persisted);
          });
    }
    if (!ready.committed().isEmpty()) {
      Check.present(applier, "no applier")
          .apply(proposals.onCommitted(ready.committed(), loop.nowNs(), logWriteNs));
    }
    for (ReadState read : ready.reads()) {
      reads.onConfirmed(read, softState.term());
    }
    for (Message.ProposalsRejected rejected : ready.rejected()) {
      proposals.onRejected(rejected);
    }
    ready.logReads().forEach(read -> readLog(core, read));
    sendSnapshots(core.softState(), ready.snapshotRecipients());
    if (ready.install() != null) {
      install(core, ready.install());
    }
  }

  /** Reads older entries from disk in the background, for a lagging member. */
  private void readLog(Raft core, LogRead read) {
    if (InitialEntries.needsSnapshot(read.previousIndex(), view())) {
      report(raftCore -> raftCore.reportLogRead(read, EntryId.ZERO, List.of()));
      return;
    }
    log.readCommitted(
        read.previousIndex(),
        read.committedIndex(),
        read.maxBytes(),
        entriesRead ->
            guarded(() -> {
              if (entriesRead == null) {
                core.reportLogRead(read, EntryId.ZERO, List.of());
              } else {
                core.reportLogRead(read, entriesRead.previous(), entriesRead.entries());
              }
              advance();
            }));
  }

  /**
   * Handles a change of role, term or leader. Reads that were sent to the previous leader fail,
   * because its response could be stale (R13).
   */
  private void updateSoftState(SoftState latest) {
    boolean sameLeader =
        latest.leaderId() == softState.leaderId() && latest.term() == softState.term();
    if (!sameLeader && softState.leaderId() != 0) {
      reads.onLeaderChanged();
    }
    if (!latest.equals(softState)) {
      writeTimeoutReason.onSoftStateChange(softState, latest, loop.nowNs());
      leadershipTransfers.onLeader(latest.leaderId());
      proposals.retry();
      softState = latest;
    }
  }

  // Ticks and timeouts.

  private void scheduleTick() {
    loop.timer(config.tickNs(), () -> guarded(this::tick));
  }

  private void tick() {
    Raft core = core();
    core.reportReplicas(transport.connectedReplicas());
    core.tick();
    proposals.retry();
    diskWatchdog.tick(core);
    status
        .meter()
        .recordTick(softState.role(), core.configuration(), loop.nowNs(), config.tickNs());
    status.publishMatchIndexes(core, softState);
    truncation.run(core, view().engine().fallbackIndex());
    checkLag(core);
    advance();
    scheduleTick();
  }

  private void checkLag(Raft core) {
    long nowNs = loop.nowNs();
    if (softState.role() == Role.Kind.LEADER && core.configuration().members().size() == 1) {
      lag.markUpToDate(nowNs); // no client can see a newer state on another member
    }
    lag.tick(nowNs, status.leaderlessNs());
    if (lag.tryStartProbe(nowNs)) {
      reads.requestProbe();
    }
  }

  /**
   * Returns how much of the log to retain for other members. A member that is receiving a snapshot
   * needs every entry written in the meantime, or it will need another snapshot. Those entries take
   * less space than the store, as long as the transfer is faster than the write rate.
   */
  private long logRetentionLimitBytes() {
    long bytes = config.maxRetainedLogBytes();
    return bytes > 0 && core().hasSnapshotRecipient()
        ? bytes + view().engine().state().logicalBytes()
        : bytes;
  }

  private void truncateLog(long index, long retainIndex) {
    // Unless this is the only member, retain some entries: a follower does not know what the others
    // are missing, and may
    // become their leader.
    boolean singleMember = core().configuration().members().size() == 1;
    log.truncateBefore(
        index,
        retainIndex,
        singleMember ? 0 : config.core().limits().retainedBytes(),
        logRetentionLimitBytes(),
        previous ->
            guarded(() -> {
              // During a snapshot installation, the log may have been restarted since the
              // truncation.
              if (config.maxRetainedLogBytes() > 0 && !core().isInstalling()) {
                core().reportLogStart(previous);
              }
            }));
  }

  private void scheduleTimeoutCheck() {
    boolean idle = proposals.isEmpty() && reads.isEmpty() && leadershipTransfers.isEmpty();
    if (!idle) {
      timeoutCheck.schedule();
    }
  }

  private void checkTimeouts() {
    guarded(() -> {
      long nowNs = loop.nowNs();
      long leaderId = softState.leaderId();
      // The reason is computed only for a proposed write or while a leader is known. In both
      // cases, the core exists.
      proposals.expire(
          nowNs,
          leaderId != 0,
          beganNs -> writeTimeoutReason.reason(beganNs, nowNs, leaderId, core()));
      reads.expire(nowNs);
      leadershipTransfers.expire(nowNs);
      advance();
    });
  }

  // Snapshots sent to other members.

  private void sendSnapshots(SoftState latest, List<Long> recipients) {
    boolean isStillLeader = latest.role() == Role.Kind.LEADER && latest.term() == snapshotSendTerm;
    if (snapshotSendTerm != 0 && !isStillLeader) {
      snapshotSendTerm = 0;
      snapshots.cancelSends();
    }
    for (long member : recipients) {
      LOG.info(
          "sending a Raft snapshot to member {}: it needs entries that are no longer in the Raft"
              + " log",
          Long.toHexString(member));
      snapshotSendTerm = latest.term();
      snapshots.send(member, latest.term());
    }
  }

  // Snapshots received from a leader, one at a time. SnapshotTransport lists the steps.

  private void onSnapshot(Message.InstallSnapshot snapshot, Promise<Boolean> reply) {
    Raft core = raft;
    if (core == null || core.isInstalling()) {
      reply.tryComplete(false);
      return;
    }
    core.step(snapshot);
    if (core.isInstalling()) {
      Check.that(installReply == null, "a received snapshot is already pending (R24)");
      installReply = reply;
    } else {
      reply.tryComplete(false);
    }
    advance();
  }

  private void install(Raft core, SnapshotMetadata snapshot) {
    Check.that(installing == null, "two installations at once (R24)");
    installing = snapshot;
    LOG.info("loading the Raft snapshot at {}", snapshot.last());
    snapshots
        .load(loop, snapshot)
        .onSuccess(loaded -> guarded(() -> replaceState(core, snapshot)))
        .onFailure(cause -> guarded(() -> onSnapshotLoadFailed(core, snapshot, cause)));
  }

  private void onSnapshotLoadFailed(Raft core, SnapshotMetadata snapshot, Throwable cause) {
    LOG.warn("failed to install the Raft snapshot at {}: {}", snapshot.last(), cause.toString());
    installing = null;
    core.reportInstallFailed(snapshot);
    replyToInstall(false);
    advance();
  }

  /** The point of no return: restarts the log after the snapshot, and then replaces the engine. */
  private void replaceState(Raft core, SnapshotMetadata snapshot) {
    // Any in-flight append completes first, because the log thread runs its tasks and reports their
    // completions in order.
    core.reportSnapshotLoaded(snapshot);
    // Pass the current hard state: it may not be durable yet, and may be the only one that has the
    // snapshot's term.
    HardState hardState = core.hardState();
    log.resetToSnapshot(snapshot.last(), hardState)
        .compose(restarted -> snapshots.install(loop, snapshot))
        .onSuccess(view -> guarded(() -> onSnapshotInstalled(core, snapshot, view)))
        .onFailure(cause ->
            guarded(() -> {
              throw new IllegalStateException("installing a snapshot failed (R24)", cause);
            }));
  }

  private void onSnapshotInstalled(Raft core, SnapshotMetadata snapshot, View view) {
    long index = snapshot.last().index();
    Check.that(
        view.appliedIndex() == index && view.appliedTerm() == snapshot.last().term(),
        "installed state does not match the snapshot (R24)",
        view.appliedIndex(),
        index);
    installing = null;
    membership.onSnapshotInstalled(index);
    core.reportSnapshotInstalled(snapshot);
    Check.that(
        core.configuration().equals(membership.adoptConfiguration(view.membership())),
        "member table and consensus differ (R21)",
        index);
    proposals.onSnapshotInstalled(index, loop.nowNs());
    LOG.info("installed the Raft snapshot at {}", snapshot.last());
    replyToInstall(true);
    advance();
  }

  /**
   * Whether a view comes from the snapshot that is being installed. The core never handed out that
   * snapshot's entries, so it learns of them through {@link Raft#reportSnapshotInstalled} rather
   * than {@link Raft#reportApplied}.
   */
  private boolean isFromInstallingSnapshot(View view) {
    SnapshotMetadata current = installing;
    return current != null && view.appliedIndex() >= current.last().index();
  }

  private void replyToInstall(boolean installed) {
    Promise<Boolean> reply = installReply;
    installReply = null;
    if (reply != null) {
      reply.tryComplete(installed);
    }
  }

  // Shutdown.

  /**
   * Rejects new requests, lets those in progress finish, and fails any that remain with "server
   * stopped". Any thread. Afterward, stop the state machine and then call {@link #closeLog}.
   *
   * @param graceNs how long to wait for requests in progress; with several calls, the earliest
   *     deadline applies
   * @return a future that completes when the driver has stopped
   */
  public Future<Void> stop(Loop caller, long graceNs) {
    stopRequested = true;
    Promise<Void> promise = caller.promise();
    runOnRaftLoop(
        () -> {
          stopPromises.add(promise);
          loop.timer(graceNs, () -> guarded(this::finishStop));
          advance();
        },
        promise::tryComplete);
    return promise.future();
  }

  /**
   * Closes the log and writes the clean-shutdown marker. This is a member's last action. Any
   * thread.
   */
  public Future<Void> closeLog(Loop caller) {
    Promise<Void> promise = caller.promise();
    loop.execute(() -> {
      stopped = true;
      log.close(true).onSuccess(promise::tryComplete);
    });
    return promise.future();
  }

  private boolean isStopping() {
    return !stopped && !stopPromises.isEmpty();
  }

  private void finishStop() {
    stopped = true;
    proposals.stop();
    proposals.releasePermits(proposalInbox);
    reads.stop();
    leadershipTransfers.stop();
    replyToInstall(false);
    replies.flush();
    stopPromises.forEach(Promise::tryComplete);
    stopPromises.clear();
  }

  /** Fails a request that reached the Raft event loop after the driver had stopped. */
  private void reject(Reply<?> reply) {
    replies.fail(reply, EtcdError.STOPPED.exception());
  }

  private Raft core() {
    return Check.present(raft, "the Raft core has not started");
  }

  /** Runs a task on the Raft event loop, unless the driver has stopped by then. Any thread. */
  private void runOnRaftLoop(Runnable task) {
    loop.execute(() -> guarded(task));
  }

  /**
   * Runs {@code task} on the Raft event loop, or {@code ifStopped} if the driver has stopped by
   * then.
   */
  private void runOnRaftLoop(Runnable task, Runnable ifStopped) {
    loop.execute(() -> {
      if (stopped) {
        ifStopped.run();
      } else {
        guarded(task);
      }
    });
  }

  private void guarded(Runnable task) {
    if (stopped) {
      return;
    }
    try {
      task.run();
    } catch (Throwable e) {
      stopped = true;
      fatal.fatal("raft", e);
      stopPromises.forEach(Promise::tryComplete);
    }
  }
}
