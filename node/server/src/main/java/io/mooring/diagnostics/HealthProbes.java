package io.mooring.diagnostics;

import com.google.protobuf.ByteString;
import io.mooring.admission.Admission;
import io.mooring.api.etcdserverpb.AlarmMember;
import io.mooring.api.etcdserverpb.AlarmType;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.eventloop.ClientIdentity;
import io.mooring.eventloop.Loop;
import io.mooring.machine.View;
import io.mooring.machine.mvcc.RangeQuery;
import io.mooring.raft.Consensus;
import io.mooring.read.RangeReader;
import io.mooring.service.call.CallContext;
import io.vertx.core.Future;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * Implements {@code /health}, {@code /livez} and {@code /readyz}: checks whether this member can
 * serve reads, and whether an alarm reports a problem with its data. Requires no authentication.
 * Each client event loop has its own instance.
 */
public final class HealthProbes {

  /**
   * The reason that a member is not ready during startup or shutdown. Only the metrics URLs can
   * report it.
   */
  public static final String NOT_LISTENING = "the client URLs do not accept connections";

  private static final ByteString HEALTH_KEY = ByteString.copyFromUtf8("health");
  private static final RangeQuery TEST_READ =
      RangeQuery.of(RangeRequest.newBuilder().setKey(HEALTH_KEY).setCountOnly(true).build());

  private final Loop loop;
  private final long memberId;
  private final Consensus consensus;
  private final RangeReader reader;
  private final ServiceStats stats;
  private final BooleanSupplier listening;
  private final BooleanSupplier diverged;
  private final BooleanSupplier replicaFull;

  /**
   * Creates the probes for one event loop.
   *
   * @param listening whether the client URLs accept connections; must not block
   * @param diverged whether there is a state hash mismatch with another voting member that no
   *     majority has resolved
   * @param replicaFull see {@link Admission.Shared#isReplicaFull}
   */
  public HealthProbes(
      Loop loop,
      long memberId,
      Consensus consensus,
      RangeReader reader,
      ServiceStats stats,
      BooleanSupplier listening,
      BooleanSupplier diverged,
      BooleanSupplier replicaFull) {
    this.loop = loop;
    this.memberId = memberId;
    this.consensus = consensus;
    this.reader = reader;
    this.stats = stats;
    this.listening = listening;
    this.diverged = diverged;
    this.replicaFull = replicaFull;
  }

  /** The individual checks of {@code /livez} and {@code /readyz}. */
  public enum Check {
    DATA_CORRUPTION("data_corruption"),
    SERIALIZABLE_READ("serializable_read"),
    LINEARIZABLE_READ("linearizable_read"),
    NON_LEARNER("non_learner");

    private final String label;

    Check(String label) {
      this.label = label;
    }

    /** Returns the name used in URLs and metrics. */
    public String label() {
      return label;
    }
  }

  /** The checks of {@code /livez}. */
  public static final List<Check> LIVENESS_CHECKS = List.of(Check.SERIALIZABLE_READ);

  /** The checks of {@code /readyz}. */
  public static final List<Check> READINESS_CHECKS = List.of(Check.values());

  /**
   * Runs a check.
   *
   * @return the reason for failure, or an empty string if the check passes; completes on the event
   *     loop and never fails
   */
  public Future<String> run(Check check) {
    return switch (check) {
      case DATA_CORRUPTION ->
          Future.succeededFuture(
              consensus.view().alarms().corrupt() ? "alarm activated: CORRUPT" : "");
      case SERIALIZABLE_READ -> testRead(true);
      case LINEARIZABLE_READ -> testRead(false);
      case NON_LEARNER ->
          Future.succeededFuture(
              consensus.view().members().isLearner(memberId) ? "not supported for learner" : "");
    };
  }

  /** Returns whether the client URLs accept connections, which readiness requires. */
  public boolean listening() {
    return listening.getAsBoolean();
  }

  /** Returns whether this is a read replica that is out of space, and therefore not ready. */
  public boolean replicaFull() {
    return replicaFull.getAsBoolean();
  }

  /**
   * Counts a check's result, for {@code /readyz} if {@code readiness} is true and otherwise for
   * {@code /livez}.
   */
  public void record(boolean readiness, Check check, boolean passed) {
    stats.recordProbe(readiness, check, passed);
  }

  /**
   * Runs the {@code /health} check.
   *
   * @param excludedAlarms the names of alarms to ignore
   * @param serializable whether a member without a leader counts as healthy. This makes it a
   *     liveness probe, so a member also passes during startup and shutdown
   * @return the problem, or an empty string if the member is healthy
   */
  public Future<String> health(Set<String> excludedAlarms, boolean serializable) {
    return findProblem(excludedAlarms, serializable)
        .onSuccess(reason ->
            (reason.isEmpty() ? stats.healthSuccesses : stats.healthFailures).increment());
  }

  private Future<String> findProblem(Set<String> excludedAlarms, boolean serializable) {
    for (AlarmMember alarm : consensus.view().alarms().list(AlarmType.NONE)) {
      String name =
          alarm.getAlarm() == AlarmType.UNRECOGNIZED ? "UNKNOWN" : alarm.getAlarm().name();
      if (!excludedAlarms.contains(name)) {
        return Future.succeededFuture("ALARM " + name);
      }
    }
    if (!serializable && consensus.status().leaderId() == 0) {
      return Future.succeededFuture("RAFT NO LEADER");
    }
    if (!serializable && replicaFull()) {
      return Future.succeededFuture(Admission.REPLICA_FULL.text());
    }
    if (!serializable && diverged.getAsBoolean() && !excludedAlarms.contains("CORRUPT")) {
      return Future.succeededFuture("STATE DISPUTED");
    }
    return testRead(serializable)
        .map(error -> {
          if (!error.isEmpty()) {
            return "RANGE ERROR:" + error;
          }
          return serializable || listening() ? "" : NOT_LISTENING;
        });
  }

  /**
   * Reads a key. Without a leader, a linearizable read yields the text of the server's own timeout
   * error.
   */
  private Future<String> testRead(boolean serializable) {
    Future<View> view =
        serializable
            ? Future.succeededFuture(consensus.view())
            : consensus.linearizable(loop, CallContext.NO_DEADLINE);
    return view.compose(fresh ->
            reader.read(TEST_READ, 0, fresh, CallContext.NO_DEADLINE, ClientIdentity.MEMBER))
        .map(reply -> {
          reply.close();
          return "";
        })
        .recover(cause -> Future.succeededFuture(String.valueOf(cause.getMessage())));
  }
}
