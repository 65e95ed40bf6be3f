package io.mooring.service;

import io.mooring.admission.Admission;
import io.mooring.admission.StoreCapacity;
import io.mooring.api.storage.PinRegistry;
import io.mooring.apply.EventSink;
import io.mooring.audit.Auditor;
import io.mooring.auth.PasswordHasher;
import io.mooring.auth.Tokens;
import io.mooring.backup.StoreScans;
import io.mooring.base.ChunkPool;
import io.mooring.base.MemberInfo;
import io.mooring.base.MemoryAccount;
import io.mooring.diagnostics.HealthProbes;
import io.mooring.diagnostics.ServiceStats;
import io.mooring.eventloop.Loop;
import io.mooring.lease.LeaseDelegate;
import io.mooring.lease.LeaseExpiry;
import io.mooring.machine.View;
import io.mooring.raft.Consensus;
import io.mooring.raft.Leadership;
import io.mooring.raft.MemberLinks;
import io.mooring.read.HeaderWriter;
import io.mooring.read.LeaseReader;
import io.mooring.read.RangeReader;
import io.mooring.read.ReaderPool;
import io.mooring.service.call.AccessControl;
import io.mooring.service.call.CredentialCache;
import io.mooring.service.call.DenialLog;
import io.mooring.service.call.RenewalCache;
import io.mooring.service.leader.LeaderClient;
import io.mooring.service.leader.LeaderRouter;
import io.mooring.service.leader.RenewalForwarder;
import io.mooring.service.local.KeyQueue;
import io.mooring.service.local.LocalClient;
import io.mooring.watch.WatchHub;
import io.mooring.watch.WatchLimits;
import io.mooring.watch.WatchResponses;
import java.util.Random;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Wires a member's services, for production, the simulator and tests alike. Each client event loop
 * gets its own services, and the factory holds what they share. Thread-safe.
 */
public final class ServiceFactory {

  /**
   * Settings derived from the flags.
   *
   * @param minTtlSeconds see {@link LeaseService#minTtlSeconds}
   * @param seeds supplies each event loop's seed for lease IDs. Every seed must be different, or
   *     loops would choose the same IDs at the same time
   */
  public record Settings(
      MemberInfo member,
      ServiceLimits limits,
      long electionTimeoutNs,
      long minTtlSeconds,
      LongSupplier seeds) {}

  /**
   * Access to the rest of the cluster.
   *
   * @param consensus used for reads and for the member's own proposals
   * @param admission used for client writes
   * @param leader reaches the leader if it is another member
   * @param leases tracks lease deadlines while this member is the leader
   * @param delegate renews registrations without asking the leader
   */
  public record Cluster(
      Consensus consensus,
      Admission.Shared admission,
      LeaderClient leader,
      LeaseExpiry leases,
      LeaseDelegate delegate) {}

  /**
   * This member's local state.
   *
   * @param applied the apply thread's latest view, which may be ahead of the view from consensus
   * @param subscribe registers a receiver for the events after that view
   */
  public record Store(
      Supplier<View> applied,
      Consumer<EventSink> subscribe,
      PinRegistry pins,
      ReaderPool readers) {}

  /** Limits on the heap that clients can use, shared by all event loops. */
  public record Memory(
      MemoryAccount replies,
      ChunkPool replyChunks,
      WatchLimits watchers,
      WatchService.Bounds watchStreams,
      MemoryAccount watchResponses) {}

  /**
   * Dependencies that only the Maintenance, Cluster and Auth services need.
   *
   * @param unixSeconds the wall clock, for new member IDs and backup times
   * @param diverged whether there is a state hash mismatch with another voting member that no
   *     majority has resolved
   */
  public record Administration(
      StoreCapacity capacity,
      StoreScans scans,
      Leadership leadership,
      MemberLinks links,
      ReconfigCheck.Rules reconfigRules,
      PasswordHasher passwords,
      CredentialCache credentialCache,
      LongSupplier unixSeconds,
      BooleanSupplier diverged) {}

  /** One event loop's KV and Lease services, and the components that its other services share. */
  public record Core(
      AccessControl access,
      Proposer proposer,
      KvService kv,
      LeaseService lease,
      @Nullable Auditor auditor) {}

  /** All of one event loop's services, and the access control through which they read state. */
  public record Services(
      AccessControl access,
      KvService kv,
      WatchService watch,
      LeaseService lease,
      LockService lock,
      ElectionService election,
      MaintenanceService maintenance,
      ClusterService cluster,
      AuthService auth,
      HealthService health,
      @Nullable Auditor auditor) {}

  private final Settings settings;
  private final MemberInfo member;
  private final Cluster cluster;
  private final Consensus consensus;
  private final Store store;
  private final Memory memory;
  private final Tokens tokens;
  private final ServiceStats stats;
  private final Auditor.@Nullable Log auditLog;
  private final HeaderWriter headers;
  private final LeaderRouter leaderRouter;
  private final RenewalCache renewals = new RenewalCache();
  private final DenialLog denials = new DenialLog();

  public ServiceFactory(
      Settings settings,
      Cluster cluster,
      Store store,
      Memory memory,
      Tokens tokens,
      ServiceStats stats,
      Auditor.@Nullable Log auditLog) {
    this.auditLog = auditLog;
    this.settings = settings;
    this.member = settings.member();
    this.cluster = cluster;
    this.consensus = cluster.consensus();
    this.store = store;
    this.memory = memory;
    this.tokens = tokens;
    this.stats = stats;
    this.headers = new HeaderWriter(member.clusterId(), member.memberId(), this::term);
    this.leaderRouter =
        new LeaderRouter(
            consensus, cluster.leader(), member.memberId(), settings.electionTimeoutNs());
  }

  /** Creates all services for the hub's event loop. */
  public Services createServices(WatchHub hub, Administration administration) {
    Core core = createCore(hub.loop());
    AccessControl access = core.access();
    Proposer proposer = core.proposer();
    LocalClient client = localClient(hub, access, core.kv(), core.lease());
    KeyQueue queue = new KeyQueue(client, consensus);
    return new Services(
        access,
        core.kv(),
        new WatchService(consensus, access, hub, memory.watchStreams(), memory.watchResponses()),
        core.lease(),
        new LockService(client, queue, proposer),
        new ElectionService(consensus, client, queue, proposer, settings.electionTimeoutNs()),
        maintenanceService(core, administration),
        clusterService(core, administration),
        new AuthService(
            consensus,
            access,
            proposer,
            administration.passwords(),
            administration.credentialCache(),
            tokens),
        new HealthService(),
        core.auditor());
  }

  /** Creates the KV and Lease services for an event loop. */
  public Core createCore(Loop loop) {
    long seed = settings.seeds().getAsLong();
    LeaseReader leases = new LeaseReader(loop, store.readers());
    AccessControl access =
        new AccessControl(
            consensus, settings.member().memberId(), tokens, leases, renewals, denials);
    Admission admission = new Admission(cluster.admission(), ~seed);
    Auditor auditor = auditLog == null ? null : new Auditor(auditLog, access, consensus::view);
    Proposer proposer =
        new Proposer(
            access, headers, settings.limits(), stats, memory.replies(), admission, auditor);
    return new Core(
        access,
        proposer,
        new KvService(access, proposer, admission, newRangeReader(loop), settings.limits(), stats),
        new LeaseService(
            consensus,
            access,
            proposer,
            admission,
            renewalForwarder(loop),
            leases,
            new LeaseService.GrantPolicy(settings.minTtlSeconds(), new Random(seed))),
        auditor);
  }

  /** Creates only the Maintenance service. */
  public MaintenanceService maintenanceService(Core core, Administration administration) {
    return new MaintenanceService(
        consensus,
        core.access(),
        core.proposer(),
        member,
        administration.capacity(),
        administration.leadership(),
        administration.scans(),
        administration.unixSeconds(),
        administration.diverged(),
        core.auditor());
  }

  /** Creates an event loop's access to the leader's lease deadlines. */
  public RenewalForwarder renewalForwarder(Loop loop) {
    return new RenewalForwarder(loop, leaderRouter, cluster.leases(), cluster.delegate());
  }

  /** Returns the minimum TTL with which a lease is granted. */
  public long minTtlSeconds() {
    return settings.minTtlSeconds();
  }

  /** Creates a local client of the KV and Lease services. It cannot watch. */
  public LocalClient localClient(Core core) {
    return localClient(null, core.access(), core.kv(), core.lease());
  }

  /** Creates a local client of the services on the hub's event loop. */
  public LocalClient localClient(WatchHub hub, Services services) {
    return localClient(hub, services.access(), services.kv(), services.lease());
  }

  private LocalClient localClient(
      @Nullable WatchHub hub, AccessControl access, KvService kv, LeaseService lease) {
    return new LocalClient(
        consensus,
        access,
        new LocalClient.Methods(
            kv::range, kv::internalTxn, kv::deleteRange, lease::grant, lease::revokeIfEmpty),
        hub);
  }

  /** Creates only the Cluster service. */
  public ClusterService clusterService(Core core, Administration administration) {
    return new ClusterService(
        core.access(),
        core.proposer(),
        new ReconfigCheck(
            administration.reconfigRules(), member.memberId(), consensus, administration.links()),
        leaderRouter,
        stats,
        administration.unixSeconds());
  }

  /** Creates and starts an event loop's watch hub, which receives all subsequent events. */
  public WatchHub startHub(Loop loop) {
    WatchHub hub =
        new WatchHub(
            loop,
            store.applied(),
            store.readers(),
            store.pins(),
            new WatchResponses(member.clusterId(), member.memberId(), this::term),
            memory.watchers());
    store.subscribe().accept(hub);
    hub.start();
    return hub;
  }

  /**
   * Creates the health probes for an event loop.
   *
   * @param listening whether the client URLs accept connections
   * @param diverged see {@link Administration#diverged}
   */
  public HealthProbes createProbes(Loop loop, BooleanSupplier listening, BooleanSupplier diverged) {
    return new HealthProbes(
        loop,
        member.memberId(),
        consensus,
        newRangeReader(loop),
        stats,
        listening,
        diverged,
        cluster.admission()::isReplicaFull);
  }

  private RangeReader newRangeReader(Loop loop) {
    return new RangeReader(
        loop,
        store.readers(),
        memory.replies(),
        memory.replyChunks(),
        headers,
        consensus::view,
        store.pins());
  }

  private long term() {
    return consensus.status().term();
  }
}
