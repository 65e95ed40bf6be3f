package io.mooring.dialect;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;

/**
 * Counts by protocol: replies, the reads of waiting queries, and refused writes of peers. Any
 * thread.
 */
public final class DialectMeter {

  private record Labels(String dialect, int status) {}

  private final Map<Labels, LongAdder> replies = new ConcurrentHashMap<>();
  private final Map<String, LongAdder> peerRefusals = new ConcurrentHashMap<>();
  private final Map<String, LongAdder> rereads = new ConcurrentHashMap<>();

  public void count(String dialect, int status) {
    replies.computeIfAbsent(new Labels(dialect, status), any -> new LongAdder()).increment();
  }

  public void countPeerRefusal(String dialect) {
    peerRefusals.computeIfAbsent(dialect, any -> new LongAdder()).increment();
  }

  /** Passes on each protocol with its count. */
  public void forEachPeerRefusal(BiConsumer<String, Long> visitor) {
    peerRefusals.forEach((dialect, count) -> visitor.accept(dialect, count.sum()));
  }

  public void countReread(String dialect) {
    rereads.computeIfAbsent(dialect, any -> new LongAdder()).increment();
  }

  /** Passes on each protocol with its count. */
  public void forEachReread(BiConsumer<String, Long> visitor) {
    rereads.forEach((dialect, count) -> visitor.accept(dialect, count.sum()));
  }

  /** Passes on the protocol and the code as labels, with their count. */
  public void forEach(BiConsumer<String[], Long> visitor) {
    replies.forEach(
        (labels, count) ->
            visitor.accept(
                new String[] {labels.dialect, Integer.toString(labels.status)}, count.sum()));
  }
}
