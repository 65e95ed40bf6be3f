package io.mooring.member;

import io.mooring.api.error.EtcdException;
import io.mooring.base.StartupException;
import io.mooring.config.NodeConfig;
import io.mooring.eventloop.BlockingFutures;
import io.mooring.eventloop.FatalHandler;
import io.mooring.eventloop.Loop;
import io.mooring.health.RegistryVerticle;
import io.mooring.registry.dns.DnsServer;
import io.mooring.store.StoreTasks;
import io.vertx.core.Future;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A member that {@link MemberStartup} has started and that is serving. A process may run any number
 * of them. A member is started and closed by one thread, which must not be an event loop because
 * both calls block.
 */
public final class RunningMember implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(RunningMember.class);

  private final MemberCore core;
  private final StartedComponents components;
  private final StoreTasks tasks;
  private final RegistryVerticle registry;
  private final @Nullable DnsServer dns;
  private final List<Integer> clientPorts;
  private final List<String> httpPaths;

  private boolean closed;

  RunningMember(
      MemberCore core,
      StartedComponents components,
      StoreTasks tasks,
      RegistryVerticle registry,
      @Nullable DnsServer dns,
      List<Integer> clientPorts,
      List<String> httpPaths) {
    this.core = core;
    this.components = components;
    this.tasks = tasks;
    this.registry = registry;
    this.dns = dns;
    this.clientPorts = clientPorts;
    this.httpPaths = httpPaths;
  }

  /**
   * Starts a member and waits until it is serving.
   *
   * @param fatal called when the member has failed and cannot continue; {@link #close} must still
   *     be called
   * @throws StartupException if the member cannot start; nothing is left open
   */
  public static RunningMember start(NodeConfig config, FatalHandler fatal) {
    return start(config, fatal, abort -> {}, () -> {});
  }

  /**
   * Starts a member, with a callback for when its addresses and data directory are known to be
   * usable.
   *
   * @param onOpened called once on this thread, before the member replays its Raft log or waits for
   *     a quorum. Running its argument, from any thread, aborts startup and makes this method throw
   * @param removed called once, on an event loop, when this member is removed from the cluster; the
   *     member is then unusable and should be closed
   */
  public static RunningMember start(
      NodeConfig config, FatalHandler fatal, Consumer<Runnable> onOpened, Runnable removed) {
    return start(config, fatal, onOpened, removed, Hooks.NONE);
  }

  /** Like the previous overload, but with hooks that let the host take part in startup. */
  public static RunningMember start(
      NodeConfig config,
      FatalHandler fatal,
      Consumer<Runnable> onOpened,
      Runnable removed,
      Hooks hooks) {
    return MemberStartup.run(
        config, Host.forProcess(fatal, removed, hooks), opened -> onOpened.accept(opened::abort));
  }

  public MemberCore core() {
    return core;
  }

  /** Returns the path of every HTTP route on the client URLs. */
  List<String> httpPaths() {
    return httpPaths;
  }

  /** Returns the DNS server, or null if DNS is disabled. */
  public @Nullable DnsServer dns() {
    return dns;
  }

  /** See {@link RegistryVerticle#runProbeRound}. */
  public Future<Integer> runProbeRound() {
    return registry.runProbeRound(core.loops().caller());
  }

  /** Like {@link StoreTasks#awaitSettled}, but also waits for health checks. */
  public Future<Boolean> whenSettled() {
    Loop caller = core.loops().caller();
    return registry
        .whenProbed(caller)
        .compose(probed -> tasks.awaitSettled(caller))
        .compose(isLeader ->
            isLeader ? registry.whenSettled(caller).map(true) : Future.succeededFuture(false));
  }

  /** Returns whether a large delete is running. */
  public boolean isLargeDeleteRunning() {
    return core.apply().meter().largeDeleteRunning();
  }

  /**
   * Returns the bound client ports in the order of the listen addresses, with HTTP-only ports last.
   */
  public List<Integer> clientPorts() {
    return clientPorts;
  }

  /**
   * Stops the member in the order that {@link MemberStartup} describes. A second call has no
   * effect.
   *
   * @throws RuntimeException the first failure, with the others as suppressed exceptions; the
   *     remaining components are still closed
   */
  @Override
  public void close() {
    stop(this::transferLeadership);
  }

  /** Stops the member abruptly. Clients and peers see their connections drop, as in a crash. */
  void kill() {
    core.loops().connections().closeAll();
    core.abort();
    stop(() -> {});
  }

  private void stop(Runnable leadershipTransfer) {
    if (!closed) {
      closed = true;
      components.closeAll(leadershipTransfer).throwIfFailed();
    }
  }

  /** As in etcd, shutdown continues even if the transfer fails. */
  private void transferLeadership() {
    OpenedMember opened = core.opened;
    try {
      BlockingFutures.await(
              opened.fatal.failOnFatalError(core.store().transferLeadership(opened.loops.caller())),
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
