package io.mooring.member;

import io.mooring.api.error.EtcdException;
import io.mooring.base.StartException;
import io.mooring.config.NodeConfig;
import io.mooring.eventloop.FatalHandler;
import io.mooring.eventloop.Futures;
import io.mooring.eventloop.Loop;
import io.mooring.health.RegistryVerticle;
import io.mooring.registry.dns.DnsServer;
import io.mooring.replica.ReplicaTasks;
import io.vertx.core.Future;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A member that serves, as {@link MemberStart} has made it. A process may run any number of them.
 * One thread starts and closes a member; it must not be an event loop, since both calls block.
 */
public final class RunningMember implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(RunningMember.class);

  private final MemberCore core;
  private final StartedParts parts;
  private final ReplicaTasks tasks;
  private final RegistryVerticle registry;
  private final @Nullable DnsServer dns;
  private final List<Integer> clientPorts;

  private boolean closed;

  RunningMember(
      MemberCore core,
      StartedParts parts,
      ReplicaTasks tasks,
      RegistryVerticle registry,
      @Nullable DnsServer dns,
      List<Integer> clientPorts) {
    this.core = core;
    this.parts = parts;
    this.tasks = tasks;
    this.registry = registry;
    this.dns = dns;
    this.clientPorts = clientPorts;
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
   *     member is then of no use and should be closed
   */
  public static RunningMember start(
      NodeConfig config, FatalHandler fatal, Consumer<Runnable> checked, Runnable removed) {
    return start(config, fatal, checked, removed, Hooks.NONE);
  }

  /** Starts a member as the method above does, for a program that takes part in the start. */
  public static RunningMember start(
      NodeConfig config,
      FatalHandler fatal,
      Consumer<Runnable> checked,
      Runnable removed,
      Hooks hooks) {
    return MemberStart.run(
        config, Host.process(fatal, removed, hooks), opened -> checked.accept(opened::abort));
  }

  public MemberCore core() {
    return core;
  }

  /** Null if the member does not answer DNS. */
  public @Nullable DnsServer dns() {
    return dns;
  }

  /** See {@link RegistryVerticle#roundsOfProbes}. */
  public Future<Integer> roundsOfProbes() {
    return registry.roundsOfProbes(core.loops().caller());
  }

  /** As {@link ReplicaTasks#settled}, and also for health checks. */
  public Future<Boolean> settled() {
    Loop caller = core.loops().caller();
    return registry
        .probed(caller)
        .compose(probed -> tasks.settled(caller))
        .compose(led -> led ? registry.settled(caller).map(true) : Future.succeededFuture(false));
  }

  /** Returns whether the member is deleting very many keys. */
  public boolean deletesInBackground() {
    return core.apply().meter().largeDeleteRunning();
  }

  /**
   * The bound client ports, in the order of the listen addresses; those for HTTP alone come last.
   */
  public List<Integer> clientPorts() {
    return clientPorts;
  }

  /**
   * Stops the member in the order that {@link MemberStart} describes. A second call has no effect.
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
    if (!closed) {
      closed = true;
      parts.closeAll(handOver).end();
    }
  }

  /** Like etcd, the member stops even if this fails. */
  private void transferLeadership() {
    OpenedMember opened = core.opened;
    try {
      Futures.await(
              opened.fatal.or(core.replica().handOver(opened.loops.caller())),
              "transferring leadership")
          .ifPresent(id -> LOG.info("leadership transferred to {}", opened.names.of(id)));
    } catch (EtcdException e) {
      LOG.warn(
          "leadership transfer failed ({}); the other members will elect a leader after the"
              + " election timeout",
          e.getMessage());
    }
  }
}
