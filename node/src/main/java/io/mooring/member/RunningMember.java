package io.mooring.member;

import io.mooring.api.error.EtcdException;
import io.mooring.auth.JwtKeys;
import io.mooring.auth.Logins;
import io.mooring.base.StartException;
import io.mooring.catalogue.Catalogue;
import io.mooring.config.NodeConfig;
import io.mooring.eventloop.FatalHandler;
import io.mooring.eventloop.Futures;
import io.mooring.eventloop.Loop;
import io.mooring.member.bootstrap.ClusterProbe;
import io.mooring.member.bootstrap.SrvDiscovery;
import io.mooring.member.bootstrap.TokenDiscovery;
import io.mooring.member.listeners.ListenAddresses;
import io.mooring.net.dial.SrvResolver;
import io.mooring.net.dns.DnsServer;
import io.mooring.net.http.ClientConnections;
import io.mooring.net.http.ClientServer;
import io.mooring.raft.RaftDriver;
import io.mooring.read.Readers;
import io.vertx.core.Future;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One member of a cluster. A process may run any number of them. One thread starts and closes a
 * node; it must not be an event loop, since both calls block.
 */
public final class RunningMember implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(RunningMember.class);

  private final MemberCore core;
  private final Readers readers;
  private final BackgroundTasks tasks;
  private final Runnable stopBackground;
  private final Runnable closeMetrics;
  private final Logins logins;
  private final Catalogue catalogue;
  private final @Nullable DnsServer dns;
  private final ClientServer clients;
  private boolean closed;

  /** Takes what {@link Assembly} has started. */
  RunningMember(
      MemberCore core,
      Readers readers,
      BackgroundTasks tasks,
      Runnable stopBackground,
      Runnable closeMetrics,
      Logins logins,
      Catalogue catalogue,
      @Nullable DnsServer dns,
      ClientServer clients) {
    this.core = core;
    this.readers = readers;
    this.tasks = tasks;
    this.stopBackground = stopBackground;
    this.closeMetrics = closeMetrics;
    this.logins = logins;
    this.catalogue = catalogue;
    this.dns = dns;
    this.clients = clients;
  }

  /**
   * Starts a member and waits until it serves.
   *
   * @param fatal called when the member has failed and cannot go on; {@link #close} is still needed
   * @throws StartException when the member cannot start; nothing is left open
   */
  public static RunningMember start(NodeConfig config, FatalHandler fatal) {
    return start(config, fatal, abort -> {}, () -> {});
  }

  /**
   * Starts a member, and reports once its addresses and its data directory are known to be usable.
   *
   * @param checked called once on this thread, before the log is replayed and before the member
   *     waits for a quorum. Its argument aborts the start, which then throws; any thread may run it
   * @param removed called once, on an event loop, when the cluster has removed this member; the
   *     node is then of no use and should be closed
   */
  public static RunningMember start(
      NodeConfig config, FatalHandler fatal, Consumer<Runnable> checked, Runnable removed) {
    return start(config, Host.process(fatal, removed), core -> checked.accept(core::abort));
  }

  /**
   * Starts a member with a share of the process.
   *
   * @param checked called once on this thread, before the log is replayed
   */
  static RunningMember start(NodeConfig config, Host host, Consumer<MemberCore> checked) {
    FirstFault fatal = new FirstFault(host.fatal());
    MemberTls tls = MemberTls.open(config);
    ListenAddresses.checkFree(config.urls(), config.dns().listen());
    JwtKeys tokenKeys = Logins.readKeys(config.auth());
    Loops loops =
        Loops.start(
            new ClientConnections(Assembly.connectionSettings(config, host.resources())),
            host,
            fatal);
    SrvDiscovery dns = new SrvDiscovery(SrvResolver.SYSTEM);
    MemberStorage storage = null;
    MemberCore core;
    try {
      storage =
          MemberStorage.open(
              config,
              host,
              given -> TokenDiscovery.resolve(dns.resolve(given), host.closing()),
              ClusterProbe.overPeerUrls(loops.caller(), tls.peers()),
              loops.files(),
              fatal);
      core = new MemberCore(config, host, fatal, loops, tls, storage);
    } catch (RuntimeException | LinkageError e) {
      if (storage != null) {
        storage.close();
      }
      loops.close();
      throw e;
    }
    checked.accept(core);
    storage.engineEvents().logFormat(storage.engine());
    return new Assembly(core, tokenKeys).start();
  }

  public MemberCore core() {
    return core;
  }

  /** Null if the member does not answer DNS. */
  public @Nullable DnsServer dns() {
    return dns;
  }

  /** See {@link BackgroundTasks#skip}. */
  public Future<Boolean> skip(long ns) {
    return tasks.skip(ns);
  }

  /** Returns whether the member is deleting very many keys. */
  public boolean deletesInBackground() {
    return core.apply().meter().largeDeleteRunning();
  }

  /**
   * The bound client ports, in the order of the listen addresses; those for HTTP alone come last.
   */
  public List<Integer> clientPorts() {
    return clients.ports();
  }

  /**
   * Stops the member. Calls in progress have 7 s to end. A second call has no effect.
   *
   * @throws RuntimeException the first failure, with the others as suppressed exceptions; all the
   *     rest is closed nevertheless
   */
  @Override
  public void close() {
    stop(this::transferLeadership);
  }

  /** Stops the member as clients and other members see a process die: connections just end. */
  void kill() {
    core.loops().connections().closeAll();
    core.abort();
    stop(() -> {});
  }

  private void stop(Runnable handOver) {
    if (closed) {
      return;
    }
    closed = true;
    new CloseSequence()
        .then(
            "closing the client listeners",
            () -> Futures.await(clients.stop(), "closing the client listeners"))
        .then("ending the threads for logins", logins::close)
        .then("closing the DNS server", dns == null ? () -> {} : dns::close)
        .then("closing the catalogue", catalogue::close)
        .then("closing the metrics listeners", closeMetrics)
        .then("stopping the periodic tasks", stopBackground)
        .then("transferring leadership", handOver)
        .then("closing the member", () -> core.close(readers::close))
        .end();
  }

  /**
   * Transfers leadership to the connected voter with the longest log, so that the others need not
   * wait for an election timeout. Like etcd, the member stops even if this fails.
   */
  private void transferLeadership() {
    RaftDriver raft = core.raft();
    long memberId = core.info().memberId();
    Optional<Long> successor =
        raft.view().members().voters().stream()
            .filter(voter -> voter != memberId && raft.links().connectedNs(voter) >= 0)
            .max(Comparator.comparingLong(raft.links()::matchIndex));
    if (raft.status().leaderId() != memberId || successor.isEmpty()) {
      return;
    }
    // The leader itself gives up after an election timeout, for example when all members stop.
    Loop caller = core.loops().caller();
    long deadlineNs = caller.nowNs() + core.config().timing().electionTimeoutNs();
    try {
      Futures.await(
          core.fatal().or(raft.transfer(caller, successor.get(), deadlineNs)),
          "transferring leadership");
      LOG.info("leadership transferred to {}", core.names().of(successor.get()));
    } catch (EtcdException e) {
      LOG.warn(
          "leadership not transferred ({}): the others elect a leader after an election timeout",
          e.getMessage());
    }
  }
}
