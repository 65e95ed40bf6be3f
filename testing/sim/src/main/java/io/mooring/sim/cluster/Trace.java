package io.mooring.sim.cluster;

import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.Locale;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Records a run's events in order. It hashes all of them, and keeps the most recent as text. Client
 * responses and details such as peer messages are so frequent that they have separate buffers.
 * Otherwise they would push out the faults that explain them.
 */
final class Trace {

  private static final int KEPT_EVENTS = 150;
  private static final int KEPT_RESPONSES = 100;
  private static final int KEPT_DETAILS = 100;
  private static final int MAX_LINE_LENGTH = 300;
  private static final long PRIME = 0x9E3779B97F4A7C15L;

  private final LongSupplier clock;
  private final Deque<Event> tail = new ArrayDeque<>();
  private final Deque<Event> responses = new ArrayDeque<>();
  private final Deque<Event> details = new ArrayDeque<>();
  private long hash = 1;
  private long events;

  private record Event(long number, long nowNs, Supplier<String> text) {
    @Override
    public String toString() {
      String line = String.format(Locale.ROOT, "%12.3f ms  %s", nowNs / 1e6, text.get());
      return line.length() > MAX_LINE_LENGTH ? line.substring(0, MAX_LINE_LENGTH) + " ..." : line;
    }
  }

  /**
   * Creates an empty trace.
   *
   * @param clock the simulator's clock
   */
  Trace(LongSupplier clock) {
    this.clock = clock;
  }

  /**
   * Records an event.
   *
   * @param format a constant format string with one {@code %d} per number
   */
  void recordEvent(String format, long... numbers) {
    add(tail, KEPT_EVENTS, () -> text(format, numbers), format, numbers);
  }

  /** Records a response to a client. Its text is built only if it is printed. */
  void recordResponse(Supplier<String> text, String format, long... numbers) {
    add(responses, KEPT_RESPONSES, text, format, numbers);
  }

  /** Records a frequent event. */
  void recordDetail(String format, long... numbers) {
    add(details, KEPT_DETAILS, () -> text(format, numbers), format, numbers);
  }

  private void add(
      Deque<Event> to, int capacity, Supplier<String> text, String format, long... numbers) {
    long nowNs = clock.getAsLong();
    hash = mix(mix(hash, nowNs), format.hashCode());
    for (long number : numbers) {
      hash = mix(hash, number);
    }
    if (to.size() == capacity) {
      to.removeFirst();
    }
    to.addLast(new Event(events++, nowNs, text));
  }

  /** Returns the hash of all events. Identical runs have the same hash in any process. */
  long hash() {
    return hash;
  }

  long events() {
    return events;
  }

  /** Returns the last events, one per line. */
  String tail() {
    return Stream.of(tail, responses, details)
        .flatMap(Deque::stream)
        .sorted(Comparator.comparingLong(Event::number))
        .map(Event::toString)
        .collect(Collectors.joining("\n"));
  }

  private static String text(String format, long... numbers) {
    Object[] boxed = new Object[numbers.length];
    for (int i = 0; i < numbers.length; i++) {
      boxed[i] = numbers[i];
    }
    return String.format(Locale.ROOT, format, boxed);
  }

  private static long mix(long hash, long value) {
    long mixed = (hash ^ value) * PRIME;
    return mixed ^ (mixed >>> 29);
  }
}
