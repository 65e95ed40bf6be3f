package io.mooring.catalogue.store;

import com.google.protobuf.ByteString;
import io.mooring.eventloop.Loop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Lines up the updates of one loop that contend for a key. Side by side, only one of them would
 * succeed in each round of Raft, and some might never. A key has a line from the first conflict
 * until the last update in it has ended.
 *
 * <p>The heads of the lines of other loops and members still contend, and the leader's would always
 * be first. So a line pauses after each update, while one that has lost repeats at once.
 *
 * <p>Confined to its loop.
 */
final class Turns {

  /** A pause is a random part of the time that the update took, which may include an election. */
  private static final long MAX_PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(50);

  /** By the first key of a read: the end of the last turn in its line. */
  private final Map<ByteString, Future<Void>> lastTurns = new HashMap<>();

  private final Random random;

  Turns(Random random) {
    this.random = random;
  }

  boolean hasLineFor(List<Read> reads) {
    return !lastTurns.isEmpty() && keysOf(reads).stream().anyMatch(lastTurns::containsKey);
  }

  /** Runs an update after all that are in line for one of its keys. */
  <T> Future<T> take(Loop loop, List<Read> reads, Supplier<Future<T>> update) {
    List<ByteString> keys = keysOf(reads);
    List<Future<Void>> ahead = keys.stream().map(lastTurns::get).filter(Objects::nonNull).toList();
    Promise<Void> turn = loop.promise();
    keys.forEach(key -> lastTurns.put(key, turn.future()));
    Runnable leave =
        () -> {
          keys.forEach(key -> lastTurns.remove(key, turn.future()));
          turn.complete();
        };
    return Future.all(ahead)
        .compose(
            atHead -> {
              long beganNs = loop.nowNs();
              return Future.succeededFuture()
                  .compose(now -> update.get())
                  .andThen(ended -> pause(loop, loop.nowNs() - beganNs, leave));
            });
  }

  private void pause(Loop loop, long tookNs, Runnable then) {
    var unused = loop.timer(random.nextLong(1 + Math.min(tookNs, MAX_PAUSE_NS)), then);
  }

  private static List<ByteString> keysOf(List<Read> reads) {
    return reads.stream().map(read -> read.request().getKey()).toList();
  }
}
