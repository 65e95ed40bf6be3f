package io.mooring.it.client;

import static io.mooring.it.client.Waits.LIMIT;
import static io.mooring.it.client.Waits.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.client.BlockingClient;
import io.mooring.client.Codec;
import io.mooring.client.Compare;
import io.mooring.client.KeyValue;
import io.mooring.client.MooringClient;
import io.mooring.client.Put;
import io.mooring.client.Txn;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Counters that all clients increment exactly once are exact. One is the version of a key, which
 * each applied put raises, so a repeated write shows. The other is a value under compare-and-swap,
 * so a wrong report of the branch shows.
 */
final class ExactCounters implements Guarantee {

  static final String PREFIX = "/counters/";
  private static final String BY_VERSION = PREFIX + "version";
  private static final String BY_VALUE = PREFIX + "value";

  private final AtomicLong swaps = new AtomicLong();

  /** Each put must report the version that it replaced, also when its first response was lost. */
  private final Set<Long> replacedVersions = ConcurrentHashMap.newKeySet();

  ExactCounters(MooringClient judge) {
    get(judge.put(BY_VERSION, ""));
    get(judge.put(BY_VALUE, "0"));
  }

  @Override
  public List<Runnable> steps(List<MooringClient> clients) {
    return clients.stream().<Runnable>map(client -> () -> increment(client.blocking())).toList();
  }

  private void increment(BlockingClient client) {
    Put put = Put.of(BY_VERSION, "").withPrevious();
    long replaced = client.executeOnce(put, LIMIT).previous().orElseThrow().version();
    assertThat(replacedVersions.add(replaced)).as("one put replaces version " + replaced).isTrue();

    KeyValue counter = client.get(BY_VALUE).orElseThrow();
    Put next = Put.of(BY_VALUE, counter.value(Codec.LONG) + 1, Codec.LONG);
    if (client.executeOnce(Txn.when(Compare.unchanged(counter)).then(next), LIMIT).succeeded()) {
      swaps.incrementAndGet();
    }
  }

  @Override
  public long progress() {
    return swaps.get();
  }

  @Override
  public void check(MooringClient judge) {
    assertThat(get(judge.get(BY_VERSION)).orElseThrow().version() - 1)
        .as("applied puts")
        .isEqualTo(replacedVersions.size());
    assertThat(get(judge.get(BY_VALUE)).orElseThrow().value(Codec.LONG))
        .as("applied swaps")
        .isEqualTo(swaps.get());
  }
}
