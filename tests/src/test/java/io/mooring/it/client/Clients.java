package io.mooring.it.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.mooring.client.BlockingClient;
import io.mooring.client.ClientBuilder;
import io.mooring.client.MooringClient;
import io.mooring.client.MooringException;
import io.mooring.client.MooringException.Reason;
import io.mooring.client.WatchEvent;
import io.mooring.client.WatchListener;
import io.mooring.client.WatchUpdate;
import io.mooring.client.internal.Internals;
import io.mooring.testkit.ClusterMember;
import io.mooring.testkit.MooringCluster;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.awaitility.Awaitility;

/** What the tests of the client's core share. */
final class Clients {

  static final Duration LIMIT = Duration.ofSeconds(Long.getLong("limit.seconds", 60));

  private Clients() {}

  static ClientBuilder builder(MooringCluster cluster) {
    return builder(cluster.members().toArray(ClusterMember[]::new));
  }

  /** Begins with the first member, and leaves none for being slow on a loaded machine. */
  static ClientBuilder builder(ClusterMember... members) {
    ClientBuilder builder =
        MooringClient.builder()
            .endpoints(List.of(members).stream().map(it -> it.clientUrl().toString()).toList())
            .timeout(LIMIT)
            .failoverTimeout(LIMIT);
    Internals.settings(builder).shuffleEndpoints = false;
    return builder;
  }

  static void until(Callable<Boolean> condition) {
    Awaitility.await()
        .atMost(LIMIT)
        .pollInSameThread()
        .pollInterval(Duration.ofMillis(5))
        .until(condition);
  }

  static MooringException fails(Reason reason, CompletableFuture<?> future) {
    MooringException error =
        catchThrowableOfType(MooringException.class, () -> BlockingClient.await(future));
    assertThat(error).as("the failure").isNotNull();
    assertThat(error.reason()).as(error.getMessage()).isEqualTo(reason);
    return error;
  }

  /** Records what a watch delivers. */
  static class Recorder implements WatchListener {
    final List<WatchUpdate> updates = new CopyOnWriteArrayList<>();
    final CompletableFuture<Void> end = new CompletableFuture<>();

    @Override
    public void onUpdate(WatchUpdate update) {
      updates.add(update);
    }

    @Override
    public void onError(MooringException error) {
      end.completeExceptionally(error);
    }

    List<WatchEvent> events() {
      return updates.stream().flatMap(update -> update.events().stream()).toList();
    }

    /** Waits for so many events, and returns all as {@code key=value} or {@code -key}. */
    List<String> await(int count) {
      until(() -> events().size() >= count || end.isDone());
      return events().stream()
          .map(
              event ->
                  event.type() == WatchEvent.Type.PUT
                      ? event.key() + "=" + event.keyValue().value()
                      : "-" + event.key())
          .toList();
    }
  }
}
