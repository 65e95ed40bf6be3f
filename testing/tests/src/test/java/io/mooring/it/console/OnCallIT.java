package io.mooring.it.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mooring.client.MooringClient;
import io.mooring.client.ServiceInstance;
import io.mooring.testing.CatalogueClient;
import io.mooring.testkit.MooringCluster;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.openqa.selenium.Keys;

/** What the console gives to whoever is on call, in a browser. */
@Tag("gate")
@ExtendWith(ConsoleExtension.class)
class OnCallIT {

  private static final String MARKUP = "<img src=x onerror=alert(1)>";
  private static final String ROWS = ".instances tbody";

  @Test
  void sickAndVanishedServicesComeFirstInTheirNamespace(Browser browser) {
    try (MooringCluster cluster = MooringCluster.start()) {
      CatalogueClient api = new CatalogueClient(cluster.member(0).clientUrl().getPort());
      IntStream.range(0, 120).forEach(i -> api.register("app-" + i, "a", "z", 0));
      api.call(
          "POST register",
          "{'service':'zulu','id':'z','endpoints':['tcp://h:1'],'checks':[{'ttl':'1h'}]}");
      browser.open(cluster.endpoints(), "overview");
      browser.awaitText(".verdict", "Healthy");

      api.call(
          "POST renew",
          "{'service':'zulu','id':'z','status':'critical','reason':'" + MARKUP + "'}");
      api.delete("/microservices/app-77/a");
      browser.awaitText(".verdict", "Needs attention", "2 services are unhealthy");
      browser.awaitText(".problems li:first-child", "zulu", "0 of 1 up", "z is down: " + MARKUP);
      browser.awaitText(".problems li:first-child", "· since ");
      browser.awaitText(".problems li:last-child", "app-77", "No instances since", "key deleted");
      browser.checkAccessibility();

      api.put("/namespaces/test/services/cart/c", "{'Addr':'h:1'}", 0);
      browser.click(".namespaces option[value=test]");
      browser.awaitText(".verdict", "Healthy");
      browser.press("Services");
      browser.awaitText("main", "1 instance in 1 service", "cart");
      assertThat(browser.script("return location.hash")).isEqualTo("#/services?namespace=test");
      browser.awaitText(".namespaces", "default (2 problems)");

      await()
          .atMost(Duration.ofMinutes(1))
          .until(() ->
              api.get("/console/api/members/traffic").encode().split("ageSeconds", -1).length > 4);
      browser.open(cluster.endpoints(), "overview");
      Object seconds =
          browser.script(
              "return new Promise(done => { const look = () => { const times ="
                  + " document.querySelector('mc-chart')?.times; times ?"
                  + " done(Math.round(times.at(-1) - times[0])) : setTimeout(look); }; look(); })");
      assertThat((Long) seconds)
          .as("the charts, as they are first drawn")
          .isGreaterThanOrEqualTo(9);

      browser.open(cluster.endpoints(), "services");
      browser.awaitText(".timeline li.tone-bad:nth-child(2)", "is down: " + MARKUP);
      assertThat(browser.text("mc-timeline")).doesNotContain("may have registered again");

      api.register("app-77", "a", "z", 0);
      browser.visit("about:blank");
      cluster.member(0).restart();
      browser.open(cluster.endpoints(), "services?service=app-77");
      browser.awaitText("mc-timeline", "left: key deleted", "may have registered again");
      browser.checkAccessibility();

      browser.open(cluster.endpoints(), "overview");
      cluster.member(0).fillDisk();
      browser.awaitText("main", "Rejecting writes", "Its disk has 24", "Remove other files");
      browser.visit("about:blank");
    }
  }

  @Test
  void aUserOfOneNamespaceStartsInIt(Browser browser) {
    try (ConsoleCluster cluster = ConsoleCluster.start(1)) {
      cluster.put("/namespaces/shop/services/cart/c", "{\"Addr\":\"h:1\"}");
      cluster.enableAuth("/namespaces/shop/");
      browser.allowFailedRequests();
      browser.open(cluster.url(0), "overview");
      browser.logIn("ann");
      browser.awaitText(".tiles", "cart");
      assertThat(browser.script("return location.hash")).isEqualTo("#/overview?namespace=shop");
      browser.visit("about:blank");
    }
  }

  @Test
  void anOldValueReturnsUnlessTheKeyHasChangedOrHadALease(Browser browser, ConsoleCluster cluster) {
    cluster.put("/undo/plain", "good");
    cluster.put("/undo/plain", "bad");
    browser.open(cluster.url(0), "keys?key=/undo/plain");
    browser.press("History");
    browser.click(".history li:nth-child(2) button");
    browser.press("Restore");
    browser.awaitText("dialog .diff", "good", "bad");
    cluster.put("/undo/plain", "newer");
    browser.click("dialog .primary");
    browser.awaitText("body", "was just modified by another client");
    browser.awaitText(".history .present", "newer");

    cluster.put("/undo/leased", "an instance", cluster.grant(600));
    cluster.put("/undo/leased", "by hand");
    browser.open(cluster.url(0), "keys?key=/undo/leased");
    browser.press("History");
    browser.click(".history li:nth-child(2) button");
    browser.press("Restore");
    browser.awaitText("body", "Not restored. A key with a lease");
    browser.awaitText(".history .present", "by hand");
  }

  @Test
  void anInstanceIsAddedWeighedAndRemovedAndItsWatchersAreNamed(
      Browser browser, ConsoleCluster cluster) {
    browser.allowFailedRequests();
    try (MooringClient shop =
        MooringClient.builder()
            .endpoints(cluster.url(2))
            .discoverMembers(false)
            .namespace("edit")
            .build()) {
      var _ = shop.blocking().register(ServiceInstance.builder("shop", "http://h:1").build());
      shop.blocking().discover("db");
      browser.open(cluster.url(0), "services?namespace=edit&service=db");
      browser.awaitText(".watchers tbody", "shop", "127.0.0.1");

      browser.press("Add instance");
      browser.type("[name=endpoint]", "postgres://10.0.0.7:5432");
      browser.type("[name=url]", "tcp://10.0.0.7:5432" + Keys.ENTER);
      browser.awaitText("dialog", "probes are disabled; set --health-check-networks");
      browser.checkAccessibility();
      browser.type("[name=url]", "");
      browser.type("[name=ttl]", "" + Keys.ENTER);
      browser.awaitText(ROWS, "10.0.0.7:5432", "Added manually", "Up");

      browser.press("Weight 100 of 10.0.0.7:5432");
      browser.type("[name=weight]", "25" + Keys.ENTER);
      await().until(() -> shop.blocking().instances("db").get(0).weight() == 25);
      browser.awaitGone("dialog");
      browser.checkAccessibility();

      browser.press("Remove 10.0.0.7:5432");
      browser.awaitText("dialog", "(weight 25) is kept");
      browser.press("Remove");
      browser.awaitText(".timeline", "left: deregistered");
      CatalogueClient api = new CatalogueClient(cluster.servers().clientPorts().get(0));
      assertThat(api.each("problems?namespace=edit", "name")).isEmpty();

      browser.press("Add instance");
      browser.type("[name=endpoint]", "postgres://10.0.0.7:5432");
      browser.type("[name=ttl]", "10 min" + Keys.ENTER);
      browser.awaitText(".toast", "An earlier override still applies: weight 25");
      browser.awaitText(ROWS, "10.0.0.7:5432", "Added manually", "Up", "TTL 10 min");

      // A running client copies each override into its key, which is no separate entry.
      browser.open(cluster.url(0), "services?namespace=edit&service=shop");
      browser.press("Weight 100 of h:1");
      browser.type("[name=weight]", "30" + Keys.ENTER);
      String list = "GET instances?namespace=edit&service=shop";
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> api.call(list, "").encode().contains("\"weight\":\"30\""));
      browser.open(cluster.url(0), "services?namespace=edit&service=shop");
      browser.awaitText(".timeline", "changed its weight from 100 to 30");
      assertThat(browser.text(".timeline")).doesNotContain("metadata", "its key");
    }
  }

  @Test
  void theEditorSavesOnlyADocumentThatParses(Browser browser, ConsoleCluster cluster) {
    String key = "/config/on-call/application.yml";
    cluster.put(key, "a: 1\n");
    browser.open(cluster.url(0), "keys?key=" + key);
    browser.press("Edit");
    browser.type("textarea", "a: 2\nb: [3\nc: 4");
    browser.press("Save");
    browser.awaitText(".editor-notes", "Not saved", "line 3");
    browser.awaitText(".caret", "Line 3, column 5");
    browser.type("textarea", "a: 2");
    browser.press("Save");
    browser.awaitText(".toast", "Saved");
  }
}
