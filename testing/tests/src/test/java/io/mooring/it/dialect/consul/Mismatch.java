package io.mooring.it.dialect.consul;

import io.vertx.core.json.Json;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A place in which the two answers to a call differ.
 *
 * @param place the fields that lead there, such as {@code /body/[n1 pay]/Service/Port}
 */
record Mismatch(Call call, String place, Side consul, Side mooring) {

  /**
   * What one server has in the place.
   *
   * @param answer all of it, as {@link Server#ask} returns it
   * @param parent the object that has the field, or lacks it
   */
  record Side(JsonObject answer, JsonObject parent, String field) {

    boolean isAbsent() {
      return !parent.containsKey(field);
    }

    @Nullable Object value() {
      return parent.getValue(field);
    }

    /** Returns the value as JSON, but a text without quotes. */
    String text() {
      if (isAbsent()) {
        return "absent";
      }
      return value() instanceof String text ? text : Json.encode(value());
    }

    int status() {
      return answer.getInteger("status");
    }

    String body() {
      return String.valueOf(answer.getValue("body"));
    }

    private Side at(JsonObject object, String name) {
      return new Side(answer, object, name);
    }
  }

  /** Compares two answers. If their statuses differ, that is the only mismatch. */
  static List<Mismatch> between(Call call, JsonObject consul, JsonObject mooring) {
    boolean sameStatus = consul.getInteger("status").equals(mooring.getInteger("status"));
    List<Mismatch> found = new ArrayList<>();
    for (String part : sameStatus ? List.of("headers", "body") : List.of("status")) {
      new Mismatch(
              call, "/" + part, new Side(consul, consul, part), new Side(mooring, mooring, part))
          .narrowDown(found);
    }
    return found;
  }

  private void narrowDown(List<Mismatch> found) {
    Object theirs = consul.value();
    Object ours = mooring.value();
    if (theirs instanceof JsonObject their && ours instanceof JsonObject our) {
      compareFields(their, our, found);
    } else if (theirs instanceof JsonArray their && ours instanceof JsonArray our) {
      if (hasObjects(their) || hasObjects(our)) {
        compareFields(byIdentity(their), byIdentity(our), found);
      } else if (!comparable(their).equals(comparable(our))) {
        found.add(this);
      }
    } else if (consul.isAbsent() != mooring.isAbsent() || !Objects.equals(theirs, ours)) {
      found.add(this);
    }
  }

  private void compareFields(JsonObject theirs, JsonObject ours, List<Mismatch> found) {
    Set<String> names = new TreeSet<>(theirs.fieldNames());
    names.addAll(ours.fieldNames());
    for (String name : names) {
      new Mismatch(call, place + "/" + name, consul.at(theirs, name), mooring.at(ours, name))
          .narrowDown(found);
    }
  }

  private static boolean hasObjects(JsonArray list) {
    return list.stream().anyMatch(JsonObject.class::isInstance);
  }

  /** Consul lists the tags of a service's name in a random order. */
  private List<?> comparable(JsonArray list) {
    List<String> texts = list.stream().map(String::valueOf).toList();
    return call.path().equals("catalog/services") ? texts.stream().sorted().toList() : texts;
  }

  /** Nodes, services, checks and sessions may come in any order; all else has a position. */
  private static JsonObject byIdentity(JsonArray list) {
    JsonObject elements = new JsonObject();
    for (int position = 0; position < list.size(); position++) {
      JsonObject element = list.getJsonObject(position);
      String identity = identityOf(element);
      String name = "[" + (identity.isEmpty() ? position : identity) + "]";
      elements.put(elements.containsKey(name) ? name + " again at " + position : name, element);
    }
    return elements;
  }

  private static String identityOf(JsonObject element) {
    if (element.getValue("Service") instanceof JsonObject service) {
      String node = element.getJsonObject("Node", new JsonObject()).getString("Node", "");
      return node + " " + service.getString("ID");
    }
    String node = element.getString("Node", "");
    for (String id : List.of("CheckID", "ServiceID")) {
      if (element.containsKey(id)) {
        return node + " " + element.getString(id);
      }
    }
    return element.containsKey("Address") && !node.isEmpty() ? node : element.getString("ID", "");
  }

  /** Returns whether the path of the call matches a regular expression. */
  boolean on(String path) {
    return call.path().matches(path);
  }

  /** Returns whether the place ends with a regular expression. */
  boolean at(String end) {
    return place.matches(".*/(" + end + ")");
  }

  /** Returns whether the servers have answered with these two statuses. */
  boolean hasStatuses(int ofConsul, int ofMooring) {
    return consul.status() == ofConsul && mooring.status() == ofMooring;
  }

  @Override
  public String toString() {
    boolean ofStatus = place.equals("/status");
    return "%s%n  at %s%n  Consul:  %s%n  Mooring: %s"
        .formatted(
            call,
            place,
            consul.text() + (ofStatus ? " " + consul.body() : ""),
            mooring.text() + (ofStatus ? " " + mooring.body() : ""));
  }
}
