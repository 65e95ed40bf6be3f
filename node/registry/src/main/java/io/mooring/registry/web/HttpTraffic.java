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
 * The requests and watchers of a member's APIs over HTTP, for metrics and the console. Any thread.
 */
public final class HttpTraffic {

  /** What a route does. */
  public enum Type {
    /** Reads the catalogue, so no counter of the store knows of it. */
    LIST,
    /** Reads the store. */
    READ,
    WRITE,
    RENEWAL;

    public String label() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** The requests of one type in one API. */
  public record Kind(String api, Type type) {}

  public record Reply(Kind kind, int status) {}

  /** The errors of a member that is unavailable, overloaded or too slow. */
  private static final Set<Code> FAILURES =
      Set.of(Code.UNAVAILABLE, Code.RESOURCE_EXHAUSTED, Code.DEADLINE_EXCEEDED);

  /**
   * The services whose changes a request waits for.
   *
   * @param byName false if these are all services of a namespace
   */
  public record Interest(Predicate<ServiceName> includes, boolean byName) {
    static final Interest NONE = new Interest(service -> false, false);
  }

  /** A blocking query that waits, or an open stream of changes. */
  public record Watcher(Kind kind, String address, String user, Interest interest) {}

  private final Map<Reply, LongAdder> replies = new ConcurrentHashMap<>();
  private final Map<Kind, DurationsByResult> durations = new ConcurrentHashMap<>();
  private final Map<HttpPipeline.Call, Watcher> watchers = new ConcurrentHashMap<>();

  private final LongAdder failures = new LongAdder();

  /** Counts a reply. Its time is without the wait of a watcher. */
  public void replied(Kind kind, int status, @Nullable WireError error, long tookNs) {
    if (error != null && FAILURES.contains(error.code())) {
      failures.increment();
    }
    replies.computeIfAbsent(new Reply(kind, status), any -> new LongAdder()).increment();
    durations
        .computeIfAbsent(kind, any -> DurationsByResult.ofRequests())
        .record(status < 400, tookNs);
  }

  void add(HttpPipeline.Call call, Watcher watcher) {
    watchers.put(call, watcher);
  }

  void remove(HttpPipeline.Call call) {
    watchers.remove(call);
  }

  public Stream<Watcher> watchers() {
    return watchers.values().stream();
  }

  /** Returns the requests that have failed through no fault of their clients. */
  public long failures() {
    return failures.sum();
  }

  public long count(Predicate<Reply> wanted) {
    return replies.entrySet().stream()
        .filter(entry -> wanted.test(entry.getKey()))
        .mapToLong(entry -> entry.getValue().sum())
        .sum();
  }

  public Map<Integer, Long> countByStatus(String api) {
    Map<Integer, Long> counts = new HashMap<>();
    forEachReply(
        (reply, count) -> {
          if (reply.kind.api.equals(api)) {
            counts.merge(reply.status, count, Long::sum);
          }
        });
    return counts;
  }

  /** Returns the durations of a type, for each API that has served it. */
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
