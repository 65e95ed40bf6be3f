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
 * Carries the calls between a cluster's {@link Server}s, which are addressed by peer URL. Raft
 * messages are addressed by member ID, and use the {@link Network}.
 */
final class ServerNetwork {

  /** The machines whose names resolve, initial members first. */
  final List<Server> servers;

  /** The loop that delivers calls. It belongs to no server. */
  final SimLoop loop;

  private final Settings settings;
  private final SplittableRandom random;
  private final Set<Server> cutOff = new HashSet<>();
  private boolean calm;

  ServerNetwork(World world, SimLoop loop, List<Server> servers) {
    this.loop = loop;
    this.servers = servers;
    this.settings = world.settings;
    this.random = world.random.split();
  }

  /** Partitions these servers from all others. */
  void partition(Collection<Server> side) {
    cutOff.clear();
    cutOff.addAll(side);
  }

  /** Permanently ends all faults. */
  void calm() {
    calm = true;
    cutOff.clear();
  }

  boolean reaches(Server from, Server to) {
    return cutOff.contains(from) == cutOff.contains(to);
  }

  /** Sends a request and returns its response. Either may be lost. */
  <T> Future<T> call(
      Server from, SimLoop caller, String url, long timeoutNs, Function<Server, Future<T>> serve) {
    return call(from, caller, url, timeoutNs, serve, calm ? 0 : settings.lossPercent());
  }

  /** Like {@link #call}, but only a partition can block the request or response. */
  <T> Future<T> callWithoutLoss(
      Server from, SimLoop caller, String url, long timeoutNs, Function<Server, Future<T>> serve) {
    return call(from, caller, url, timeoutNs, serve, 0);
  }

  private <T> Future<T> call(
      Server from,
      SimLoop caller,
      String url,
      long timeoutNs,
      Function<Server, Future<T>> serve,
      int lossPercent) {
    Promise<T> answer = caller.promise();
    caller.timer(timeoutNs, () -> answer.tryFail("no answer in time"));
    // Every machine resolves its own name to itself, even if no other machine can resolve it.
    Server to = from.url.equals(url) ? from : serverAt(url);
    if (to != null) {
      pass(
          from,
          to,
          lossPercent,
          () ->
              serve
                  .apply(to)
                  .onComplete(
                      value -> pass(to, from, lossPercent, () -> answer.tryComplete(value)),
                      cause -> pass(to, from, lossPercent, () -> answer.tryFail(cause))));
    }
    return answer.future();
  }

  private void pass(Server from, Server to, int lossPercent, Runnable task) {
    if (reaches(from, to) && random.nextInt(100) >= lossPercent) {
      this.loop.timer(1 + random.nextLong(settings.delayNs()), task);
    }
  }

  private @Nullable Server serverAt(String url) {
    return servers.stream().filter(server -> server.url.equals(url)).findAny().orElse(null);
  }

  @Nullable Server serverOf(long memberId) {
    for (Server server : servers) {
      if (server.disk.member != null && server.disk.member.id == memberId) {
        return server;
      }
    }
    return null;
  }
}
