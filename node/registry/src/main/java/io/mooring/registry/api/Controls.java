package io.mooring.registry.api;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.api.error.Code;
import io.mooring.api.error.TransportError;
import io.mooring.catalogue.Catalogue;
import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.Control;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.Selection;
import io.mooring.catalogue.Service;
import io.mooring.catalogue.control.CatalogueService;
import io.mooring.catalogue.control.CatalogueService.Reader;
import io.mooring.client.internal.ControlValue;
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

/** The routes that drain an instance or change its weight. Confined to one client loop. */
public final class Controls {

  private final Loop loop;
  private final Catalogue catalogue;
  private final CatalogueService service;

  public Controls(Loop loop, Catalogue catalogue, CatalogueService service) {
    this.loop = loop;
    this.catalogue = catalogue;
    this.service = service;
  }

  Future<Buffer> drain(CallContext context, Arguments arguments) {
    String reason = Objects.requireNonNullElse(arguments.optional("reason"), "");
    String claimed = Objects.requireNonNullElse(arguments.optional("by"), "");
    String time =
        Instant.ofEpochMilli(catalogue.unixMs()).truncatedTo(ChronoUnit.SECONDS).toString();
    return edit(
        context,
        arguments,
        (caller, old) ->
            ControlValue.drained(
                old, caller.user().isEmpty() ? claimed : caller.user(), reason, time));
  }

  Future<Buffer> weight(CallContext context, Arguments arguments) {
    int weight = (int) arguments.number("weight", 1, Integer.MAX_VALUE, 0);
    return edit(context, arguments, (caller, old) -> ControlValue.weighted(old, weight));
  }

  /** Changes the control key of an instance that exists. */
  private Future<Buffer> edit(
      CallContext context, Arguments arguments, BiFunction<Reader, String, String> edit) {
    String key = controlKey(arguments);
    return service
        .writer(context, key)
        .compose(
            caller ->
                catalogue
                    .current(loop)
                    .map(view -> target(view, caller, arguments))
                    .compose(
                        instances ->
                            service
                                .edit(context, key, old -> edit.apply(caller, old))
                                .compose(written -> control(caller, key))
                                .map(answer -> withEffect(answer, instances).toBuffer())));
  }

  /** A drain of a mistyped id would seem to work, and the instance would keep its traffic. */
  private static List<Instance> target(CatalogueView view, Reader caller, Arguments arguments) {
    String name = arguments.required("service");
    String id = arguments.required("id");
    Service found = view.service(arguments.service());
    List<Instance> instances =
        found == null
            ? List.of()
            : found.withId(id).stream().filter(Selection.of(caller::mayRead)::has).toList();
    if (instances.isEmpty()) {
      String text = "mooring: the service \"" + name + "\" has no instance \"" + id + "\"";
      throw new TransportError(Code.NOT_FOUND, text).exception();
    }
    return instances;
  }

  private static JsonObject withEffect(JsonObject answer, List<Instance> instances) {
    List<String> foreign =
        instances.stream()
            .filter(instance -> !instance.ownerObeys())
            .map(instance -> instance.layout().text())
            .distinct()
            .toList();
    answer.put("ownerObeys", foreign.isEmpty());
    return foreign.isEmpty()
        ? answer
        : answer.put(
            "warning",
            "This holds in the catalogue and in DNS only. The instance's key stays, so clients"
                + " that read the keys, such as those of "
                + String.join(" and ", foreign)
                + ", still call it as before.");
  }

  Future<Buffer> undrain(CallContext context, Arguments arguments) {
    String key = controlKey(arguments);
    return service
        .writer(context, key)
        .compose(
            caller ->
                service
                    .edit(context, key, ControlValue::undrained)
                    .compose(written -> control(caller, key)))
        .map(JsonObject::toBuffer);
  }

  Future<Buffer> deleteControl(CallContext context, Arguments arguments) {
    String key = controlKey(arguments);
    return service
        .writer(context, key)
        .compose(caller -> service.delete(context, key))
        .map(deleted -> new JsonObject().put("deleted", deleted).toBuffer());
  }

  private Future<JsonObject> control(Reader caller, String key) {
    return catalogue
        .current(loop)
        .map(
            view -> {
              Control control = view.controls().get(key.getBytes(UTF_8));
              CatalogueJson json = new CatalogueJson(caller);
              return CatalogueJson.header(view)
                  .put(
                      "control",
                      control == null
                          ? null
                          : CatalogueJson.control(control, json.isOrphaned(view, control)));
            });
  }

  private static String controlKey(Arguments arguments) {
    String id = arguments.required("id");
    if (id.contains("/")) {
      throw Arguments.invalid("an id has no slash");
    }
    return new InstanceName(arguments.service(), id).controlKey();
  }
}
