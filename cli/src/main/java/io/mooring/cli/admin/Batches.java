package io.mooring.cli.admin;

import io.mooring.client.BlockingClient;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Gatherers;
import org.jspecify.annotations.Nullable;

/** Makes many calls without waiting for each in turn, and without flooding the cluster. */
final class Batches {

  private static final int CONCURRENT_CALLS = 100;

  private Batches() {}

  /** Makes one call for each item, and returns the results in order. Stops at the first failure. */
  static <T, R extends @Nullable Object> Map<T, R> call(
      Collection<T> items, Function<T, CompletableFuture<R>> call) {
    Map<T, R> results = new LinkedHashMap<>();
    for (List<T> batch : items.stream().gather(Gatherers.windowFixed(CONCURRENT_CALLS)).toList()) {
      List<CompletableFuture<R>> pending = batch.stream().map(call).toList();
      for (int i = 0; i < batch.size(); i++) {
        results.put(batch.get(i), BlockingClient.await(pending.get(i)));
      }
    }
    return results;
  }
}
