package io.mooring.net.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.error.EtcdError;
import io.mooring.api.etcdserverpb.AlarmRequest;
import io.mooring.api.etcdserverpb.AlarmRequest.AlarmAction;
import io.mooring.api.etcdserverpb.AlarmResponse;
import io.mooring.api.etcdserverpb.AlarmType;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** HTTP/1.1 requests, byte by byte over a socket, on the port that also serves gRPC. */
class StatusPagesTest {

  @TempDir private static Path directory;
  private static MemberFixture member;

  @BeforeAll
  static void start() throws Exception {
    member = new MemberFixture(directory);
  }

  @AfterAll
  static void stop() throws Exception {
    member.close();
  }

  @AfterEach
  void heal() {
    member.consensus.fault(null);
    member.consensus.leader(0x10);
    alarm(AlarmAction.DEACTIVATE, AlarmType.NOSPACE);
    alarm(AlarmAction.DEACTIVATE, AlarmType.CORRUPT);
  }

  private static void alarm(AlarmAction action, AlarmType type) {
    member.call(
        "Maintenance/Alarm",
        AlarmRequest.newBuilder().setAction(action).setMemberID(0x10).setAlarm(type).build(),
        AlarmResponse.getDefaultInstance());
  }

  private static String send(String method, String path) {
    return send(method, path, "*/*");
  }

  private static String send(String method, String path, String accept) {
    return exchange(
        "%s %s HTTP/1.1\r\nHost: x\r\nAccept: %s\r\nConnection: close\r\n\r\n"
            .formatted(method, path, accept));
  }

  private static String exchange(String request) {
    try (Socket socket = new Socket("127.0.0.1", member.wire.port())) {
      socket.setSoTimeout(20_000);
      socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new AssertionError(request, e);
    }
  }

  private static void assertAnswer(String answer, int status, String body) {
    assertThat(answer).startsWith("HTTP/1.1 " + status + " ").endsWith("\r\n\r\n" + body);
  }

  @Test
  void version() {
    String answer = send("GET", "/version");
    assertAnswer(
        answer,
        200,
        "{\"etcdserver\":\"3.7.1\",\"etcdcluster\":\"3.7.0\",\"storage\":\"3.7.0\","
            + "\"mooring\":\"0.1.0\",\"engine\":\"lmdb\"}");
    assertThat(answer.toLowerCase(Locale.ROOT)).contains("content-type: application/json");
  }

  @Test
  void debugVariablesHaveTheNamesOfEtcd() {
    assertThat(send("GET", "/debug/vars"))
        .startsWith("HTTP/1.1 200 ")
        .containsIgnoringCase("content-type: application/json")
        .contains("\"cmdline\":[", "\"HeapAlloc\":", "\"raft.status\":{", "\"lead\":\"10\"");
  }

  @Test
  void theRootPageIsTextOrHtml() {
    String text = send("GET", "/");
    assertThat(text)
        .startsWith("HTTP/1.1 200 ")
        .containsIgnoringCase("content-type: text/plain; charset=utf-8\r\n")
        .containsIgnoringCase("vary: accept\r\n")
        .contains("Mooring 0.1.0", "etcd v3 API (3.7.1)", "lmdb storage engine", "  /metrics ")
        .doesNotContain("<");
    String html = send("GET", "/", "text/html,application/xhtml+xml,*/*;q=0.8");
    assertThat(html)
        .startsWith("HTTP/1.1 200 ")
        .containsIgnoringCase("content-type: text/html; charset=utf-8\r\n")
        .containsIgnoringCase("vary: accept\r\n")
        .contains("<!DOCTYPE html>", "Mooring 0.1.0", "<a href=\"/metrics\">", "</html>");
    assertThat(send("POST", "/")).startsWith("HTTP/1.1 405 ");
  }

  @Test
  void healthy() {
    assertAnswer(send("GET", "/health"), 200, "{\"health\":\"true\",\"reason\":\"\"}");
  }

  @Test
  void unhealthyByAlarmLeaderOrRead() {
    alarm(AlarmAction.ACTIVATE, AlarmType.NOSPACE);
    String alarmed = "{\"health\":\"false\",\"reason\":\"ALARM NOSPACE\"}\n";
    assertAnswer(send("GET", "/health"), 503, alarmed);
    assertThat(send("GET", "/health?exclude=NOSPACE")).startsWith("HTTP/1.1 200");
    alarm(AlarmAction.DEACTIVATE, AlarmType.NOSPACE);
    member.consensus.leader(0);
    assertAnswer(
        send("GET", "/health"), 503, "{\"health\":\"false\",\"reason\":\"RAFT NO LEADER\"}\n");
    assertThat(send("GET", "/health?serializable=true")).startsWith("HTTP/1.1 200");
    member.consensus.leader(0x10);
    member.consensus.fault(EtcdError.TIMEOUT);
    assertAnswer(
        send("GET", "/health"),
        503,
        "{\"health\":\"false\",\"reason\":\"RANGE ERROR:etcdserver: request timed out\"}\n");
  }

  @Test
  void probes() {
    assertAnswer(send("GET", "/livez"), 200, "ok\n");
    assertAnswer(send("GET", "/livez?verbose"), 200, "[+]serializable_read ok\nok\n");
    assertAnswer(send("GET", "/readyz"), 200, "ok\n");
    assertAnswer(send("GET", "/readyz/non_learner"), 200, "ok\n");
    alarm(AlarmAction.ACTIVATE, AlarmType.CORRUPT);
    assertAnswer(
        send("GET", "/readyz"),
        503,
        "[-]data_corruption failed: alarm activated: CORRUPT\n[+]serializable_read ok\n"
            + "[+]linearizable_read ok\n[+]non_learner ok\n\n");
    assertAnswer(send("GET", "/readyz?exclude=data_corruption&exclude=nope"), 200, "ok\n");
    member.consensus.fault(EtcdError.LEADER_CHANGED);
    assertAnswer(
        send("GET", "/readyz/linearizable_read"),
        503,
        "[-]linearizable_read failed: etcdserver: leader changed\n\n");
    assertAnswer(send("GET", "/livez"), 200, "ok\n");
  }

  @Test
  void onlyGetAndOnlyKnownPaths() {
    String refused = send("POST", "/health");
    assertAnswer(refused, 405, "Method Not Allowed\n");
    assertThat(refused.toLowerCase(Locale.ROOT)).contains("allow: get");
    assertThat(send("HEAD", "/version")).startsWith("HTTP/1.1 405");
    assertAnswer(send("GET", "/nope"), 404, "404 page not found\n");
    assertAnswer(send("GET", "/health/"), 404, "404 page not found\n");
    assertAnswer(send("GET", "/v2/keys"), 404, "404 page not found\n");
  }

  /** Load balancers check the health like this. */
  @Test
  void aHostHeaderIsNotNeeded() {
    for (String version : new String[] {"HTTP/1.0", "HTTP/1.1"}) {
      assertThat(exchange("GET /health " + version + "\r\nConnection: close\r\n\r\n"))
          .contains(" 200 OK\r\n")
          .endsWith("{\"health\":\"true\",\"reason\":\"\"}");
    }
  }

  @Test
  void aMalformedQueryIsIgnored() {
    assertAnswer(send("GET", "/livez?verbose&exclude=%zz"), 200, "ok\n");
    assertThat(send("GET", "/health?serializable=%")).startsWith("HTTP/1.1 200");
  }

  @Test
  void aMalformedPathIsRefused() {
    assertThat(send("GET", "/%rootless")).startsWith("HTTP/1.1 400");
    assertThat(send("GET", "?health")).startsWith("HTTP/1.1 400");
    assertThat(send("POST", "/v3/%zz")).startsWith("HTTP/1.1 400");
    assertThat(send("GET", "*")).startsWith("HTTP/1.1 400");
    assertThat(send("GET", "/health%2")).startsWith("HTTP/1.1 400");
  }

  @Test
  void aQuestionAboutTheWholeServerIsAnswered() {
    assertThat(send("OPTIONS", "*")).startsWith("HTTP/1.1 200");
  }

  @Test
  void theGatewayHasOnlyThePathsBelowItsPrefixesAsTheyAreSent() {
    for (String path : List.of("/v3", "/v3beta", "/v3x/kv/range", "/x/../v3/kv/range")) {
      assertAnswer(send("POST", path), 404, "404 page not found\n");
    }
    for (String path : List.of("/v3/", "/v3beta/", "/v3//kv/range", "/v3/kv/%72ange")) {
      assertAnswer(send("POST", path), 404, "{\"code\":5,\"message\":\"Not Found\"}");
    }
  }

  @Test
  void metricsAndGrpcShareThePort() {
    assertAnswer(send("GET", "/metrics"), 200, "m 1\n");
    alarm(AlarmAction.GET, AlarmType.NONE);
  }
}
