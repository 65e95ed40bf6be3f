package io.mooring.it.dialect.eureka;

import io.mooring.it.dialect.eureka.Call.Kind;
import io.mooring.it.dialect.eureka.Call.Name;
import io.mooring.it.dialect.eureka.Call.Via;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;

/** Makes the calls of one sequence, for four instances of two applications of its own. */
final class RandomCalls {

  /** Where an instance has its id. */
  private enum IdIn {
    INSTANCE_ID,
    HOST_NAME,
    AMAZONS_METADATA,
    METADATA
  }

  private static final String OWN_DATA_CENTER =
      "com.netflix.appinfo.InstanceInfo$DefaultDataCenterInfo";

  private static final List<Kind> KINDS =
      List.of(
          Kind.REGISTER,
          Kind.REGISTER,
          Kind.REGISTER,
          Kind.REGISTER,
          Kind.REGISTER,
          Kind.HEARTBEAT,
          Kind.HEARTBEAT,
          Kind.HEARTBEAT,
          Kind.SET_OVERRIDE,
          Kind.SET_OVERRIDE,
          Kind.SET_OVERRIDE,
          Kind.DELETE_OVERRIDE,
          Kind.DELETE_OVERRIDE,
          Kind.METADATA,
          Kind.CANCEL);

  private static final List<String> STATUSES =
      List.of("UP", "UP", "UP", "DOWN", "STARTING", "OUT_OF_SERVICE", "OUT_OF_SERVICE");
  private static final List<String> METADATA_KEYS =
      List.of("zone", "management.port", "build_id", "a b", "weight", "größe", "зона", "区域");
  private static final List<String> METADATA_VALUES = List.of("7", "eu 1", "<a>&\"", "ü", "");
  private static final List<String> VIPS = List.of("pay", "Pay", "bank", "pay,bank");

  private final Random random;
  private final int sequence;

  /** It grows slowly, so that a call's timestamp may be older, equal or newer. */
  private long nowMs = 100;

  RandomCalls(long seed, int sequence) {
    this.random = new Random(seed);
    this.sequence = sequence;
  }

  List<Name> names() {
    return List.of(
        new Name("PAY-" + sequence, "host:pay:" + sequence),
        new Name("PAY-" + sequence, "host-" + sequence),
        new Name("BANK_" + sequence, "i-" + sequence),
        new Name("BANK_" + sequence, "old:" + sequence));
  }

  private IdIn idIn(Name name) {
    return IdIn.values()[names().indexOf(name)];
  }

  /** Returns one request, or the items of a batch, each for another instance. */
  List<Call> nextWrite() {
    if (oneIn(12)) {
      nowMs++;
    }
    boolean withPeers = sequence % 2 == 1;
    if (withPeers && oneIn(3)) {
      List<Name> names = new ArrayList<>(names());
      Collections.shuffle(names, random);
      return names.stream()
          .limit(1 + random.nextInt(3))
          .map(name -> call(Via.BATCH, name))
          .toList();
    }
    Name name = pick(names());
    if (withPeers && oneIn(4)) {
      return List.of(call(Via.PEER, name));
    }
    // Eureka looks for an id in the metadata only in JSON.
    boolean xml = oneIn(3) && idIn(name) != IdIn.METADATA;
    return List.of(call(xml ? Via.CLIENT_XML : Via.CLIENT_JSON, name));
  }

  /** Returns the path of a read. */
  String nextRead() {
    Name name = pick(names());
    return pick(
        List.of(
            "apps",
            "apps/",
            "apps/delta",
            "apps/delta",
            "v2/apps",
            "apps/" + name.app(),
            "apps/" + name.app().toLowerCase(Locale.ROOT),
            name.path(),
            "instances/" + name.id().replace(":", "%3A"),
            "vips/" + pick(List.of("pay", "bank", "other")),
            "svips/" + pick(List.of("pay", "bank"))));
  }

  boolean oneIn(int cases) {
    return random.nextInt(cases) == 0;
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private Call call(Via via, Name name) {
    boolean fromPeer = via == Via.PEER || via == Via.BATCH;
    Kind kind = pick(KINDS);
    while (fromPeer && kind == Kind.METADATA) {
      kind = pick(KINDS); // a peer replicates that as a registration
    }
    Map<String, String> parameters = new HashMap<>();
    switch (kind) {
      case HEARTBEAT -> {
        if (fromPeer || !oneIn(4)) {
          parameters.put("status", pick(STATUSES));
          parameters.put("lastDirtyTimestamp", Long.toString(timestamp()));
        }
        if (oneIn(4)) {
          parameters.put("overriddenstatus", pick(STATUSES));
        }
      }
      case SET_OVERRIDE, DELETE_OVERRIDE -> {
        if (fromPeer || !oneIn(kind == Kind.SET_OVERRIDE ? 40 : 4)) {
          parameters.put("value", oneIn(15) ? pick(List.of("UNKNOWN", "away")) : pick(STATUSES));
        }
        if (fromPeer || oneIn(4)) {
          parameters.put("lastDirtyTimestamp", Long.toString(timestamp()));
        }
      }
      case METADATA -> parameters.putAll(metadata());
      case REGISTER, CANCEL -> {}
    }
    JsonObject document = kind == Kind.REGISTER ? document(name, via) : new JsonObject();
    return new Call(kind, via, name, parameters, document);
  }

  private long timestamp() {
    return nowMs - (oneIn(4) ? 1 : 0);
  }

  private Map<String, String> metadata() {
    Map<String, String> entries = new HashMap<>();
    for (int left = random.nextInt(4); left > 0; left--) {
      entries.put(pick(METADATA_KEYS), pick(METADATA_VALUES));
    }
    return entries;
  }

  // Documents.

  /** Returns the least that both servers take. */
  JsonObject plainDocument(Name name) {
    IdIn idIn = idIn(name);
    JsonObject document =
        JsonObject.of("app", name.app(), "hostName", "old", "ipAddr", "10.0.0." + idIn.ordinal())
            .put("dataCenterInfo", JsonObject.of("@class", OWN_DATA_CENTER, "name", "MyOwn"))
            .put("metadata", new JsonObject());
    switch (idIn) {
      case INSTANCE_ID -> document.put("instanceId", name.id());
      case HOST_NAME -> document.put("hostName", name.id());
      case AMAZONS_METADATA ->
          document.put(
              "dataCenterInfo",
              JsonObject.of("@class", "com.netflix.appinfo.AmazonInfo", "name", "Amazon")
                  .put(
                      "metadata",
                      JsonObject.of("instance-id", name.id(), "availability-zone", "a")));
      case METADATA -> document.getJsonObject("metadata").put("instanceId", "" + sequence);
    }
    return document;
  }

  private JsonObject document(Name name, Via via) {
    JsonObject document = plainDocument(name);
    metadata().forEach(document.getJsonObject("metadata")::put);
    long dirtyMs = timestamp();
    document.put("lastDirtyTimestamp", pick(List.<Object>of(dirtyMs, Long.toString(dirtyMs))));
    if (!oneIn(10)) {
      document.put("status", oneIn(25) ? "UNKNOWN" : pick(STATUSES));
    }
    if (oneIn(2)) {
      String field = via == Via.CLIENT_XML || oneIn(3) ? "overriddenstatus" : "overriddenStatus";
      document.put(field, oneIn(3) ? pick(STATUSES) : "UNKNOWN");
    }
    if (oneIn(4)) {
      document.put("app", name.app().toLowerCase(Locale.ROOT));
    }
    if (idIn(name) == IdIn.INSTANCE_ID) {
      document.put(
          "hostName",
          pick(List.of("host", "10.0.0.0", "büro-7", "host:9000", "http://host", "my host")));
    }
    addOptionalFields(document, via);
    if (oneIn(12)) {
      spoil(document);
    }
    return document;
  }

  private void addOptionalFields(JsonObject document, Via via) {
    boolean xml = via == Via.CLIENT_XML;
    List<Object> enabled =
        xml ? List.of("true", "false") : List.of("true", "false", true, false, 1);
    List<Object> seconds = xml ? List.of(600, 0, -1) : List.of(600, 0, -1, 900.0, "700");
    maybePut(
        document,
        "port",
        JsonObject.of("$", pick(List.<Object>of(8080, "81", 0)), "@enabled", pick(enabled)));
    maybePut(
        document,
        "securePort",
        pick(
            List.of(
                JsonObject.of("$", 443, "@enabled", pick(enabled)),
                JsonObject.of("$", -1, "@enabled", "false"))));
    maybePut(
        document,
        "leaseInfo",
        JsonObject.of(
            "durationInSecs", pick(seconds), "renewalIntervalInSecs", pick(List.of(30, 5, 0))));
    maybePut(document, "vipAddress", pick(VIPS));
    maybePut(document, "secureVipAddress", pick(VIPS));
    maybePut(document, "countryId", 2);
    maybePut(document, "appGroupName", "shop");
    maybePut(document, "asgName", "group");
    maybePut(document, "sid", pick(List.of("na", "7")));
    maybePut(document, "isCoordinatingDiscoveryServer", pick(List.<Object>of("false", false)));
    maybePut(document, "unknownField", "x");
    for (String url :
        List.of("homePageUrl", "statusPageUrl", "healthCheckUrl", "secureHealthCheckUrl")) {
      maybePut(document, url, oneIn(8) ? "" : "http://host:8080/?a=1&b=" + url);
    }
  }

  private void maybePut(JsonObject document, String field, Object value) {
    if (oneIn(2)) {
      document.put(field, value);
    }
  }

  /** Makes a document one that at least one of the servers refuses. */
  private void spoil(JsonObject document) {
    switch (random.nextInt(5)) {
      case 0 -> document.remove("ipAddr");
      case 1 -> document.remove("dataCenterInfo");
      case 2 -> document.put("app", "OTHER");
      case 3 -> document.put("port", JsonObject.of("$", 70_000, "@enabled", "true"));
      default -> document.getJsonObject("metadata").put("routes", "r".repeat(30_000));
    }
  }
}
