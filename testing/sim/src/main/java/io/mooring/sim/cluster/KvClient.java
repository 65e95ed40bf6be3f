package io.mooring.sim.cluster;

import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.DeleteRangeResponse;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.check.Operation;
import io.mooring.check.Operation.Kind;
import io.mooring.check.Operation.Mode;
import io.mooring.check.Operation.Outcome;
import io.mooring.check.Version;
import io.mooring.read.ReplyBuffer;
import io.mooring.service.call.CallContext;
import io.mooring.sim.KeySpace;
import io.mooring.sim.WorkloadRequests;
import io.mooring.sim.cluster.ClientTransport.CallResult;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A client that sends one request at a time, never retries, and records every request. If a request
 * gets no response, its outcome stays unknown and the client switches to another member.
 */
final class KvClient {

  private static final int MAX_REVISIONS_BACK = 200;

  private final World world;
  private final int id;
  private final Random random;
  private final KeySpace keys;
  private final boolean readOnly;
  private final long maxPauseNs;
  private final List<Operation> history = new ArrayList<>();

  /** Mod revision of each register as this client last saw it. */
  private final Map<String, Long> lastModRevisions = new HashMap<>();

  private SimulatedMember server;
  private long lastRevision = 1;
  private int written;
  private boolean stopped;

  /**
   * Creates a client.
   *
   * @param readOnly whether the client only reads, each time from a random member, which exposes
   *     stale members
   */
  KvClient(World world, int id, KeySpace keys, boolean readOnly) {
    this.readOnly = readOnly;
    this.world = world;
    this.id = id;
    this.random = new Random(world.random.nextLong());
    this.keys = keys;
    this.server = world.anyServer();
    this.maxPauseNs = 1 + world.random.nextLong(100 * Settings.MS);
  }

  List<Operation> history() {
    return history;
  }

  /** Starts the client, which then sends requests until it is stopped. */
  void start() {
    world.transport.loop.timer(random.nextInt(1_000_000), this::sendNext);
  }

  void stop() {
    stopped = true;
  }

  private void sendNext() {
    if (stopped) {
      return;
    }
    int roll = random.nextInt(100);
    if (readOnly) {
      server = world.anyServer();
      get(Mode.LINEARIZABLE);
    } else if (roll < 12) {
      list(Mode.LINEARIZABLE);
    } else if (roll < 30) {
      append();
    } else if (roll < 50) {
      get(Mode.LINEARIZABLE);
    } else if (roll < 57) {
      get(Mode.SERIALIZABLE);
    } else if (roll < 60) {
      list(Mode.SERIALIZABLE);
    } else if (roll < 63) {
      get(Mode.AT_REVISION);
    } else if (roll < 66) {
      list(Mode.AT_REVISION);
    } else if (roll < 80) {
      put();
    } else if (roll < 95) {
      compareAndSet();
    } else {
      delete();
    }
  }

  private void onCompleted(Operation operation) {
    history.add(operation);
    world.trace.recordResponse(
        () -> operation.describe(0),
        operation.kind().name(),
        id,
        operation.revision(),
        operation.outcome().ordinal());
    if (operation.hasResult()) {
      trackRevisions(operation);
    }
    // Replicas start after the clients, so without faults no writer would ever use one.
    if (!operation.hasResult() || (world.settings.replicas() > 0 && random.nextInt(20) == 0)) {
      server = world.anyServer();
    }
    world.transport.loop.timer(1 + (long) (random.nextDouble() * maxPauseNs), this::sendNext);
  }

  private void trackRevisions(Operation operation) {
    if (operation.mode() != Mode.LINEARIZABLE) {
      return;
    }
    lastRevision = Math.max(lastRevision, operation.revision());
    if (!operation.object().startsWith("r/")) {
      return;
    }
    if (operation.kind() == Kind.DELETE) {
      lastModRevisions.put(operation.object(), 0L);
    } else if (operation.changedStore()) {
      lastModRevisions.put(operation.object(), operation.revision());
    } else if (operation.observed() != null) {
      List<Version> seen = operation.observed();
      lastModRevisions.put(operation.object(), seen.isEmpty() ? 0 : seen.get(0).modRevision());
    }
  }

  private void get(Mode mode) {
    String register = keys.randomRegister(random);
    read(register, mode, revision -> WorkloadRequests.get(register, mode, revision));
  }

  private void list(Mode mode) {
    String list = keys.generation(keys.randomList(random));
    read(list, mode, revision -> WorkloadRequests.list(list, mode, revision));
  }

  private void read(String object, Mode mode, Function<Long, RangeRequest> request) {
    long revision =
        mode == Mode.AT_REVISION
            ? Math.max(1, lastRevision - random.nextInt(MAX_REVISIONS_BACK))
            : 0;
    RangeRequest range = request.apply(revision);
    new Call<RangeResponse>(object, Kind.GET, mode, null, 0)
        .send(
            (incarnation, context) -> incarnation.kv.range(context, range),
            RangeResponse.parser(),
            (call, response) ->
                call.done(
                    WorkloadRequests.versions(response),
                    revision > 0 ? revision : response.getHeader().getRevision()));
  }

  private void put() {
    boolean withPrevKv = random.nextInt(3) == 0;
    String value = nextValue();
    Call<PutResponse> call =
        new Call<>(keys.randomRegister(random), Kind.PUT, Mode.LINEARIZABLE, value, 0);
    PutRequest request = WorkloadRequests.put(call.object, value, withPrevKv);
    call.send(
        (incarnation, context) -> incarnation.kv.put(context, request),
        PutResponse.parser(),
        (sentCall, response) -> {
          List<Version> before =
              WorkloadRequests.versions(
                  response.hasPrevKv() ? List.of(response.getPrevKv()) : List.of());
          return sentCall.done(withPrevKv ? before : null, response.getHeader().getRevision());
        });
  }

  private void delete() {
    Call<DeleteRangeResponse> call =
        new Call<>(keys.randomRegister(random), Kind.DELETE, Mode.LINEARIZABLE, null, 0);
    DeleteRangeRequest request =
        random.nextInt(8) == 0
            ? WorkloadRequests.deleteAsRange(call.object)
            : WorkloadRequests.delete(call.object);
    call.send(
        (incarnation, context) -> incarnation.kv.deleteRange(context, request),
        DeleteRangeResponse.parser(),
        (sentCall, response) ->
            sentCall.done(
                WorkloadRequests.versions(response.getPrevKvsList()),
                response.getHeader().getRevision()));
  }

  private void compareAndSet() {
    String register = keys.randomRegister(random);
    long expected = lastModRevisions.getOrDefault(register, 0L);
    String value = nextValue();
    TxnRequest request = WorkloadRequests.compareAndSet(register, expected, value);
    new Call<TxnResponse>(register, Kind.CAS, Mode.LINEARIZABLE, value, expected)
        .send(
            (incarnation, context) -> incarnation.kv.txn(context, request),
            TxnResponse.parser(),
            (call, response) -> {
              long revision = response.getHeader().getRevision();
              return response.getSucceeded()
                  ? call.done(null, revision)
                  : call.rejected(
                      WorkloadRequests.versions(response.getResponses(0).getResponseRange()),
                      revision);
            });
  }

  private void append() {
    int list = keys.randomList(random);
    boolean read = random.nextInt(3) == 0;
    String value = nextValue();
    Call<TxnResponse> call =
        new Call<>(keys.generationForAppend(list), Kind.APPEND, Mode.LINEARIZABLE, value, 0);
    TxnRequest request = WorkloadRequests.append(call.object, KeySpace.twin(list), value, read);
    call.send(
        (incarnation, context) -> incarnation.kv.txn(context, request),
        TxnResponse.parser(),
        (sentCall, response) ->
            sentCall.done(
                read
                    ? WorkloadRequests.versions(response.getResponses(2).getResponseRange())
                    : null,
                response.getHeader().getRevision()));
  }

  private String nextValue() {
    return "c" + id + "-" + written++;
  }

  /** A request that is waiting for its response. */
  private final class Call<R extends MessageLite> {
    private final String object;
    private final Kind kind;
    private final Mode mode;
    private final @Nullable String value;
    private final long expectedMod;
    private final long callNs = world.nowNs();

    Call(String object, Kind kind, Mode mode, @Nullable String value, long expectedMod) {
      this.object = object;
      this.kind = kind;
      this.mode = mode;
      this.value = value;
      this.expectedMod = expectedMod;
    }

    void send(
        BiFunction<Incarnation, CallContext, Future<ReplyBuffer>> handler,
        Parser<R> parser,
        BiFunction<Call<R>, R, Operation> toOperation) {
      world.transport.call(
          server,
          handler,
          parser,
          (CallResult<R> result) ->
              onCompleted(
                  result.ok()
                      ? toOperation.apply(this, result.get())
                      : withoutResponse(result.outcome())));
    }

    Operation done(@Nullable List<Version> observed, long revision) {
      return newOperation(Outcome.DONE, world.nowNs(), observed, revision);
    }

    Operation rejected(List<Version> observed, long revision) {
      return newOperation(Outcome.COMPARE_FAILED, world.nowNs(), observed, revision);
    }

    Operation withoutResponse(Outcome outcome) {
      long end = outcome == Outcome.UNKNOWN ? Operation.NEVER : world.nowNs();
      return newOperation(outcome, end, null, 0);
    }

    private Operation newOperation(
        Outcome outcome, long endNs, @Nullable List<Version> observed, long revision) {
      return new Operation(
          id, object, kind, mode, value, expectedMod, callNs, endNs, outcome, observed, revision);
    }
  }
}
