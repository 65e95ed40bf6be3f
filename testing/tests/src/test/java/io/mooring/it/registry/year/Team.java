package io.mooring.it.registry.year;

import static io.mooring.testing.JsonClient.base64;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.testing.JsonClient;
import io.mooring.testkit.ClusterMember;
import io.vertx.core.json.JsonObject;
import java.net.http.HttpResponse;
import java.util.OptionalInt;

/**
 * What a team does to its registry in a day. Nothing is named as on an earlier day, and all work is
 * finished: by a request where programs send one, and otherwise by leaving it to expire.
 */
final class Team {

  private static final String HOST = "127.0.0.1";

  /** An instance of a release runs until the next one, without heartbeats in between. */
  private static final int RELEASE_TTL_SECONDS = 30 * 3_600;

  /** The cache of lists evicts only when it is full. This fills it in the first half of a year. */
  private static final String PADDING = "x".repeat(12_000);

  private final JsonClient api;
  private final JsonClient gateway;
  private final JsonClient eureka;
  private final JsonClient consul;
  private OptionalInt runningRelease = OptionalInt.empty();

  Team(ClusterMember member) {
    gateway = new JsonClient(member.clientUrl());
    api = new JsonClient(member.clientUrl().resolve("/catalogue/v1/"));
    eureka = new JsonClient(member.eurekaUrl());
    consul = new JsonClient(member.consulUrl().resolve("/v1/"));
  }

  void work(int day) {
    release(day);
    stopAll();
    runningRelease = OptionalInt.of(day);
    preview(day);
    runJobs(day);
    useLocks(day);
  }

  /** Retires the release that runs. */
  void stopAll() {
    runningRelease.ifPresent(this::retire);
    runningRelease = OptionalInt.empty();
  }

  private void release(int day) {
    registerAtEureka("pay", "stops-" + day, "");
    registerAtEureka("pay", "crashes-" + day, "");
    call(
        consul,
        "PUT agent/service/register",
        "{'Name':'shop','ID':'shop-%s','Port':80,'Check':{'TTL':'%ss'}}"
            .formatted(day, RELEASE_TTL_SECONDS));
    for (String verb : new String[] {"pass", "fail", "pass"}) {
      call(consul, "PUT agent/check/" + verb + "/service:shop-" + day, "");
    }
    call(
        api,
        "POST register",
        "{'service':'batch','id':'%s','endpoints':['tcp://%s:1'],'checks':[%s]}"
            .formatted(day, HOST, "{'ttl':'60s','removeAfter':'1h'}"));
    call(api, "POST weight", "{'service':'batch','id':'%s','weight':5}".formatted(day));
  }

  private void registerAtEureka(String app, String id, String note) {
    JsonObject instance =
        JsonObject.of("app", app, "instanceId", id, "hostName", HOST, "ipAddr", HOST)
            .put("port", JsonObject.of("$", 80, "@enabled", "true"))
            .put("metadata", JsonObject.of("note", note))
            .put("dataCenterInfo", JsonObject.of("name", "MyOwn"))
            .put("leaseInfo", JsonObject.of("durationInSecs", RELEASE_TTL_SECONDS));
    call(eureka, "POST apps/" + app, JsonObject.of("instance", instance).encode());
  }

  /** The pipeline drains each instance before it stops it, and never removes a drain. */
  private void retire(int day) {
    call(api, "POST drain", "{'service':'pay','id':'stops-%s'}".formatted(day));
    call(eureka, "DELETE apps/pay/stops-" + day, "");
    call(api, "POST drain", "{'service':'shop','id':'shop-%s@%s'}".formatted(day, HOST));
    call(consul, "PUT agent/service/deregister/shop-" + day, "");
  }

  /** A service that exists only for one review, and is read in every way. */
  private void preview(int day) {
    String service = "preview-" + day;
    registerAtEureka(service, "only", PADDING);
    call(eureka, "GET apps/" + service, "");
    call(eureka, "GET apps/delta", "");
    call(eureka, "GET apps", "");
    call(consul, "GET health/service/" + service, "");
    call(eureka, "DELETE apps/" + service + "/only", "");
  }

  private void runJobs(int day) {
    String jobs = "kv/jobs/" + day + "/";
    call(consul, "PUT " + jobs + "run/state?flags=7", "x".repeat(2_000));
    call(consul, "DELETE " + jobs + "run/state", "");

    String trees = "kv/trees/" + day + "/";
    call(consul, "PUT " + trees + "a/b/c?flags=7", "x");
    call(consul, "DELETE " + trees + "a/?recurse", "");

    call(consul, "PUT kv/edited/" + day + "/key?flags=7", "x");
    gateway.rpc(
        "kv/deleterange", JsonObject.of("key", base64("/consul/kv/edited/" + day + "/key")));
  }

  private void useLocks(int day) {
    String locks = "kv/locks/" + day + "/";
    String orderly = lock(locks + "orderly", "{'TTL':'15s'}");
    call(consul, "PUT " + locks + "orderly?release=" + orderly, "");
    call(consul, "DELETE " + locks + "orderly", "");
    call(consul, "PUT session/destroy/" + orderly, "");

    lock(locks + "crashed", "{'TTL':'15s','Behavior':'delete'}");

    String deleted = lock(locks + "deleted-while-held", "{}");
    call(consul, "DELETE " + locks + "deleted-while-held", "");
    call(consul, "PUT session/destroy/" + deleted, "");
  }

  /** Returns the session that has the lock. */
  private String lock(String key, String session) {
    String id = new JsonObject(call(consul, "PUT session/create", session)).getString("ID");
    assertThat(call(consul, "PUT " + key + "?acquire=" + id, "").strip()).isEqualTo("true");
    return id;
  }

  /** Sends a request that must succeed. Its JSON may have single quotes. */
  private static String call(JsonClient door, String line, String body) {
    HttpResponse<String> reply =
        door.send(line, body.replace('\'', '"'), "Content-Type", "application/json");
    assertThat(reply.statusCode()).as("%s: %s", line, reply.body()).isBetween(200, 204);
    return reply.body();
  }
}
