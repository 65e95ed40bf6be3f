package io.mooring.it.client;

import static io.mooring.it.client.Waits.LIMIT;
import static io.mooring.it.client.Waits.eventually;
import static io.mooring.it.client.Waits.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.client.Bytes;
import io.mooring.client.Codec;
import io.mooring.client.Delete;
import io.mooring.client.Get;
import io.mooring.client.Hold;
import io.mooring.client.MooringClient;
import io.mooring.client.MooringException;
import io.mooring.client.MooringException.Reason;
import io.mooring.client.Put;
import io.mooring.client.WatchEvent;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A lock or semaphore never has a holder too many, and no write with a stale token is applied.
 *
 * <p>Holders count themselves, and write their token through their hold. Every third then loses its
 * key and writes again, like a process that wakes from a pause. The check replays the history: each
 * applied token must be among the oldest keys of the queue at that revision.
 */
final class FencedHolders implements Guarantee {

  private final String prefix;
  private final String queue;
  private final String data;
  private final int permits;
  private final AtomicInteger holders = new AtomicInteger();
  private final AtomicLong holds = new AtomicLong();
  private final AtomicLong staleWritesRefused = new AtomicLong();

  FencedHolders(String prefix, int permits) {
    this.prefix = prefix;
    this.queue = prefix + "queue";
    this.data = prefix + "data";
    this.permits = permits;
  }

  @Override
  public List<Runnable> steps(List<MooringClient> clients) {
    return clients.stream()
        .limit(permits + 3)
        .<Runnable>map(client -> () -> holdOnce(client))
        .toList();
  }

  private void holdOnce(MooringClient client) {
    try (Hold hold = get(client.semaphore(queue, permits).acquire())) {
      assertThat(holders.incrementAndGet()).as("holders").isLessThanOrEqualTo(permits);
      assertThat(write(hold)).as("a holder's write").isNotEqualTo(Outcome.REFUSED);
      holders.decrementAndGet();
      if (holds.incrementAndGet() % 3 == 0) {
        get(client.executeOnce(Delete.key(hold.key()), LIMIT));
        Outcome stale = write(hold);
        assertThat(stale).as("a former holder's write").isNotEqualTo(Outcome.APPLIED);
        staleWritesRefused.addAndGet(stale == Outcome.REFUSED ? 1 : 0);
      }
    }
  }

  private enum Outcome {
    APPLIED,
    REFUSED,
    UNKNOWN
  }

  private Outcome write(Hold hold) {
    try {
      // At a paused member a write waits until its deadline, and the whole queue with it.
      return get(
          hold.execute(Put.of(data, hold.token(), Codec.LONG))
              .thenApply(done -> Outcome.APPLIED)
              .completeOnTimeout(Outcome.UNKNOWN, 3, TimeUnit.SECONDS));
    } catch (MooringException e) {
      assertThat(e.reason()).as("%s", e).isIn(Reason.NOT_HELD, Reason.OUTCOME_UNKNOWN);
      return e.reason() == Reason.NOT_HELD ? Outcome.REFUSED : Outcome.UNKNOWN;
    }
  }

  @Override
  public long progress() {
    return holds.get();
  }

  @Override
  public void check(MooringClient judge) {
    eventually("an empty queue")
        .until(() -> get(judge.execute(Get.prefix(queue + "/").countOnly())).count() == 0);
    Map<Bytes, Long> tokens = new LinkedHashMap<>();
    int writes = 0;
    int longestQueue = 0;
    for (WatchEvent event : Recorder.history(judge, prefix)) {
      if (event.key().equals(Bytes.of(data))) {
        writes++;
        assertThat(tokens.values().stream().limit(permits))
            .as("the holders at revision " + event.revision())
            .contains(event.keyValue().value(Codec.LONG));
      } else if (event.type() == WatchEvent.Type.PUT) {
        tokens.put(event.key(), event.keyValue().createRevision());
        longestQueue = Math.max(longestQueue, tokens.size());
      } else {
        tokens.remove(event.key());
      }
    }
    assertThat(writes).isPositive();
    assertThat(staleWritesRefused).hasPositiveValue();
    assertThat(longestQueue).as("contention").isGreaterThan(permits);
  }
}
