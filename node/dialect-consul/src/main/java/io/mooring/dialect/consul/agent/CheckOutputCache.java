package io.mooring.dialect.consul.agent;

import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.HealthCheck;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.InstanceName;
import io.mooring.registry.web.HttpMemory;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Caches the output (note) of heartbeats that did not change their check's status. Output may
 * contain a timestamp, and storing every update would wake all watchers. As in Consul, new output
 * therefore appears immediately in reads under {@code agent}, but is stored only after five
 * minutes.
 *
 * <p>The output is cached only on the member that received the heartbeat, in that member's {@link
 * HttpMemory}. Thread-safe.
 */
public final class CheckOutputCache {

  private static final long STORE_AFTER_MS = TimeUnit.MINUTES.toMillis(5);
  private static final int ENTRY_BYTES = 512;

  private record Key(InstanceName checkOwner, String checkId) {}

  /**
   * Cached output, which is valid as long as the stored check is unchanged.
   *
   * @param sinceUnixMs when the output first differed from the stored output
   */
  private record CachedOutput(HealthCheck stored, String text, long sinceUnixMs) {}

  private final HttpMemory budget;

  public CheckOutputCache(HttpMemory budget) {
    this.budget = budget;
  }

  /** Caches a heartbeat's output, and returns whether it should be stored now. */
  boolean offer(
      CatalogueView view, InstanceName checkOwner, String checkId, String output, long unixMs) {
    HealthCheck stored = checkOf(view, checkOwner, checkId);
    if (stored == null) {
      return false;
    }
    CachedOutput previous = find(checkOwner, stored);
    if (previous == null && output.equals(stored.reason())) {
      return false;
    }
    String text =
        stored
            .withResult(stored.state(), output)
            .reason(); // truncated to the length that would be stored
    long sinceMs =
        previous == null || previous.text.equals(stored.reason()) ? unixMs : previous.sinceUnixMs;
    int chars =
        checkOwner.id().length() + checkId.length() + text.length() + stored.reason().length();
    budget
        .cache()
        .put(
            new Key(checkOwner, checkId),
            new CachedOutput(stored, text, sinceMs),
            ENTRY_BYTES + 2L * chars);
    return !text.equals(stored.reason()) && unixMs - sinceMs >= STORE_AFTER_MS;
  }

  /** Returns an instance or node check with its most recent output. */
  CheckEntry withLatestOutput(CatalogueView view, InstanceName checkOwner, CheckEntry check) {
    HealthCheck stored = checkOf(view, checkOwner, check.id());
    CachedOutput cached = stored == null ? null : find(checkOwner, stored);
    return cached == null
        ? check
        : new CheckEntry(check.id(), check.label(), check.state(), cached.text, check.type());
  }

  private static @Nullable HealthCheck checkOf(
      CatalogueView view, InstanceName checkOwner, String id) {
    Instance instance = view.instance(checkOwner);
    return instance == null ? null : instance.check(id);
  }

  private @Nullable CachedOutput find(InstanceName checkOwner, HealthCheck stored) {
    Object cached = budget.cache().get(new Key(checkOwner, stored.id()));
    return cached instanceof CachedOutput output && output.stored.equals(stored) ? output : null;
  }
}
