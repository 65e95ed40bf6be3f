package io.mooring.net.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.mooring.admission.Admission;
import io.mooring.admission.ClusterCapacity;
import io.mooring.admission.SpaceQuota;
import io.mooring.admission.StoreCapacity;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.internalpb.Command;
import io.mooring.auth.LoginPool;
import io.mooring.auth.PasswordHasher;
import io.mooring.auth.SimpleTokens;
import io.mooring.backup.StoreScans;
import io.mooring.base.ChunkPool;
import io.mooring.base.HealthWarnings;
import io.mooring.base.LimitWarnings;
import io.mooring.base.Limits;
import io.mooring.base.MemberInfo;
import io.mooring.base.MemoryAccount;
import io.mooring.base.MemoryLedger;
import io.mooring.base.MemoryUse;
import io.mooring.base.Resources;
import io.mooring.diagnostics.DebugVariables;
import io.mooring.diagnostics.ServiceStats;
import io.mooring.eventloop.Clock;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.Strand;
import io.mooring.eventloop.ThreadLoop;
import io.mooring.lease.LeaseDelegate;
import io.mooring.lease.LeaseExpiry;
import io.mooring.lease.LeaseTiming;
import io.mooring.net.grpc.EtcdRoutes;
import io.mooring.net.grpc.GrpcRoutes;
import io.mooring.read.ReaderThreads;
import io.mooring.service.ReconfigCheck;
import io.mooring.service.ServiceFactory;
import io.mooring.service.ServiceLimits;
import io.mooring.service.WatchService;
import io.mooring.service.call.CredentialCache;
import io.mooring.watch.WatchHub;
import io.mooring.watch.WatchLimits;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.ext.web.Router;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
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

  private static final Resources RESOURCES = new Resources(Resources.PROCESS.heapBytes(), 2);
  private static final long ELECTION_TIMEOUT_NS = TimeUnit.MILLISECONDS.toNanos(500);

  public final DirectConsensus consensus;
  public final FakePeers peers = new FakePeers();
  public final WireFixture wire;
  public final MemoryAccount budget;
  public final ReaderThreads readers = new ReaderThreads(READERS, new MemoryAccount(64 << 20));
  public final ServiceStats stats = new ServiceStats();

  public final ServiceFactory services;
  public final ServiceFactory.Administration administration;

  /** Serves renewals only after a test has started it. */
  public final LeaseExpiry expiry;

  /** The watch hub of each client loop. */
  public final List<WatchHub> hubs = new CopyOnWriteArrayList<>();

  /** Whether the member's disk has no room for further data. */
  public volatile boolean diskFull;

  private final MemoryLedger ledger = new MemoryLedger(RESOURCES.heapBytes());
  private final ThreadLoop leaseLoop = new ThreadLoop("leases", MemberFixture::fail);
  private final LoginPool logins;

  public MemberFixture(Path directory) throws Exception {
    this(directory, 0, 64 << 20);
  }

  /**
   * Starts a member with limits.
   *
   * @param quotaBytes the live bytes that the store may hold; 0 for no quota
   * @param budgetBytes the memory for replies
   */
  public MemberFixture(Path directory, long quotaBytes, long budgetBytes) throws Exception {
    this.consensus = new DirectConsensus(directory);
    this.budget = new MemoryAccount(budgetBytes);
    this.logins =
        LoginPool.of(RESOURCES, ledger.account(MemoryUse.WAITING_LOGINS), MemberFixture::fail);
    SimpleTokens tokens =
        new SimpleTokens(
            ledger.account(MemoryUse.TOKENS), consensus, TimeUnit.MINUTES.toNanos(5), () -> 0);
    consensus.sendTokensTo(tokens::onIssued);
    SpaceQuota quota = new SpaceQuota(quotaBytes, 0);
    ClusterCapacity capacity =
        new ClusterCapacity(
            INFO.memberId(),
            ClusterCapacity.UNLIMITED,
            () -> ClusterCapacity.UNLIMITED,
            SpaceQuota.NONE,
            consensus::view);
    Admission.Shared admission =
        new Admission.Shared(
            INFO.memberId(),
            consensus,
            readers,
            capacity,
            quota,
            ledger.account(MemoryUse.TRANSACTIONS),
            () -> diskFull,
            new LimitWarnings(new HealthWarnings()));
    this.expiry = noExpiry();
    this.services =
        new ServiceFactory(
            new ServiceFactory.Settings(
                INFO,
                ServiceLimits.DEFAULT,
                ELECTION_TIMEOUT_NS,
                2,
                new AtomicLong()::incrementAndGet),
            new ServiceFactory.Cluster(consensus, admission, peers, expiry, noDelegation()),
            new ServiceFactory.Store(
                consensus::view, consensus::addEventSink, consensus.pins(), readers),
            memory(),
            tokens,
            stats,
            /* auditLog= */ null);
    PasswordHasher passwords = new PasswordHasher(logins, 4);
    this.administration =
        new ServiceFactory.Administration(
            new StoreCapacity(quota, () -> 1L << 30, RESOURCES),
            new StoreScans(
                RESOURCES,
                ledger.account(MemoryUse.STORE_SCANS),
                readers,
                consensus.pins(),
                directory),
            peers,
            peers,
            ReconfigCheck.Rules.DEFAULT,
            passwords,
            new CredentialCache(consensus, passwords),
            () -> 1_700_000_000L,
            () -> false);
    this.wire = new WireFixture(RESOURCES.processors(), this::routes, this::pages);
  }

  private static void fail(String where, Throwable cause) {
    throw new AssertionError(where, cause);
  }

  private LeaseDelegate noDelegation() {
    return new LeaseDelegate(
        leaseLoop,
        Clock.of(leaseLoop),
        consensus,
        INFO.memberId(),
        LeaseTiming.of(ELECTION_TIMEOUT_NS),
        expiry.renewals());
  }

  private LeaseExpiry noExpiry() {
    return new LeaseExpiry(
        new Strand(leaseLoop),
        Clock.of(leaseLoop),
        consensus,
        consensus,
        INFO.memberId(),
        LeaseTiming.of(ELECTION_TIMEOUT_NS),
        () -> 0);
  }

  private ServiceFactory.Memory memory() {
    return new ServiceFactory.Memory(
        budget,
        new ChunkPool(Math.min(budget.capacityBytes(), Limits.REPLY_POOL_BYTES)),
        WatchLimits.of(
            RESOURCES,
            ledger,
            ServiceLimits.DEFAULT.maxRequestBytes(),
            TimeUnit.MINUTES.toNanos(10)),
        WatchService.Bounds.of(ELECTION_TIMEOUT_NS),
        ledger.account(MemoryUse.WATCH_RESPONSES));
  }

  private void routes(GrpcRoutes routes, Loop loop) {
    WatchHub hub = services.startHub(loop);
    hubs.add(hub);
    EtcdRoutes.addAll(routes, services.createServices(hub, administration));
  }

  private void pages(Router router, Loop loop) {
    StatusPages.Page metrics = new StatusPages.Page("text/plain", Buffer.buffer("m 1\n"));
    DebugVariables variables = new DebugVariables(INFO.memberId(), consensus, peers);
    new StatusPages(
            INFO,
            services.createProbes(loop, () -> true, () -> false),
            accept -> Future.succeededFuture(metrics),
            variables)
        .addTo(router, false);
  }

  /** Applies a command of the member itself, which needs no permission. It must succeed. */
  public void apply(Command.Builder command) {
    assertThat(consensus.applyNow(command.setByMember(true).build()).rejection()).isNull();
  }

  /** Waits until a condition holds. */
  public static void await(Callable<Boolean> condition) {
    Awaitility.await()
        .atMost(Duration.ofSeconds(20))
        .pollInterval(Duration.ofMillis(2))
        .until(condition);
  }

  /** Whether a port on loopback accepts connections. */
  public static boolean accepts(int port) throws IOException {
    try {
      new Socket(InetAddress.getLoopbackAddress(), port).close();
      return true;
    } catch (SocketException refusedOrReset) {
      return false; // a listener that closes resets the connections that wait in its backlog
    }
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
    leaseLoop.close();
    consensus.close();
  }
}
