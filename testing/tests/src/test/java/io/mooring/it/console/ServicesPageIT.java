package io.mooring.it.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mooring.testing.CatalogueClient;
import io.mooring.testing.JsonClient;
import io.mooring.testkit.MooringCluster;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Keys;

/** The page Services, in a browser. */
@Tag("gate")
@ExtendWith(ConsoleExtension.class)
class ServicesPageIT {

  private static final String MARKUP = "<img src=x onerror=alert(1)>";
  private static final String ROWS = ".instances tbody";

  @Test
  void instancesArriveAndLeaveLiveAndAreFilteredByMetadata(
      Browser browser, ConsoleCluster cluster) {
    long lease = cluster.grant(600);
    cluster.put("/services/live/a", instance("live", "10.0.0.1:80", "eu-1"), lease);
    browser.open(cluster.url(1), "services?service=live");
    browser.awaitText(ROWS, "10.0.0.1:80", "Mooring", "Up", "zone=eu-1");
    browser.awaitText(ROWS + " mc-countdown", "min");

    cluster.put("/microservices/live/b", instance("live", "10.0.0.2:80", "eu-2"));
    browser.awaitText(".timeline", "10.0.0.2:80 registered");
    browser.awaitText(ROWS, "10.0.0.2:80", "Kratos", "No lease");
    browser.awaitText(".service-list [aria-current]", "2 up");

    browser.type("[name=entry]", "zone=eu-2" + Keys.ENTER);
    browser.awaitNoText(ROWS, "10.0.0.1:80");
    browser.visit((String) browser.script("return location.href"));
    browser.awaitText(ROWS, "10.0.0.2:80");
    assertThat(browser.text(ROWS)).doesNotContain("10.0.0.1:80");
    browser.press("Remove the filter zone=eu-2");
    browser.awaitText(ROWS, "10.0.0.1:80");

    cluster.rpc("lease/revoke", JsonObject.of("ID", Long.toString(lease)));
    browser.awaitText(".timeline li:first-child", "10.0.0.1:80 left: lease revoked");
    browser.awaitNoText(ROWS, "10.0.0.1:80");
    browser.awaitText(".service-list [aria-current]", "1 up");
  }

  @Test
  void longNamesDoNotMakeAllInstancesScrollSideways(Browser browser, ConsoleCluster cluster) {
    String service = "com.example.shop.RecommendationService";
    cluster.put(
        "/services/" + service + "/a",
        instance(service, "recommendations.shop.example.com:50051", "europe-north-1-building-7a"),
        cluster.grant(600));
    browser.open(cluster.url(0), "services");
    browser.awaitText(ROWS, "europe-north-1");
    String overflow =
        "const t = document.querySelector('.instances .table');"
            + "return t.scrollWidth - t.clientWidth";
    assertThat(browser.script(overflow)).isEqualTo(0L);
  }

  @Test
  void markupStaysTextAndADrainAsksFirst(Browser browser, ConsoleCluster cluster) {
    String service = "drain" + MARKUP;
    cluster.put(
        "/microservices/" + service + "/" + MARKUP, instance(service, "10.0.1.1:80", MARKUP));
    cluster.put("/microservices/broken/" + MARKUP, MARKUP);
    browser.open(cluster.url(0), "services");
    browser.type(".service-list input", "drain<");
    browser.awaitNoText(".service-list", "live");
    browser.awaitText(".service-list li:nth-child(2)", service);
    browser.click(".service-list li:nth-child(2) a");
    browser.awaitText(".instances h2", service);
    browser.awaitText(ROWS, "10.0.1.1:80", "zone=" + MARKUP);
    browser.click(".findings summary");
    browser.awaitText(".findings", "/microservices/broken/" + MARKUP);

    browser.press("Drain 10.0.1.1:80");
    browser.awaitText("dialog", service, "will still send it traffic", "last healthy instance");
    browser.press("Cancel");
    assertThat(controls(cluster, service)).isZero();
    browser.press("Drain 10.0.1.1:80");
    browser.type("dialog input", MARKUP);
    browser.click("dialog .primary");
    browser.awaitText(ROWS, "Drained", MARKUP + ", by console");
    browser.awaitText(".timeline", "is drained");
    assertThat(controls(cluster, service)).isOne();
    assertThat(browser.script("return document.querySelector('main img')")).isNull();
    browser.checkAccessibility();

    browser.press("Undrain 10.0.1.1:80");
    browser.press("Undrain");
    browser.awaitNoText(ROWS, "Drained");
    assertThat(controls(cluster, service)).isZero();
  }

  @Test
  void aDrainedInstanceStaysOnItsPage(Browser browser, ConsoleCluster cluster) {
    CatalogueClient api = new CatalogueClient(URI.create(cluster.url(0)).getPort());
    for (int port = 10; port < 62; port++) {
      api.call(
          "POST register",
          "{'namespace':'paged','service':'db','endpoints':['tcp://h:" + port + "']}");
    }
    browser.open(cluster.url(0), "services?namespace=paged&service=db");
    browser.press("Next page");
    browser.press("Drain h:61");
    browser.click("dialog .primary");
    await()
        .until(() -> api.each("instances?namespace=paged&limit=1", "id"), List.of("h:61")::equals);
    // The stream has no remaining times, so a countdown proves that the list was read again.
    long lease = cluster.grant(600);
    cluster.put("/namespaces/paged/services/db/z", instance("db", "z:1", "z"), lease);
    browser.find(ROWS + " mc-countdown");
    browser.awaitText(ROWS, "h:61", "Drained");
    assertThat(browser.text(".timeline li")).doesNotContainPattern("(?m)changed$");
  }

  @Test
  void aUserSeesOnlyItsInstancesAndWhoIsHeld(Browser browser) {
    try (MooringCluster cluster =
        MooringCluster.builder()
            .user("root", "root")
            .user("ann", "ann", "/services/pay/")
            .flag("lease-expiry-guard-prefixes", "/services/*=50")
            .flag("catalogue-max-bytes", "64KiB")
            .dns()
            .flag("dns-prefixes", "/services/")
            .start()) {
      URI url = cluster.member(0).clientUrl();
      JsonClient root = new JsonClient(url).login("root", "root");
      root.put("/services/secret/a", instance("secret", "10.9.9.9:80", "z"), 0);
      browser.allowFailedRequests();
      browser.open(url.toString(), "services");
      browser.logIn("ann");
      browser.awaitText(
          "main",
          "No services visible to you",
          "Others may be down",
          "mooring put --endpoints " + url);

      for (int lease = 1; lease <= 3; lease++) {
        root.rpc("lease/grant", JsonObject.of("ID", lease, "TTL", 600));
        root.put("/services/pay/i" + lease, instance("pay", "10.0.2." + lease + ":80", "z"), lease);
      }
      browser.awaitText("main", "3 instances in 1 service");
      browser.click(".service-list li:nth-child(2) a");
      browser.awaitText(".dns-line", "pay.service.mooring");
      browser.press("Drain 10.0.2.1:80");
      browser.click("dialog .primary");
      browser.awaitText("dialog", "Could not drain the instance. Permission denied.");
      browser.press("Cancel");
      browser.press("Add instance");
      browser.type("[name=service]", "secret");
      browser.type("[name=endpoint]", "grpc://10.9.9.9:80" + Keys.ENTER);
      browser.awaitText("dialog", "Could not add the instance. Permission denied.");
      browser.press("Cancel");

      // The guard holds only leases that were renewed for half their time, by the real clock.
      for (int lease = 4; lease <= 6; lease++) {
        root.rpc("lease/grant", JsonObject.of("ID", lease, "TTL", 5));
        root.put("/services/pay/i" + (lease - 3), instance("pay", "10.0.2.9:80", "z"), lease);
      }
      await()
          .during(Duration.ofSeconds(3))
          .until(() ->
              IntStream.rangeClosed(4, 6)
                  .mapToObj(lease -> root.rpc("lease/keepalive", JsonObject.of("ID", lease)))
                  .allMatch(renewed -> renewed.getJsonObject("result").containsKey("TTL")));
      browser.awaitText("main", "The expiry guard is keeping 3 instances", "Expiry deferred");

      for (int i = 0; i < 5; i++) {
        root.put(
            "/services/secret/large" + i,
            instance("secret", "10.9.9.8:80", i + "z".repeat(14_000)),
            0);
      }
      browser.awaitText("main", "The catalog is incomplete");
      assertThat(browser.text("main")).doesNotContain("secret", "10.9.9.");
    }
  }

  @Test
  void anInstanceOfALostHistoryDisappears(Browser browser, @TempDir Path directory) {
    browser.allowFailedRequests();
    try (ConsoleCluster cluster = ConsoleCluster.start(1)) {
      cluster.put("/services/pay/a", instance("pay", "10.0.0.1:80", "eu-1"));
      cluster.kill(0);
      cluster.servers().backUp(0, directory.resolve("copy"));
      cluster.restart(0);
      cluster.leader();
      browser.open(cluster.url(0), "services?service=pay");
      browser.awaitText(ROWS, "10.0.0.1:80");
      IntStream.range(0, 5).forEach(i -> cluster.put("elsewhere", ""));
      cluster.put("/services/pay/lost", instance("pay", "10.0.0.2:80", "eu-1"));
      browser.awaitText(".timeline", "10.0.0.2:80 registered");

      cluster.kill(0);
      cluster.servers().putBack(0, directory.resolve("copy"));
      cluster.restart(0);
      cluster.leader();
      cluster.put("/services/pay/new", instance("pay", "10.0.0.3:80", "eu-1"));
      browser.awaitText(ROWS, "10.0.0.3:80");
      browser.awaitNoText(ROWS, "10.0.0.2:80");
      browser.awaitNoText(".timeline", "10.0.0.2:80");
    }
  }

  @Test
  void consulDrainsAreShownAndTheirWarningsPassedOn(Browser browser) {
    try (MooringCluster cluster = MooringCluster.builder().consul().start()) {
      JsonClient consul = new JsonClient(cluster.member(0).consulUrl());
      for (String id : List.of("a", "b")) {
        JsonObject check = JsonObject.of("TTL", "1h", "Status", "passing");
        JsonObject web = JsonObject.of("Name", "web", "ID", id, "Address", id, "Port", 80);
        consul.send("PUT /v1/agent/service/register", web.put("Check", check).encode());
      }
      consul.send("PUT /v1/agent/service/maintenance/b?enable=true", "");
      consul.send("PUT /v1/agent/check/fail/service:b?note=broken", "");
      browser.open(cluster.endpoints(), "services?service=web");
      browser.awaitText(ROWS + " tr:last-child", "b:80", "Consul maintenance mode", "Undrain");
      browser.awaitText(ROWS + " tr:last-child", "Check critical: broken");
      assertThat(browser.count(ROWS + " .remove")).isZero();
      browser.press("Undrain b:80");
      browser.press("Undrain");
      browser.awaitNoText(ROWS, "Drained");

      browser.press("Drain a:80");
      browser.click("dialog .primary");
      browser.awaitText(ROWS + " tr:first-child", "a:80", "Drained");
      browser.awaitGone("dialog");
      browser.find("[aria-label='Undrain a:80']:focus");
      consul.send("PUT /v1/agent/maintenance?enable=true", "");
      browser.press("Undrain a:80");
      browser.press("Undrain");
      browser.awaitText(".toast.tone-warn", "remains drained", "is in maintenance");
      assertThat(browser.text(".toast")).doesNotContain("Undrained a:80");
      browser.visit("about:blank");
    }
  }

  private static int controls(ConsoleCluster cluster, String service) {
    String directory = "/mooring/registry/control/" + service;
    JsonObject range =
        JsonClient.key(directory + "/").put("range_end", JsonClient.base64(directory + "0"));
    return cluster.rpc("kv/range", range).getJsonArray("kvs", new JsonArray()).size();
  }

  /** The value that the Java client and Kratos write. */
  private static String instance(String service, String address, String zone) {
    return JsonObject.of(
            "name",
            service,
            "Addr",
            address,
            "endpoints",
            JsonArray.of("grpc://" + address),
            "metadata",
            JsonObject.of("zone", zone))
        .encode();
  }
}
