package io.mooring.registry.api;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdException;
import io.mooring.catalogue.Catalogue;
import io.mooring.catalogue.Endpoint;
import io.mooring.catalogue.HealthCheck;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.InstanceDraft;
import io.mooring.catalogue.InstanceFilter;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.Probe;
import io.mooring.catalogue.Service;
import io.mooring.catalogue.ServiceName;
import io.mooring.catalogue.control.CatalogueService;
import io.mooring.catalogue.control.InstanceOwnership;
import io.mooring.catalogue.control.InstanceRegistrar;
import io.mooring.catalogue.store.Requester;
import io.mooring.eventloop.VertxLoop;
import io.mooring.health.ProbePolicy;
import io.mooring.registry.web.Arguments;
import io.mooring.registry.web.HttpErrors;
import io.mooring.service.call.CallContext;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The routes that register, renew and deregister instances for applications that don't write their
 * own keys. One instance per client event loop, and confined to it.
 */
public final class RegistrationHandlers {

  private static final String VIA = InstanceOwnership.JSON_API;
  static final List<String> CHECK_FIELDS =
      List.of(
          "id",
          "url",
          "ttl",
          "interval",
          "timeout",
          "passes",
          "failures",
          "removeAfter",
          "method",
          "headers",
          "body",
          "redirects",
          "verify",
          "serverName");
  private static final Set<String> NON_STRING_CHECK_FIELDS =
      Set.of("passes", "failures", "headers", "redirects", "verify");

  private final VertxLoop loop;
  private final Catalogue catalogue;
  private final CatalogueService service;
  private final InstanceRegistrar registrar;
  private final ProbePolicy policy;

  public RegistrationHandlers(
      VertxLoop loop,
      Catalogue catalogue,
      CatalogueService service,
      InstanceRegistrar registrar,
      ProbePolicy policy) {
    this.loop = loop;
    this.catalogue = catalogue;
    this.service = service;
    this.registrar = registrar;
    this.policy = policy;
  }

  Future<Buffer> register(CallContext context, Arguments arguments) {
    InstanceDraft requested = parseDraft(arguments);
    InstanceName name = requested.name();
    Requester requester = Requester.of(context);
    return registrar
        .requireWrite(requester, name)
        .compose(allowed -> policy.validateProbes(loop.context(), requested.checks()))
        .compose(admitted ->
            registrar.register(
                requester,
                name,
                VIA,
                existing ->
                    keepProbeResults(existing, parseDraft(arguments))
                        .recordRegion(catalogue.region(), existing)))
        .compose(stored -> describe(context, name));
  }

  /**
   * Like {@link #register}, but fails if the service already has an instance with the same ID or
   * address.
   */
  Future<Buffer> create(CallContext context, Arguments arguments) {
    InstanceDraft requested = parseDraft(arguments);
    InstanceName name = requested.name();
    String address =
        InstanceDraft.parseEndpoint(arguments.array("endpoints", String.class).get(0)).address();
    EtcdException alreadyExists =
        HttpErrors.of(Code.ALREADY_EXISTS, "the service already has an instance at " + address)
            .exception();
    InstanceRegistrar.Edit ifAbsent =
        stored -> {
          if (stored != null) {
            throw alreadyExists;
          }
          return parseDraft(arguments).recordRegion(catalogue.region(), null);
        };
    Requester requester = Requester.of(context);
    return registrar
        .requireWrite(requester, name)
        .compose(allowed -> policy.validateProbes(loop.context(), requested.checks()))
        .compose(admitted -> isListed(context, name.service(), address))
        .compose(listed ->
            listed ? Future.failedFuture(alreadyExists) : registrar.edit(requester, name, ifAbsent))
        .compose(stored -> describe(context, name));
  }

  /** Returns whether the caller can see an instance at an address, with any ID or framework. */
  private Future<Boolean> isListed(CallContext context, ServiceName name, String address) {
    return registrar
        .currentView(Requester.of(context))
        .compose(view ->
            service
                .authenticateReader(context)
                .map(reader -> {
                  Service found = view.service(name);
                  InstanceFilter atAddress =
                      InstanceFilter.of(reader)
                          .and(instance -> instance.endpoint().address().equals(address));
                  return found != null && atAddress.count(found).total() > 0;
                }));
  }

  /**
   * Carries over the stored probe results, so that registering again does not change the status.
   */
  private static InstanceDraft keepProbeResults(
      @Nullable InstanceDraft stored, InstanceDraft requested) {
    for (HealthCheck check : requested.checks()) {
      HealthCheck earlier = stored == null ? null : stored.check(check.id());
      if (check.probe() != null && earlier != null && earlier.hasSameTarget(check)) {
        requested.putCheck(check.withResult(earlier.state(), earlier.reason()));
      }
    }
    return requested;
  }

  private static InstanceDraft parseDraft(Arguments arguments) {
    Map<String, String> metadata = arguments.strings("metadata");
    long weight = arguments.number("weight", 1, Integer.MAX_VALUE, 0);
    if (weight > 0 || !metadata.containsKey("weight")) {
      // Always store a weight, because frameworks have different defaults.
      metadata.put("weight", weight > 0 ? Long.toString(weight) : "100");
    }
    List<String> endpoints = arguments.array("endpoints", String.class);
    try {
      List<Endpoint> parsed = endpoints.stream().map(InstanceDraft::parseEndpoint).toList();
      if (parsed.isEmpty() || parsed.stream().anyMatch(endpoint -> endpoint.port() == 0)) {
        throw Arguments.invalid(
            "an instance needs endpoints with ports, as in tcp://10.0.0.7:5432");
      }
      String id = Objects.requireNonNullElse(arguments.optional("id"), parsed.get(0).address());
      InstanceDraft draft =
          InstanceDraft.of(new InstanceName(arguments.service(), id), VIA, endpoints, metadata)
              .setVersion(Objects.requireNonNullElse(arguments.optional("version"), ""))
              .setLease(arguments.hexadecimal("lease", 0));
      for (JsonObject json : arguments.array("checks", JsonObject.class)) {
        HealthCheck check =
            parseCheck(Arguments.ofJson(json, CHECK_FIELDS, NON_STRING_CHECK_FIELDS));
        if (draft.check(check.id()) != null) {
          throw Arguments.invalid("checks of the same type must each have a unique \"id\"");
        }
        draft.registerCheck(check);
      }
      return draft;
    } catch (IllegalArgumentException e) {
      throw Arguments.invalid(String.valueOf(e.getMessage()));
    }
  }

  private static HealthCheck parseCheck(Arguments check) {
    String url = check.optional("url");
    long ttlSeconds = (check.millis("ttl", 0) + 999) / 1_000;
    if (url == null && ttlSeconds == 0) {
      throw Arguments.invalid("a check needs a \"url\" or a \"ttl\"");
    }
    Probe probe = url == null ? null : parseProbe(url, check);
    return new HealthCheck(
        Objects.requireNonNullElse(
            check.optional("id"), probe == null ? "ttl" : probe.target().scheme()),
        probe,
        ttlSeconds,
        0,
        check.millis("removeAfter", 0),
        probe == null ? HealthCheck.State.PASSING : HealthCheck.State.PENDING,
        "");
  }

  private static Probe parseProbe(String url, Arguments check) {
    return new Probe(
        url,
        check.millis("interval", Probe.DEFAULT_INTERVAL_MS),
        check.millis("timeout", Probe.DEFAULT_TIMEOUT_MS),
        (int) check.number("passes", 1, Integer.MAX_VALUE, 1),
        (int) check.number("failures", 1, Integer.MAX_VALUE, 1),
        new Probe.Options(
            Objects.requireNonNullElse(check.optional("method"), "GET"),
            check.strings("headers"),
            Objects.requireNonNullElse(check.optional("body"), ""),
            check.optional("redirects") == null || check.isTrue("redirects"),
            check.optional("verify") == null || check.isTrue("verify"),
            Objects.requireNonNullElse(check.optional("serverName"), "")));
  }

  private Future<Buffer> describe(CallContext context, InstanceName name) {
    return catalogue
        .current(loop)
        .compose(view ->
            service
                .authenticateReader(context)
                .map(reader -> {
                  Instance instance = view.instance(name);
                  JsonObject json =
                      instance == null
                          ? null
                          : new CatalogueJson(reader).instance(name.service(), instance);
                  return CatalogueJson.header(view, name.service().namespace())
                      .put("instance", json)
                      .toBuffer();
                }));
  }

  Future<Buffer> deregister(CallContext context, Arguments arguments) {
    return registrar
        .deregister(Requester.of(context), nameOf(arguments), VIA)
        .map(existed -> JsonObject.of("deleted", existed).toBuffer());
  }

  Future<Buffer> renew(CallContext context, Arguments arguments) {
    InstanceName name = nameOf(arguments);
    String check = Objects.requireNonNullElse(arguments.optional("check"), "ttl");
    HealthCheck.State state =
        HealthCheck.State.named(
            Objects.requireNonNullElse(arguments.optional("status"), "passing"));
    if (state == null || state == HealthCheck.State.PENDING) {
      throw Arguments.invalid("\"status\" must be passing, warning or critical");
    }
    String reason = Objects.requireNonNullElse(arguments.optional("reason"), "");
    return registrar
        .renewCheck(Requester.of(context), name, check, state, reason)
        .map(found -> {
          if (!found) {
            throw HttpErrors.of(
                    Code.NOT_FOUND, "instance not found, or it has no TTL check \"" + check + "\"")
                .exception();
          }
          return JsonObject.of("status", state.text()).toBuffer();
        });
  }

  private static InstanceName nameOf(Arguments arguments) {
    InstanceName name = new InstanceName(arguments.service(), arguments.required("id"));
    if (!ServiceName.isValidSegment(name.service().name())
        || !ServiceName.isValidSegment(name.id())) {
      throw Arguments.invalid(
          "a service name or instance ID must not contain '/' or control characters");
    }
    return name;
  }
}
