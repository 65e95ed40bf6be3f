package io.mooring.it.registry.model;

import io.mooring.it.registry.model.Http.Reply;
import io.mooring.it.registry.model.Listing.Entry;
import io.mooring.it.registry.model.Listing.Status;
import io.mooring.testkit.ClusterMember;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.SRVRecord;
import org.xbill.DNS.Section;
import org.xbill.DNS.SimpleResolver;
import org.xbill.DNS.Type;

/** The ways into the registry: how each is read, and what it can show of the truth. */
enum Door {
  JSON_API,
  PROMETHEUS,
  DNS,
  EUREKA,
  CONSUL,
  JAVA;

  /** Returns what this door must show if the JSON API shows {@code truth}. */
  Listing view(Listing truth) {
    return switch (this) {
      case JSON_API -> truth;
      case PROMETHEUS, EUREKA -> truth.withoutWeights();
      case DNS, JAVA -> truth.onlyUp().withRelativeWeights();
      case CONSUL ->
          truth
              .map(entry -> entry.status() == Status.STARTING ? entry.with(Status.DOWN) : entry)
              .withRelativeWeights();
    };
  }

  /** Reads all instances at a member that runs. */
  Listing read(ClusterMember member) {
    List<Entry> entries = new ArrayList<>();
    switch (this) {
      case JSON_API ->
          Http.objects(
                  list(Http.api(member), "instances?limit=1000").object().getJsonArray("instances"))
              .forEach(instance -> entries.add(ofApi(instance)));
      case PROMETHEUS ->
          list(Http.api(member), "prometheus").objects().forEach(g -> entries.add(ofTarget(g)));
      case DNS -> Instance.SERVICES.forEach(service -> entries.addAll(resolve(member, service)));
      case EUREKA ->
          eurekaDocuments(list(Http.eureka(member), "apps"))
              .forEach(document -> entries.add(ofEureka(document)));
      case CONSUL -> {
        for (String service : Instance.SERVICES) {
          entries.addAll(ofConsul(list(Http.consul(member), "health/service/" + service)));
        }
      }
      case JAVA -> throw new IllegalArgumentException("the Java client is read as a follower");
    }
    Listing listing = Listing.of(entries);
    return this == DNS || this == CONSUL ? listing.withRelativeWeights() : listing;
  }

  private static Reply list(Http door, String path) {
    Reply reply = door.send("GET " + path);
    if (!reply.isSuccess()) {
      throw Breach.ifLasting("G5", "%s%s is not served: %s", door.base(), path, reply);
    }
    return reply;
  }

  static Entry ofApi(JsonObject instance) {
    return new Entry(
        instance.getString("service"),
        instance.getInteger("port"),
        Status.valueOf(instance.getString("status")),
        instance.getInteger("weight"));
  }

  private static Entry ofTarget(JsonObject group) {
    JsonObject labels = group.getJsonObject("labels");
    String target = group.getJsonArray("targets").getString(0);
    return new Entry(
        labels.getString("__meta_mooring_service"),
        Integer.parseInt(target.substring(target.indexOf(':') + 1)),
        Status.valueOf(labels.getString("__meta_mooring_status")),
        0);
  }

  static List<JsonObject> eurekaDocuments(Reply list) {
    return Http.objects(list.object().getJsonObject("applications").getJsonArray("application"))
        .stream()
        .flatMap(application -> Http.objects(application.getJsonArray("instance")).stream())
        .toList();
  }

  static Entry ofEureka(JsonObject document) {
    String status = document.getString("status");
    return new Entry(
        document.getString("app").toLowerCase(Locale.ROOT),
        document.getJsonObject("port").getInteger("$"),
        status.equals("OUT_OF_SERVICE") ? Status.DRAINED : Status.valueOf(status),
        0);
  }

  static List<Entry> ofConsul(Reply health) {
    List<Entry> entries = new ArrayList<>();
    for (JsonObject instance : health.objects()) {
      JsonObject service = instance.getJsonObject("Service");
      entries.add(
          new Entry(
              service.getString("Service"),
              service.getInteger("Port"),
              statusOf(Http.objects(instance.getJsonArray("Checks"))),
              service.getJsonObject("Weights").getInteger("Passing")));
    }
    return entries;
  }

  private static Status statusOf(List<JsonObject> checks) {
    if (checks.stream().anyMatch(check -> check.getString("Type").equals("maintenance"))) {
      return Status.DRAINED;
    }
    boolean passing =
        checks.stream().allMatch(check -> check.getString("Status").equals("passing"));
    return passing ? Status.UP : Status.DOWN;
  }

  private static List<Entry> resolve(ClusterMember member, String service) {
    Name name = Name.fromConstantString(service + ".service.mooring.");
    SimpleResolver resolver = new SimpleResolver(member.dnsAddress());
    Message answer;
    try {
      answer =
          resolver.send(
              Message.newQuery(org.xbill.DNS.Record.newRecord(name, Type.SRV, DClass.IN)));
    } catch (IOException e) {
      throw Breach.ifLasting("G5", "%s does not answer for %s: %s", member, name, e);
    }
    if (answer.getRcode() != Rcode.NOERROR && answer.getRcode() != Rcode.NXDOMAIN) {
      throw Breach.ifLasting(
          "G5", "%s answers %s for %s", member, Rcode.string(answer.getRcode()), name);
    }
    return answer.getSection(Section.ANSWER).stream()
        .map(SRVRecord.class::cast)
        .map(record -> new Entry(service, record.getPort(), Status.UP, record.getWeight()))
        .toList();
  }
}
