package io.mooring.machine;

import com.google.protobuf.MessageLite;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.WireError;
import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.api.etcdserverpb.CompactionResponse;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.DeleteRangeResponse;
import io.mooring.api.etcdserverpb.LeaseGrantRequest;
import io.mooring.api.etcdserverpb.LeaseGrantResponse;
import io.mooring.api.etcdserverpb.LeaseRevokeRequest;
import io.mooring.api.etcdserverpb.LeaseRevokeResponse;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.internalpb.AuthCommand;
import io.mooring.api.internalpb.CheckpointLeases;
import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.ExpireLeases;
import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.RevisionGaps;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.Table;
import io.mooring.api.storage.VersionReader;
import io.mooring.api.storage.WriteBatch;
import io.mooring.base.Check;
import io.mooring.machine.auth.Access;
import io.mooring.machine.auth.AuthTable;
import io.mooring.machine.auth.Authorizer;
import io.mooring.machine.auth.Caller;
import io.mooring.machine.cluster.AlarmTable;
import io.mooring.machine.cluster.MemberTable;
import io.mooring.machine.hash.StateHash;
import io.mooring.machine.lease.Lease;
import io.mooring.machine.lease.LeaseRows;
import io.mooring.machine.lease.LeaseTable;
import io.mooring.machine.mvcc.CredentialMask;
import io.mooring.machine.mvcc.DeferredReads;
import io.mooring.machine.mvcc.DeleteTarget;
import io.mooring.machine.mvcc.InlineReadBudget;
import io.mooring.machine.mvcc.KeyWriter;
import io.mooring.machine.mvcc.TxnExecutor;
import io.mooring.machine.mvcc.TxnShape;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state machine. It applies each committed command in log order, and returns its
 * outcome. The result depends only on the state and the arguments, so all members reach the same
 * state. Each command is fully validated before it writes anything: a rejected command has written
 * nothing, and a command that has started writing is never rejected.
 *
 * <p>The revisions and the small tables are kept in memory, and the keys are in the engine.
 * Confined to the apply thread; readers use a {@link #view}.
 */
public final class Machine {

  /**
   * The maximum number of keys that one {@link ExpireLeases} command deletes, unless its first
   * lease alone has more.
   */
  static final int MAX_EXPIRED_KEYS = 10_000;

  private final LeaseStore leases;
  private final MembershipStore cluster;
  private final AuthStore auth;
  private final StateHash hash;

  /**
   * The lease keys that {@link #largeDeletes} has read since the last command, cached so that an
   * expiry reads them only once.
   */
  private final Map<Long, List<byte[]>> leaseKeyCache = new HashMap<>();

  private long appliedIndex;
  private long appliedTerm;
  private long revision;
  private long compactRevision;
  private RevisionGaps gaps;

  private Machine(
      EngineState state,
      RevisionGaps gaps,
      LeaseStore leases,
      MembershipStore cluster,
      AuthStore auth,
      StateHash hash) {
    this.gaps = gaps;
    this.hash = hash;
    this.leases = leases;
    this.cluster = cluster;
    this.auth = auth;
    appliedIndex = state.appliedIndex();
    appliedTerm = state.appliedTerm();
    revision = state.revision();
    compactRevision = state.compactRevision();
  }

  /** Restores the state machine from an engine, at startup or after installing a Raft snapshot. */
  public static Machine restore(MvccEngine engine) {
    try (Snapshot snapshot = engine.snapshot()) {
      StateHash hash = StateHash.restore(snapshot);
      return new Machine(
          snapshot.state(),
          RevisionGaps.of(snapshot),
          new LeaseStore(LeaseTable.restore(snapshot), hash),
          new MembershipStore(AlarmTable.restore(snapshot), MemberTable.restore(snapshot), hash),
          new AuthStore(AuthTable.restore(snapshot), hash),
          hash);
    }
  }

  /**
   * Returns a copy of this state machine that continues on another engine with the same content.
   * The copy has no state hash. This state machine is unaffected.
   */
  public Machine preview(MvccEngine engine) {
    EngineState state = engine.state();
    Check.that(
        state.appliedIndex() == appliedIndex,
        "applied index mismatch between engine and state machine (S9)");
    StateHash unknown = StateHash.unknown();
    return new Machine(
        state,
        gaps,
        new LeaseStore(leases.table(), unknown),
        new MembershipStore(cluster.alarms(), cluster.members(), unknown),
        new AuthStore(auth.table(), unknown),
        unknown);
  }

  /** Returns the log index of the last applied entry. */
  public long appliedIndex() {
    return appliedIndex;
  }

  /** Returns the term of the last applied entry. */
  public long appliedTerm() {
    return appliedTerm;
  }

  /** Returns the current main revision. */
  public long revision() {
    return revision;
  }

  /** Returns the lowest readable revision, or -1 if the store has never been compacted. */
  public long compactRevision() {
    return compactRevision;
  }

  /** Returns the current state as a view, to be published after the batch is committed. */
  public View view(MvccEngine engine) {
    return new View(
        appliedIndex,
        appliedTerm,
        revision,
        compactRevision,
        gaps,
        engine,
        leases.table(),
        cluster.alarms(),
        cluster.members(),
        auth.table(),
        hash.checkpoints());
  }

  /** Returns the current voters and learners. */
  public Membership membership() {
    return new Membership(cluster.members().voters(), cluster.members().learners());
  }

  /** Returns the hash of the whole state. */
  public long stateHash() {
    return hash.value(revision, compactRevision);
  }

  /**
   * Commits a batch atomically with the applied index, the revisions and the state hash (S9). A
   * batch that contains commands must be committed only through this method.
   */
  public EngineState commit(WriteBatch batch) {
    hash.store(batch);
    return batch.commit(appliedIndex, appliedTerm, revision, compactRevision);
  }

  /** Skips an entry that contains no command. */
  public void skip(long index, long term) {
    advance(index, term);
    hash.onApplied(index, revision, compactRevision);
  }

  private void advance(long index, long term) {
    Check.that(index == appliedIndex + 1, "entry applied out of order (R26)", appliedIndex, index);
    Check.that(term >= appliedTerm, "entry term decreased (R6)", appliedTerm, term);
    appliedIndex = index;
    appliedTerm = term;
  }

  /**
   * Applies the next entry.
   *
   * @param batch the open engine batch, which contains all earlier commands not yet committed to
   *     the engine
   * @param index the log index, which must immediately follow the last applied one
   * @param command the command decoded from the entry
   * @param effects receives the changes
   * @param budget limits how much of the response is read inline; never affects the state
   */
  public Outcome apply(
      WriteBatch batch,
      long index,
      long term,
      Command command,
      Effects effects,
      InlineReadBudget budget) {
    advance(index, term);
    Outcome outcome = execute(batch, index, term, command, effects, budget);
    leaseKeyCache.clear();
    hash.onApplied(index, revision, compactRevision);
    return outcome;
  }

  private Outcome execute(
      WriteBatch batch,
      long index,
      long term,
      Command command,
      Effects effects,
      InlineReadBudget budget) {
    WireError rejection = checkAlarmsAndPermissions(batch, command);
    if (rejection != null) {
      return Outcome.rejected(revision, rejection);
    }
    return switch (command.getBodyCase()) {
      case PUT -> put(batch, command.getPut(), effects, budget);
      case DELETE_RANGE -> deleteRange(batch, command.getDeleteRange(), effects, budget);
      case TXN -> txn(batch, command, effects, budget);
      case COMPACTION -> compact(command.getCompaction());
      case LEASE_GRANT -> grant(batch, index, command, effects);
      case LEASE_REVOKE -> revoke(batch, command.getLeaseRevoke(), effects);
      case EXPIRE_LEASES -> expire(batch, term, command.getExpireLeases(), effects);
      case CHECKPOINT_LEASES -> checkpoint(batch, term, command.getCheckpointLeases(), effects);
      case ALARM -> done(cluster.alarm(batch, command.getAlarm()));
      case PUBLISH_MEMBER -> {
        cluster.publish(batch, command.getPublishMember());
        yield Outcome.done(revision);
      }
      case FOUND_CLUSTER -> {
        cluster.createCluster(batch, command.getFoundCluster());
        skipTo(batch, command.getFoundCluster().getRevision());
        yield Outcome.done(revision);
      }
      case ADD_MEMBER -> outcomeOf(cluster.add(batch, command.getAddMember()));
      case REMOVE_MEMBER -> outcomeOf(cluster.remove(batch, command.getRemoveMember()));
      case UPDATE_MEMBER -> outcomeOf(cluster.update(batch, command.getUpdateMember()));
      case PROMOTE_MEMBER -> outcomeOf(cluster.promote(batch, command.getPromoteMember()));
      case CHECK_STATE ->
          Outcome.done(revision); // a no-op from older releases; the hash may be wrong
      case AUTH -> applyAuthCommand(batch, index, command.getAuth(), effects);
      case BODY_NOT_SET ->
          throw new IllegalStateException("entry " + index + " holds an unknown command");
    };
  }

  /**
   * Returns the ranges or leases through which the next command may delete a large number of keys.
   * The list is usually empty. Does not change the state.
   *
   * @param newest a reader that reflects all applied commands
   * @param minKeys the number of keys at which a delete counts as large; at least 1
   */
  public List<DeleteTarget> largeDeletes(Command command, VersionReader newest, int minKeys) {
    return LargeDeletes.of(command, newest, leases::exists, minKeys, leaseKeyCache);
  }

  /**
   * Returns the error if an alarm or the caller's permissions forbid a command, or null otherwise.
   */
  private @Nullable WireError checkAlarmsAndPermissions(WriteBatch batch, Command command) {
    WireError rejection = checkAlarms(command);
    if (rejection != null || !auth.table().enabled() || command.getByMember()) {
      return rejection;
    }
    return Authorizer.check(
        auth.table(),
        Caller.of(command),
        Access.of(command),
        (leaseId, test) -> LeaseRows.allAttachedMatch(batch, leaseId, test));
  }

  /**
   * Returns the error if an active alarm forbids a command, or null otherwise. CORRUPT blocks all
   * writes. NOSPACE blocks only those that need space, so commands that free space still run.
   */
  private @Nullable WireError checkAlarms(Command command) {
    AlarmTable alarms = cluster.alarms();
    if (!alarms.corrupt() && !alarms.noSpace()) {
      return null;
    }
    boolean writes =
        switch (command.getBodyCase()) {
          case PUT, DELETE_RANGE, TXN, COMPACTION, LEASE_GRANT, LEASE_REVOKE, EXPIRE_LEASES -> true;
          case CHECKPOINT_LEASES,
              ALARM,
              PUBLISH_MEMBER,
              FOUND_CLUSTER,
              ADD_MEMBER,
              REMOVE_MEMBER,
              UPDATE_MEMBER,
              PROMOTE_MEMBER,
              CHECK_STATE,
              AUTH,
              BODY_NOT_SET ->
              false;
        };
    if (writes && alarms.corrupt()) {
      return EtcdError.CORRUPT_CLUSTER;
    }
    return alarms.noSpace() && needsSpace(command) ? EtcdError.NO_SPACE : null;
  }

  /** Returns whether a NOSPACE alarm rejects a command. All releases must agree on this. */
  public static boolean needsSpace(Command command) {
    return command.hasPut()
        || command.hasLeaseGrant()
        || (command.hasTxn() && TxnShape.hasPut(command.getTxn()));
  }

  private Outcome put(
      WriteBatch batch, PutRequest request, Effects effects, InlineReadBudget budget) {
    WireError rejection = KeyWriter.checkPut(request, batch, leases::exists);
    if (rejection != null) {
      return Outcome.rejected(revision, rejection);
    }
    KeyWriter writer = keyWriter(batch, effects);
    PutResponse response = writer.put(request, budget.forOneValue());
    return finish(writer, Check.present(response, "the reply to a put was deferred"));
  }

  private Outcome deleteRange(
      WriteBatch batch, DeleteRangeRequest request, Effects effects, InlineReadBudget budget) {
    KeyWriter writer = keyWriter(batch, effects);
    DeleteRangeResponse response = writer.deleteRange(request, budget);
    return response == null
        ? finishDeferred(writer, DeferredReads.ofDelete(request, revision))
        : finish(writer, response);
  }

  private Outcome txn(WriteBatch batch, Command command, Effects effects, InlineReadBudget budget) {
    KeyWriter writer = keyWriter(batch, effects);
    CredentialMask mask =
        command.getByMember()
            ? CredentialMask.NONE
            : Authorizer.maskFor(auth.table(), command.getUser());
    TxnExecutor.Result result =
        TxnExecutor.write(
            command.getTxn(), batch, writer, compactRevision, leases::exists, budget, mask);
    if (result.rejection() != null) {
      Check.that(!writer.changed(), "a rejected transaction modified the store (M8)");
      return Outcome.rejected(revision, result.rejection());
    }
    return result.deferred() == null
        ? finish(writer, Check.present(result.response(), "transaction without a response"))
        : finishDeferred(writer, result.deferred());
  }

  private Outcome compact(CompactionRequest request) {
    if (request.getRevision() <= compactRevision) {
      return Outcome.rejected(revision, EtcdError.COMPACTED);
    }
    if (request.getRevision() > revision) {
      return Outcome.rejected(revision, EtcdError.FUTURE_REVISION);
    }
    Check.that(request.getRevision() > compactRevision, "compact revision did not increase (M6)");
    compactRevision = gaps.firstUsedFrom(request.getRevision());
    hash.compact(compactRevision);
    return done(CompactionResponse.getDefaultInstance());
  }

  private void skipTo(WriteBatch batch, long resumed) {
    if (resumed > revision) {
      gaps = gaps.with(revision, resumed);
      hash.tablePut(batch, Table.META, RevisionGaps.rowKey(), gaps.encode());
      revision = resumed;
    }
  }

  private Outcome grant(WriteBatch batch, long index, Command command, Effects effects) {
    LeaseGrantRequest request = command.getLeaseGrant();
    WireError rejection = leases.grant(batch, index, request, command.getUser(), effects);
    if (rejection != null) {
      return Outcome.rejected(revision, rejection);
    }
    return done(
        LeaseGrantResponse.newBuilder().setID(request.getID()).setTTL(request.getTTL()).build());
  }

  private Outcome revoke(WriteBatch batch, LeaseRevokeRequest request, Effects effects) {
    long leaseId = request.getID();
    if (!leases.exists(leaseId)) {
      return Outcome.rejected(revision, EtcdError.LEASE_NOT_FOUND);
    }
    revoke(batch, leaseId, firstKeys(batch, leaseId), effects);
    return done(LeaseRevokeResponse.getDefaultInstance());
  }

  /** Revokes an existing lease, and deletes its keys in key order in a single revision (P19). */
  private void revoke(WriteBatch batch, long leaseId, List<byte[]> firstKeys, Effects effects) {
    KeyWriter writer = keyWriter(batch, effects);
    writer.deleteAttached(leaseId, firstKeys, firstKeys.size() > MAX_EXPIRED_KEYS);
    leases.remove(batch, leaseId, effects);
    revision = writer.revision();
  }

  /**
   * Returns all of a lease's keys, or just enough to show that it has more than {@link
   * #MAX_EXPIRED_KEYS}.
   */
  private List<byte[]> firstKeys(WriteBatch batch, long leaseId) {
    List<byte[]> cached = leaseKeyCache.get(leaseId);
    return cached != null
        ? cached
        : LeaseRows.attachedKeys(batch, leaseId, LeaseRows.emptyValue(), MAX_EXPIRED_KEYS + 1);
  }

  /**
   * Revokes expired leases. Each lease that has keys gets its own revision. Once the key limit is
   * reached, the remaining leases are left for the leader to propose again.
   */
  private Outcome expire(WriteBatch batch, long term, ExpireLeases request, Effects effects) {
    if (request.getTerm() != term) {
      return Outcome.rejected(revision, EtcdError.LEADER_CHANGED);
    }
    int deleted = 0;
    for (long leaseId : request.getIdsList()) {
      Lease lease = leases.get(leaseId);
      if (lease == null || lease.grantIndex() > request.getAsOf()) {
        continue;
      }
      List<byte[]> keys = firstKeys(batch, leaseId);
      if (deleted > 0 && deleted + keys.size() > MAX_EXPIRED_KEYS) {
        break;
      }
      deleted += keys.size();
      revoke(batch, leaseId, keys, effects);
    }
    return Outcome.done(revision);
  }

  /**
   * Stores lease checkpoints. An entry that was proposed again in a later term is rejected, so that
   * its proposer does not acknowledge a renewal that depends on it (P18).
   */
  private Outcome checkpoint(
      WriteBatch batch, long term, CheckpointLeases request, Effects effects) {
    if (term != request.getTerm()) {
      return Outcome.rejected(revision, EtcdError.LEADER_CHANGED);
    }
    leases.checkpoint(batch, request, effects);
    return Outcome.done(revision);
  }

  private Outcome applyAuthCommand(
      WriteBatch batch, long index, AuthCommand command, Effects effects) {
    CommandResult result = auth.apply(batch, index, command);
    if (command.hasIssueToken() && result.rejection() == null) {
      effects.onTokenIssued(index, command.getIssueToken(), auth.table().revision());
    }
    return outcomeOf(result);
  }

  private Outcome outcomeOf(CommandResult result) {
    return result.rejection() == null
        ? done(result.response())
        : Outcome.rejected(revision, result.rejection());
  }

  private KeyWriter keyWriter(WriteBatch batch, Effects effects) {
    return new KeyWriter(
        batch, revision, effects, hash, leaseId -> leases.onKeyAttached(leaseId, effects));
  }

  private Outcome finish(KeyWriter writer, MessageLite response) {
    revision = writer.revision();
    return done(response).withNewlyLeased(writer.newlyLeased());
  }

  private Outcome finishDeferred(KeyWriter writer, DeferredReads deferred) {
    revision = writer.revision();
    return Outcome.doneDeferred(revision, deferred).withNewlyLeased(writer.newlyLeased());
  }

  private Outcome done(MessageLite response) {
    return Outcome.done(revision, response);
  }
}
