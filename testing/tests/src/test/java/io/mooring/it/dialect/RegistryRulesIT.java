package io.mooring.it.dialect;

import static io.mooring.client.BlockingClient.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.client.Auth;
import io.mooring.client.Get;
import io.mooring.client.KeyRange;
import io.mooring.client.MooringClient;
import io.mooring.client.Permission;
import io.mooring.client.Put;
import io.mooring.testing.JsonClient;
import io.mooring.testkit.MooringCluster;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What the rules of {@code EveryRouteIT} mean over time, and what they must not do. */
@Tag("gate")
class RegistryRulesIT {

  private static final String SERVICE =
      "{'Name':'pay','Check':{'CheckID':'c','TTL':'%s','DeregisterCriticalServiceAfter':'10m'}}";

  private static MooringCluster cluster;
  private static MooringClient root;
  private static ConsulClient app;

  @BeforeAll
  static void start() {
    cluster = MooringCluster.builder().consul().healthChecks().start();
    root = MooringClient.builder().urls(cluster.clientUrls()).user("root", "pw").build();
    app = ConsulClient.of(cluster.member(0)).as("app:pw");
  }

  @AfterEach
  void reset() {
    cluster.reset();
  }

  @AfterAll
  static void stop() {
    root.close();
    cluster.close();
  }

  private static void enableUsers() {
    Auth auth = root.auth();
    for (String user : List.of("root", "app", "other")) {
      await(auth.addUser(user, "pw"));
      await(auth.addRole(user));
      await(auth.grantRole(user, user));
      await(
          auth.grantPermission(user, Permission.of(Permission.Access.READ_WRITE, KeyRange.all())));
    }
    await(auth.addUser("reader", "pw"));
    await(auth.enable());
  }

  private static long revision() {
    return root.blocking().execute(Get.key("/any")).revision();
  }

  @Test
  void aQueryAndAStreamOutlastThatUsersAreTurnedOnButNotTheirPassword() {
    JsonClient api =
        new JsonClient(cluster.member(0).clientUrl())
            .with("Authorization", "Basic " + JsonClient.base64("app:pw"));
    try (Stream<String> stream =
        api.send("GET /catalogue/v1/watch", "", BodyHandlers.ofLines()).body()) {
      Iterator<String> changes = stream.filter(line -> !line.contains("progress")).iterator();
      app.put("kv/k", "1");
      CompletableFuture<HttpResponse<String>> key = app.block("kv/k?consistent");
      CompletableFuture<HttpResponse<String>> list = app.block("catalog/service/pay");

      enableUsers();
      app.put("kv/k", "2");
      app.put("agent/service/register", "{'Name':'pay'}");

      assertThat(key.join().body()).contains(JsonClient.base64("2"));
      assertThat(list.join().body()).contains("pay");
      assertThat(changes.next()).contains("pay");

      list = app.block("catalog/service/pay");
      await(root.auth().changePassword("app", "new"));
      app.as("app:new").put("agent/service/deregister/pay", "");

      assertThat(list.join().body()).as("it ends without the change").isNotEqualTo("[]");
      assertThat(changes.next()).contains("authentication failed");
    }
  }

  @Test
  void aSessionFromBeforeTheUsersBelongsToTheUserOfItsToken() {
    String named = app.session("{'TTL':'1h'}");
    String unnamed = ConsulClient.of(cluster.member(0)).session("{'TTL':'1h'}");

    enableUsers();

    assertThat(app.list("session/list")).map(one -> one.getString("ID")).containsExactly(named);
    assertThat(app.as("other:pw").code("PUT session/destroy/" + named)).isEqualTo(403);
    assertThat(app.code("PUT session/renew/" + named)).isEqualTo(200);
    assertThat(app.as("reader:pw").code("PUT session/destroy/" + unnamed)).isEqualTo(403);
    assertThat(app.code("PUT session/renew/" + unnamed)).isEqualTo(200);
  }

  @Test
  void aRegistrationStartsTheTimeUntilARemovalAgainAndAHeartbeatDoesNot() {
    app.put("agent/service/register", SERVICE.formatted("1h"));
    app.put("agent/check/fail/c", "");
    cluster.advance(Duration.ofMinutes(8));

    app.put("agent/service/register", SERVICE.formatted("1h"));
    cluster.advance(Duration.ofMinutes(8));
    assertThat(app.ids("health/service/pay")).containsExactly("pay");

    app.put("agent/check/fail/c", "");
    cluster.advance(Duration.ofMinutes(3));
    assertThat(app.ids("health/service/pay")).isEmpty();
    assertThat(await(root.leases().list())).isEmpty();
  }

  @Test
  void aRegistrationStartsATtlAgainAndLikeAHeartbeatWritesNothing() {
    app.put("agent/service/register", SERVICE.formatted("10m"));
    app.put("agent/check/pass/c", "");
    cluster.advance(Duration.ofMinutes(8));
    long revision = revision();

    app.put("agent/service/register", SERVICE.formatted("10m"));
    cluster.advance(Duration.ofMinutes(8));
    assertThat(app.ids("health/service/pay?passing")).containsExactly("pay");
    app.put("agent/check/pass/c", "");

    assertThat(revision()).isEqualTo(revision);
  }

  @Test
  void aDeniedRegistrationLeavesNoLease() {
    enableUsers();
    Auth auth = root.auth();
    await(auth.addRole("writer"));
    await(auth.grantRole("reader", "writer"));
    await(auth.grantPermission("writer", Permission.of(Permission.Access.WRITE, KeyRange.all())));

    // The conditions of the write need read permission.
    HttpResponse<String> reply =
        app.as("reader:pw").send("PUT agent/service/register", SERVICE.formatted("1h"));

    assertThat(reply.statusCode()).isEqualTo(403);
    assertThat(await(root.leases().list())).isEmpty();
  }

  @Test
  void aRemovalKeepsTheLeasesOfOthers() {
    long empty = await(root.leases().grant(Duration.ofHours(1))).id();
    long used = await(root.leases().grant(Duration.ofHours(1))).id();
    await(root.execute(Put.of("/other", "").withLease(used)));
    JsonClient api =
        new JsonClient(cluster.member(0).clientUrl()).with("Content-Type", "application/json");
    String onLease =
        String.format(
            Locale.ROOT,
            "{'service':'pay','id':'a','endpoints':['tcp://h:1'],'lease':'%x'}",
            empty);
    String namingLease =
        String.format(
            Locale.ROOT,
            "{'via':'api','endpoints':['tcp://h:1'],"
                + "'checks':[{'id':'c','ttlSeconds':9,'lease':'%x'}]}",
            used);
    assertThat(api.post("/catalogue/v1/register", onLease.replace('\'', '"')).status())
        .isEqualTo(200);
    await(root.put("/mooring/registry/alive/pay/b/c", ""));
    await(root.put("/services/pay/b", namingLease.replace('\'', '"')));

    for (String id : List.of("a", "b")) {
      String body = "{\"service\":\"pay\",\"id\":\"" + id + "\"}";
      assertThat(api.post("/catalogue/v1/deregister", body).body().getBoolean("deleted")).isTrue();
    }

    assertThat(await(root.leases().list())).containsExactlyInAnyOrder(empty, used);
  }
}
