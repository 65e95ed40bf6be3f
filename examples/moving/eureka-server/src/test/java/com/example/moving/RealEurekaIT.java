package com.example.moving;

import static com.example.moving.Programs.get;
import static com.example.moving.Programs.send;
import static com.example.moving.Programs.soon;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.mooring.testkit.MooringCluster;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.skyscreamer.jsonassert.JSONAssert;
import org.skyscreamer.jsonassert.JSONCompareMode;

/** Mooring beside a real Eureka server: as its peer, and answering the same requests. */
class RealEurekaIT {

  private static final String JSON = "application/json";
  private static final String INSTANCE =
      """
      {"instance":{"instanceId":"%s","app":"%s","hostName":"host","ipAddr":"10.0.0.7","status":"%s",
       "port":{"$":8080,"@enabled":"true"},"securePort":{"$":443,"@enabled":"false"},"vipAddress":"vip",
       "dataCenterInfo":{"@class":"com.netflix.appinfo.InstanceInfo$DefaultDataCenterInfo","name":"MyOwn"},
       "metadata":{"build_id":"7","a b":"<c>"},"homePageUrl":"http://host:8080/",
       "leaseInfo":{"renewalIntervalInSecs":300,"durationInSecs":900},"lastDirtyTimestamp":"%d"}}\
      """;

  private static final Programs PROGRAMS = new Programs();
  private static MooringCluster peer;
  private static String eureka;

  @BeforeAll
  static void start() throws IOException {
    int port = Programs.freePort();
    eureka = "http://127.0.0.1:" + port + "/eureka/";
    peer = MooringCluster.builder().eureka().consul().flag("eureka-peers", eureka).start();
    PROGRAMS.spring(
        "eureka-server",
        port,
        "eureka.instance.hostname=localhost",
        "eureka.server.use-read-only-response-cache=false",
        "eureka.server.peer-node-read-timeout-ms=5000",
        "eureka.client.service-url.defaultZone=" + peer.member(0).eurekaUrl());
    soon().until(() -> get(eureka + "apps").contains("applications"));
  }

  @AfterAll
  static void stop() {
    PROGRAMS.close();
    peer.close();
  }

  private static String instance(String app, String id, String status, int dirty) {
    return INSTANCE.formatted(id, app, status, dirty);
  }

  @Test
  void theSameRequestsGetTheSameAnswers() throws Exception {
    String a = "apps/SAME/a:1";
    List<List<String>> requests =
        List.of(
            List.of("PUT", a),
            List.of("GET", "apps/SAME"),
            List.of("POST", "apps/OTHER", instance("SAME", "a:1", "UP", 10)),
            List.of("POST", "apps/SAME", instance("SAME", "a:1", "UP", 10).replace("ipAddr", "x")),
            List.of("POST", "apps/same", instance("same", "a:1", "STARTING", 10)),
            List.of("PUT", a + "?status=UP&lastDirtyTimestamp=9"),
            List.of("PUT", a + "?status=UP&lastDirtyTimestamp=11"),
            List.of("POST", "apps/SAME", instance("SAME", "a:1", "UP", 11)),
            List.of("POST", "apps/SAME", instance("SAME", "a:1", "DOWN", 10)),
            List.of("GET", "apps/same"),
            List.of("GET", "instances/a%3A1"),
            List.of("PUT", a + "/metadata?zone=eu"),
            List.of("PUT", a + "/status?value=OUT_OF_SERVICE"),
            List.of("DELETE", a + "/status?value=UP"),
            List.of("GET", "vips/unknown"),
            List.of("PUT", "apps/SAME/b/status?value=UP"),
            List.of("DELETE", a),
            List.of("DELETE", a));
    peer.member(0).stop(); // its answers would change the real server's state
    try (MooringCluster alone = MooringCluster.builder().eureka().start()) {
      String mooring = alone.member(0).eurekaUrl().toString();
      for (List<String> request : requests) {
        String body = request.size() > 2 ? request.get(2) : "";
        compare(request.get(0), request.get(1), body, JSON, mooring);
        compare("GET", a, "", JSON, mooring);
        compare("GET", a, "", "application/xml", mooring);
      }
    } finally {
      peer.member(0).restart();
    }
  }

  private static void compare(
      String method, String path, String body, String accept, String mooring) throws Exception {
    HttpResponse<String> expected = send(method, eureka + path, body, accept);
    HttpResponse<String> actual = send(method, mooring + path, body, accept);
    String request = method + " " + path;
    assertEquals(expected.statusCode(), actual.statusCode(), request);
    if (!method.equals("GET") || expected.statusCode() != 200) {
      return;
    }
    if (accept.equals(JSON)) {
      JSONAssert.assertEquals(
          request,
          timeless(expected.body()),
          timeless(actual.body()),
          JSONCompareMode.NON_EXTENSIBLE);
    } else {
      assertEquals(elements(expected.body()), elements(actual.body()), request);
    }
  }

  /** Leaves out the times, and the kind of the last change, which no client reads in a list. */
  private static String timeless(String document) {
    return document.replaceAll("(Timestamp(\":\"?|>))[0-9]+", "$10").replace("MODIFIED", "ADDED");
  }

  /** In the XML of one instance, Eureka writes DOWN for OUT_OF_SERVICE. */
  private static List<String> elements(String xml) {
    String plain = timeless(xml).replace("<status>OUT_OF_SERVICE", "<status>DOWN");
    return Stream.of(plain.split("(?<=>)\\s*(?=<)")).sorted().toList();
  }

  @Test
  void servicesMoveOneAtATimeAndCanMoveBack() throws Exception {
    String mooring = peer.member(0).eurekaUrl().toString();
    String consul = peer.member(0).consulUrl() + "/v1/";
    send("POST", eureka + "apps/OLD", instance("OLD", "o", "UP", 10), JSON);
    send("POST", mooring + "apps/NEW", instance("NEW", "n", "UP", 10), JSON);
    send("PUT", consul + "agent/service/register", "{\"Name\":\"third\",\"Port\":81}", JSON);
    soon().until(() -> get(consul + "health/service/old?passing").contains("8080"));
    soon().until(() -> get(eureka + "apps/NEW/n").contains("\"status\":\"UP\""));
    soon().until(() -> get(eureka + "apps/THIRD").contains("\"vipAddress\":\"third\""));

    send("PUT", mooring + "apps/NEW/n/status?value=OUT_OF_SERVICE", "", JSON);
    soon().until(() -> get(eureka + "apps/NEW/n").contains("\"status\":\"OUT_OF_SERVICE\""));
    // A server that starts copies the override, too. This request has the same effect.
    send("PUT", eureka + "apps/NEW/n/status?value=DOWN", "", JSON);
    soon().until(() -> get(mooring + "apps/NEW/n").contains("\"status\":\"DOWN\""));
    send("DELETE", mooring + "apps/NEW/n/status", "", JSON);
    soon().until(() -> get(eureka + "apps/NEW/n").contains("\"status\":\"UP\""));

    send("POST", mooring + "apps/OLD", instance("OLD", "o", "DOWN", 20), JSON);
    send("POST", eureka + "apps/NEW", instance("NEW", "n", "DOWN", 20), JSON);
    soon().until(() -> get(eureka + "apps/OLD/o").contains("\"status\":\"DOWN\""));
    soon().until(() -> get(mooring + "apps/NEW/n").contains("\"status\":\"DOWN\""));

    send("DELETE", eureka + "apps/NEW/n", "", JSON);
    soon().until(() -> send("GET", mooring + "apps/NEW/n", "", JSON).statusCode() == 404);
    peer.advance(Duration.ofMinutes(16));
    soon().until(() -> send("GET", eureka + "apps/OLD/o", "", JSON).statusCode() == 404);
  }
}
