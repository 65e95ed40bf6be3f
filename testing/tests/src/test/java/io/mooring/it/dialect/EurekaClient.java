package io.mooring.it.dialect;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.testing.JsonClient;
import io.mooring.testkit.ClusterMember;
import io.vertx.core.json.JsonObject;
import java.net.http.HttpResponse;
import java.util.List;

/** Calls Eureka's routes of one member. */
record EurekaClient(JsonClient http) {

  static EurekaClient of(ClusterMember member) {
    return new EurekaClient(new JsonClient(member.eurekaUrl()));
  }

  static JsonObject instance(String app, String id) {
    return JsonObject.of("app", app, "instanceId", id, "hostName", "host", "ipAddr", "10.0.0.7")
        .put("vipAddress", app)
        .put("port", JsonObject.of("$", 8080, "@enabled", "true"))
        .put("dataCenterInfo", JsonObject.of("name", "MyOwn"))
        .put("lastDirtyTimestamp", 100);
  }

  EurekaClient as(String login) {
    return new EurekaClient(http.with("Authorization", "Basic " + JsonClient.base64(login)));
  }

  HttpResponse<String> post(String path, JsonObject body) {
    return http.send("POST " + path, body.encode(), "Content-Type", "application/json");
  }

  int register(JsonObject instance) {
    return post("apps/" + instance.getString("app"), JsonObject.of("instance", instance))
        .statusCode();
  }

  int code(String line) {
    return http.send(line, "").statusCode();
  }

  JsonObject get(String path) {
    HttpResponse<String> reply = http.send("GET " + path, "", "Accept", "application/json");
    assertThat(reply.statusCode()).as(path).isEqualTo(200);
    return new JsonObject(reply.body());
  }

  String hash(String path) {
    return get(path).getJsonObject("applications").getString("apps__hashcode");
  }

  /** Returns the id and one field of each instance in a list. */
  List<String> each(String path, String field) {
    return get(path).getJsonObject("applications").getJsonArray("application").stream()
        .flatMap(app -> ((JsonObject) app).getJsonArray("instance").stream())
        .map(JsonObject.class::cast)
        .map(instance -> instance.getString("instanceId") + " " + instance.getValue(field))
        .toList();
  }
}
