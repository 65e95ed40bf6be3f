package io.mooring.it.dialect.consul;

import static io.mooring.it.dialect.consul.Call.get;
import static io.mooring.it.dialect.consul.Call.put;

import com.sun.net.httpserver.HttpServer;
import io.mooring.dialect.consul.http.ConsulLimits;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.stream.IntStream;

/** Sequences that chance would not find, and on which both servers must agree. */
final class FixedCalls {

  private static final String REGISTER = "agent/service/register";
  private static final int MAX_VALUE_BYTES = 512 * 1024;
  private static final int MAX_OPERATIONS = 64;
  private static final String EXTERNAL_CHECK =
      "{'Node':'db','Address':'db','Check':{'Name':'web','Definition':{'HTTP':'http://db/',"
          + "'Header':{'A':['b']},'TLSSkipVerify':true,'Interval':'90s','Timeout':500000000}}}";

  private FixedCalls() {}

  static void unusualRequests(Comparison servers) {
    JsonArray replaceTree = operations("set", MAX_OPERATIONS - 1);
    replaceTree.add(0, JsonObject.of("KV", JsonObject.of("Verb", "delete-tree", "Key", "many/")));
    List.of(
            put("kv/many/old", "1"),
            put("kv/many/0", "1"),
            put("txn", replaceTree),
            put("txn", operations("get", MAX_OPERATIONS - 1)),
            put("txn", operations("delete", MAX_OPERATIONS)),
            put("txn", operations("set", ConsulLimits.TXN_OPERATIONS + 1)),
            put("txn", "null"),
            put("txn", "{"),
            put("kv/large", "x".repeat(MAX_VALUE_BYTES)),
            Call.delete("kv/large"),
            put("kv/with%20space%2Fand%3F", "1"),
            get("kv/with%20space/?keys"),
            put("kv/", "1"),
            Call.delete("kv/"),
            Call.delete("kv/?recurse"),
            get("kv/?keys"),
            put("session/create", "{'LockDelay':'1m'}"),
            put("session/create", "{'name':'any case','lockdelay':5,'ttl':'1h'}"),
            put("session/create", "{'LockDelay':2000000000,'NodeChecks':[]}"),
            put("session/create", "{'Checks':['serfHealth']}"),
            put("session/create", "{'Checks':[]}"),
            put("session/create"),
            put("session/destroy/"),
            put("kv/delayed?acquire=<session 0>"),
            put("session/destroy/<session 0>"),
            put("kv/delayed?acquire=<session 0>"),
            put("kv/delayed?acquire=<session 1>"),
            put(REGISTER, "{'name':'pay','port':80,'tags':null,'check':{'ttl':3600000000000}}"),
            put(REGISTER, "{'Name':'db','Check':{},'Checks':[],'enable_tag_override':true}"),
            put(REGISTER, "{'Name':'db','Check':{'TTL':'5'}}"),
            put(REGISTER, "{"),
            put("agent/check/pass/service%3Apay"),
            get("agent/health/service/id/pay"),
            get("agent/health/service/name/pay?format=text"),
            put("agent/check/register", "{'Name':'disk','TTL':'1h','Status':'passing'}"),
            put("session/create", "{'Checks':['disk']}"),
            put("agent/maintenance?enable=true"),
            put("agent/service/maintenance/pay?enable=true"),
            put("agent/service/maintenance/pay?enable=true&reason=second"),
            get("agent/health/service/name/pay"),
            get("agent/health/service/name/pay?format=text"),
            put("agent/check/deregister/_service_maintenance:pay"),
            put("catalog/register", EXTERNAL_CHECK),
            get(REGISTER),
            Call.delete("catalog/services"),
            get("health/service/"),
            get("catalog/node/"),
            get("acl/tokens"))
        .forEach(servers::step);
  }

  /** Returns the body of a transaction with one verb for many keys. */
  static JsonArray operations(String verb, int count) {
    JsonArray operations = new JsonArray();
    IntStream.range(0, count)
        .mapToObj(i -> JsonObject.of("Verb", verb, "Key", "many/" + i, "Session", "<session 0>"))
        .forEach(operation -> operations.add(JsonObject.of("KV", operation)));
    return operations;
  }

  /** Both servers probe a web server of the test, and let a TTL expire. */
  static void checksInRealTime(Comparison servers) {
    HttpServer web = startWebServer();
    String address = "127.0.0.1:" + web.getAddress().getPort();
    try {
      for (String status : List.of("200", "429", "500")) {
        String check = "{'HTTP':'http://%s/%s','Interval':'1s'}".formatted(address, status);
        servers.send(put(REGISTER, "{'Name':'pay','ID':'%s','Check':%s}".formatted(status, check)));
      }
      servers.send(
          put(REGISTER, "{'Name':'db','Check':{'TCP':'" + address + "','Interval':'1s'}}"));
      servers.send(
          put(REGISTER, "{'Name':'db','ID':'late','Check':{'TTL':'1s','Status':'passing'}}"));
      servers.compareWhenChecksSay(": 200", ": 429", ": 500", "Success", "TTL expired");
    } finally {
      web.stop(0);
    }
  }

  /** It answers with the status that the path names. */
  private static HttpServer startWebServer() {
    try {
      HttpServer web =
          HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
      web.createContext(
          "/",
          exchange -> {
            int status = Integer.parseInt(exchange.getRequestURI().getPath().substring(1));
            exchange.sendResponseHeaders(status, -1);
            exchange.close();
          });
      web.start();
      return web;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
