package io.mooring.dialect;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;

/** Counts by protocol the reads of waiting queries, and refused writes of peers. Any thread. */
public final class DialectMeter {

  private final Map<String, LongAdder> peerRefusals = new ConcurrentHashMap<>();
  private final Map<String, LongAdder> rereads = new ConcurrentHashMap<>();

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
}
