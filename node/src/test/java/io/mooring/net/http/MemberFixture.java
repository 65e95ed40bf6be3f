package io.mooring.net.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.internalpb.Command;
import io.mooring.auth.LoginPool;
import io.mooring.auth.PasswordHasher;
import io.mooring.auth.SimpleTokens;
import io.mooring.backup.StoreScans;
import io.mooring.base.Resources;
import io.mooring.eventloop.Loop;
import io.mooring.lease.LeaseExpiry;
import io.mooring.lease.LeaseTiming;
import io.mooring.net.grpc.EtcdRoutes;
import io.mooring.net.grpc.GrpcRoutes;
import io.mooring.read.HeaderWriter;
import io.mooring.read.LeaseReader;
import io.mooring.read.RangeReader;
import io.mooring.read.Readers;
import io.mooring.read.ReplyBudget;
import io.mooring.read.SpaceQuota;
import io.mooring.read.StoreCapacity;
import io.mooring.service.AccessControl;
import io.mooring.service.AuthService;
import io.mooring.service.ClusterService;
import io.mooring.service.DebugVariables;
import io.mooring.service.ElectionService;
import io.mooring.service.HealthService;
import io.mooring.service.KeyQueue;
import io.mooring.service.KvService;
import io.mooring.service.LeaderRouter;
import io.mooring.service.LeaseClient;
import io.mooring.service.LeaseService;
import io.mooring.service.LocalClient;
import io.mooring.service.LockService;
import io.mooring.service.MaintenanceService;
import io.mooring.service.MemberInfo;
import io.mooring.service.Probes;
import io.mooring.service.Proposer;
import io.mooring.service.QuotaGuard;
import io.mooring.service.ReconfigCheck;
import io.mooring.service.ServiceLimits;
import io.mooring.service.ServiceStats;
import io.mooring.service.WatchService;
import io.mooring.watch.ResponseMemory;
import io.mooring.watch.WatchHub;
import io.mooring.watch.WatchLimits;
import io.mooring.watch.WatchResponses;
import io.mooring.watch.WatcherMemory;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.ext.web.Router;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;

/**
 * A member without Raft: all services and a real listener over a real state machine, which applies
 * each command at once. The usual fixture for a service or an RPC. {@link DirectConsensus} is its
 * lower half alone, {@link WireFixture} its upper half with routes that the test chooses. Leases
 * never expire here, and cannot be renewed.
 */
public final class MemberFixture implements AutoCloseable {

  public static final MemberInfo INFO =
      new MemberInfo(0xcafe, 0x10, "3.7.1", "3.7.0", "0.1.0", "lmdb");

  /** Threads of {@link #readers}. */
  public static final int READERS = 2;

  private static final long ELECTION_TIMEOUT_NS = TimeUnit.MILLISECONDS.toNanos(500);

  public final DirectConsensus consensus;
  public final FakePeers peers = new FakePeers();
  public final WireFixture wire;
  public final ReplyBudget budget;
  public final Readers readers = Readers.of(Resources.PROCESS, READERS);
  public final ServiceStats stats = new ServiceStats();

  /** The watch hub of each client loop. */
  public final List<WatchHub> hubs = new CopyOnWriteArrayList<>();

  /** Whether the member's disk has no room for further data. */
  public volatile boolean diskFull;

  private final ServiceLimits limits;
  private final ResponseMemory watchResponses = ResponseMemory.ofHeap(Resources.PROCESS);
  private final StoreScans scans;
  private final LoginPool logins;
  private final PasswordHasher passwords;
  private final SimpleTokens tokens;

  public MemberFixture(Path directory) throws Exception {
    this(directory, ServiceLimits.DEFAULT, 64 << 20);
  }

  public MemberFixture(Path directory, ServiceLimits limits, long budgetBytes) throws Exception {
    this.consensus = new DirectConsensus(directory);
    this.limits = limits;
    this.scans = new StoreScans(Resources.PROCESS, readers, consensus.pins(), directory);
    this.budget = new ReplyBudget(budgetBytes);
    this.logins =
        LoginPool.of(
            Resources.PROCESS,
            (where, cause) -> {
              throw new AssertionError(where, cause);
            });
    this.passwords = new PasswordHasher(logins, 4);
    this.tokens =
        new SimpleTokens(Resources.PROCESS, consensus, TimeUnit.MINUTES.toNanos(5), () -> 0);
    consensus.sendTokensTo(tokens::issued);
    this.wire = new WireFixture(2, this::routes, this::pages);
  }

  private void routes(GrpcRoutes routes, Loop loop) {
    AccessControl access = new AccessControl(consensus, tokens, new LeaseReader(loop, readers));
    Proposer proposer = new Proposer(consensus, access, headers(), limits, stats, budget);
    QuotaGuard quota =
        new QuotaGuard(
            new SpaceQuota(limits.quotaBytes(), false), () -> diskFull, consensus, INFO.memberId());
    KvService kv = new KvService(access, proposer, quota, reader(loop), limits, stats);
    EtcdRoutes.kv(routes, kv);
    WatchHub hub = hub(loop);
    EtcdRoutes.watch(
        routes,
        new WatchService(
            consensus,
            access,
            hub,
            WatchService.Bounds.of(
                new Resources(Resources.PROCESS.heapBytes(), 2), ELECTION_TIMEOUT_NS),
            watchResponses));
    LeaseService leases = leases(loop, access, proposer, quota);
    EtcdRoutes.lease(routes, leases);
    LocalClient client = new LocalClient(consensus, access, kv, leases, hub);
    KeyQueue queue = new KeyQueue(client, consensus);
    EtcdRoutes.lock(routes, new LockService(client, queue, proposer));
    EtcdRoutes.election(
        routes, new ElectionService(consensus, client, queue, proposer, ELECTION_TIMEOUT_NS));
    StoreCapacity capacity =
        new StoreCapacity(
            new SpaceQuota(limits.quotaBytes(), false), () -> 1L << 30, Resources.PROCESS);
    EtcdRoutes.maintenance(
        routes, new MaintenanceService(consensus, access, proposer, INFO, capacity, peers, scans));
    EtcdRoutes.cluster(
        routes,
        new ClusterService(
            access,
            proposer,
            new ReconfigCheck(ReconfigCheck.Rules.DEFAULT, INFO.memberId(), consensus, peers),
            leaderRouter(),
            stats,
            () -> 1_700_000_000L));
    EtcdRoutes.auth(routes, new AuthService(consensus, access, proposer, passwords, tokens));
    EtcdRoutes.health(routes, new HealthService());
  }

  private LeaderRouter leaderRouter() {
    return new LeaderRouter(consensus, peers, INFO.memberId(), ELECTION_TIMEOUT_NS);
  }

  private LeaseService leases(
      Loop loop, AccessControl access, Proposer proposer, QuotaGuard quota) {
    LeaseExpiry noExpiry =
        new LeaseExpiry(
            loop, consensus, INFO.memberId(), LeaseTiming.of(ELECTION_TIMEOUT_NS), () -> 0);
    return new LeaseService(
        consensus,
        access,
        proposer,
        quota,
        new LeaseClient(loop, leaderRouter(), noExpiry),
        new LeaseReader(loop, readers),
        new LeaseService.Grants(2, new Random(1)));
  }

  private WatchHub hub(Loop loop) {
    WatchHub hub =
        new WatchHub(
            loop,
            consensus::view,
            readers,
            consensus.pins(),
            new WatchResponses(INFO.clusterId(), INFO.memberId(), () -> consensus.status().term()),
            WatchLimits.of(
                Resources.PROCESS,
                WatcherMemory.ofHeap(Resources.PROCESS),
                limits.maxRequestBytes(),
                TimeUnit.MINUTES.toNanos(10)));
    hubs.add(hub);
    consensus.addEventSink(hub);
    hub.start();
    return hub;
  }

  private void pages(Router router, Loop loop) {
    new StatusPages(
            INFO,
            new Probes(loop, INFO.memberId(), consensus, reader(loop), stats, () -> true),
            accept ->
                Future.succeededFuture(new StatusPages.Page("text/plain", Buffer.buffer("m 1\n"))),
            new DebugVariables(INFO.memberId(), consensus, peers))
        .addTo(router);
  }

  private RangeReader reader(Loop loop) {
    return new RangeReader(loop, readers, budget, headers(), consensus::view, consensus.pins());
  }

  private HeaderWriter headers() {
    return new HeaderWriter(INFO.clusterId(), INFO.memberId(), () -> consensus.status().term());
  }

  /** Applies a command of the member itself, which needs no permission. It must succeed. */
  public void apply(Command.Builder command) {
    assertThat(consensus.applyNow(command.setByMember(true).build()).refusal()).isNull();
  }

  /** Waits until a condition holds. */
  public static void await(Callable<Boolean> condition) {
    Awaitility.await()
        .atMost(Duration.ofSeconds(20))
        .pollInterval(Duration.ofMillis(2))
        .until(condition);
  }

  /** Calls a unary RPC of a service of {@code etcdserverpb}. */
  public <R extends MessageLite> R call(String rpc, MessageLite request, R reply) {
    return wire.call("/etcdserverpb." + rpc, request, reply);
  }

  public PutResponse put(String key, String value) {
    PutRequest request =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setValue(ByteString.copyFromUtf8(value))
            .build();
    return call("KV/Put", request, PutResponse.getDefaultInstance());
  }

  public RangeResponse range(RangeRequest request) {
    return call("KV/Range", request, RangeResponse.getDefaultInstance());
  }

  @Override
  public void close() throws Exception {
    wire.close();
    readers.close();
    logins.close();
    consensus.close();
  }
}
