package io.mooring.it.dialect;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.error.EtcdError;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.LeaseRevokeRequest;
import io.mooring.api.internalpb.Command;
import io.mooring.dialect.consul.kv.ConsulKeys;
import io.mooring.net.http.MemberFixture;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The round trips of registrations, heartbeats and deregistrations, and the races of their
 * optimistic attempts. A change made while a step waits is one that the member had not yet applied.
 */
@Tag("gate")
class RoundTripsIT {

  private static final String EUREKA_REGISTER = "POST /eureka/apps/PAY";
  private static final String EUREKA_HEARTBEAT = "PUT /eureka/apps/PAY/a";
  private static final String EUREKA_CANCEL = "DELETE /eureka/apps/PAY/a";
  private static final String CONSUL_REGISTER = "PUT /v1/agent/service/register";
  private static final String JSON_REGISTER = "POST /catalogue/v1/register";
  private static final String JSON_RENEW = "POST /catalogue/v1/renew";
  private static final String JSON_DEREGISTER = "POST /catalogue/v1/deregister";
  private static final String NAME = "{'service':'pay','id':'a'}";

  private SteppedRegistry registry;

  @BeforeEach
  void start(@TempDir Path directory) throws Exception {
    registry = new SteppedRegistry(directory);
  }

  @AfterEach
  void stop() throws Exception {
    registry.close();
  }

  private static String eureka(String status, int ttlSeconds) {
    JsonObject instance =
        EurekaClient.instance("PAY", "a")
            .put("status", status)
            .put("leaseInfo", JsonObject.of("durationInSecs", ttlSeconds));
    return JsonObject.of("instance", instance).encode();
  }

  private static String consul(String tag, String ttl) {
    return "{'Name':'pay','Tags':['%s'],'Checks':[{'CheckID':'c','TTL':'%s'},{'TTL':'1h'}]}"
        .formatted(tag, ttl);
  }

  private static String json(String version, String ttl) {
    return ("{'service':'pay','id':'a','endpoints':['tcp://h:1'],"
            + "'version':'%s','checks':[{'ttl':'%s'}]}")
        .formatted(version, ttl);
  }

  /** Asserts that a request succeeds after exactly these round trips. */
  private void takes(String line, String body, String... roundTrips) {
    CompletableFuture<HttpResponse<String>> response = registry.begin(line, body);
    List.of(roundTrips).forEach(registry::complete);
    assertThat(registry.status(response)).isIn(200, 204);
  }

  private String ok(String line, String body) {
    HttpResponse<String> reply = registry.call(line, body);
    assertThat(reply.statusCode()).as(reply.body()).isIn(200, 204);
    return reply.body();
  }

  private JsonArray passing() {
    return new JsonArray(ok("GET /v1/health/service/pay?passing&stale", ""));
  }

  private void expireLeases() {
    for (long id : registry.leaseIds()) {
      registry.member.apply(
          Command.newBuilder().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(id)));
    }
  }

  @Test
  void eureka() {
    takes(EUREKA_REGISTER, eureka("UP", 900), "grant txn");
    takes(EUREKA_HEARTBEAT, "", "renew read");
    takes(EUREKA_REGISTER, eureka("UP", 900), "renew read");
    takes(EUREKA_REGISTER, eureka("DOWN", 900), "renew txn");
    takes(EUREKA_REGISTER, eureka("UP", 600), "grant txn", "revoke");
    takes(EUREKA_CANCEL, "", "txn", "revoke");
    assertThat(registry.leaseIds()).isEmpty();
  }

  @Test
  void jsonApi() {
    takes(JSON_REGISTER, json("1", "1h"), "grant txn");
    takes(JSON_RENEW, NAME, "renew read");
    takes(JSON_REGISTER, json("1", "1h"), "renew read");
    takes(JSON_REGISTER, json("2", "1h"), "renew txn");
    takes(JSON_RENEW, "{'service':'pay','id':'a','status':'warning'}", "renew txn");
    takes(JSON_REGISTER, json("2", "2h"), "grant txn", "revoke");
    takes(JSON_DEREGISTER, NAME, "txn", "revoke");
    takes(JSON_DEREGISTER, NAME, "read");
    assertThat(registry.leaseIds()).isEmpty();
  }

  @Test
  void consulAgent() {
    takes(CONSUL_REGISTER, consul("x", "1h"), "read", "grant grant txn");
    takes("PUT /v1/agent/check/pass/c", "", "renew txn");
    takes("PUT /v1/agent/check/pass/c", "", "renew read");
    takes(CONSUL_REGISTER, consul("x", "1h"), "read", "renew");
    takes(CONSUL_REGISTER, consul("y", "1h"), "read", "renew txn");
    takes(CONSUL_REGISTER, consul("y", "2h"), "read", "grant renew txn", "revoke");
    takes("PUT /v1/agent/service/deregister/pay", "", "txn", "revoke revoke");
    assertThat(registry.leaseIds()).isEmpty();

    takes(CONSUL_REGISTER, "{'Name':'pay'}", "read", "txn");
    takes(CONSUL_REGISTER, "{'Name':'pay'}", "read");
    takes("PUT /v1/agent/service/deregister/pay", "", "txn");
  }

  @Test
  void consulCatalog() {
    String service = "{'Node':'n','Address':'10.0.0.1','Service':{'Service':'%s'}}";
    takes("PUT /v1/catalog/register", service.formatted("pay"), "read", "txn", "txn");
    takes("PUT /v1/catalog/register", service.formatted("pay"), "read");
    takes("PUT /v1/catalog/register", service.formatted("db"), "read", "txn");
    takes("PUT /v1/catalog/deregister", "{'Node':'n','ServiceID':'pay'}", "txn");
    takes("PUT /v1/catalog/deregister", "{'Node':'n','ServiceID':'pay'}", "read");
    assertThat(passing()).isEmpty();
  }

  private String session(String body) {
    return new JsonObject(ok("PUT /v1/session/create", body)).getString("ID");
  }

  @Test
  void consulSessions() {
    takes("PUT /v1/session/renew/" + session("{'TTL':'1h'}"), "", "renew read");
    takes("PUT /v1/session/renew/" + session("{}"), "", "read");
  }

  @Test
  void aSessionThatHasEndedIsNotRenewedEvenIfItsLeaseIsAlive() {
    String id = session("{'TTL':'1h'}");
    var renewal = registry.begin("PUT /v1/session/renew/" + id, "");
    registry.expect("renew read");
    ByteString alive = ByteString.copyFromUtf8(ConsulKeys.alive(id));
    registry.member.apply(
        Command.newBuilder().setDeleteRange(DeleteRangeRequest.newBuilder().setKey(alive)));

    assertThat(registry.finish(renewal).statusCode()).isEqualTo(404);
  }

  @Test
  void aLeaderConfirmsItsTermOncePerHeartbeatAndCatchesUpIfTheTermChanged() {
    ok(EUREKA_REGISTER, eureka("UP", 900));
    registry.consensus.leader(MemberFixture.INFO.memberId());
    registry.member.expiry.start();
    ok(EUREKA_HEARTBEAT, "");
    takes(EUREKA_HEARTBEAT, "", "read");

    registry.history.clear();
    var heartbeat = registry.begin(EUREKA_HEARTBEAT, "");
    registry.expect("read");
    registry.consensus.leader(SteppedRegistry.LEADER_ID);
    registry.consensus.term(2);

    assertThat(registry.finish(heartbeat).statusCode()).isEqualTo(200);
    assertThat(registry.history).containsSequence("renew", "read");
  }

  @Test
  void aRegistrationThatLooksUnchangedIsWrittenIfTheInstanceHasChanged() {
    ok(JSON_REGISTER, json("1", "1h"));
    var again = registry.begin(JSON_REGISTER, json("1", "1h"));
    registry.expect("renew read");
    ok(JSON_REGISTER, json("2", "1h"));

    JsonObject stored = new JsonObject(registry.finish(again).body()).getJsonObject("instance");
    assertThat(stored.getString("version")).isEqualTo("1");
  }

  @Test
  void aDeregistrationFindsAnInstanceThatTheMemberDidNotKnow() {
    var removal = registry.begin(JSON_DEREGISTER, NAME);
    registry.expect("read");
    ok(JSON_REGISTER, json("1", "1h"));

    assertThat(registry.finish(removal).body()).contains("true");
    assertThat(registry.leaseIds()).isEmpty();
  }

  @Test
  void aDeregistrationRevokesTheLeaseThatTheInstanceHasWhenItIsRemoved() {
    ok(EUREKA_REGISTER, eureka("UP", 900));
    var removal = registry.begin(EUREKA_CANCEL, "");
    registry.expect("txn");
    ok(EUREKA_REGISTER, eureka("UP", 600));

    assertThat(registry.finish(removal).statusCode()).isEqualTo(200);
    assertThat(passing()).isEmpty();
    assertThat(registry.leaseIds()).isEmpty();
  }

  @Test
  void aStaleReadDoesNotRejectARegistration() {
    ok(EUREKA_REGISTER, eureka("UP", 900));
    var takeover = registry.begin(JSON_REGISTER, json("1", "1h"));
    registry.expect("read");
    ok(EUREKA_CANCEL, "");

    assertThat(registry.finish(takeover).statusCode()).isEqualTo(200);
  }

  @Test
  void aRegistrationThatLosesToAnotherApiRevokesItsLease() {
    var loser = registry.begin(JSON_REGISTER, json("1", "1h"));
    registry.expect("grant txn");
    ok(EUREKA_REGISTER, eureka("UP", 900));
    List<Long> winners = registry.leaseIds();

    assertThat(registry.finish(loser).statusCode()).isEqualTo(409);
    assertThat(registry.leaseIds()).isEqualTo(winners);
  }

  @Test
  void aWriteThatOvertakesItsGrantIsRepeated() {
    var registration = registry.begin(EUREKA_REGISTER, eureka("UP", 900));
    registry.expect("grant txn");
    registry.release("txn");

    assertThat(registry.finish(registration).statusCode()).isEqualTo(204);
    assertThat(passing()).hasSize(1);
    assertThat(registry.leaseIds()).hasSize(1);
  }

  @Test
  void aRegistrationOutlivesALeaseThatExpiresBetweenItsWriteAndItsRenewal() {
    ok(EUREKA_REGISTER, eureka("DOWN", 900));
    long revision = registry.consensus.view().revision();
    var registration = registry.begin(EUREKA_REGISTER, eureka("UP", 900));
    registry.expect("renew txn");
    registry.release("txn");
    MemberFixture.await(() -> registry.consensus.view().revision() > revision);
    expireLeases();

    assertThat(registry.finish(registration).statusCode()).isEqualTo(204);
    assertThat(passing()).hasSize(1);
    assertThat(registry.leaseIds()).hasSize(1);
  }

  @Test
  void aRenewalThatFailsAfterTheWriteIsReportedAsAnUnknownOutcome() {
    ok(JSON_REGISTER, json("1", "1h"));
    registry.renewalsFail = true;

    assertThat(registry.call(JSON_REGISTER, json("2", "1h")).body())
        .contains(EtcdError.TIMEOUT.text());
  }

  @Test
  void aHeartbeatWhoseRenewalFailsDoesNotWaitForItsRead() {
    ok(JSON_REGISTER, json("1", "1h"));
    registry.renewalsFail = true;
    var heartbeat = registry.begin(JSON_RENEW, NAME);
    registry.expect("renew read");
    registry.release("renew");

    assertThat(heartbeat.orTimeout(20, TimeUnit.SECONDS).join().body())
        .contains(EtcdError.TOO_MANY_REQUESTS.text());
  }

  @Test
  void aMemberWithoutALeaderProposesNoRemoval() {
    ok(JSON_REGISTER, json("1", "1h"));
    registry.consensus.leader(0);
    var removal = registry.begin(JSON_DEREGISTER, NAME);
    registry.expect("read");

    assertThat(registry.finish(removal).statusCode()).isEqualTo(200);
  }
}
