package io.mooring.sim.mutant;

import io.mooring.sim.cluster.CorruptionRun;
import io.mooring.sim.cluster.DelegationRun;
import io.mooring.sim.cluster.MembershipRun;
import io.mooring.sim.cluster.RegionRun;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Planted bugs. Each replaces a piece of the program's source text, so that a reader sees what the
 * bug is. The simulator must find all of them; {@link MutantTest} proves it.
 */
enum Mutant {

  // Reads.

  READ_WITHOUT_QUORUM(
      "a leader answers reads without asking a quorum whether it still leads",
      "P1|P3|R13",
      "raft.core.ReadIndexQueue",
      "if (!quorum.isReached(",
      "if (number < 0 && !quorum.isReached("),
  READ_INDEX_REUSED(
      "an answer to an earlier round of heartbeats confirms a read",
      "R13|P1|P3",
      "raft.core.ReadIndexQueue",
      "getOrDefault(voter, 0L) >= number",
      "getOrDefault(voter, 0L) >= number - 1"),
  READ_CONFIRMED_BY_MINORITY(
      "a follower's request confirms its read although it and the leader are not a quorum",
      "R13|P1|P3",
      "raft.core.Leader",
      "if (completesQuorum(request.from())) {",
      "if (hasCommittedInTerm()) {"),
  READ_CONFIRMED_BY_OTHER_REQUEST(
      "a follower's request also confirms the reads that are waiting at the leader",
      "R13|P1|P3",
      "raft.core.Leader",
      "confirm(read, readIndex());",
      """
      confirm(read, readIndex());
      reads.onAcknowledged(request.from(), reads.beginRound(readIndex(), true));
      """),
  READ_BEFORE_FIRST_COMMIT(
      "a new leader answers reads before it has committed an entry of its term",
      "R12",
      "raft.core.Leader",
      "return log.committedIndex() >= termStartIndex;",
      "return true;"),
  READ_BEFORE_APPLY(
      "a read does not wait until the confirmed index is applied",
      "R13|P1|P3",
      "raft.ReadQueue",
      "index <= view.appliedIndex()",
      "index <= view.appliedIndex() + 3"),
  LOCAL_READ(
      "default reads are answered as serializable ones",
      "P1|P3",
      "service.KvService",
      "return serializable\n?",
      "return serializable || context.loop() != null ?"),
  STALE_ADMISSION(
      "a member that lags admits a delete by the keys that it has",
      "M16",
      "admission.Admission",
      "return linearizableView(loop, deadlineNs, MAX_LEADER_CHANGES).compose(this::checkLimits);",
      "return checkLimits(consensus.view());"),
  LAG_LIMIT_IGNORED(
      "a leader appends a delete that was checked against a view that is missing too much",
      "M16",
      "raft.core.Leader",
      "return Rejection.STALE;",
      ""),

  // Votes and commits.

  TWO_VOTES(
      "a member votes for a second candidate in a term",
      "R1|R3",
      "raft.core.Elections",
      "return vote == request.from() || vote == 0 && raft.role().leaderId() == 0;",
      "return vote == request.from() || raft.role().leaderId() == 0;"),
  VOTE_BEFORE_SYNC(
      "a vote is sent before it is durable",
      "R2|R3",
      "raft.core.HardState",
      "return term > other.term || term == other.term && (other.vote == 0 || other.vote == vote);",
      "return true;"),
  VOTE_FOR_SHORT_LOG(
      "a member votes for a candidate that lacks some of its entries",
      "R7",
      "raft.core.Elections",
      "last.term() == localLast.term() && last.index() >= localLast.index()",
      "last.term() == localLast.term()"),
  COMMIT_BEFORE_SYNC(
      "a leader counts its own entries before they are durable",
      "R10",
      "raft.core.Leader",
      "own.onPersistedLocally(log.persistedIndex())",
      "own.onPersistedLocally(log.lastIndex())"),
  COMMIT_OF_OLD_TERM(
      "a leader commits an entry of an older term by counting",
      "R10",
      "raft.core.Leader",
      """
      if (index > log.committedIndex() && log.term(index) == raft.term()) {
      Check.that(index >= termStartIndex, "commits by counting below its own term (R10)", index);
      """,
      "if (index > log.committedIndex()) {"),
  ACKNOWLEDGED_BEFORE_SYNC(
      "a follower acknowledges entries before they are durable",
      "R11",
      "raft.core.Follower",
      "long durableIndex = Math.min(matchIndex, log.persistedIndex());",
      "long durableIndex = matchIndex;"),
  HALF_QUORUM(
      "half of an even number of voters decide",
      "R1|R7|R10|R34",
      "raft.core.Quorum",
      "return members.length / 2 + 1;",
      "return (members.length + 1) / 2;"),
  VOTE_NOT_SAVED(
      "the log does not store votes",
      "R3",
      "log.SegmentLog",
      ".putLong(hardState.vote())",
      ".putLong(0)"),
  TERM_AND_VOTE_APART(
      "the log stores a new term at once, and its vote with the next write",
      "R3",
      "log.SegmentLog",
      ".putLong(hardState.vote())",
      ".putLong(hardState.term() > tail.hardState().term() ? 0 : hardState.vote())"),
  NO_EMPTY_ENTRY(
      "a new leader does not begin its term with an empty entry",
      "R12",
      "raft.core.Leader",
      "appendEntry(Entry.Kind.EMPTY, NO_DATA);",
      ""),
  COMMIT_WITHOUT_COMPARING(
      "a follower commits entries that it has not compared with the leader's",
      "R7|R8|R9",
      "raft.core.Follower",
      "Math.min(append.commitIndex(), matchIndex)",
      "Math.min(append.commitIndex(), log.lastIndex())"),

  // Announcements.

  ANNOUNCED_TO_LEARNER(
      "a leader of three voters announces its durable index to a learner",
      "R34",
      "raft.core.Leader",
      "&& completesQuorum(member)",
      "&& hasCommittedInTerm() && raft.configuration().voters().size() == 3"),
  ANNOUNCED_TO_MINORITY(
      "a leader of four or more voters announces its durable index",
      "R34",
      "raft.core.Leader",
      "&& completesQuorum(member)",
      "&& hasCommittedInTerm() && raft.configuration().isVoter(member)"),
  ANNOUNCED_BEFORE_FIRST_COMMIT(
      "a new leader announces an index before it has committed an entry of its term",
      "R34",
      "raft.core.Leader",
      "&& completesQuorum(member)",
      "&& raft.quorum().isReached(id -> id == raft.memberId() || id == member)"),
  ANNOUNCED_DURING_CHANGE(
      "a leader announces an index while a membership change is pending",
      "R34",
      "raft.core.Leader",
      "&& !isConfigChangePending()",
      ""),
  ANNOUNCED_BEFORE_SYNC(
      "a leader announces entries that are not durable on its disk",
      "R34",
      "raft.core.Leader",
      "return mayAnnounce ? log.persistedIndex() : 0;",
      "return mayAnnounce ? log.lastIndex() : 0;"),
  ANNOUNCEMENT_COMMITTED_BEFORE_SYNC(
      "a follower commits announced entries that are not durable on its disk",
      "R34",
      "raft.core.Follower",
      "raft.commit(Math.min(announcedIndex, durableIndex));",
      "raft.commit(Math.min(announcedIndex, matchIndex));"),
  ANNOUNCEMENT_COMMITTED_WITHOUT_COMPARING(
      "a follower commits its own entries up to an announced index, although they may not match",
      "R34|R7|R8|R9",
      "raft.core.Follower",
      "boolean hasPrevious = log.contains(previous);",
      """
      raft.commit(Math.min(append.announcedIndex(), log.persistedIndex()));
      boolean hasPrevious = log.contains(previous);
      """),
  ANNOUNCEMENT_OUTLIVES_TERM(
      "a follower keeps an announced index when its term changes",
      "R34",
      "raft.core.Follower",
      """
      @Override
      public void endTurn() {
      """,
      """
      private static final java.util.Map<Raft, Long> KEPT = new java.util.WeakHashMap<>();

      @Override
      public void endTurn() {
        announcedIndex = KEPT.merge(raft, announcedIndex, Math::max);
      """),
  FOLLOWER_READ_IGNORES_ANNOUNCEMENT(
      "a follower's read is confirmed at the commit index, below an announced index",
      "R13|P1|P3",
      "raft.core.Leader",
      "confirm(read, readIndex());",
      "confirm(read, log.committedIndex());"),
  READ_ROUND_IGNORES_ANNOUNCEMENT(
      "a round of heartbeats confirms reads at the commit index, below an announced index",
      "R13|P1|P3",
      "raft.core.Leader",
      "reads.beginRound(readIndex(), true)",
      "reads.beginRound(log.committedIndex(), true)"),
  UNAPPLIED_IGNORES_ANNOUNCEMENT(
      "a leader's unapplied entries omit those that it has only announced",
      "R34|P20|L6",
      "raft.core.Raft",
      "role instanceof Leader leader ? leader.readIndex() : commitIndex()",
      "commitIndex()"),
  READ_BLOCKED_BY_LOST_ANNOUNCEMENT(
      "a read keeps waiting for an announced index that is never committed",
      "R34",
      "raft.ReadQueue",
      "|| term < view.appliedTerm()",
      ""),

  // Read replicas.

  REPLICA_CONFIRMS_READ(
      "a replica's request confirms its read, as a follower's does",
      "R35",
      "raft.core.Leader",
      "if (completesQuorum(request.from())) {",
      """
      if (completesQuorum(request.from())
          || hasCommittedInTerm() && ReplicaIds.isReplica(request.from())) {
      """),
  REPLICA_KEEPS_LEADER(
      "a leader that hears only from a replica does not step down",
      "R35",
      "raft.core.Leader",
      "boolean active = raft.quorum().isReached(this::isActive);",
      """
      boolean active = raft.quorum().isReached(this::isActive)
          || replicas.values().stream().anyMatch(Progress::isActive);
      """),
  REPLICA_SENT_UNCOMMITTED(
      "a replica is sent entries that are not committed",
      "R36",
      "raft.core.Leader",
      "return ReplicaIds.isReplica(member) ? log.committedIndex() : log.lastIndex();",
      "return log.lastIndex();"),
  REPLICA_READS_LOCALLY(
      "a replica that has a leader serves reads at its own commit index",
      "P1|P3",
      "raft.core.Raft",
      "send(new Message.ReadIndex(config.memberId(), role.leaderId(), term(), context));",
      """
      if (ReplicaIds.isReplica(memberId())) {
        confirmRead(new ReadState(context, commitIndex(), 0));
      } else {
        send(new Message.ReadIndex(config.memberId(), role.leaderId(), term(), context));
      }
      """),
  REPLICA_JOINS_ROUND_IN_FLIGHT(
      "a replica's read is confirmed by a round that began before it arrived",
      "R37",
      "raft.core.ReadIndexQueue",
      "awaitingRound.add(read);",
      """
      boolean joins = ReplicaIds.isReplica(read.memberId) && !rounds.isEmpty();
      (joins ? rounds.getLast().reads : awaitingRound).add(read);
      """),
  REPLICA_OUTLIVES_RECOVERY(
      "a member accepts a replica whose data is from before a recovery",
      "R38",
      "peer.DirectoryGuard",
      "recoveries(replica).equals(recoveries(member))",
      "recoveries(member).containsAll(recoveries(replica))"),
  REPLICA_ALARM_ON_WRITE(
      "a full replica raises NOSPACE when it rejects a write",
      "R39",
      "admission.Admission",
      "if (ReplicaIds.isReplica(shared.memberId)) {",
      "if (shared.memberId == 0) {"),
  REPLICA_ALARM_IN_BACKGROUND(
      "a replica monitors its space like a member, and raises NOSPACE",
      "R39",
      "store.StoreTasks",
      "if (!ReplicaIds.isReplica(memberId)) {",
      "if (memberId != 0) {"),

  // Members and snapshots.

  CONFIGURATION_APPLIED_LATE(
      "a change of the members counts for quorums only after the next change",
      "R1|R10|R13|R34",
      "raft.core.Raft",
      """
      configuration = next;
      quorum = new Quorum(next);
      """,
      """
      quorum = new Quorum(configuration);
      configuration = next;
      """),
  LEARNER_COUNTED(
      "a learner's copy of an entry counts for its commit",
      "R10",
      "raft.core.Leader",
      "raft.quorum().committedIndex(this::matchIndex);",
      """
      progress.values().stream().map(Progress::matchIndex)
          .sorted(java.util.Comparator.reverseOrder())
          .toList().get(raft.configuration().voters().size() / 2);
      """),
  OLD_SNAPSHOT_INSTALLED(
      "a follower installs a snapshot that is older than its state",
      "R24",
      "raft.core.Follower",
      "if (last.index() <= log.committedIndex()) {",
      "if (last.index() == log.committedIndex()) {"),

  // The log.

  LOG_NOT_SYNCED(
      "the log does not sync its writes",
      "damaged|corrupted|R2|R3|R11",
      "log.SegmentLog",
      "file.sync();",
      ""),
  DIRECTORY_NOT_SYNCED(
      "the log does not sync its directory after it has named a new segment",
      "log lost|damaged|corrupted|applied only",
      "log.LogOpener",
      """
            store.rename(temporary, segment.name());
          }
          store.syncDirectory();
      """,
      """
            store.rename(temporary, segment.name());
          }
      """),
  LOG_CUT_EARLY(
      "the log is cut at what the engine has applied, not at what it holds durably",
      "applied only",
      "raft.LogTruncation",
      "Math.min(fallbackIndex, core.appliedIndex())",
      "core.appliedIndex()"),
  TORN_TAIL_ACCEPTED(
      "a start accepts a record of which a crash has left only the header",
      "R5|R8",
      "log.SegmentScanner",
      "if (!records.matchesChain(window.buffer(), at, chain)) {",
      "if (false) {"),
  ROT_TAKEN_FOR_TORN_TAIL(
      "a start cuts the log at a flipped bit, as if a crash had torn it there",
      "S5",
      "log.LogOpener",
      "scanner.findLaterGroup();",
      "SegmentScanner.NOT_FOUND;"),
  SHORT_WRITE_IGNORED(
      "the log does not continue a short write",
      "damaged|corrupted|R2|R3|R11",
      "log.SegmentLog",
      "FileStore.writeFully(file, buffer, tail.position());",
      "file.write(buffer, tail.position());"),
  SYNC_RETRIED(
      "the log repeats a failed sync",
      "damaged|corrupted|R2|R3|R11",
      "log.SegmentLog",
      "file.sync();",
      "try { file.sync(); } catch (IOException first) { file.sync(); }"),

  // The state machine and the engines.

  APPLIED_INDEX_APART(
      "an engine stores the applied index one transaction after the data",
      "P25|engine has applied",
      "api.storage.ordered.StoreWriter",
      "meta.write(txn, codec);",
      """
      long applied = meta.appliedIndex;
      meta.appliedIndex = writtenIndex;
      meta.write(txn, codec);
      meta.appliedIndex = applied;
      """),
  REVISION_LOST(
      "a start takes the revision from the newest key that exists",
      "M7",
      "machine.Machine",
      """
      return new Machine(
          snapshot.state(),
      """,
      """
      long newest = 1;
      try (var keys = snapshot.range(new byte[1], null, snapshot.state().revision())) {
        while (keys.next()) {
          newest = Math.max(newest, keys.modRevision());
        }
      }
      EngineState was = snapshot.state();
      return new Machine(
          new EngineState(was.appliedIndex(), was.appliedTerm(), newest,
              was.compactRevision(), was.keyCount(), was.logicalBytes()),
      """),
  LEASE_ROWS_OUTLIVE_A_RANGE(
      "a key stays attached to its lease while its range is deleted in the background",
      "L1",
      "machine.mvcc.RangeTombstoneReader",
      "return table == Table.LEASE_KEY",
      "return table == null"),
  TOMBSTONE_COMPACTED(
      "compaction removes a delete at exactly the compacted revision",
      "M5|P11",
      "api.storage.ordered.Compactor",
      "private void accountForChange(DeadLookup tombstones, StoreTxn txn) {",
      """
      private void accountForChange(DeadLookup tombstones, StoreTxn txn) {
      if (slot.tombstone()) {
        txn.delete(Space.HISTORY, RevisionKey.of(slot.main, slot.sub));
      }
      """),
  KEY_LIMIT(
      "an engine stores only the first 511 bytes of a key",
      "P25|M10|L1|does not follow",
      "api.storage.ordered.OrderedBatch",
      "Row previous = newestChange(key, version == 1);",
      """
      key = java.util.Arrays.copyOf(key, Math.min(key.length, 511));
      Row previous = newestChange(key, version == 1);
      """),
  PARTIAL_TRANSACTION(
      "a transaction carries out only its first put",
      "P6",
      "machine.mvcc.TxnExecutor",
      "-> put(op.getRequestPut());",
      "-> writer().changed() ? ResponseOp.getDefaultInstance() : put(op.getRequestPut());"),
  UNORDERED_APPLY(
      "the keys of a lease are deleted in the order of a hash set",
      "P25|P11",
      "machine.mvcc.KeyWriter",
      "for (byte[] key : page) {",
      "for (byte[] key : new java.util.HashSet<>(page)) {"),
  STALE_PERMISSIONS(
      "the cached permissions of a user outlive a change of its role",
      "M14",
      "machine.auth.AuthTable",
      "private final ConcurrentMap<",
      "private static final ConcurrentMap<"),

  // Watches.

  WATCHER_LOWERED(
      "a watcher of a future revision is moved back when its member skips revisions",
      "W1|P10",
      "watch.WatchHub",
      "for (Watcher watcher : behind) {",
      """
      synced.visitAll(watcher -> watcher.raiseMinRevision(first));
      for (Watcher watcher : behind) {
      """),
  EARLY_PROGRESS(
      "a watcher that still catches up gets a progress notice",
      "P14",
      "watch.WatchSession",
      "if (!closed && allUpToDate()) {",
      "if (!closed) {"),
  EVENT_DROPPED(
      "events for a full stream are dropped",
      "P11",
      "watch.WatchHub",
      "makeUnsynced(watcher, watcher.pending().get(0).revision());",
      ""),
  EVENT_REPEATED(
      "a watcher that falls behind gets its last revision again",
      "P10",
      "watch.WatchHub",
      "watcher.raiseMinRevision(firstMissed);",
      "watcher.raiseMinRevision(Math.max(watcher.minRevision(), firstMissed - 1));"),
  REVISION_SPLIT(
      "a revision is split for a client that did not ask for fragments",
      "P12",
      "watch.SessionOutbox",
      "writeFragments(watcher, headerRevision);",
      """
        writeFragments(watcher, headerRevision);
      } else if (count > 1) {
        for (int i = 0; i < count; i++) {
          int one = watcher.pending().get(i).encodedBytes(watcher.spec().prevKv());
          stream.write(responses.events(headerRevision, watcher, i, i + 1, one, i + 1 < count));
        }
      """),

  // Leases.

  OLD_LEADER_EXPIRES(
      "an expiry that a former leader proposed ends a lease",
      "P18",
      "machine.Machine",
      "if (request.getTerm() != term) {",
      "if (request.getTerm() > term) {"),
  RENEWAL_IN_HAND_OVER(
      "a renewal is answered although its reset of a checkpoint was ignored in the next term",
      "P18",
      "machine.Machine",
      """
      if (term != request.getTerm()) {
        return Outcome.rejected(revision, EtcdError.LEADER_CHANGED);
      """,
      """
      if (term != request.getTerm()) {
        return Outcome.done(revision);
      """),
  RENEWAL_AFTER_REVOKE(
      "the renewal of a lease that has ended succeeds",
      "P20",
      "lease.Lessor",
      """
      if (slot == DeadlineQueue.NOT_FOUND) {
        return 0;
      """,
      """
      if (slot == DeadlineQueue.NOT_FOUND) {
        return 1;
      """),
  FORWARDED_RENEWAL_WITHOUT_QUORUM(
      "a forwarded renewal confirms the leader although its sender and the leader are no quorum",
      "R13",
      "raft.core.Raft",
      "&& leader.completesQuorum(followerId);",
      "&& leader.hasCommittedInTerm();"),
  FORWARDED_RENEWAL_OF_OTHER_TERM(
      "a forwarded renewal confirms the leader whatever its term is",
      "R13",
      "lease.Renewals",
      "long followerId, long term) {",
      "long followerId, long ignored) { long term = consensus.status().term();"),
  FORWARDED_RENEWAL_OVERLOOKS_GRANT(
      "a forwarded renewal returns a TTL of 0 for a lease whose grant the leader has not applied",
      "L6",
      "lease.Renewals",
      "return tryServeUnaffected(request, grantedOrRevoked(confirmation.unapplied));",
      """
      Set<Long> affected = grantedOrRevoked(confirmation.unapplied);
      affected.removeIf(id -> !consensus.view().leases().contains(id));
      return tryServeUnaffected(request, affected);
      """),
  FORWARDED_RENEWAL_OVERLOOKS_REVOKE(
      "a forwarded renewal succeeds for a lease whose revocation the leader has not applied",
      "P20",
      "lease.Renewals",
      "return tryServeUnaffected(request, grantedOrRevoked(confirmation.unapplied));",
      """
      Set<Long> affected = grantedOrRevoked(confirmation.unapplied);
      affected.removeIf(id -> consensus.view().leases().contains(id));
      return tryServeUnaffected(request, affected);
      """),
  FORWARDED_RENEWAL_ALLOWS_EXPIRY(
      "a forwarded renewal counts as the proof of leadership that an expiry needs",
      "R13|P18",
      "lease.Renewals",
      "return tryServeUnaffected(request, grantedOrRevoked(confirmation.unapplied));",
      """
      lessor.onLeadershipConfirmed(request.requestedNs);
      return tryServeUnaffected(request, grantedOrRevoked(confirmation.unapplied));
      """),
  LOCK_HELD(
      "the expiry guard holds the lease of a lock",
      "L11",
      "outage.DeferralPolicy",
      "if (overdue.kind == Kind.LOCK) {",
      "if (overdue.ttlNs < 0) {"),
  HOLD_WITHOUT_BOUND(
      "the expiry guard holds a short lease as long as a long one",
      "L11",
      "outage.DeferralPolicy",
      "DEFERRAL_TTLS * Math.min(overdue.ttlNs, MAX_DEFERRAL_NS / DEFERRAL_TTLS)",
      "MAX_DEFERRAL_NS"),
  INHERITED_LEASE_HELD(
      "a new leader takes all leases for regularly renewed ones",
      "L11",
      "lease.Lessor",
      "queue.setFlag(slot, CHECKPOINTED, lease.remainingSeconds() > 0);",
      """
      queue.setFlag(slot, CHECKPOINTED, lease.remainingSeconds() > 0);
      if (extraNs > 0) {
        guard.onRenewal(slot, clock.nowNs() - secondsToNanos(lease.ttlSeconds()));
        queue.setFlag(slot, RENEWED, true);
        guard.onRenewal(slot, clock.nowNs());
        extraNs = 0;
      }
      """),
  WALL_CLOCK_LEASE(
      "a renewal takes its deadline from the wall clock",
      "P18|L11|leases end",
      "lease.Lessor",
      "long deadlineNs = nowNs + secondsToNanos(ttlSeconds);",
      "long deadlineNs = System.currentTimeMillis() * 1_000_000 + secondsToNanos(ttlSeconds);"),

  // Delegated renewals, which a DelegationRun finds.

  DELEGATED_LOCK(
      "a lease that owns a lock is delegated",
      "L13|P20",
      "read.LeaseKeysReader",
      "if (kind == Kind.LOCK || (kind == Kind.LEASE",
      "if ((kind == Kind.LEASE"),
  DELEGATED_OTHER_KEY(
      "a lease with a key that is no instance is delegated",
      "L13|P20",
      "read.LeaseKeysReader",
      "|| (kind == Kind.LEASE && !classifier.isInstance(key))",
      ""),
  DELEGATED_LONG_TTL(
      "a lease that is long enough for checkpoints is delegated",
      "L13",
      "lease.LeaseDelegate",
      "|| ttlSeconds >= timing.minCheckpointTtlSeconds()",
      ""),
  DELEGATE_OVERLOOKS_CHANGE(
      "a delegate renews a lease that has been revoked or has gained a lock",
      "L13|P20",
      "lease.LeaseDelegate",
      "<= 0 || hasChanged(entry)) {",
      "<= 0) {"),
  DELEGATE_RENEWS_IN_LAST_QUARTER(
      "a delegate renews a lease until a tick has released it",
      "L13",
      "lease.LeaseDelegate",
      "|| entry.lapsesAtNs() - nowNs <= 0",
      ""),
  DELEGATE_COUNTS_FROM_RESPONSE(
      "a delegate counts an ordinary renewal from when its response arrived",
      "G3",
      "lease.LeaseDelegate",
      "new Entry(lease, requestedNs)",
      "new Entry(lease, clock.nowNs())"),
  DELEGATE_RELEASES_LATE(
      "a delegate releases a lease only after its deadline",
      "G3|L13",
      "lease.LeaseDelegate",
      "/ 4 * 3;",
      "/ 4 * 5;"),
  DELEGATE_RENEWS_BEFORE_CLAIM(
      "a delegate renews a lease before its claim is acknowledged",
      "P18",
      "lease.LeaseDelegate",
      "entry.isClaimSent = true;",
      "entry.isClaimSent = true; entry.state = State.DELEGATED;"),
  DELEGATE_WITHOUT_WINDOW(
      "a delegate keeps renewing without any contact with the leader",
      "P18|P20",
      "lease.LeaseDelegate",
      "windowEndNs - nowNs <= 0",
      "windowEndNs == nowNs"),
  DELEGATE_WINDOW_WITHOUT_REPORT(
      "a linearizable read alone opens a window",
      "P18",
      "lease.LeaseDelegate",
      "acknowledgedNs - confirmedNs < 0 ? acknowledgedNs : confirmedNs;",
      "confirmedNs;"),
  DELEGATE_WINDOW_WITHOUT_READ(
      "an acknowledged report alone opens a window",
      "P18|P20",
      "lease.LeaseDelegate",
      "acknowledgedNs - confirmedNs < 0 ? acknowledgedNs : confirmedNs;",
      "acknowledgedNs;"),
  DELEGATE_WINDOW_FROM_ACKNOWLEDGMENT(
      "a window starts when the acknowledgment arrives",
      "P18",
      "lease.LeaseDelegate",
      "acknowledgedNs = report.firstSentNs;",
      "acknowledgedNs = clock.nowNs();"),
  DELEGATE_WINDOW_FROM_REPETITION(
      "a window starts when a report was last repeated",
      "P18",
      "lease.LeaseDelegate",
      "acknowledgedNs = report.firstSentNs;",
      "acknowledgedNs = reportedNs;"),
  DELEGATE_READS_IN_OTHER_TERM(
      "a read that the next leader has confirmed opens a window",
      "P18",
      "lease.LeaseDelegate",
      "if (view.appliedTerm() == term) {",
      "if (view.appliedTerm() >= term) {"),
  RELEASE_WITHOUT_RENEWAL(
      "a release omits the last renewal",
      "P18",
      "lease.LeaseDelegate",
      "if (renewals > 0) {",
      "if (renewals > 0 && entry.state != State.RELEASED) {"),
  CLAIM_IGNORED(
      "the leader expires a lease without waiting for its delegate",
      "P18",
      "lease.Delegations",
      "session.leaseIds.add(report.getClaimed(i));",
      ""),
  CLAIM_WITHOUT_WINDOW(
      "the leader waits for only one TTL after the last report",
      "P18",
      "lease.Delegations",
      "session.lastReportNs + LeaseTiming.MAX_DELEGATION_WINDOW_NS;",
      "session.lastReportNs;"),
  CLAIMED_LEASE_NOT_RENEWED(
      "the leader rejects a renewal while it waits for a delegate",
      "L15",
      "lease.Lessor",
      "} else if (delegations.latestDeadlineNs(slot) - requestedNs <= 0) {",
      "} else {"),
  RELEASE_IGNORED(
      "the leader keeps waiting for a delegate that has released the lease",
      "G3",
      "lease.Delegations",
      "session.leaseIds.remove(report.getReleased(i));",
      ""),
  RELEASE_FOR_ALL_DELEGATES(
      "one delegate's release also ends the claims of the others",
      "P18",
      "lease.Delegations",
      "session.leaseIds.remove(report.getReleased(i));",
      "for (Session each : sessions) { each.leaseIds.remove(report.getReleased(i)); }"),
  STALE_REPORT_APPLIED(
      "the leader applies a copy of an earlier report",
      "P18",
      "lease.Delegations",
      "report.getSequence() > session.sequence",
      "report.getSequence() != session.sequence"),
  REPEATED_REPORT_DELAYS_EXPIRY(
      "the leader waits for a delegate that only repeats one report",
      "G3",
      "lease.Delegations",
      "if (session.id == id) {",
      "if (session.id == id) { session.lastReportNs = nowNs;"),
  REPORTED_RENEWAL_LOST_IN_PAUSE(
      "the leader relies on a pause's extension to cover a reported renewal",
      "P18",
      "lease.Delegations",
      "queue.extend(slot, queue.deadlineNs(slot));",
      ""),
  NEW_LEADER_WITHOUT_EXTENSION(
      "a new leader doesn't allow for the windows of the previous term",
      "P18",
      "lease.Lessor",
      "load(Math.max(timing.promotionExtensionNs(), startupNs));",
      "load(1);"),

  // A partitioned region, which a RegionRun finds.

  REGION_LIMIT_TOO_SHORT(
      "a lost region gets no longer than any other deferral",
      "G2",
      "outage.DeferralPolicy",
      "cut.beganNs() + MAX_REGION_DEFERRAL_NS - nowNs",
      "cut.beganNs() + MAX_DEFERRAL_NS - nowNs"),
  REGION_CUT_NOTICED_LATE(
      "a short lease expires before the leader notices the cut",
      "G2",
      "lease.ExpiryGuard",
      "return waits ? DeferralPolicy.CONTACT_POLL_NS : 0;",
      "return 0;"),
  REGION_RETURNS_WITHOUT_TTL(
      "instances expire as soon as their region returns",
      "G2",
      "outage.DeferralPolicy",
      "healedNs + graceNs - nowNs",
      "healedNs - nowNs"),
  REGION_KEEPS_LOCK(
      "a lost region keeps its locks",
      "G3",
      "outage.DeferralPolicy",
      "return overdue.kind == Kind.LOCK ? 0 :",
      "return overdue.ttlNs < 0 ? 0 :"),
  REGION_KEEPS_OTHER_KEYS(
      "a lost region keeps keys that are not instances",
      "G3",
      "read.LeaseKeysReader",
      "coversAllKeys &= rules",
      "coversAllKeys |= rules"),
  REGION_OF_RENEWAL_IGNORED(
      "the leader does not record where a lease was renewed",
      "G3",
      "lease.ExpiryGuard",
      "renewedIn.set(slot, region);",
      "renewedIn.set(slot, null);"),
  REGION_NOT_GUESSED(
      "a new leader expires the instances that state no region",
      "G2",
      "lease.ExpiryGuard",
      "regions.isEmpty() && renewed == null;",
      "false;"),
  REGION_COUNTS_AS_LOST_GROUP(
      "a cut makes a service look lost in the connected region too",
      "G3",
      "lease.ExpiryGuard",
      "leaveRatios(lease, true);",
      ""),
  REGION_NOT_SAVED(
      "a restart forgets the lost regions",
      "G2",
      "outage.RegionTracker",
      "adopt(storage.saved());",
      ""),
  REGION_NOT_SHARED(
      "the leader keeps the lost regions to itself",
      "G2",
      "outage.RegionTracker",
      "setFromLeader(true)",
      "setFromLeader(false)"),
  REGION_ERASED_BY_FORMER_LEADER(
      "a follower copies the regions from a leader that has restarted",
      "G2",
      "outage.RegionTracker",
      "ping.getRegions().getFromLeader() &&",
      ""),
  REGION_LIMIT_RESTARTS(
      "the limit starts again with each leader",
      "G3",
      "outage.RegionTracker",
      "nowNs - region.getLostAgeNs()",
      "nowNs"),
  REGION_NEVER_FORGOTTEN(
      "a region that never returns stays lost",
      "G3",
      "outage.RegionTracker",
      "ageNs(cut) >= DeferralPolicy.MAX_REGION_DEFERRAL_NS ||",
      "ageNs(cut) < 0 ||"),
  REGION_LOST_BY_SHUTDOWN(
      "a region that shuts down cleanly counts as lost",
      "G3",
      "outage.RegionTracker",
      "return heard != null && heard.stoppedCleanly;",
      "return false;"),

  // Members that come and go, which a MembershipRun finds.

  ANY_DIRECTORY(
      "a member is accepted with another data directory than it has served with",
      "R30",
      "peer.DirectoryGuard",
      "return some != 0 && other != 0 && some != other;",
      "return false;"),
  SILENCE_MEANS_NEW(
      "a cluster is founded without the founders that do not answer",
      "R31",
      "membership.JoinDecision",
      "if (!missing.isEmpty()) {",
      "if (!missing.isEmpty() && findings.responses.size() > 1) {"),
  DEAD_VOTER_STAYS(
      "the leader adds a successor, and leaves the dead voter in place",
      "R32|every server votes",
      "membership.LeaderDecision",
      "return remove(predecessors.get(0), \"a new member with no data is using its peer URL\");",
      "return add(joiningMember, learnerCount + 1);"),
  ABSENT_VOTER_REMOVED(
      "the leader removes a voter that is not connected, to let a newcomer in",
      "R32",
      "membership.LeaderDecision",
      "Member downVoter = disconnectedVoter(facts);",
      """
      Member downVoter = disconnectedVoter(facts);
      if (downVoter != null) return remove(downVoter, "");
      """),
  PROMOTION_WHILE_LAGGING(
      "the time in which a newcomer lags counts as keeping up",
      "R33",
      "membership.LearnerPromotion",
      "if (nowNs - caughtUpNs > MAX_LAG_TIMEOUTS * electionTimeoutNs) {",
      "if (nowNs == caughtUpNs) {"),
  RECOVERED_MEMBER_SILENT(
      "a recovered member calls no peer, and the emptied founders ask only each other",
      "R31",
      "membership.ClusterAnnouncer",
      "loop.execute(() -> urls.forEach(this::announce));",
      ""),
  MET_CLUSTER_FORGOTTEN(
      "an empty member forgets at a restart that it has met the cluster",
      "R31",
      "membership.ClusterSearch",
      "persistKnownCluster.accept(updated);",
      ""),
  MET_CLUSTER_UNTOLD(
      "an empty member that has met the cluster helps another to found a new one",
      "R31",
      "membership.ClusterSearch",
      "KnownCluster announced = request.getKnown();",
      """
      KnownCluster knownCluster = KnownCluster.getDefaultInstance();
      KnownCluster announced =
          request.getBootstrapDigest().isEmpty() ? request.getKnown() : knownCluster;
      """),
  FOUNDING_WITHOUT_INIT(
      "members with join found a cluster by themselves",
      "R31",
      "membership.JoinDecision",
      "self.needsInit() && !findings.initRequested;",
      "false;"),
  REPLACEMENT_UNVERIFIED(
      "the leader believes a newcomer that says it has a member's peer URL",
      "R32",
      "membership.LeaderDecision",
      "if (!respondsAt(urls, joiningMember, probed)) {",
      "if (urls.isEmpty()) {"),
  FORCE_AT_EACH_START(
      "force-new-cluster acts as long as it stays in the settings",
      "R32",
      "membership.ForceDecision",
      "return flagSet && previous == PreviousStart.WITHOUT_FLAG;",
      "return flagSet;"),
  CLONE_ACCEPTED(
      "a copy of a disk starts under another name and address while its original is down",
      "R2|R3|R11",
      "membership.CopyDecision",
      "return rejectedAsCopy\n||",
      "return rejectedAsCopy &&"),

  // Damage and repair.
  MINORITY_OUTVOTES(
      "a member gives in to another hash that has no majority",
      "wrongly called damaged",
      "damage.ComparisonDecision",
      "if (largest >= quorum) {",
      "if (largest >= 1) {"),
  SILENCE_RAISES_ALARM(
      "CORRUPT is raised although a silent voter could complete a majority",
      "CORRUPT",
      "damage.ComparisonDecision",
      "largest + undecided < quorum",
      "largest < quorum");

  /** What the bug does, for readers. */
  final String description;

  /** The pattern of what a failure must name: the id of a rule, or a refusal to start. */
  final String rules;

  @SuppressWarnings("ImmutableEnumChecker") // a record of strings
  final SourceChange change;

  Mutant(String description, String rules, String className, String correct, String wrong) {
    this.description = description;
    this.rules = rules;
    this.change = new SourceChange(className, correct, wrong);
  }

  /** The class of the runs in which the bug shows; null for those of {@code Simulation}. */
  @Nullable Class<?> scenario() {
    if (compareTo(MINORITY_OUTVOTES) >= 0) {
      return CorruptionRun.class;
    }
    if (compareTo(ANY_DIRECTORY) >= 0) {
      return MembershipRun.class;
    }
    if (compareTo(REGION_LIMIT_TOO_SHORT) >= 0) {
      return RegionRun.class;
    }
    return compareTo(DELEGATED_LOCK) >= 0 ? DelegationRun.class : null;
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', ' ');
  }
}
