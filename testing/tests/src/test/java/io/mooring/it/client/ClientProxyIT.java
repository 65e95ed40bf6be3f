package io.mooring.it.client;

import static io.mooring.client.BlockingClient.await;
import static io.mooring.it.client.Waits.until;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.client.Get;
import io.mooring.client.Hold;
import io.mooring.client.MooringClient;
import io.mooring.client.Watch;
import io.mooring.client.Watcher;
import io.mooring.it.ServerProcess;
import io.mooring.testing.Tools;
import io.mooring.testkit.MooringCluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The client behind etcd's gRPC proxy, which numbers watches itself and answers in any order. */
@Tag("gate")
class ClientProxyIT {

  @Test
  void eachWatchGetsItsOwnEvents(@TempDir Path directory) {
    Path etcd = Tools.need("etcd", "etcd-server");
    try (MooringCluster cluster = MooringCluster.start();
        ServerProcess proxy = startProxy(etcd, cluster, directory);
        MooringClient client =
            MooringClient.builder()
                .endpoints(ServerProcess.url(proxy.clientPort()))
                .discoverMembers(false)
                .timeout(Waits.LIMIT)
                .build()) {
      long first = client.blocking().put("/other", "").revision();
      List<Recorder> recorders = Stream.generate(Recorder::new).limit(30).toList();
      List<Watcher> watchers = new ArrayList<>();
      // The proxy itself answers for a range that it already watches, ahead of the member.
      for (int i = 0; i < recorders.size(); i++) {
        watchers.add(
            client.watch(Watch.key("/" + i % 7).fromRevision(first + 1), recorders.get(i)));
        client.watch(Watch.key("/other"), update -> {}).close();
      }
      watchers.forEach(watcher -> await(watcher.ready()));

      IntStream.range(0, 7).forEach(key -> client.blocking().put("/" + key, "v"));

      for (int i = 0; i < recorders.size(); i++) {
        assertThat(recorders.get(i).await(1)).containsExactly("/" + i % 7 + "=v");
      }
      Hold holder = client.blocking().acquire(client.lock("/lock"));
      CompletableFuture<Hold> waiter = client.lock("/lock").acquire();
      until(() -> await(client.execute(Get.prefix("/lock/"))).count() == 2);
      holder.close();
      assertThat(Waits.get(waiter).isHeld()).isTrue();
    }
  }

  private static ServerProcess startProxy(Path etcd, MooringCluster cluster, Path directory) {
    int port = Tools.freePort();
    List<String> command =
        List.of(
            etcd.toString(),
            "grpc-proxy",
            "start",
            "--endpoints=" + cluster.clientUrls().get(0).getAuthority(),
            "--listen-addr=127.0.0.1:" + port,
            "--advertise-client-url=127.0.0.1:" + port,
            "--data-dir=" + directory);
    return ServerProcess.run(command, Map.of(), port).whenReady("listening for gRPC proxy client");
  }
}
