package io.mooring.registry.api;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.mooring.api.registry.CheckCredentials;
import io.mooring.apply.DeleteCause;
import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.Change;
import io.mooring.catalogue.Endpoint;
import io.mooring.catalogue.HealthCheck;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.InstanceCounts;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.InstanceOverride;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.Probe;
import io.mooring.catalogue.Service;
import io.mooring.catalogue.ServiceName;
import io.mooring.catalogue.ServiceProblem;
import io.mooring.catalogue.SkippedKey;
import io.mooring.catalogue.Status;
import io.mooring.catalogue.StatusTimes;
import io.mooring.catalogue.control.CatalogueService.AuthorizedCaller;
import io.mooring.config.catalogue.Layout;
import io.mooring.machine.lease.Lease;
import io.mooring.machine.mvcc.KeyRange;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Builds the API's JSON for one user, omitting overrides that the user may not read, and masking
 * the check URLs of instances that it may not write.
 */
public final class CatalogueJson {

  private final AuthorizedCaller reader;
  private final Map<Long, Long> remainingNs;

  CatalogueJson(AuthorizedCaller reader) {
    this(reader, Map.of());
  }

  /**
   * Creates a builder that includes the given remaining lease times, which are keyed by lease ID.
   */
  CatalogueJson(AuthorizedCaller reader, Map<Long, Long> remainingNs) {
    this.reader = reader;
    this.remainingNs = remainingNs;
  }

  static JsonObject header(CatalogueView view, Namespace namespace) {
    return new JsonObject()
        .put("revision", view.revision())
        .put("incomplete", view.isIncomplete(namespace));
  }

  /** Adds the cluster ID, which identifies the history that the response's revision belongs to. */
  static JsonObject withCluster(JsonObject response, long clusterId) {
    return response.put("cluster", Long.toHexString(clusterId));
  }

  static JsonObject service(String name, InstanceCounts counts) {
    return new JsonObject()
        .put("name", name)
        .put("instances", counts.total())
        .put("up", counts.count(Status.UP))
        .put("starting", counts.count(Status.STARTING))
        .put("down", counts.count(Status.DOWN))
        .put("drained", counts.count(Status.DRAINED))
        .put("frameworks", new JsonArray(counts.layouts().stream().map(Layout::text).toList()));
  }

  JsonObject instance(ServiceName service, Instance instance) {
    Endpoint main = instance.endpoint();
    InstanceOverride instanceOverride = instance.override();
    return new JsonObject()
        .put("namespace", service.namespace().name())
        .put("service", service.name())
        .put("id", instance.id())
        .put("key", new String(instance.key(), UTF_8))
        .put("framework", instance.layout().text())
        .put("status", instance.status().name())
        .put("address", main.address())
        .put("host", main.host())
        .put("port", main.port())
        .put("endpoints", new JsonArray(instance.urls()))
        .put("version", instance.version())
        .put("weight", instance.weight())
        .put("priority", instance.priority())
        .put("metadata", new JsonObject(new LinkedHashMap<>(instance.metadata())))
        .put("modRevision", instance.modRevision())
        .put("lease", lease(instance.leaseId()))
        .put("ownerObeys", instance.storesOverridesInKey())
        .put("via", instance.origin().via().isEmpty() ? null : instance.origin().via())
        .put(
            "checks",
            new JsonArray(instance.checks().stream().map(check -> check(instance, check)).toList()))
        .put(
            "control",
            instanceOverride != null && mayRead(instanceOverride)
                ? override(instanceOverride, false)
                : null);
  }

  private JsonObject check(Instance instance, HealthCheck check) {
    Probe probe = check.probe();
    return new JsonObject()
        .put("id", visibleUrl(instance, check.id()))
        .put("url", probe == null ? null : visibleUrl(instance, probe.url()))
        .put("intervalMs", probe == null ? null : probe.intervalMs())
        .put("ttlSeconds", check.ttlSeconds() == 0 ? null : check.ttlSeconds())
        .put("status", check.state().text())
        .put("reason", check.reason());
  }

  /** Returns a check's URL as the user may see it. A check's ID may also be its URL. */
  private String visibleUrl(Instance instance, String url) {
    return reader.mayWrite(new KeyRange(instance.key(), null, true))
        ? url
        : CheckCredentials.maskUrl(url);
  }

  JsonObject problem(ServiceProblem problem, StatusTimes times) {
    Change departure = problem.departure();
    OptionalLong since =
        departure != null
            ? OptionalLong.of(departure.unixMs())
            : times.sinceUnixMs(problem.service(), problem.example());
    return service(problem.service().name(), problem.counts())
        .put("problem", problem.kind().text())
        .put("reason", reason(problem))
        .put("since", since.isEmpty() ? null : Instant.ofEpochMilli(since.getAsLong()).toString())
        .put(
            "time", departure == null ? null : Instant.ofEpochMilli(departure.unixMs()).toString());
  }

  private String reason(ServiceProblem problem) {
    Instance instance = problem.example();
    Change departure = problem.departure();
    if (departure != null) {
      DeleteCause cause = Objects.requireNonNullElse(departure.cause(), DeleteCause.UNKNOWN);
      return "the last instance, " + instance.id() + ", left: " + describe(cause, instance);
    }
    InstanceOverride instanceOverride = instance.override();
    String cause =
        instanceOverride != null && instanceOverride.drain()
            ? (mayRead(instanceOverride) ? instanceOverride.reason() : "")
            : instance.checks().stream()
                .filter(check -> check.state() == HealthCheck.State.CRITICAL)
                .map(HealthCheck::reason)
                .findFirst()
                .orElse("");
    return instance.id()
        + " is "
        + instance.status().name().toLowerCase(Locale.ROOT)
        + (cause.isEmpty() ? "" : ": " + cause);
  }

  private String describe(DeleteCause cause, Instance instance) {
    String byUser = cause.user().isEmpty() ? "" : " by " + cause.user();
    return switch (cause.kind()) {
      case LEASE_EXPIRED -> "lease expired";
      case LEASE_REVOKED -> "lease revoked" + byUser;
      case DEREGISTERED -> "deregistered" + byUser;
      case REPLACED ->
          "replaced by a new registration"
              + (cause.user().isEmpty() ? "" : " of user " + cause.user());
      case KEY_DELETED -> "key deleted" + byUser;
      case HEALTH_CHECK ->
          instance.checks().stream()
              .filter(HealthCheck::leadsToRemoval)
              .map(check ->
                  visibleUrl(instance, check.id())
                      + (check.reason().isEmpty() ? "" : ": " + check.reason()))
              .collect(Collectors.joining("; ", "removed by a health check (", ")"));
      case UNKNOWN -> "cause unknown";
    };
  }

  private boolean mayRead(InstanceOverride instanceOverride) {
    byte[] key = instanceOverride.key().getBytes(UTF_8);
    return reader.mayRead(new KeyRange(key, null, true));
  }

  private @Nullable JsonObject lease(long id) {
    if (id == 0) {
      return null;
    }
    Lease lease = reader.view().leases().get(id);
    JsonObject json =
        new JsonObject()
            .put("id", String.format(Locale.ROOT, "%016x", id))
            .put("ttlSeconds", lease == null ? null : lease.ttlSeconds());
    Long ns = remainingNs.get(id);
    if (ns != null) {
      // The leader reports exactly 0 for a lease whose expiry is deferred, and a negative time for
      // one that it is revoking.
      json.put("remainingMs", Math.max(0, TimeUnit.NANOSECONDS.toMillis(ns))).put("held", ns == 0);
    }
    return json;
  }

  JsonObject change(Change change) {
    Instance before = change.before();
    JsonObject json =
        new JsonObject()
            .put("type", before == null ? "arrived" : change.after() == null ? "left" : "changed")
            .put("time", Instant.ofEpochMilli(change.unixMs()).toString())
            .put("revision", change.revision())
            .put("instance", instance(change.service(), change.instance()));
    DeleteCause cause = change.cause();
    if (cause != null) {
      boolean showsAddress = !cause.address().isEmpty() && reader.maySeeAddressOf(cause.user());
      json.put("cause", cause.kind().text())
          .put("user", cause.user().isEmpty() ? null : cause.user())
          .put("clientAddress", showsAddress ? cause.address() : null)
          .put("reason", describe(cause, change.instance()));
    }
    return before != null && change.after() != null
        ? json.put("previous", instance(change.service(), before))
        : json;
  }

  static JsonObject override(InstanceOverride instanceOverride, boolean orphaned) {
    return new JsonObject()
        .put("namespace", instanceOverride.service().namespace().name())
        .put("service", instanceOverride.service().name())
        .put("id", instanceOverride.id())
        .put("key", instanceOverride.key())
        .put("drain", instanceOverride.drain())
        .put("weight", instanceOverride.weight() == 0 ? null : instanceOverride.weight())
        .put("by", instanceOverride.by())
        .put("reason", instanceOverride.reason())
        .put("time", instanceOverride.time())
        .put("modRevision", instanceOverride.modRevision())
        .put("orphaned", orphaned);
  }

  /**
   * Returns the response to a request that modified an instance's override. The override may no
   * longer exist.
   */
  public static JsonObject overrideResponse(
      CatalogueView view, InstanceName name, boolean orphaned) {
    InstanceOverride instanceOverride = view.overrides().get(name.overrideKey().getBytes(UTF_8));
    return header(view, name.service().namespace())
        .put("control", instanceOverride == null ? null : override(instanceOverride, orphaned));
  }

  /**
   * Extends an {@link #overrideResponse} with whether the override will affect the instances'
   * callers. Adds a warning if some callers may ignore the override.
   */
  public static JsonObject withEffect(JsonObject response, List<Instance> instances) {
    List<String> otherFrameworks =
        instances.stream()
            .filter(instance -> !instance.storesOverridesInKey())
            .map(instance -> instance.layout().text())
            .distinct()
            .toList();
    response.put("ownerObeys", otherFrameworks.isEmpty());
    return otherFrameworks.isEmpty()
        ? response
        : response.put(
            "warning",
            "The instance's key is unchanged, so clients that read keys directly and ignore"
                + " overrides, such as "
                + String.join(" and ", otherFrameworks)
                + " clients, still send it traffic.");
  }

  /** Returns true if the override applies to no instance that the user may read. */
  boolean isOrphaned(CatalogueView view, InstanceOverride instanceOverride) {
    Service service = view.service(instanceOverride.service());
    return service == null
        || service.withId(instanceOverride.id()).stream()
            .noneMatch(instance -> reader.mayRead(new KeyRange(instance.key(), null, true)));
  }

  static JsonObject skipped(byte[] key, SkippedKey entry) {
    ByteString bytes = ByteString.copyFrom(key);
    return new JsonObject()
        .put("key", bytes.isValidUtf8() ? bytes.toStringUtf8() : TextFormat.escapeBytes(bytes))
        .put("framework", entry.source().layout().text())
        .put("reason", entry.reason())
        .put("modRevision", entry.modRevision());
  }
}
