package io.mooring.catalogue;

import io.mooring.api.registry.InstanceRecord;
import io.mooring.api.registry.JsonFields;
import io.mooring.base.Limits;
import io.vertx.core.json.JsonObject;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A health check and its latest result, stored as an element of {@code checks} in the instance's
 * value. A check has a probe, or a TTL within which it must be renewed, or neither, in which case
 * its status is set manually.
 *
 * @param id unique within the instance
 * @param ttlSeconds 0 for none
 * @param leaseId the lease of a TTL check's key; 0 once it has expired
 * @param removeAfterMs how long the check may stay critical before the instance is removed; 0 for
 *     never
 * @param reason explains the status; never contains text from the probed server
 * @param restartCount how many times a registration has restarted the {@code removeAfterMs} timer.
 *     This is the only way for the member that runs the timer to learn of the registration.
 * @param failedAtRevision a revision at which the check was failing before its last recovery; 0 for
 *     none. It lets a reader that has missed changes detect a brief failure. See {@link
 *     #lastFailureRevision}.
 */
public record HealthCheck(
    String id,
    @Nullable Probe probe,
    long ttlSeconds,
    long leaseId,
    long removeAfterMs,
    State state,
    String reason,
    long restartCount,
    long failedAtRevision) {

  static final int MAX_REASON_CHARS = 256;
  private static final long MAX_DURATION_SECONDS = TimeUnit.DAYS.toSeconds(365);

  /** The status of a check. */
  public enum State {
    /** There is no result yet, so the instance is starting. */
    PENDING,
    PASSING,
    /** The instance stays up. */
    WARNING,
    /** The instance is down. */
    CRITICAL;

    private final String text = name().toLowerCase(Locale.ROOT);

    /** Returns the name used in stored values and APIs. */
    public String text() {
      return text;
    }

    /** Returns the state with the given {@link #text}, or null. */
    public static @Nullable State named(String text) {
      return Stream.of(values()).filter(state -> state.text.equals(text)).findAny().orElse(null);
    }
  }

  /**
   * Validates the arguments, and throws an {@link IllegalArgumentException} that states the
   * violated rule.
   */
  public HealthCheck {
    Probe.require(
        ServiceName.isValidSegment(id.replace('/', '_')),
        "a check ID must not be empty or contain control characters");
    Probe.require(
        probe == null || ttlSeconds == 0, "a check can have a URL or a TTL, but not both");
    Probe.require(
        ttlSeconds >= 0
            && ttlSeconds <= MAX_DURATION_SECONDS
            && removeAfterMs >= 0
            && removeAfterMs / 1_000 <= MAX_DURATION_SECONDS,
        "check durations must not exceed 365 days");
    if (reason.length() > MAX_REASON_CHARS) {
      boolean splitsSurrogatePair = Character.isHighSurrogate(reason.charAt(MAX_REASON_CHARS - 1));
      reason = reason.substring(0, splitsSurrogatePair ? MAX_REASON_CHARS - 1 : MAX_REASON_CHARS);
    }
  }

  /** Creates a newly registered check. */
  public HealthCheck(
      String id,
      @Nullable Probe probe,
      long ttlSeconds,
      long leaseId,
      long removeAfterMs,
      State state,
      String reason) {
    this(id, probe, ttlSeconds, leaseId, removeAfterMs, state, reason, 0, 0);
  }

  /** Returns whether this check keeps its instance out of service. */
  public boolean isFailing() {
    return state == State.CRITICAL || state == State.PENDING;
  }

  /**
   * Returns {@link #failedAtRevision}, or 0 if that revision cannot belong to this store, for
   * example because the value was copied from another cluster.
   *
   * @param modRevision the mod revision of the key that contains the check
   */
  public long lastFailureRevision(long modRevision) {
    return failedAtRevision < modRevision ? failedAtRevision : 0;
  }

  /** Returns a copy with a different {@link #failedAtRevision}. */
  public HealthCheck withFailedAtRevision(long revision) {
    return new HealthCheck(
        id, probe, ttlSeconds, leaseId, removeAfterMs, state, reason, restartCount, revision);
  }

  /** Returns whether this check will remove its instance unless it recovers. */
  public boolean leadsToRemoval() {
    return state == State.CRITICAL && removeAfterMs > 0;
  }

  /**
   * Returns the copy to store when this check is registered in place of {@code earlier}. It carries
   * over the last failure, and restarts the removal timer if the check is critical.
   */
  public HealthCheck replacing(HealthCheck earlier) {
    long count = earlier.restartCount + (leadsToRemoval() ? 1 : 0);
    return new HealthCheck(
        id, probe, ttlSeconds, leaseId, removeAfterMs, state, reason, count, failedAtRevision);
  }

  /** Returns a copy with a different result. */
  public HealthCheck withResult(State newState, String newReason) {
    return new HealthCheck(
        id,
        probe,
        ttlSeconds,
        leaseId,
        removeAfterMs,
        newState,
        newReason,
        restartCount,
        failedAtRevision);
  }

  /**
   * Returns a copy without the parts of the probe that can contain credentials: its headers, its
   * body, and the query of its URL, which is also the default ID.
   */
  HealthCheck withoutSecrets() {
    if (probe == null) {
      return this;
    }
    String url = probe.url().split("[?#]", 2)[0];
    return new HealthCheck(
        id.replace(probe.url(), url),
        probe.withUrl(url, Probe.Options.DEFAULT),
        ttlSeconds,
        leaseId,
        removeAfterMs,
        state,
        reason,
        restartCount,
        failedAtRevision);
  }

  /** Returns a copy with a different lease. */
  public HealthCheck withLease(long lease) {
    return new HealthCheck(
        id, probe, ttlSeconds, lease, removeAfterMs, state, reason, restartCount, failedAtRevision);
  }

  /**
   * Returns whether another check tests the same target, so that its result also applies to this
   * one.
   */
  public boolean hasSameTarget(HealthCheck other) {
    return id.equals(other.id)
        && (probe == null
            ? other.probe == null
            : other.probe != null && probe.url().equals(other.probe.url()));
  }

  /** Returns whether another check has the same definition and restart count. */
  public boolean differsOnlyInResults(HealthCheck other) {
    return withResult(other.state, other.reason)
        .withLease(other.leaseId)
        .withFailedAtRevision(other.failedAtRevision)
        .equals(other);
  }

  /** Parses the checks in an instance's value, ignoring malformed, duplicate and excess entries. */
  static List<HealthCheck> parseAll(InstanceRecord record) {
    Map<String, HealthCheck> checks = new LinkedHashMap<>();
    for (InstanceRecord.Check stored : record.checks()) {
      HealthCheck check = parse(stored);
      if (check != null && check.isWithinLimit(checks.keySet())) {
        checks.putIfAbsent(check.id, check);
      }
    }
    return List.copyOf(checks.values());
  }

  /**
   * Returns whether this check is within the per-instance limit, given the IDs of the existing
   * checks. The node maintenance check does not count toward the limit.
   */
  boolean isWithinLimit(Set<String> ids) {
    int counted = ids.size() - (ids.contains(Nodes.MAINTENANCE_CHECK) ? 1 : 0);
    return counted < Limits.INSTANCE_CHECKS
        || ids.contains(id)
        || id.equals(Nodes.MAINTENANCE_CHECK);
  }

  private static @Nullable HealthCheck parse(InstanceRecord.Check stored) {
    JsonObject json = stored.fields();
    State state = State.named(stored.status());
    String lease = JsonFields.text(json, "lease");
    try {
      return new HealthCheck(
          JsonFields.text(json, json.containsKey("id") ? "id" : "url"),
          json.containsKey("url") ? Probe.parse(json) : null,
          FrameworkFields.number(json, "ttlSeconds", 0),
          lease.isEmpty() ? 0 : Long.parseUnsignedLong(lease, 16),
          FrameworkFields.number(json, "removeAfterMs", 0),
          state == null ? State.PENDING : state,
          stored.reason(),
          FrameworkFields.number(json, "restarts", 0),
          FrameworkFields.number(json, "failedAtRevision", 0));
    } catch (IllegalArgumentException malformed) {
      return null;
    }
  }

  InstanceRecord.Check toStored() {
    JsonObject json = new JsonObject().put("id", id);
    if (probe != null) {
      json.mergeIn(probe.toJson());
    }
    if (ttlSeconds > 0) {
      json.put("ttlSeconds", ttlSeconds);
    }
    if (leaseId != 0) {
      json.put("lease", Long.toHexString(leaseId));
    }
    if (removeAfterMs > 0) {
      json.put("removeAfterMs", removeAfterMs);
    }
    if (restartCount > 0) {
      json.put("restarts", restartCount);
    }
    if (failedAtRevision > 0) {
      json.put("failedAtRevision", failedAtRevision);
    }
    return new InstanceRecord.Check(json).setResult(state.text(), reason);
  }

  /** Estimates the heap size. */
  int sizeBytes() {
    int baseBytes = 160 + id.length() + reason.length();
    if (probe == null) {
      return baseBytes;
    }
    Probe.Options options = probe.options();
    return baseBytes
        + 96
        + probe.url().length()
        + options.body().length()
        + options.headers().entrySet().stream()
            .mapToInt(header -> 128 + header.getKey().length() + header.getValue().length())
            .sum();
  }
}
