package io.mooring.catalogue;

import io.mooring.base.Limits;
import io.mooring.client.internal.InstanceRecord;
import io.mooring.client.internal.JsonFields;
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
 * One check of an instance, with its latest result: an element of {@code checks} in its value. It
 * has a probe, or a TTL within which it must be renewed, or else a status that is set by hand.
 *
 * @param id unique within the instance
 * @param ttlSeconds 0 for none
 * @param leaseId that of a TTL check's key; 0 once it has run out
 * @param removeAfterMs the instance is removed when the check has been critical for so long; 0 for
 *     never
 * @param reason why it has its status; never a text of the probed server
 * @param restartCount how often a registration has started the time of {@code removeAfterMs} again.
 *     The member that keeps that time learns of the registration only by this number
 * @param failedAtRevision a revision at which it was failing before its last recovery; 0 for none.
 *     So a reader that has missed changes still learns of a short failure. See {@link #lastFailure}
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
  private static final long MAX_SECONDS = TimeUnit.DAYS.toSeconds(365);

  /** The status of a check. */
  public enum State {
    /** There has been no result yet; the instance is starting. */
    PENDING,
    PASSING,
    /** The instance stays up. */
    WARNING,
    /** The instance is down. */
    CRITICAL;

    private final String text = name().toLowerCase(Locale.ROOT);

    /** Returns the word in values and APIs. */
    public String text() {
      return text;
    }

    /** Returns the state with a {@link #text}, or null. */
    public static @Nullable State named(String text) {
      return Stream.of(values()).filter(state -> state.text.equals(text)).findAny().orElse(null);
    }
  }

  /** Throws {@link IllegalArgumentException} with the rule that an argument breaks. */
  public HealthCheck {
    Probe.require(
        ServiceName.isSegment(id.replace('/', '_')),
        "a check ID must not be empty or contain control characters");
    Probe.require(
        probe == null || ttlSeconds == 0, "a check can have a URL or a TTL, but not both");
    Probe.require(
        ttlSeconds >= 0
            && ttlSeconds <= MAX_SECONDS
            && removeAfterMs >= 0
            && removeAfterMs / 1_000 <= MAX_SECONDS,
        "check durations must not exceed 365 days");
    if (reason.length() > MAX_REASON_CHARS) {
      boolean inPair = Character.isHighSurrogate(reason.charAt(MAX_REASON_CHARS - 1));
      reason = reason.substring(0, inPair ? MAX_REASON_CHARS - 1 : MAX_REASON_CHARS);
    }
  }

  /** Creates a check as it is first registered. */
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

  /** Returns whether it keeps its instance out of service. */
  public boolean isFailing() {
    return state == State.CRITICAL || state == State.PENDING;
  }

  /**
   * Returns {@link #failedAtRevision}, or 0 if that cannot be a revision of this store, as in a
   * value that was copied from another cluster.
   *
   * @param modRevision that of the key which has the check
   */
  public long lastFailure(long modRevision) {
    return failedAtRevision < modRevision ? failedAtRevision : 0;
  }

  /** Returns this check with another {@link #failedAtRevision}. */
  public HealthCheck failedAt(long revision) {
    return new HealthCheck(
        id, probe, ttlSeconds, leaseId, removeAfterMs, state, reason, restartCount, revision);
  }

  /** Returns whether it will remove its instance, unless it recovers. */
  public boolean leadsToRemoval() {
    return state == State.CRITICAL && removeAfterMs > 0;
  }

  /** Returns this check as a registration stores it in place of an earlier one. */
  public HealthCheck replacing(HealthCheck earlier) {
    long count = earlier.restartCount + (leadsToRemoval() ? 1 : 0);
    return new HealthCheck(
        id, probe, ttlSeconds, leaseId, removeAfterMs, state, reason, count, failedAtRevision);
  }

  /** Returns this check with another result. */
  public HealthCheck with(State next, String why) {
    return new HealthCheck(
        id, probe, ttlSeconds, leaseId, removeAfterMs, next, why, restartCount, failedAtRevision);
  }

  /** Returns this check on another lease. */
  public HealthCheck onLease(long lease) {
    return new HealthCheck(
        id, probe, ttlSeconds, lease, removeAfterMs, state, reason, restartCount, failedAtRevision);
  }

  /** Returns whether another check tests the same thing, so that its result holds for this one. */
  public boolean continues(HealthCheck other) {
    return id.equals(other.id)
        && (probe == null
            ? other.probe == null
            : other.probe != null && probe.url().equals(other.probe.url()));
  }

  /** Returns whether another check has the same definition, and was restarted as often. */
  public boolean differsOnlyInResults(HealthCheck other) {
    return with(other.state, other.reason)
        .onLease(other.leaseId)
        .failedAt(other.failedAtRevision)
        .equals(other);
  }

  /** Returns the checks in the value of an instance. Whatever else is in that field is ignored. */
  static List<HealthCheck> allOf(InstanceRecord record) {
    Map<String, HealthCheck> checks = new LinkedHashMap<>();
    for (InstanceRecord.Check stored : record.checks()) {
      HealthCheck check = parse(stored);
      if (check != null && check.fitsBeside(checks.keySet())) {
        checks.putIfAbsent(check.id, check);
      }
    }
    return List.copyOf(checks.values());
  }

  /** Returns whether its owner may have it beside some checks. Maintenance does not count. */
  boolean fitsBeside(Set<String> ids) {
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

  /** Returns the check as it is stored. */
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

  /** Estimates its heap. */
  int sizeBytes() {
    int own = 160 + id.length() + reason.length();
    if (probe == null) {
      return own;
    }
    Probe.Options options = probe.options();
    return own
        + 96
        + probe.url().length()
        + options.body().length()
        + options.headers().entrySet().stream()
            .mapToInt(header -> 128 + header.getKey().length() + header.getValue().length())
            .sum();
  }
}
