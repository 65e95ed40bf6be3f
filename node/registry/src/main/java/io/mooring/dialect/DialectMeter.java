package io.mooring.dialect;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;

/** Per-API counters of blocking query rereads and rejected peer writes. Thread-safe. */
public final class DialectMeter {

  private final Map<String, LongAdder> peerRejections = new ConcurrentHashMap<>();
  private final Map<String, LongAdder> rereads = new ConcurrentHashMap<>();

  public void countPeerRejection(String dialect) {
    peerRejections.computeIfAbsent(dialect, any -> new LongAdder()).increment();
  }

  /** Reports each API's name with its number of rejected peer writes. */
  public void forEachPeerRejection(BiConsumer<String, Long> visitor) {
    peerRejections.forEach((dialect, count) -> visitor.accept(dialect, count.sum()));
  }

  public void countReread(String dialect) {
    rereads.computeIfAbsent(dialect, any -> new LongAdder()).increment();
  }

  /** Reports each API's name with its number of rereads. */
  public void forEachReread(BiConsumer<String, Long> visitor) {
    rereads.forEach((dialect, count) -> visitor.accept(dialect, count.sum()));
  }
}
