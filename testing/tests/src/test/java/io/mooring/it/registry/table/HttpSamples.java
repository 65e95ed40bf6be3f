package io.mooring.it.registry.table;

import static io.mooring.it.registry.table.Request.Api.CONSUL;
import static io.mooring.it.registry.table.Request.Api.EUREKA;
import static io.mooring.it.registry.table.Request.Api.JSON;
import static io.mooring.it.registry.table.Sample.Effect.lacks;
import static io.mooring.it.registry.table.Sample.Effect.shows;
import static io.mooring.it.registry.table.Sample.essential;
import static io.mooring.it.registry.table.Sample.read;
import static io.mooring.it.registry.table.Sample.write;

import io.mooring.it.registry.table.Sample.Effect;
import java.util.List;
import java.util.stream.Stream;

/** The samples of the routes over HTTP. Each has at most one instance, with the id "a". */
final class HttpSamples {

  static final Request INSTANCES = JSON.request("GET instances?service=$s");

  private static final Request CONSUL_INSTANCES = JSON.request("GET instances?namespace=$s");

  private HttpSamples() {}

  static List<Sample> all() {
    return Stream.of(jsonApi(), eureka(), consulAgent(), consulCatalog(), consulKv(), consulTxn())
        .flatMap(List::stream)
        .toList();
  }

  private static Effect status(Request list, String status) {
    return shows(list, "'status':'" + status + "'");
  }

  private static Effect gone(Request list) {
    return lacks(list, "'key':");
  }

  private static List<Sample> reads(Request.Api api, Call step, String... lines) {
    return Stream.of(lines).map(line -> read(api.request(line)).after(step)).toList();
  }

  private static List<Sample> concat(List<Sample> reads, Sample... more) {
    return Stream.concat(reads.stream(), Stream.of(more)).toList();
  }

  // The JSON API.

  private static List<Sample> jsonApi() {
    String endpoint = "'endpoints':['tcp://10.0.0.7:80'],";
    Request register = post("register", endpoint + "'checks':[{'ttl':'1h'}]");
    Request fail = post("renew", "'status':'critical'");
    Request pass = post("renew", "'status':'passing'");
    Request drain = post("drain", "'reason':'r$n'");
    Request controls = JSON.request("GET controls?service=$s");
    return concat(
        reads(
            JSON,
            register,
            "GET namespaces",
            "GET services",
            "GET instances?service=$s&ttl=true",
            "GET problems",
            "GET changes?service=$s",
            "GET watch?service=$s",
            "GET controls",
            "GET skipped",
            "GET prefixes",
            "GET prometheus?service=$s"),
        write(register).then(status(INSTANCES, "UP")),
        write(post("register", endpoint + "'version':'v$n','checks':[{'ttl':'2h'}]"))
            .after(register)
            .then(shows(INSTANCES, "'ttlSeconds':7200")),
        write(post("register", endpoint + "'checks':[{'url':'$probe'}]"))
            .then(status(INSTANCES, "UP")),
        essential(pass).after(register).then(status(INSTANCES, "UP")),
        essential(pass).after(register, fail).then(status(INSTANCES, "UP")),
        essential(fail).after(register, fail, pass).then(status(INSTANCES, "DOWN")),
        essential(post("deregister", "'namespace':'default'"))
            .after(register)
            .then(gone(INSTANCES)),
        essential(drain).after(register).then(status(INSTANCES, "DRAINED")),
        essential(drain).after(register, drain).then(shows(controls, "'reason':'r[1-9]")),
        essential(post("undrain", "'namespace':'default'"))
            .after(register, drain)
            .then(status(INSTANCES, "UP")),
        write(post("weight", "'weight':700$n")).after(register).then(shows(INSTANCES, "t':700")),
        essential(JSON.request("DELETE controls?service=$s&id=a"))
            .after(register, drain)
            .then(status(INSTANCES, "UP")));
  }

  private static Request post(String path, String fields) {
    return JSON.request("POST " + path, "{'service':'$s','id':'a'," + fields + "}");
  }

  // Eureka.

  private static List<Sample> eureka() {
    Request register = EUREKA.request("POST apps/$s", "{'instance':" + document("UP", 1) + "}");
    Request heartbeat = EUREKA.request("PUT apps/$s/a?lastDirtyTimestamp=1");
    Request override = EUREKA.request("PUT apps/$s/a/status?value=OUT_OF_SERVICE");
    Request ofPeer = batch("Register", ",'instanceInfo':" + document("UP", 1));
    Request peerOverride = batch("StatusUpdate", ",'status':'OUT_OF_SERVICE'");
    Request stored = EUREKA.request("GET apps/$s/a");
    return concat(
        reads(
            EUREKA,
            register,
            "GET apps",
            "GET apps/delta",
            "GET apps/$s",
            "GET apps/$s/a",
            "GET instances/a",
            "GET vips/$s",
            "GET svips/$s",
            "HEAD apps",
            "GET /",
            "HEAD /",
            "GET /actuator/health",
            "HEAD /actuator/health"),
        write(register).then(status(INSTANCES, "UP")),
        essential(EUREKA.request("POST apps/$s", "{'instance':" + document("DOWN", 2) + "}"))
            .after(register)
            .then(status(INSTANCES, "DOWN")),
        essential(heartbeat).after(register).then(status(INSTANCES, "UP")),
        // A heartbeat of its own takes an instance over, and a peer cannot cancel it then.
        write(heartbeat).after(register, ofPeer).then(lacks(JavaSamples.VALUES, "'peer':true")),
        essential(EUREKA.request("DELETE apps/$s/a"))
            .after(register)
            .onlyOnce()
            .then(gone(INSTANCES)),
        essential(override).after(register).then(status(INSTANCES, "DRAINED")),
        essential(override)
            .after(register, post("drain", "'reason':'first'"))
            .then(shows(JavaSamples.VALUES, "OUT_OF_SERVICE")),
        essential(EUREKA.request("DELETE apps/$s/a/status?value=UP"))
            .after(register, override)
            .then(status(INSTANCES, "UP")),
        essential(EUREKA.request("PUT apps/$s/a/status?value=UP"))
            .after(register, post("drain", "'reason':'first'"))
            .then(status(INSTANCES, "UP")),
        write(EUREKA.request("PUT apps/$s/a/metadata?colour=c$n"))
            .after(register)
            .then(shows(stored, "'colour':'c")),
        write(ofPeer).then(status(INSTANCES, "UP")),
        essential(batch("Heartbeat", ",'lastDirtyTimestamp':1,'status':'UP'")).after(ofPeer),
        essential(batch("Cancel", "")).after(ofPeer).onlyOnce().then(gone(INSTANCES)),
        essential(peerOverride).after(ofPeer).then(status(INSTANCES, "DRAINED")),
        essential(batch("DeleteStatusOverride", ",'status':'UP'"))
            .after(ofPeer, peerOverride)
            .then(status(INSTANCES, "UP")));
  }

  private static String document(String status, int dirtyMs) {
    return ("{'app':'$s','instanceId':'a','hostName':'host','ipAddr':'10.0.0.7','status':'%s',"
            + "'vipAddress':'$s','secureVipAddress':'$s','port':{'$':80,'@enabled':'true'},"
            + "'dataCenterInfo':{'name':'MyOwn'},'leaseInfo':{'durationInSecs':3600},"
            + "'lastDirtyTimestamp':%s}")
        .formatted(status, dirtyMs);
  }

  private static Request batch(String action, String fields) {
    return EUREKA.request(
        "POST peerreplication/batch",
        "{'replicationList':[{'action':'" + action + "','appName':'$s','id':'a'" + fields + "}]}");
  }

  // Consul.

  private static Request service(String fields) {
    return CONSUL.request("PUT agent/service/register", "{'ID':'a','Port':80," + fields + "}");
  }

  private static Request put(String path) {
    return CONSUL.request("PUT " + path);
  }

  private static List<Sample> consulAgent() {
    String check = "'Check':{'CheckID':'c','TTL':'1h','Status':'passing'}";
    Request register = service("'Name':'$s'," + check);
    Request pass = put("agent/check/pass/c");
    Request fail = put("agent/check/fail/c");
    Request maintenance = put("agent/service/maintenance/a?enable=true");
    Request nodeMaintenance = put("agent/maintenance?enable=true");
    Request nodeCheck =
        CONSUL.request("PUT agent/check/register", "{'Name':'n','TTL':'1h','Status':'passing'}");
    Request checks = CONSUL.request("GET agent/checks");
    Effect up = status(CONSUL_INSTANCES, "UP");
    Effect out = status(CONSUL_INSTANCES, "(DOWN|DRAINED)");
    return concat(
        reads(
            CONSUL,
            register,
            "GET status/leader",
            "GET status/peers",
            "GET agent/self",
            "GET agent/members",
            "GET agent/services",
            "GET agent/checks",
            "GET agent/service/a",
            "GET agent/health/service/id/a",
            "GET agent/health/service/name/$s"),
        write(register).then(up),
        write(service("'Name':'$s','Tags':['t$n'],'Check':{'CheckID':'c','TTL':'2h'}"))
            .after(register)
            .then(shows(CONSUL_INSTANCES, "'ttlSeconds':7200")),
        write(service("'Name':'$s','Check':{'HTTP':'$probe','Interval':'10s'}")).then(up),
        write(service("'Name':'renamed'," + check))
            .after(register)
            .then(lacks(CONSUL_INSTANCES, "'service':'s\\d")),
        essential(register).after(register, fail).then(out),
        essential(put("agent/service/deregister/a"))
            .after(register)
            .onlyOnce()
            .then(gone(CONSUL_INSTANCES)),
        essential(put("agent/service/deregister/a"))
            .after(register, service("'Name':'renamed'," + check))
            .onlyOnce()
            .then(gone(CONSUL_INSTANCES)),
        essential(maintenance).after(register).then(out),
        essential(put("agent/service/maintenance/a?enable=false"))
            .after(register, maintenance)
            .then(up),
        essential(nodeMaintenance).after(register).then(out),
        essential(nodeMaintenance)
            .after(register, nodeCheck, put("agent/check/fail/n"))
            .then(shows(checks, "_node_maintenance")),
        essential(put("agent/maintenance?enable=false")).after(register, nodeMaintenance).then(up),
        write(CONSUL.request("PUT agent/check/register", "{'Name':'d','ServiceID':'a','TTL':'1h'}"))
            .after(register)
            .then(shows(checks, "'CheckID':'d'")),
        write(nodeCheck).then(shows(checks, "'CheckID':'n'")),
        essential(put("agent/check/deregister/c"))
            .after(register)
            .onlyOnce()
            .then(lacks(checks, "'CheckID':'c'")),
        essential(put("agent/check/deregister/n"))
            .after(register, nodeCheck)
            .onlyOnce()
            .then(lacks(checks, "'CheckID':'n'")),
        essential(pass).after(register).then(up),
        essential(pass).after(register, fail).then(up),
        essential(fail).after(register, fail, pass).then(out),
        essential(put("agent/check/fail/n")).after(register, nodeCheck).then(out),
        essential(put("agent/check/warn/c")).after(register).then(shows(checks, "'warning'")),
        essential(CONSUL.request("PUT agent/check/update/c", "{'Status':'critical','Output':'$n'}"))
            .after(register)
            .then(out));
  }

  private static List<Sample> consulCatalog() {
    String service =
        "'Node':'db','Address':'10.0.0.7','Service':{'ID':'a','Service':'$s','Port':80";
    String check = "'Check':{'CheckID':'c','ServiceID':'a','Status':";
    Request register = catalog("register", service + "}," + check + "'passing'}");
    return concat(
        reads(
            CONSUL,
            register,
            "GET catalog/datacenters",
            "GET catalog/services",
            "GET catalog/service/$s",
            "GET catalog/nodes",
            "GET catalog/node/db",
            "GET catalog/node-services/db",
            "GET health/service/$s",
            "GET health/service/$s?index=$index&wait=100ms",
            "GET health/service/$s?index=$index&wait=100ms&consistent",
            "GET health/checks/$s",
            "GET health/state/any",
            "GET health/node/db"),
        write(catalog("register", service + ",'Tags':['t$n']}"))
            .then(status(CONSUL_INSTANCES, "UP")),
        essential(catalog("register", service + "}," + check + "'critical'}"))
            .after(register)
            .then(status(CONSUL_INSTANCES, "DOWN")),
        essential(catalog("deregister", "'Node':'db','ServiceID':'a'"))
            .after(register)
            .then(gone(CONSUL_INSTANCES)),
        essential(catalog("deregister", "'Node':'db','CheckID':'c'"))
            .after(register)
            .then(lacks(CONSUL_INSTANCES, "'id':'c'")),
        essential(catalog("deregister", "'Node':'db'"))
            .after(register)
            .then(gone(CONSUL_INSTANCES)));
  }

  private static Request catalog(String path, String fields) {
    return CONSUL.request("PUT catalog/" + path, "{" + fields + "}");
  }

  private static final Request SESSION =
      CONSUL.request("PUT session/create", "{'TTL':'1h','LockDelay':'1s'}");
  private static final Request PUT = CONSUL.request("PUT kv/k", "old");
  private static final Request ACQUIRE = CONSUL.request("PUT kv/k?acquire=$id", "old");
  private static final Request KEY = CONSUL.request("GET kv/k?consistent");
  private static final Effect WRITTEN = shows(CONSUL.request("GET kv/k?raw&consistent"), "new");
  private static final Effect DELETED = lacks(KEY, "'Key'");
  private static final Effect LOCKED = shows(KEY, "'Session'");
  private static final Effect UNLOCKED = lacks(KEY, "'Session'");

  private static List<Sample> consulKv() {
    Request sessions = CONSUL.request("GET session/list?consistent");
    return concat(
        reads(
            CONSUL,
            SESSION,
            "GET session/info/$id",
            "GET session/list",
            "GET session/node/127.0.0.1"),
        write(SESSION).then(shows(sessions, "'ID'")),
        essential(put("session/renew/$id")).after(SESSION).then(shows(sessions, "'ID'")),
        essential(put("session/destroy/$id")).after(SESSION).then(lacks(sessions, "'ID'")),
        essential(put("session/destroy/$id")).after(SESSION, ACQUIRE).then(UNLOCKED),
        read(KEY).after(PUT),
        read(CONSUL.request("GET kv/?recurse")).after(PUT),
        read(CONSUL.request("GET kv/k?index=$index&wait=100ms&consistent")).after(PUT),
        write(CONSUL.request("PUT kv/k", "new$n")).after(PUT).then(WRITTEN),
        write(CONSUL.request("PUT kv/k?flags=$n", "new$n")).after(PUT).then(WRITTEN),
        write(CONSUL.request("PUT kv/k?cas=$index", "new$n")).after(PUT).onlyOnce().then(WRITTEN),
        write(CONSUL.request("PUT kv/k?acquire=$id", "new$n")).after(SESSION).then(LOCKED),
        essential(CONSUL.request("PUT kv/k?release=$id", "new$n"))
            .after(SESSION, ACQUIRE)
            .onlyOnce()
            .then(UNLOCKED),
        essential(CONSUL.request("DELETE kv/k")).after(SESSION, ACQUIRE).then(DELETED),
        essential(CONSUL.request("DELETE kv/k?cas=$index")).after(PUT).then(DELETED),
        essential(CONSUL.request("DELETE kv/?recurse")).after(PUT).then(DELETED));
  }

  private static List<Sample> consulTxn() {
    String value = ",'Value':'$b'";
    String session = ",'Session':'$id'";
    String index = ",'Index':$index";
    return List.of(
        write(txn("set", value)).after(PUT).then(WRITTEN),
        write(txn("cas", value + index)).after(PUT).onlyOnce().then(WRITTEN),
        write(txn("lock", value + session)).after(SESSION).then(LOCKED),
        essential(txn("unlock", value + session)).after(SESSION, ACQUIRE).onlyOnce().then(UNLOCKED),
        essential(txn("delete", "")).after(SESSION, ACQUIRE).then(DELETED),
        essential(txn("delete-cas", index)).after(PUT).then(DELETED),
        essential(txn("delete-tree", "")).after(PUT).then(DELETED),
        // A transaction is linearizable, so no member may decline these.
        essential(txn("get", "")).after(PUT),
        essential(txn("get-or-empty", "")).after(PUT),
        essential(txn("get-tree", "")).after(PUT),
        essential(txn("check-index", index)).after(PUT),
        essential(txn("check-session", session)).after(SESSION, ACQUIRE),
        essential(txn("check-not-exists", "")).after(PUT, CONSUL.request("DELETE kv/k")));
  }

  private static Request txn(String verb, String fields) {
    return CONSUL.request("PUT txn", "[{'KV':{'Verb':'" + verb + "','Key':'k'" + fields + "}}]");
  }
}
