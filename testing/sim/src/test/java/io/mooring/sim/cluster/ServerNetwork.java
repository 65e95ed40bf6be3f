package io.mooring.sim.cluster;

import io.mooring.simulated.SimScheduler.SimLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Carries the calls between a cluster's {@link SimulatedServer}s, which are addressed by peer URL.
 * Raft messages are addressed by member ID, and use the {@link SimulatedNetwork}.
 */
final class ServerNetwork {

  /** The machines whose names resolve, initial members first. */
  final List<SimulatedServer> servers;

  /** The loop that delivers calls. It belongs to no server. */
  final SimLoop loop;

  private final Settings settings;
  private final SplittableRandom random;
  private final Set<SimulatedServer> partitioned = new HashSet<>();
  private boolean calm;

  ServerNetwork(World world, SimLoop loop, List<SimulatedServer> servers) {
    this.loop = loop;
    this.servers = servers;
    this.settings = world.settings;
    this.random = world.random.split();
  }

  /** Partitions these servers from all others. */
  void partition(Collection<SimulatedServer> side) {
    partitioned.clear();
    partitioned.addAll(side);
  }

  /** Permanently ends all faults. */
  void calm() {
    calm = true;
    partitioned.clear();
  }

  boolean reaches(SimulatedServer from, SimulatedServer to) {
    return partitioned.contains(from) == partitioned.contains(to);
  }

  /** Sends a request and returns its response. Either may be lost. */
  <T> Future<T> call(
      SimulatedServer from,
      SimLoop caller,
      String url,
      long timeoutNs,
      Function<SimulatedServer, Future<T>> serve) {
    return call(from, caller, url, timeoutNs, serve, calm ? 0 : settings.lossPercent());
  }

  /** Like {@link #call}, but only a partition can block the request or response. */
  <T> Future<T> callWithoutLoss(
      SimulatedServer from,
      SimLoop caller,
      String url,
      long timeoutNs,
      Function<SimulatedServer, Future<T>> serve) {
    return call(from, caller, url, timeoutNs, serve, 0);
  }

  private <T> Future<T> call(
      SimulatedServer from,
      SimLoop caller,
      String url,
      long timeoutNs,
      Function<SimulatedServer, Future<T>> serve,
      int lossPercent) {
    Promise<T> answer = caller.promise();
    caller.timer(timeoutNs, () -> answer.tryFail("no answer in time"));
    // Every machine resolves its own name to itself, even if no other machine can resolve it.
    SimulatedServer to = from.url.equals(url) ? from : serverAt(url);
    if (to != null) {
      deliver(
          from,
          to,
          lossPercent,
          () ->
              serve
                  .apply(to)
                  .onComplete(
                      value -> deliver(to, from, lossPercent, () -> answer.tryComplete(value)),
                      cause -> deliver(to, from, lossPercent, () -> answer.tryFail(cause))));
    }
    return answer.future();
  }

  private void deliver(SimulatedServer from, SimulatedServer to, int lossPercent, Runnable task) {
    if (reaches(from, to) && random.nextInt(100) >= lossPercent) {
      this.loop.timer(1 + random.nextLong(settings.delayNs()), task);
    }
  }

  private @Nullable SimulatedServer serverAt(String url) {
    return servers.stream().filter(server -> server.url.equals(url)).findAny().orElse(null);
  }

  @Nullable SimulatedServer serverOf(long memberId) {
    for (SimulatedServer server : servers) {
      if (server.disk.member != null && server.disk.member.id == memberId) {
        return server;
      }
    }
    return null;
  }
}
