package io.mooring.catalogue;

import io.mooring.api.registry.InstanceRecord;
import io.mooring.api.registry.JsonFields;
import io.mooring.apply.DeleteCause;
import io.mooring.base.Check;
import io.mooring.catalogue.Instance.Decoded;
import io.mooring.config.catalogue.Layout;
import io.mooring.config.catalogue.Source;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.LinkedHashMap;
import java.util.stream.Stream;

/**
 * The JSON format that members use to exchange and save {@link DepartureLog} entries. Members of
 * different releases read it, so fields may only be added.
 */
public final class DepartureCodec {

  private DepartureCodec() {}

  public static JsonObject encode(Change departure) {
    Instance instance = departure.instance();
    DeleteCause cause = Check.present(departure.cause(), "departure has no cause");
    InstanceRecord ownFields = InstanceRecord.of(new JsonObject(), true);
    ownFields.setVia(instance.origin().via());
    ownFields.setChecks(instance.checks().stream().map(HealthCheck::toStored).toList());
    return new JsonObject()
        .put("revision", departure.revision())
        .put("unixMs", departure.unixMs())
        .put("cause", cause.kind().text())
        .put("user", cause.user())
        .put("clientAddress", cause.address())
        .put("namespace", departure.service().namespace().name())
        .put("service", departure.service().name())
        .put("key", instance.key())
        .put("prefix", instance.source().prefix())
        .put("prefixLayout", instance.source().layout().text())
        .put("lease", instance.leaseId())
        .put("modRevision", instance.modRevision())
        .put("layout", instance.layout().text())
        .put("urls", new JsonArray(instance.urls()))
        .put("version", instance.version())
        .put("metadata", new JsonObject(new LinkedHashMap<>(instance.metadata())))
        .put("weight", instance.weight())
        .put("priority", instance.priority())
        .put("status", instance.status().name())
        .put("ownFields", ownFields.encode());
  }

  /** Throws a {@link RuntimeException} if the JSON is malformed. */
  public static Change decode(JsonObject json) {
    Decoded registration =
        new Decoded(
                parseLayout(json.getString("layout")),
                json.getJsonArray("urls").stream().map(String.class::cast).toList(),
                json.getString("version"),
                JsonFields.strings(json, "metadata"),
                json.getInteger("weight"),
                json.getInteger("priority"),
                Status.valueOf(json.getString("status")))
            .withChecksAndOrigin(InstanceRecord.parse(json.getString("ownFields"), true));
    Instance instance =
        new Instance(
            json.getBinary("key"),
            new Source(parseLayout(json.getString("prefixLayout")), json.getString("prefix")),
            json.getLong("lease"),
            json.getLong("modRevision"),
            registration);
    DeleteCause.Kind kind =
        Stream.of(DeleteCause.Kind.values())
            .filter(candidate -> candidate.text().equals(json.getString("cause")))
            .findAny()
            .orElse(DeleteCause.Kind.UNKNOWN);
    return new Change(
        new ServiceName(Namespace.of(json.getString("namespace")), json.getString("service")),
        instance.summary(), // the writer may have included secrets
        null,
        json.getLong("revision"),
        json.getLong("unixMs"),
        new DeleteCause(kind, json.getString("user"), json.getString("clientAddress", "")));
  }

  private static Layout parseLayout(String name) {
    Layout layout = Layout.named(name);
    if (layout == null) {
      throw new IllegalArgumentException("unknown layout");
    }
    return layout;
  }
}
