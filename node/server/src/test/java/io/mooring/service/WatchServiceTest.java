package io.mooring.service;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.mooring.api.authpb.User;
import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.WireError;
import io.mooring.api.etcdserverpb.WatchCreateRequest;
import io.mooring.api.etcdserverpb.WatchProgressRequest;
import io.mooring.api.etcdserverpb.WatchRequest;
import io.mooring.api.etcdserverpb.WatchResponse;
import io.mooring.api.internalpb.AuthState;
import io.mooring.api.internalpb.UserRecord;
import io.mooring.api.mvccpb.Event;
import io.mooring.api.testing.Covers;
import io.mooring.auth.Tokens;
import io.mooring.base.BackPressure;
import io.mooring.base.MemoryAccount;
import io.mooring.base.MemoryLedger;
import io.mooring.base.Resources;
import io.mooring.eventloop.Loop;
import io.mooring.machine.View;
import io.mooring.machine.auth.AuthTable;
import io.mooring.machine.auth.Caller;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.read.LeaseReader;
import io.mooring.read.ReplyBuffer;
import io.mooring.service.call.AccessControl;
import io.mooring.service.call.CallContext;
import io.mooring.service.call.CallOrigin;
import io.mooring.service.call.Credentials;
import io.mooring.service.call.DenialLog;
import io.mooring.service.call.OpenAccess;
import io.mooring.service.call.RenewalCache;
import io.mooring.service.call.ReplyStream;
import io.mooring.service.call.RequestHandler;
import io.mooring.service.call.StreamRetries;
import io.mooring.service.local.LocalClient;
import io.mooring.watch.HubWorld;
import io.mooring.watch.WatchLimits;
import io.vertx.core.Future;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The limits of a stream's queue, and streams that require a leader. */
class WatchServiceTest {

  private static final long CHECK_NS = TimeUnit.SECONDS.toNanos(1);
  private static final int QUEUE = 16;

  @TempDir Path directory;

  @SuppressWarnings("NullAway.Init") // set before each
  private HubWorld world;

  private final MemoryAccount memory = new MemoryAccount(8 << 20);
  private AuthTable auth = AuthTable.DISABLED;
  private boolean goClients;
  private @Nullable Caller tokenUser;

  private record Sender(Credentials credentials, boolean isGoClient) implements CallOrigin {
    @Override
    public String callName() {
      return "Watch/Watch";
    }

    @Override
    public String clientAddress() {
      return "";
    }
  }

  private final StatusOnly consensus = new StatusOnly(this::view);

  private View view() {
    View keys = world.view();
    return new View(
        keys.appliedIndex(),
        keys.appliedTerm(),
        keys.revision(),
        keys.compactRevision(),
        keys.gaps(),
        keys.engine(),
        keys.leases(),
        keys.alarms(),
        keys.members(),
        auth,
        keys.checkpoints());
  }

  @BeforeEach
  void start() {
    world =
        new HubWorld(
            7,
            directory,
            WatchLimits.of(
                Resources.PROCESS,
                new MemoryLedger(Resources.PROCESS.heapBytes()),
                1 << 20,
                600 * CHECK_NS));
    world.compacts = false;
  }

  private WatchService service(WatchService.Bounds bounds) {
    return new WatchService(
        consensus, OpenAccess.over(consensus, world.client), world.hub, bounds, memory);
  }

  private WatchService service() {
    return service(new WatchService.Bounds(QUEUE, 8 << 20, CHECK_NS));
  }

  /** A client that reads only when the test calls {@link #read}. */
  private final class Client implements ReplyStream {
    private final ArrayDeque<ReplyBuffer> queue = new ArrayDeque<>();
    private final List<WatchResponse> read = new ArrayList<>();
    private final RequestHandler<WatchRequest> requests;
    private Runnable onClose = () -> {};
    private boolean closed;
    private boolean paused;
    private @Nullable WireError failure;

    Client(WatchService service, boolean requireLeader, Credentials credentials) {
      CallContext context =
          new CallContext(world.client, CallContext.NO_DEADLINE, credentials, requireLeader);
      context.setOrigin(new Sender(credentials, goClients));
      requests = service.watch(context, this);
    }

    void watchAll(long start) {
      send(
          WatchRequest.newBuilder()
              .setCreateRequest(
                  WatchCreateRequest.newBuilder()
                      .setRangeEnd(ByteString.copyFrom(new byte[1]))
                      .setStartRevision(start))
              .build());
    }

    void send(WatchRequest request) {
      world.client.execute(() -> requests.onRequest(request));
      world.sim.runReady();
    }

    void read(int count) {
      for (int i = 0; i < count && !queue.isEmpty(); i++) {
        ReplyBuffer reply = queue.remove();
        try {
          read.add(WatchResponse.parseFrom(reply.bytes().toByteArray()));
        } catch (InvalidProtocolBufferException e) {
          throw new AssertionError(e);
        }
        reply.close();
      }
      world.sim.runReady();
    }

    void readAll() {
      while (!queue.isEmpty()) {
        read(queue.size());
      }
    }

    List<Event> events() {
      return read.stream().flatMap(response -> response.getEventsList().stream()).toList();
    }

    void close() {
      world.client.execute(() -> {
        closed = true;
        queue.forEach(ReplyBuffer::close);
        queue.clear();
        onClose.run();
      });
      world.sim.runReady();
    }

    @Override
    public boolean isFull() {
      return false; // so only the limits of the service apply
    }

    @Override
    public void send(ReplyBuffer reply) {
      assertThat(closed).isFalse();
      queue.add(reply);
    }

    @Override
    public void onDrain(Runnable action) {}

    @Override
    public void onClose(Runnable action) {
      onClose = action;
    }

    @Override
    public boolean isClosed() {
      return closed;
    }

    @Override
    public void end() {
      throw new AssertionError("the service never ends a watch");
    }

    @Override
    public void fail(WireError error) {
      failure = error;
      closed = true;
      onClose.run();
    }

    @Override
    public void fail(Throwable cause) {
      throw new AssertionError(cause);
    }

    @Override
    public void pauseRequests() {
      paused = true;
    }

    @Override
    public void resumeRequests() {
      paused = false;
    }
  }

  private Client client(WatchService service, boolean requireLeader) {
    return client(service, requireLeader, Credentials.NONE);
  }

  private Client client(WatchService service, boolean requireLeader, Credentials credentials) {
    Client[] made = new Client[1];
    world.client.execute(() -> made[0] = new Client(service, requireLeader, credentials));
    world.sim.runReady();
    return made[0];
  }

  private void write(int batches) {
    for (int i = 0; i < batches; i++) {
      world.apply.execute(() -> world.writeBatch(1, 4));
      world.sim.runReady();
    }
  }

  @Test
  @Covers({"O1", "W5"})
  void aSlowClientHasALimitedQueueAndMissesNoEvent() {
    WatchService service = service();
    Client slow = client(service, false);
    Client fast = client(service, false);
    slow.watchAll(1);
    fast.watchAll(1);
    for (int i = 0; i < 100; i++) {
      write(5);
      fast.readAll();
      assertThat(slow.queue).hasSizeLessThanOrEqualTo(QUEUE + 1);
    }
    assertThat(service.queuedBytes()).isPositive();
    slow.readAll();
    world.sim.advance(CHECK_NS);
    slow.readAll();
    assertThat(slow.events()).isEqualTo(world.events()).isEqualTo(fast.events());
    assertThat(service.queuedBytes()).isZero();
  }

  @Test
  @Covers("O1")
  @Tag("gate")
  void allStreamsTogetherHaveALimit() {
    long total = memory.capacityBytes() / 2;
    WatchService service =
        service(new WatchService.Bounds(Integer.MAX_VALUE, Long.MAX_VALUE, CHECK_NS));
    List<Client> clients = new ArrayList<>();
    for (int i = 0; i < 50; i++) {
      Client client = client(service, false);
      client.watchAll(1);
      clients.add(client);
    }
    for (int i = 0; i < 1_000; i++) {
      world.apply.execute(() -> world.writeBatch(10, 4));
      world.sim.advance(CHECK_NS / 10);
    }
    // Each stream may queue its 64 KiB and the response that exceeded the limit.
    assertThat(service.queuedBytes()).isBetween(total / 2, total + clients.size() * (160L << 10));
    clients.get(0).close();
    for (Client client : clients.subList(1, clients.size())) {
      client.readAll();
      world.sim.advance(CHECK_NS);
      client.readAll();
    }
    for (Client client : clients.subList(1, clients.size())) {
      client.readAll();
      assertThat(client.events()).isEqualTo(world.events());
    }
    assertThat(service.queuedBytes()).isZero();
  }

  @Test
  void aClientThatDoesNotReadCannotSendMoreRequests() {
    Client client = client(service(), false);
    for (int i = 0; i < QUEUE; i++) {
      assertThat(client.paused).isFalse();
      client.watchAll(0);
    }
    assertThat(client.paused).isTrue();
    client.readAll();
    assertThat(client.paused).isFalse();
    assertThat(client.read).hasSize(QUEUE).allMatch(WatchResponse::getCreated);
  }

  @Test
  void enablingAuthenticationKeepsTheWatchersThatACertificatePermits() {
    WatchService service = service();
    Client root = client(service, false, Credentials.of(null, "root"));
    Client stranger = client(service, false, Credentials.of(null, "stranger"));
    root.watchAll(1);
    stranger.watchAll(1);
    enableAuthentication();
    world.sim.advance(10 * CHECK_NS);
    write(3);
    root.readAll();
    stranger.readAll();
    assertThat(root.read).noneMatch(WatchResponse::getCanceled);
    assertThat(root.events()).isEqualTo(world.events());
    assertThat(stranger.read).hasSize(2);
    assertThat(stranger.read.get(1).getCancelReason()).endsWith("permission denied");
  }

  @Test
  void aClosedStreamReleasesEverything() {
    WatchService service = service();
    Client client = client(service, true);
    client.watchAll(0);
    write(3);
    assertThat(world.hub.watcherCount()).isOne();
    client.close();
    write(3);
    world.sim.advance(10 * CHECK_NS);
    assertThat(world.hub.watcherCount()).isZero();
    assertThat(service.queuedBytes()).isZero();
    assertThat(client.failure).isNull();
  }

  @Test
  void aStreamFailsWithoutALeaderOnlyIfItRequiresOne() {
    WatchService service = service();
    Client requires = client(service, true);
    Client doesNot = client(service, false);
    requires.watchAll(0);
    doesNot.watchAll(0);
    consensus.leader = 0;
    world.sim.advance(2 * CHECK_NS + CHECK_NS / 2);
    consensus.leader = 2; // before the third check, so the count starts again
    world.sim.advance(CHECK_NS);
    consensus.leader = 0;
    world.sim.advance(2 * CHECK_NS);
    assertThat(requires.failure).isNull();
    world.sim.advance(CHECK_NS);
    assertThat(requires.failure).isEqualTo(EtcdError.NO_LEADER);
    assertThat(doesNot.failure).isNull();
    write(3);
    doesNot.readAll();
    assertThat(doesNot.events()).isEqualTo(world.events());
    assertThat(world.hub.watcherCount()).isOne();
  }

  /** The sessions of locks and elections watch in the name of their caller, too. */
  @Test
  @SuppressWarnings("NullAway") // a session's permissions need no other service
  void enablingAuthenticationKeepsTheSessionsThatACertificatePermits() {
    LocalClient local =
        new LocalClient(consensus, OpenAccess.over(consensus, world.client), null, world.hub);
    Function<String, LocalClient.Session> open =
        name -> {
          Credentials certified = Credentials.of(null, name);
          CallContext call =
              new CallContext(world.client, CallContext.NO_DEADLINE, certified, false);
          return local.open(call, KeyRange.ofPrefix(ByteString.EMPTY)).result();
        };
    LocalClient.Session root = open.apply("root");
    LocalClient.Session stranger = open.apply("stranger");
    enableAuthentication();
    assertThat(root.mayRead()).isTrue();
    assertThat(stranger.mayRead()).isFalse();
  }

  @Test
  void anInvalidTokenFailsAGoStreamUntilItIsClearThatTheTokenIsFixed() {
    WatchService service = serviceWhoseTokenChecks(Future.succeededFuture(null));
    Client other = watchWithToken(service, "stale");
    assertThat(other.read.get(0).getCancelReason()).endsWith("invalid auth token");

    goClients = true;
    assertRetried(watchWithToken(service, "stale"));
    assertRetried(watchWithToken(service, "stale"));
    world.sim.advance(3 * CHECK_NS);

    assertThat(watchWithToken(service, "stale").read.get(0).getCancelReason())
        .endsWith("invalid auth token");
    assertRetried(watchWithToken(service, "another"));
  }

  @ParameterizedTest
  @EnumSource(names = {"TIMEOUT", "STOPPED", "NO_LEADER", "TOO_MANY_REQUESTS"})
  void aTokenThatCannotBeCheckedYetFailsTheStream(EtcdError error) {
    assertRetried(
        watchWithToken(serviceWhoseTokenChecks(Future.failedFuture(error.exception())), "new"));
  }

  @Test
  void enablingAuthenticationLetsAGoClientLogIn() {
    goClients = true;
    WatchService service = service();
    Client before = client(service, false, Credentials.NONE);
    before.watchAll(0);
    enableAuthentication();
    world.sim.advance(10 * CHECK_NS);
    assertRetried(before);

    Client withoutPassword = client(service, false, Credentials.NONE);
    withoutPassword.watchAll(0);
    withoutPassword.readAll();
    assertThat(withoutPassword.read.get(0).getCancelReason()).endsWith("user name is empty");
  }

  @Test
  void aStaleTokenDoesNotFailAStreamWhoseWatchersCouldNotResume() {
    goClients = true;
    WatchService service = serviceWhoseTokenChecks(Future.succeededFuture(null));
    tokenUser = new Caller("root", auth.revision());
    Client busy = watchWithToken(service, "busy");
    Client quiet = client(service, false, Credentials.of("quiet", null));
    WatchCreateRequest.Builder unusedKey =
        WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8("never written"));
    quiet.send(WatchRequest.newBuilder().setCreateRequest(unusedKey).build());
    write(3);
    world.apply.execute(world::compactDespitePins);
    world.sim.advance(CHECK_NS);
    tokenUser = null;

    busy.watchAll(0);
    quiet.watchAll(0);

    assertRetried(busy);
    quiet.readAll();
    assertThat(quiet.failure).isNull();
    assertThat(quiet.read).hasSize(2);
    assertThat(quiet.read.get(1).getCancelReason()).endsWith("invalid auth token");

    quiet.send(
        WatchRequest.newBuilder()
            .setProgressRequest(WatchProgressRequest.getDefaultInstance())
            .build());
    quiet.watchAll(0);
    assertThat(quiet.failure).as("after a progress notification").isNotNull();
  }

  /** The Go client gives up its watches after any of etcd's own messages. */
  @Test
  void anOverloadedLoginIsRetriedByAGoClientAfterABackoff() {
    CallContext context =
        new CallContext(world.client, CallContext.NO_DEADLINE, Credentials.NONE, false);
    EtcdException overload = BackPressure.Reason.LOGINS.exception();
    EtcdException wrongPassword = EtcdError.AUTH_FAILED.exception();
    assertThat(StreamRetries.failLogin(context, overload).cause()).isSameAs(overload);

    context.setOrigin(new Sender(Credentials.NONE, true));
    assertThat(StreamRetries.failLogin(context, wrongPassword).cause()).isSameAs(wrongPassword);
    Future<Void> login = StreamRetries.failLogin(context, overload);
    assertThat(login.isComplete()).isFalse();
    world.sim.advance(CHECK_NS);
    assertThat(login.cause())
        .hasMessage("mooring: retry the request: etcdserver: too many requests");
  }

  private static void assertRetried(Client client) {
    assertThat(client.read).noneMatch(WatchResponse::getCanceled);
    WireError failure = Objects.requireNonNull(client.failure, "the stream has not failed");
    assertThat(failure.code()).isEqualTo(Code.UNAVAILABLE);
    assertThat(failure.text()).startsWith("mooring: retry the request: ");
  }

  private Client watchWithToken(WatchService service, String token) {
    Client client = client(service, false, Credentials.of(token, null));
    client.watchAll(0);
    client.readAll();
    return client;
  }

  private WatchService serviceWhoseTokenChecks(Future<@Nullable Caller> result) {
    enableAuthentication();
    Tokens tokens =
        new Tokens() {
          @Override
          public @Nullable Caller verify(String token, View view) {
            return tokenUser;
          }

          @Override
          public Future<@Nullable Caller> verifyNew(
              Loop loop, long deadlineNs, String token, View view) {
            return result;
          }

          @Override
          public Future<String> issue(Loop loop, long deadlineNs, String user, View view) {
            throw new UnsupportedOperationException();
          }
        };
    AccessControl access =
        new AccessControl(
            consensus,
            1,
            tokens,
            new LeaseReader(world.client, task -> false),
            new RenewalCache(),
            new DenialLog());
    return new WatchService(consensus, access, world.hub, WatchService.Bounds.of(CHECK_NS), memory);
  }

  private void enableAuthentication() {
    User user = User.newBuilder().setName(ByteString.copyFromUtf8("root")).addRoles("root").build();
    auth =
        auth.with(UserRecord.newBuilder().setUser(user).build())
            .with(AuthState.newBuilder().setEnabled(true).setRevision(3).build());
  }
}
