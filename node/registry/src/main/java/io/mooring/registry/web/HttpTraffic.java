package io.mooring.registry.web;

import io.mooring.api.error.Code;
import io.mooring.api.error.WireError;
import io.mooring.base.DurationsByResult;
import io.mooring.catalogue.ServiceName;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import java.util.function.ObjLongConsumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the requests and watchers of a member's HTTP APIs, for metrics and the console.
 * Thread-safe.
 */
public final class HttpTraffic {

  /** The type of operation that a route performs. */
  public enum Type {
    /** Reads the catalog, so the store's counters don't include it. */
    LIST,
    /** Reads the store. */
    READ,
    WRITE,
    RENEWAL;

    public String label() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** Identifies the requests of one type in one API. */
  public record Kind(String api, Type type) {}

  public record Reply(Kind kind, int status) {}

  /** The error codes that indicate an unavailable, overloaded or slow member. */
  private static final Set<Code> SERVER_FAILURE_CODES =
      Set.of(Code.UNAVAILABLE, Code.RESOURCE_EXHAUSTED, Code.DEADLINE_EXCEEDED);

  /**
   * The services that a request is watching.
   *
   * @param byName false if it watches all services in a namespace
   */
  public record Interest(Predicate<ServiceName> includes, boolean byName) {
    static final Interest NONE = new Interest(service -> false, false);
  }

  /** A waiting blocking query, or an open change stream. */
  public record Watcher(Kind kind, String address, String user, Interest interest) {}

  private final Map<Reply, LongAdder> replies = new ConcurrentHashMap<>();
  private final Map<Kind, DurationsByResult> durations = new ConcurrentHashMap<>();
  private final Map<HttpPipeline.Call, Watcher> watchers = new ConcurrentHashMap<>();

  private final LongAdder failures = new LongAdder();

  /** Records a response. {@code tookNs} excludes the time that a watcher spent waiting. */
  public void recordReply(Kind kind, int status, @Nullable WireError error, long tookNs) {
    if (error != null && SERVER_FAILURE_CODES.contains(error.code())) {
      failures.increment();
    }
    replies.computeIfAbsent(new Reply(kind, status), any -> new LongAdder()).increment();
    durations
        .computeIfAbsent(kind, any -> DurationsByResult.ofRequests())
        .record(status < 400, tookNs);
  }

  void addWatcher(HttpPipeline.Call call, Watcher watcher) {
    watchers.put(call, watcher);
  }

  void removeWatcher(HttpPipeline.Call call) {
    watchers.remove(call);
  }

  public Stream<Watcher> watchers() {
    return watchers.values().stream();
  }

  /** Returns the number of requests that failed through no fault of the client. */
  public long failures() {
    return failures.sum();
  }

  public long count(Predicate<Reply> filter) {
    return replies.entrySet().stream()
        .filter(entry -> filter.test(entry.getKey()))
        .mapToLong(entry -> entry.getValue().sum())
        .sum();
  }

  public Map<Integer, Long> countByStatus(String api) {
    Map<Integer, Long> counts = new HashMap<>();
    forEachReply((reply, count) -> {
      if (reply.kind.api.equals(api)) {
        counts.merge(reply.status, count, Long::sum);
      }
    });
    return counts;
  }

  /** Returns the duration histograms for a request type, one for each API that has served it. */
  public List<DurationsByResult> durations(Type type) {
    return durations.entrySet().stream()
        .filter(entry -> entry.getKey().type == type)
        .map(Map.Entry::getValue)
        .toList();
  }

  public void forEachReply(ObjLongConsumer<Reply> visitor) {
    replies.forEach((reply, count) -> visitor.accept(reply, count.sum()));
  }

  public void forEachDuration(BiConsumer<Kind, DurationsByResult> visitor) {
    durations.forEach(visitor);
  }
}
