package io.mooring.dialect;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;

/** Counts replies by protocol and status code. Any thread. */
public final class DialectMeter {

  private record Labels(String dialect, int status) {}

  private final Map<Labels, LongAdder> replies = new ConcurrentHashMap<>();

  public void count(String dialect, int status) {
    replies.computeIfAbsent(new Labels(dialect, status), any -> new LongAdder()).increment();
  }

  /** Passes on the protocol and the code as labels, with their count. */
  public void forEach(BiConsumer<String[], Long> visitor) {
    replies.forEach(
        (labels, count) ->
            visitor.accept(
                new String[] {labels.dialect, Integer.toString(labels.status)}, count.sum()));
  }
}
