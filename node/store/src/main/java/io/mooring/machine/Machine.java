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
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.internalpb.AuthCommand;
import io.mooring.api.internalpb.CheckpointLeases;
import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.ExpireLeases;
import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.Snapshot;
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
import io.mooring.machine.mvcc.DeferredReads;
import io.mooring.machine.mvcc.DeleteTarget;
import io.mooring.machine.mvcc.InlineReadBudget;
import io.mooring.machine.mvcc.KeyWriter;
import io.mooring.machine.mvcc.Transaction;
import io.mooring.machine.mvcc.TxnShape;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state machine: it applies each committed command, in log order, and returns its
 * outcome. The result depends on state and arguments alone, so all members reach the same state.
 * Each command is checked completely before it writes anything: a refused command has written
 * nothing, and a command that has started to write is not refused.
 *
 * <p>The machine holds the revisions and the small tables in memory; keys are in the engine.
 * Confined to the apply thread; readers get {@link #view}s.
 */
public final class Machine {

  /**
   * Maximum number of keys that one {@link ExpireLeases} deletes, unless its first lease alone has
   * more.
   */
  static final int MAX_EXPIRED_KEYS = 10_000;

  private final LeaseStore leases;
  private final MembershipStore cluster;
  private final AuthStore auth;
  private final StateHash hash;

  /**
   * What {@link #largeDeletes} has read since the last command, so that an expiry reads it once.
   */
  private final Map<Long, List<byte[]>> keysOfLeases = new HashMap<>();

  private long appliedIndex;
  private long appliedTerm;
  private long revision;
  private long compactRevision;

  private Machine(
      EngineState state,
      LeaseStore leases,
      MembershipStore cluster,
      AuthStore auth,
      StateHash hash) {
    this.hash = hash;
    this.leases = leases;
    this.cluster = cluster;
    this.auth = auth;
    appliedIndex = state.appliedIndex();
    appliedTerm = state.appliedTerm();
    revision = state.revision();
    compactRevision = state.compactRevision();
  }

  /** Restores the machine from an engine: at start, and after a snapshot was installed. */
  public static Machine restore(MvccEngine engine) {
    try (Snapshot snapshot = engine.snapshot()) {
      StateHash hash = StateHash.restore(snapshot);
      return new Machine(
          snapshot.state(),
          new LeaseStore(LeaseTable.restore(snapshot), hash),
          new MembershipStore(AlarmTable.restore(snapshot), MemberTable.restore(snapshot), hash),
          new AuthStore(AuthTable.restore(snapshot), hash),
          hash);
    }
  }

  /**
   * Returns a second machine that goes on from this one's state, on another engine with the same
   * content. It has no state hash. This machine does not change.
   */
  public Machine preview(MvccEngine engine) {
    EngineState state = engine.state();
    Check.that(state.appliedIndex() == appliedIndex, "engine and machine differ (S9)");
    StateHash unknown = StateHash.unknown();
    return new Machine(
        state,
        new LeaseStore(leases.table(), unknown),
        new MembershipStore(cluster.alarms(), cluster.members(), unknown),
        new AuthStore(auth.table(), unknown),
        unknown);
  }

  /** Returns the log index of the last entry applied. */
  public long appliedIndex() {
    return appliedIndex;
  }

  /** Returns the term of that entry. */
  public long appliedTerm() {
    return appliedTerm;
  }

  /** Returns the current main revision. */
  public long revision() {
    return revision;
  }

  /** Returns the lowest readable revision, or -1 if the store was never compacted. */
  public long compactRevision() {
    return compactRevision;
  }

  /** Returns the current state as a view, for publication after the batch is committed. */
  public View view(MvccEngine engine) {
    return new View(
        appliedIndex,
        appliedTerm,
        revision,
        compactRevision,
        engine,
        leases.table(),
        cluster.alarms(),
        cluster.members(),
        auth.table(),
        hash.checkpoints());
  }

  /** Returns the members that take part in consensus. */
  public Membership membership() {
    return new Membership(cluster.members().voters(), cluster.members().learners());
  }

  /** Returns the hash of the whole state. */
  public long stateHash() {
    return hash.value(revision, compactRevision);
  }

  /**
   * Commits a batch together with the applied index, the revisions and the state hash (S9). Batches
   * with commands must be committed by this method only.
   */
  public EngineState commit(WriteBatch batch) {
    hash.store(batch);
    return batch.commit(appliedIndex, appliedTerm, revision, compactRevision);
  }

  /** Skips an entry that holds no command. */
  public void skip(long index, long term) {
    advance(index, term);
    hash.applied(index, revision, compactRevision);
  }

  private void advance(long index, long term) {
    Check.that(index == appliedIndex + 1, "entry applied out of step (R26)", appliedIndex, index);
    Check.that(term >= appliedTerm, "term of entries fell (R6)", appliedTerm, term);
    appliedIndex = index;
    appliedTerm = term;
  }

  /**
   * Applies the next entry.
   *
   * @param batch the open engine batch, with all earlier commands that are not committed yet
   * @param index log index, one above the last
   * @param command as decoded from the entry
   * @param effects receives the changes
   * @param budget limits how much of the reply is read here; never influences the state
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
    keysOfLeases.clear();
    hash.applied(index, revision, compactRevision);
    return outcome;
  }

  private Outcome execute(
      WriteBatch batch,
      long index,
      long term,
      Command command,
      Effects effects,
      InlineReadBudget budget) {
    WireError refusal = refusal(batch, command);
    if (refusal != null) {
      return Outcome.refused(revision, refusal);
    }
    return switch (command.getBodyCase()) {
      case PUT -> put(batch, command.getPut(), effects, budget);
      case DELETE_RANGE -> deleteRange(batch, command.getDeleteRange(), effects, budget);
      case TXN -> txn(batch, command.getTxn(), effects, budget);
      case COMPACTION -> compact(command.getCompaction());
      case LEASE_GRANT -> grant(batch, index, command.getLeaseGrant(), effects);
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
        yield Outcome.done(revision);
      }
      case ADD_MEMBER -> outcomeOf(cluster.add(batch, command.getAddMember()));
      case REMOVE_MEMBER -> outcomeOf(cluster.remove(batch, command.getRemoveMember()));
      case UPDATE_MEMBER -> outcomeOf(cluster.update(batch, command.getUpdateMember()));
      case PROMOTE_MEMBER -> outcomeOf(cluster.promote(batch, command.getPromoteMember()));
      case CHECK_STATE -> Outcome.done(revision); // of an older leader, which may be wrong
      case AUTH -> authenticate(batch, index, command.getAuth(), effects);
      case BODY_NOT_SET ->
          throw new IllegalStateException("entry " + index + " holds an unknown command");
    };
  }

  /**
   * Returns the ranges or leases by which the next command may delete very many keys; most often
   * none. It does not change the state.
   *
   * @param newest has all commands that were applied
   * @param minKeys number of keys from which a delete is large, 1 or more
   */
  public List<DeleteTarget> largeDeletes(Command command, VersionReader newest, int minKeys) {
    return LargeDeletes.of(command, newest, leases::exists, minKeys, keysOfLeases);
  }

  /** Returns why an alarm or the permissions of its caller forbid a command, or null. */
  private @Nullable WireError refusal(WriteBatch batch, Command command) {
    WireError refusal = refusedByAlarm(command);
    if (refusal != null || !auth.table().enabled() || command.getByMember()) {
      return refusal;
    }
    return Authorizer.check(
        auth.table(),
        Caller.of(command),
        Access.of(command),
        (leaseId, test) -> LeaseRows.allAttached(batch, leaseId, test));
  }

  /**
   * Refuses commands while an alarm is active: CORRUPT stops all writes, NOSPACE those that need
   * space. Commands that free space still run.
   */
  private @Nullable WireError refusedByAlarm(Command command) {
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

  /** Returns whether the alarm NOSPACE refuses a command. All releases must agree on this. */
  public static boolean needsSpace(Command command) {
    return command.hasPut()
        || command.hasLeaseGrant()
        || (command.hasTxn() && TxnShape.puts(command.getTxn()));
  }

  private Outcome put(
      WriteBatch batch, PutRequest request, Effects effects, InlineReadBudget budget) {
    WireError refusal = KeyWriter.checkPut(request, batch, leases::exists);
    if (refusal != null) {
      return Outcome.refused(revision, refusal);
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

  private Outcome txn(
      WriteBatch batch, TxnRequest request, Effects effects, InlineReadBudget budget) {
    KeyWriter writer = keyWriter(batch, effects);
    Transaction.Result result =
        Transaction.write(request, batch, writer, compactRevision, leases::exists, budget);
    if (result.refusal() != null) {
      Check.that(!writer.changed(), "a refused transaction has written (M8)");
      return Outcome.refused(revision, result.refusal());
    }
    return result.deferred() == null
        ? finish(writer, Check.present(result.response(), "transaction without a response"))
        : finishDeferred(writer, result.deferred());
  }

  private Outcome compact(CompactionRequest request) {
    if (request.getRevision() <= compactRevision) {
      return Outcome.refused(revision, EtcdError.COMPACTED);
    }
    if (request.getRevision() > revision) {
      return Outcome.refused(revision, EtcdError.FUTURE_REVISION);
    }
    Check.that(request.getRevision() > compactRevision, "compact revision fell (M6)");
    compactRevision = request.getRevision();
    hash.compact(compactRevision);
    return done(CompactionResponse.getDefaultInstance());
  }

  private Outcome grant(WriteBatch batch, long index, LeaseGrantRequest request, Effects effects) {
    WireError refusal = leases.grant(batch, index, request, effects);
    if (refusal != null) {
      return Outcome.refused(revision, refusal);
    }
    return done(
        LeaseGrantResponse.newBuilder().setID(request.getID()).setTTL(request.getTTL()).build());
  }

  private Outcome revoke(WriteBatch batch, LeaseRevokeRequest request, Effects effects) {
    long leaseId = request.getID();
    if (!leases.exists(leaseId)) {
      return Outcome.refused(revision, EtcdError.LEASE_NOT_FOUND);
    }
    revoke(batch, leaseId, firstKeys(batch, leaseId), effects);
    return done(LeaseRevokeResponse.getDefaultInstance());
  }

  /** Revokes an existing lease, and deletes its keys in key order, all in one revision (P19). */
  private void revoke(WriteBatch batch, long leaseId, List<byte[]> firstKeys, Effects effects) {
    KeyWriter writer = keyWriter(batch, effects);
    writer.deleteAttached(leaseId, firstKeys, firstKeys.size() > MAX_EXPIRED_KEYS);
    leases.remove(batch, leaseId, effects);
    revision = writer.revision();
  }

  /** Returns all keys of a lease, or enough to know that it exceeds {@link #MAX_EXPIRED_KEYS}. */
  private List<byte[]> firstKeys(WriteBatch batch, long leaseId) {
    List<byte[]> known = keysOfLeases.get(leaseId);
    return known != null
        ? known
        : LeaseRows.attachedKeys(batch, leaseId, LeaseRows.nothing(), MAX_EXPIRED_KEYS + 1);
  }

  /**
   * Revokes expired leases. Each lease with keys gets its own revision. When the limit of keys is
   * reached the other leases stay, and the leader proposes them again.
   */
  private Outcome expire(WriteBatch batch, long term, ExpireLeases request, Effects effects) {
    if (request.getTerm() != term) {
      return Outcome.refused(revision, EtcdError.LEADER_CHANGED);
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
   * Stores remaining TTLs. An entry that was proposed again in a later term is refused, so that its
   * proposer does not answer a renewal that relies on it (P18).
   */
  private Outcome checkpoint(
      WriteBatch batch, long term, CheckpointLeases request, Effects effects) {
    if (term != request.getTerm()) {
      return Outcome.refused(revision, EtcdError.LEADER_CHANGED);
    }
    leases.checkpoint(batch, request, effects);
    return Outcome.done(revision);
  }

  private Outcome authenticate(WriteBatch batch, long index, AuthCommand command, Effects effects) {
    Result result = auth.apply(batch, index, command);
    if (command.hasIssueToken() && result.refusal() == null) {
      effects.tokenIssued(index, command.getIssueToken(), auth.table().revision());
    }
    return outcomeOf(result);
  }

  private Outcome outcomeOf(Result result) {
    return result.refusal() == null
        ? done(result.response())
        : Outcome.refused(revision, result.refusal());
  }

  private KeyWriter keyWriter(WriteBatch batch, Effects effects) {
    return new KeyWriter(batch, revision, effects, hash, leases::keyAttached);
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
