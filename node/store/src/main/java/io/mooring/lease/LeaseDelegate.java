package io.mooring.lease;

import io.mooring.api.internalpb.DelegateReport;
import io.mooring.apply.LeaseDelta;
import io.mooring.apply.LeaseSink;
import io.mooring.eventloop.Clock;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.Periodic;
import io.mooring.machine.View;
import io.mooring.machine.lease.Lease;
import io.mooring.outage.DeferralPolicy.Kind;
import io.mooring.raft.Consensus;
import io.mooring.raft.RaftStatus;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicIntegerFieldUpdater;
import java.util.concurrent.atomic.AtomicLongFieldUpdater;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Renews registrations on the member or read replica that receives their heartbeats, without a
 * round trip. {@link Delegations} is the leader's side, and {@code docs/internals/invariants.md}
 * has the safety argument.
 *
 * <pre>
 *   the leader has       its keys are           the leader acknowledges
 *   renewed the lease    a registration         the claim
 *   ───────────► OBSERVED ──────────► CLAIMED ───────────────► DELEGATED
 *                    │                   │                         │
 *                    └───────────────────┴─────────────────────────┴──► RELEASED
 *                    a quarter of the TTL is left, or the lease has changed
 * </pre>
 *
 * <p>Claims, renewals and releases reach the leader in numbered reports, one at a time. A report is
 * repeated until it is acknowledged. {@link #tryRenew} succeeds only within one {@linkplain
 * LeaseTiming#delegationWindowNs window} of both an acknowledged report and a linearizable read. In
 * all other cases the caller asks the leader, which is always correct.
 *
 * <p>The public methods may be called on any thread. Everything else runs on one event loop.
 */
public final class LeaseDelegate extends Periodic implements LeaseSink {

  /** Sends a report to the leader if it is another member. */
  @FunctionalInterface
  public interface Transport {
    /** Returns the same as {@link Renewals#report}, on {@code loop}. */
    Future<Long> report(Loop loop, long leaderId, DelegateReport report, long timeoutNs);
  }

  /** The leader processes a report in one step, while other work waits. */
  private static final int MAX_REPORT_LEASES = 10_000;

  /** A window stays open although a report is lost or a round trip is slow. */
  private static final int REPORTS_PER_WINDOW = 5;

  private enum State {
    /** The lease's keys have not been read yet, or it is not a registration. */
    OBSERVED,
    CLAIMED,
    DELEGATED,
    RELEASED
  }

  /** One version of a lease that is renewed through this process. */
  private static final class Entry {
    static final AtomicLongFieldUpdater<Entry> RENEWED_NS =
        AtomicLongFieldUpdater.newUpdater(Entry.class, "renewedNs");
    static final AtomicIntegerFieldUpdater<Entry> UNREPORTED =
        AtomicIntegerFieldUpdater.newUpdater(Entry.class, "unreported");

    final Lease lease;
    volatile State state = State.OBSERVED;

    /** The lease does not expire until one TTL after this time. */
    volatile long renewedNs;

    /** The number of local renewals that are in no report yet. */
    volatile int unreported;

    /** When to check whether it has lapsed. A renewal leaves this unchanged. */
    long dueNs;

    /** Whether a report has claimed it, and none has released it. */
    boolean isClaimSent;

    /** Whether it may be a TTL check, on which a session can start to depend at any time. */
    boolean isRelayed;

    Entry(Lease lease, long renewedNs) {
      this.lease = lease;
      this.renewedNs = renewedNs;
    }

    void markRenewed(long atNs) {
      RENEWED_NS.accumulateAndGet(this, atNs, (old, next) -> next - old > 0 ? next : old);
    }

    /** The last quarter of the TTL lets a release reach the leader before the deadline. */
    long lapsesAtNs() {
      return renewedNs + Lessor.secondsToNanos(lease.ttlSeconds()) / 4 * 3;
    }
  }

  /**
   * The content of a report, which is encoded again for each attempt so that its ages are right.
   */
  private static final class Report {
    final List<Entry> claimed = new ArrayList<>();
    final List<Entry> renewed = new ArrayList<>();
    final List<Entry> released = new ArrayList<>();
    long renewals;

    /** When it was first sent. Its window starts then, because the leader ignores repetitions. */
    long firstSentNs;
  }

  private final Loop loop;
  private final Clock clock;
  private final Consensus consensus;
  private final long memberId;
  private final List<Long> onlyThisMember;
  private final LeaseTiming timing;
  private final Renewals ownRenewals;

  /** Null until {@link #enable} is called. */
  private volatile @Nullable Session session;

  /**
   * Creates a delegate that renews nothing until it is {@linkplain #enable enabled} and started.
   *
   * @param ownRenewals receives the reports while this member is the leader
   */
  public LeaseDelegate(
      Loop loop,
      Clock clock,
      Consensus consensus,
      long memberId,
      LeaseTiming timing,
      Renewals ownRenewals) {
    super(loop, timing.tickNs());
    this.loop = loop;
    this.clock = clock;
    this.consensus = consensus;
    this.memberId = memberId;
    this.onlyThisMember = List.of(memberId);
    this.timing = timing;
    this.ownRenewals = ownRenewals;
  }

  /**
   * What an enabled delegate depends on.
   *
   * @param kindsOf reads the keys of leases, and completes on the delegate's loop. {@code INSTANCE}
   *     and {@code RELAYED_LEASE} are registrations
   * @param sessionChecks reads the checks that Consul sessions depend on, likewise
   * @param maxLeases the number of leases to track; the leader renews all others
   */
  public record Settings(
      Function<long[], Future<List<Kind>>> kindsOf,
      Supplier<Future<List<?>>> sessionChecks,
      Transport transport,
      long maxLeases) {}

  /** Enables delegation. Must be called before {@link #start}. */
  public void enable(Settings settings) {
    session = new Session(settings);
  }

  /**
   * Renews a lease if it is delegated to this process. The caller checks permissions.
   *
   * @return its TTL in seconds, or 0 if the caller must ask the leader
   */
  public long tryRenew(long leaseId) {
    Session current = session;
    Entry entry = current == null ? null : current.entries.get(leaseId);
    if (current == null || entry == null || entry.state != State.DELEGATED) {
      return 0;
    }
    long windowEndNs = current.windowEndNs; // first, so that it had opened by nowNs
    long nowNs = clock.nowNs();
    if (windowEndNs - nowNs <= 0 || entry.lapsesAtNs() - nowNs <= 0 || hasChanged(entry)) {
      return 0;
    }
    entry.markRenewed(nowNs);
    if (Entry.UNREPORTED.getAndIncrement(entry) == 0) {
      current.toReport.add(entry);
    }
    // A concurrent release sets the state before it reads the renewals, so one of the two threads
    // sees the other's write: either the release reports this renewal, or the client isn't told.
    return entry.state == State.DELEGATED ? entry.lease.ttlSeconds() : 0;
  }

  @SuppressWarnings("ReferenceEquality") // a Raft snapshot resets keysVersion, so equals is unsafe
  private boolean hasChanged(Entry entry) {
    return consensus.view().leases().get(entry.lease.id()) != entry.lease;
  }

  /** Returns the time to pass to {@link #onRenewedByLeader}. */
  public long nowNs() {
    return clock.nowNs();
  }

  /**
   * Records a renewal that the leader has served, so that this process may serve the next ones.
   *
   * @param ttlSeconds the leader's response
   * @param requestedNs a time before the request left this process
   */
  public void onRenewedByLeader(long leaseId, long ttlSeconds, long requestedNs) {
    Session current = session;
    View view = consensus.view();
    // A new leader would restart a long lease from its checkpoint. A sole voter needs no round
    // trip.
    if (current == null
        || ttlSeconds >= timing.minCheckpointTtlSeconds()
        || view.members().voters().equals(onlyThisMember)) {
      return;
    }
    Entry entry = current.entries.get(leaseId);
    if (entry != null && !hasChanged(entry)) {
      // An observed lease lapses instead, so that its keys are read again from time to time.
      if (entry.state != State.OBSERVED && entry.lease.ttlSeconds() == ttlSeconds) {
        entry.markRenewed(requestedNs);
      }
      return;
    }
    Lease lease = view.leases().get(leaseId);
    if (lease != null && lease.ttlSeconds() == ttlSeconds && current.hasRoom()) {
      current.arrivals.put(leaseId, new Entry(lease, requestedNs));
    }
  }

  /** Returns a lease's remaining time including local renewals, given the leader's figure. */
  public long remainingNs(long leaseId, long leaderRemainingNs) {
    Session current = session;
    Entry entry = current == null ? null : current.entries.get(leaseId);
    if (entry == null || leaderRemainingNs == Renewals.UNKNOWN || hasChanged(entry)) {
      return leaderRemainingNs;
    }
    long deadlineNs = entry.renewedNs + Lessor.secondsToNanos(entry.lease.ttlSeconds());
    return Math.max(leaderRemainingNs, deadlineNs - clock.nowNs());
  }

  /**
   * Returns all leases to the leader, so that their expiry doesn't wait for this process.
   *
   * @return succeeds on {@code caller} once the leader has them, or an attempt has failed
   */
  public Future<Void> releaseAll(Loop caller) {
    Promise<Void> done = caller.promise();
    loop.execute(() -> {
      Session current = session;
      if (current == null) {
        done.complete();
      } else {
        current.releaseAll().onComplete(done);
      }
    });
    return done.future();
  }

  /**
   * Releases changed leases at the next tick, even if no heartbeat follows. A claim must not delay
   * the expiry of a lock, or of a later lease with the same ID.
   */
  @Override
  public void offer(LeaseDelta delta, View view) {
    Session current = session;
    if (current == null || current.entries.isEmpty()) {
      return;
    }
    for (LeaseDelta.Change change : delta.changes()) {
      Entry entry = current.entries.get(change.leaseId());
      if (entry != null) {
        current.changed.put(change.leaseId(), entry);
      }
    }
  }

  @Override
  protected void tick() {
    Session current = session;
    if (current != null && current.term != consensus.status().term()) {
      current.replace(); // the new leader's extension covers the unreported renewals
    } else if (current != null) {
      current.tick();
    }
  }

  /** The leases that one leader has delegated to this process. */
  private final class Session {

    final Settings settings;
    final long term = consensus.status().term();

    // Shared with the client event loops and the apply thread.
    final Map<Long, Entry> entries = new ConcurrentHashMap<>();
    final Map<Long, Entry> arrivals = new ConcurrentHashMap<>();
    final Map<Long, Entry> changed = new ConcurrentHashMap<>();
    final Queue<Entry> toReport = new ConcurrentLinkedQueue<>();
    volatile long windowEndNs = clock.nowNs();

    private final PriorityQueue<Entry> byDueTime =
        new PriorityQueue<>((a, b) -> Long.signum(a.dueNs - b.dueNs));
    private final LeaseKeyLookups<Entry, Kind> lookups;

    /** Assigned by the leader; 0 until it has acknowledged the first report, which is empty. */
    private long id;

    private boolean hasRelayed;
    private Future<?> readingSessions = Future.succeededFuture();
    private long sessionsRevision;
    private List<?> sessionChecks = List.of();

    private long sequence;
    private int claims;
    private @Nullable Report unacknowledged;

    /** Completes when the leader has every report, or an attempt fails. */
    private Future<Void> reporting = Future.succeededFuture();

    private Future<?> reading = Future.succeededFuture();

    // When the latest report was sent, the latest acknowledged one, and the latest successful read.
    private long reportedNs = windowEndNs - timing.delegationWindowNs();
    private long acknowledgedNs = reportedNs;
    private long confirmedNs = reportedNs;

    Session(Settings settings) {
      this.settings = settings;
      this.lookups =
          new LeaseKeyLookups<>(settings.kindsOf, entry -> entry.lease.id(), this::onKeysRead);
    }

    boolean hasRoom() {
      return entries.size() + arrivals.size() < settings.maxLeases;
    }

    /** Abandons this session's leases. Requests in flight no longer have any effect. */
    void replace() {
      if (isCurrent()) {
        lookups.clear();
        session = new Session(settings);
      }
    }

    @SuppressWarnings("ReferenceEquality") // sessions are compared by identity
    private boolean isCurrent() {
      return session == this;
    }

    void tick() {
      trackLeases();
      if (clock.nowNs() - reportedNs >= timing.delegationWindowNs() / REPORTS_PER_WINDOW
          && (claims > 0 || hasNews())) {
        startReporting();
        startRead();
        checkSessions();
      }
    }

    Future<Void> releaseAll() {
      arrivals.clear();
      entries.values().forEach(this::release);
      return hasNews() ? startReporting() : reporting;
    }

    // Tracking leases.

    /** Adds and releases leases, in several tasks so that the event loop stays responsive. */
    private void trackLeases() {
      int budget = timing.leasesPerTask();
      for (var rest = changed.values().iterator(); budget > 0 && rest.hasNext(); budget--) {
        Entry entry = rest.next();
        changed.remove(entry.lease.id(), entry);
        release(entry);
      }
      for (var ids = arrivals.keySet().iterator(); budget > 0 && ids.hasNext(); budget--) {
        Entry arrival = arrivals.remove(ids.next());
        if (arrival != null) {
          add(arrival);
        }
      }
      long nowNs = clock.nowNs();
      for (; budget > 0 && !byDueTime.isEmpty() && byDueTime.peek().dueNs - nowNs <= 0; budget--) {
        Entry entry = byDueTime.remove();
        entry.dueNs = entry.lapsesAtNs();
        if (entry.dueNs - nowNs > 0 && entry.state != State.RELEASED) {
          byDueTime.add(entry);
        } else {
          release(entry);
        }
      }
      lookups.startNextBatch();
      if (budget == 0 && isCurrent()) {
        loop.execute(this::trackLeases);
      }
    }

    private void add(Entry entry) {
      Entry previous = entries.get(entry.lease.id());
      if (previous != null) {
        release(previous); // reported before the new claim
      }
      entries.put(entry.lease.id(), entry);
      entry.dueNs = entry.lapsesAtNs();
      byDueTime.add(entry);
      lookups.addUrgent(entry);
    }

    private void onKeysRead(Entry entry, Kind kind) {
      boolean isRegistration = kind == Kind.INSTANCE || kind == Kind.RELAYED_LEASE;
      if (isRegistration && entry.state == State.OBSERVED) {
        entry.state = State.CLAIMED;
        entry.isRelayed = kind == Kind.RELAYED_LEASE;
        hasRelayed |= entry.isRelayed;
        toReport.add(entry);
      } else if (!isRegistration && entry.state != State.OBSERVED) {
        release(entry);
      }
    }

    /** Reads the keys of TTL checks again if the Consul sessions depend on different ones now. */
    private void checkSessions() {
      long revision = consensus.view().revision();
      if (!hasRelayed || revision == sessionsRevision || !readingSessions.isComplete()) {
        return;
      }
      readingSessions =
          settings
              .sessionChecks
              .get()
              .onSuccess(checks -> {
                if (!checks.equals(sessionChecks)) {
                  entries.values().stream().filter(it -> it.isRelayed).forEach(lookups::addUrgent);
                  lookups.startNextBatch();
                }
                sessionChecks = checks;
                sessionsRevision = revision;
              });
    }

    private void release(Entry entry) {
      if (entry.state != State.RELEASED) {
        entry.state = State.RELEASED;
        entries.remove(entry.lease.id());
        lookups.cancel(entry);
        if (entry.isClaimSent) {
          toReport.add(entry);
        }
      }
    }

    // Reporting to the leader.

    private boolean hasNews() {
      return unacknowledged != null || !toReport.isEmpty();
    }

    private Future<Void> startReporting() {
      if (reporting.isComplete()) {
        Promise<Void> done = loop.promise();
        reporting = done.future();
        report(done);
      }
      return reporting;
    }

    private void report(Promise<Void> done) {
      RaftStatus status = consensus.status();
      if (!isCurrent() || status.term() != term || status.leaderId() == 0) {
        done.complete();
        return;
      }
      boolean isRepetition = unacknowledged != null;
      if (unacknowledged == null) {
        unacknowledged = id == 0 ? new Report() : takeReport();
        unacknowledged.firstSentNs = clock.nowNs();
        sequence++;
      }
      Report report = unacknowledged;
      boolean hasBacklog = !toReport.isEmpty();
      reportedNs = clock.nowNs();
      send(status.leaderId(), encode(report, reportedNs))
          .onComplete(response -> {
            if (response.failed()) {
              done.complete();
            } else if (response.result() == 0) {
              replace(); // the leader has stopped waiting for these leases, or delegates none
              done.complete();
            } else {
              onAcknowledged(response.result(), report);
              // Only a new report can reopen the window.
              if (isRepetition || (!toReport.isEmpty() && (hasBacklog || entries.isEmpty()))) {
                report(done);
              } else {
                done.complete();
              }
            }
          });
    }

    private Future<Long> send(long leaderId, DelegateReport report) {
      return leaderId == memberId
          ? ownRenewals.report(loop, memberId, report)
          : settings.transport.report(loop, leaderId, report, 2 * timing.electionTimeoutNs());
    }

    private Report takeReport() {
      Report report = new Report();
      for (int i = 0; i < MAX_REPORT_LEASES && !toReport.isEmpty(); i++) {
        Entry entry = toReport.remove();
        int renewals = Entry.UNREPORTED.getAndSet(entry, 0);
        if (renewals > 0) {
          report.renewed.add(entry);
          report.renewals += renewals;
        }
        if (entry.state == State.CLAIMED && !entry.isClaimSent) {
          entry.isClaimSent = true;
          claims++;
          report.claimed.add(entry);
        } else if (entry.state == State.RELEASED && entry.isClaimSent) {
          entry.isClaimSent = false;
          claims--;
          report.released.add(entry);
        }
      }
      return report;
    }

    private DelegateReport encode(Report report, long nowNs) {
      DelegateReport.Builder message =
          DelegateReport.newBuilder()
              .setTerm(term)
              .setSession(id)
              .setSequence(sequence)
              .setRenewals(report.renewals);
      for (Entry entry : report.renewed) {
        // Rounded down, which makes the renewal seem later.
        long ageMs = TimeUnit.NANOSECONDS.toMillis(nowNs - entry.renewedNs);
        message.addRenewed(entry.lease.id()).addAgeMs(Math.max(0, ageMs));
      }
      report.released.forEach(entry -> message.addReleased(entry.lease.id()));
      report.claimed.forEach(entry -> message.addClaimed(entry.lease.id()));
      return message.build();
    }

    private void onAcknowledged(long sessionId, Report report) {
      id = sessionId;
      unacknowledged = null;
      for (Entry entry : report.claimed) {
        if (entry.state == State.CLAIMED) {
          entry.state = State.DELEGATED;
        }
      }
      acknowledgedNs = report.firstSentNs;
      moveWindow();
    }

    /**
     * Confirms that no later term had begun, and that this process has applied all revocations. An
     * acknowledgment shows neither, because it may come from a deposed leader.
     */
    private void startRead() {
      if (reading.isComplete()) {
        long requestedNs = clock.nowNs();
        reading =
            consensus
                .linearizable(loop, loop.nowNs() + timing.delegationWindowNs())
                .onSuccess(view -> {
                  if (view.appliedTerm() == term) {
                    confirmedNs = requestedNs;
                    moveWindow();
                  }
                });
      }
    }

    private void moveWindow() {
      long earlierNs = acknowledgedNs - confirmedNs < 0 ? acknowledgedNs : confirmedNs;
      windowEndNs = earlierNs + timing.delegationWindowNs();
    }
  }
}
