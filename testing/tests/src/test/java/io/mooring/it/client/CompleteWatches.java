package io.mooring.it.client;

import static io.mooring.it.client.Waits.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.client.Bytes;
import io.mooring.client.MooringClient;
import io.mooring.client.WatchEvent;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * No watcher misses or repeats an event. The keys of {@link ExactCounters} are never deleted, so
 * the versions of each must arrive as 1, 2, 3, up to the one that a read shows.
 */
final class CompleteWatches implements Guarantee {

  private final List<Recorder> tapes;

  CompleteWatches(List<MooringClient> clients) {
    tapes = clients.stream().map(client -> Recorder.of(client, ExactCounters.PREFIX)).toList();
  }

  @Override
  public List<Runnable> steps(List<MooringClient> clients) {
    return List.of();
  }

  @Override
  public long progress() {
    return tapes.stream().mapToInt(Recorder::size).min().orElseThrow();
  }

  @Override
  public void check(MooringClient judge) {
    long marker = Recorder.mark(judge, ExactCounters.PREFIX);
    for (Recorder tape : tapes) {
      Map<Bytes, Long> versions = new HashMap<>();
      long revision = 0;
      for (WatchEvent event : tape.before(marker)) {
        assertThat(event.revision()).isGreaterThan(revision);
        revision = event.revision();
        assertThat(event.keyValue().version())
            .isEqualTo(versions.merge(event.key(), 1L, Long::sum));
      }
      assertThat(versions).hasSize(2);
      versions.forEach((key, last) ->
          assertThat(get(judge.get(key.toString())).orElseThrow().version()).isEqualTo(last));
    }
  }
}
