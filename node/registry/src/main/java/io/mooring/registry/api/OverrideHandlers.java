package io.mooring.registry.api;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.api.error.Code;
import io.mooring.api.error.TransportError;
import io.mooring.api.registry.OverrideValue;
import io.mooring.catalogue.Catalogue;
import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.InstanceFilter;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.InstanceOverride;
import io.mooring.catalogue.Service;
import io.mooring.catalogue.control.CatalogueService;
import io.mooring.catalogue.control.CatalogueService.AuthorizedCaller;
import io.mooring.catalogue.control.InstanceRegistrar;
import io.mooring.catalogue.control.OverrideWriter;
import io.mooring.catalogue.store.Requester;
import io.mooring.eventloop.Loop;
import io.mooring.registry.web.Arguments;
import io.mooring.service.call.CallContext;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import java.util.function.BiFunction;

/** The routes that drain an instance or change its weight. Confined to one client event loop. */
public final class OverrideHandlers {

  private final Loop loop;
  private final Catalogue catalogue;
  private final CatalogueService service;
  private final InstanceRegistrar registrar;
  private final OverrideWriter overrideWriter;

  public OverrideHandlers(
      Loop loop,
      Catalogue catalogue,
      CatalogueService service,
      InstanceRegistrar registrar,
      OverrideWriter overrideWriter) {
    this.registrar = registrar;
    this.loop = loop;
    this.catalogue = catalogue;
    this.service = service;
    this.overrideWriter = overrideWriter;
  }

  Future<Buffer> drain(CallContext context, Arguments arguments) {
    String reason = Objects.requireNonNullElse(arguments.optional("reason"), "");
    String claimedUser = Objects.requireNonNullElse(arguments.optional("by"), "");
    String time =
        Instant.ofEpochMilli(catalogue.unixMs()).truncatedTo(ChronoUnit.SECONDS).toString();
    return edit(
        context,
        arguments,
        (caller, old) ->
            OverrideValue.withDrain(
                old, caller.user().isEmpty() ? claimedUser : caller.user(), reason, time));
  }

  Future<Buffer> weight(CallContext context, Arguments arguments) {
    int weight = (int) arguments.number("weight", 1, Integer.MAX_VALUE, 0);
    return edit(context, arguments, (caller, old) -> OverrideValue.withWeight(old, weight));
  }

  /** Modifies the override of an existing instance. */
  private Future<Buffer> edit(
      CallContext context, Arguments arguments, BiFunction<AuthorizedCaller, String, String> edit) {
    InstanceName name = nameOf(arguments);
    return service
        .authorizeWriter(context, name.overrideKey())
        .compose(caller ->
            registrar
                .currentView(Requester.of(context))
                .map(view -> requireInstances(view, caller, arguments))
                .compose(instances ->
                    overrideWriter
                        .edit(Requester.of(context), name, old -> edit.apply(caller, old))
                        .compose(written -> describeOverride(caller, name))
                        .map(
                            response -> CatalogueJson.withEffect(response, instances).toBuffer())));
  }

  /**
   * Returns the requested instances, or fails if the caller can see none. Without this check,
   * draining a mistyped ID would appear to succeed while the instance kept receiving traffic.
   */
  private static List<Instance> requireInstances(
      CatalogueView view, AuthorizedCaller caller, Arguments arguments) {
    String name = arguments.required("service");
    String id = arguments.required("id");
    Service found = view.service(arguments.service());
    List<Instance> instances =
        found == null
            ? List.of()
            : found.withId(id).stream().filter(InstanceFilter.of(caller)::matches).toList();
    if (instances.isEmpty()) {
      String text = "mooring: service \"" + name + "\" has no instance \"" + id + "\"";
      throw new TransportError(Code.NOT_FOUND, text).exception();
    }
    return instances;
  }

  Future<Buffer> undrain(CallContext context, Arguments arguments) {
    InstanceName name = nameOf(arguments);
    return service
        .authorizeWriter(context, name.overrideKey())
        .compose(caller ->
            overrideWriter
                .undrain(Requester.of(context), name)
                .compose(outcome -> undrainResponse(caller, name, outcome)))
        .map(JsonObject::toBuffer);
  }

  private Future<JsonObject> undrainResponse(
      AuthorizedCaller caller, InstanceName name, OverrideWriter.UndrainResult outcome) {
    String remainingReason = outcome.remainingDrainReason();
    if (remainingReason.isEmpty()) {
      return describeOverride(caller, name);
    }
    if (!outcome.clearedAny()) {
      throw new TransportError(Code.ABORTED, "mooring: " + remainingReason).exception();
    }
    return describeOverride(caller, name)
        .map(response ->
            response.put("warning", "The instance remains drained: " + remainingReason + "."));
  }

  Future<Buffer> deleteOverride(CallContext context, Arguments arguments) {
    InstanceName name = nameOf(arguments);
    return service
        .authorizeWriter(context, name.overrideKey())
        .compose(caller -> overrideWriter.delete(Requester.of(context), name))
        .map(deleted -> new JsonObject().put("deleted", deleted).toBuffer());
  }

  private Future<JsonObject> describeOverride(AuthorizedCaller caller, InstanceName name) {
    return catalogue
        .current(loop)
        .map(view -> {
          InstanceOverride override = view.overrides().get(name.overrideKey().getBytes(UTF_8));
          boolean orphaned =
              override != null && new CatalogueJson(caller).isOrphaned(view, override);
          return CatalogueJson.overrideResponse(view, name, orphaned);
        });
  }

  private static InstanceName nameOf(Arguments arguments) {
    String id = arguments.required("id");
    if (id.contains("/")) {
      throw Arguments.invalid("an instance ID must not contain '/'");
    }
    return new InstanceName(arguments.service(), id);
  }
}
