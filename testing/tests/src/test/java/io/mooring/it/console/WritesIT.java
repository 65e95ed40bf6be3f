package io.mooring.it.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.testing.CatalogueClient;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.openqa.selenium.Keys;

/** The console overwrites nothing without asking, and reports only outcomes that it knows. */
@Tag("gate")
@ExtendWith(ConsoleExtension.class)
class WritesIT {

  private static final String ROWS = ".instances tbody";
  private static final String UNKNOWN = "Outcome unknown";

  @Test
  void addNeverReplacesAnInstance(Browser browser, ConsoleCluster cluster) {
    browser.allowFailedRequests();
    CatalogueClient api = register(cluster, "add", "h:1");
    api.call(
        "POST register", "{'namespace':'add','service':'db','id':'x','endpoints':['tcp://h:2']}");
    JsonObject before = instances(api, "add");
    browser.open(cluster.url(0), "services?namespace=add&service=db");
    browser.press("Add instance");
    for (String address : List.of("h:1", "h:2")) {
      browser.type("[name=endpoint]", "tcp://" + address + Keys.ENTER);
      browser.awaitText("dialog", "already has an instance at " + address);
    }
    assertThat(instances(api, "add").getJsonArray("instances"))
        .isEqualTo(before.getJsonArray("instances"));
  }

  @Test
  void aSlowAddCannotBeCanceled(Browser browser, ConsoleCluster cluster) {
    browser.open(cluster.url(0), "services?namespace=slow&service=db");
    browser.press("Add instance");
    browser.holdResponses("/instances/create");
    browser.type("[name=endpoint]", "tcp://h:1" + Keys.ENTER + Keys.ENTER);
    browser.awaitHeldResponse();
    browser.keys(Keys.ESCAPE);
    browser.awaitText("dialog[open] button:disabled", "Cancel", "Add");
    assertThat(browser.releaseResponses()).isOne();
    browser.awaitText(".toast", "Added to db");
  }

  @Test
  void aDoubleClickDoesNotRecreateADeletedKey(Browser browser, ConsoleCluster cluster) {
    long lease = cluster.grant(600);
    cluster.put("/writes/leased", "old", lease);
    browser.open(cluster.url(0), "keys?key=/writes/leased");
    browser.press("Delete");
    browser.awaitText("dialog", "cannot be undone");
    browser.press("Cancel");
    browser.press("Edit");
    browser.type("textarea", "mine");
    cluster.rpc("lease/revoke", JsonObject.of("ID", Long.toString(lease)));
    browser.press("Save");
    browser.secondClickOn("Recreate key");
    browser.awaitText(".editor", "the key has been deleted");
    browser.checkAccessibility();
    assertThat(cluster.get("/writes/leased")).isNull();

    browser.press("Recreate key");
    browser.awaitText("pre.value", "mine");
  }

  @Test
  void aDrainAsksOnceAndKeepsAnotherOperatorsReason(Browser browser, ConsoleCluster cluster) {
    CatalogueClient api = register(cluster, "twice", "h:1");
    browser.open(cluster.url(0), "services?namespace=twice&service=db");
    browser.awaitText(ROWS, "h:1");
    browser.holdResponses("/instances");
    browser.doubleClick("Drain h:1");
    browser.press("Drain h:1");
    browser.releaseResponses();
    browser.type("dialog input", "mine");
    assertThat(browser.count("dialog")).isOne();

    api.call("POST drain", "{'namespace':'twice','service':'db','id':'h:1','reason':'theirs'}");
    browser.click("dialog .primary");
    browser.awaitText("dialog", "it is now drained (theirs)");
    browser.awaitText(ROWS, "theirs");
    browser.click("dialog .primary");
    browser.awaitText(ROWS, "mine");
  }

  @Test
  void theLastHealthyInstanceIsNotTakenAwaySilently(Browser browser, ConsoleCluster cluster) {
    register(cluster, "last", "h:1");
    CatalogueClient api = register(cluster, "last", "h:2");
    String other = "{'namespace':'last','service':'db','id':'h:2'}";
    browser.open(cluster.url(0), "services?namespace=last&service=db");
    browser.press("Drain h:1");
    browser.awaitText("dialog", "Drain h:1?");
    assertThat(browser.text("dialog")).doesNotContain("last healthy");
    api.call("POST drain", other);
    browser.click("dialog .primary");
    browser.awaitText("dialog", "It is now the last healthy instance");
    browser.press("Cancel");
    browser.press("Remove h:1");
    browser.awaitText("dialog", "This is the last healthy instance");
    browser.press("Cancel");

    api.call("POST undrain", other);
    browser.awaitText(".service-list [aria-current]", "2 up");
    browser.awaitNoText(ROWS, "Drained");
    browser.press("Drain h:1");
    browser.holdResponses("/drain");
    browser.click("dialog .primary");
    browser.awaitHeldResponse();
    api.call("POST drain", other);
    browser.releaseResponses();
    browser.awaitText(".toast", "The service now has no healthy instances");
  }

  @Test
  void aRestoreAsksOnceAndChecksTheDocument(Browser browser, ConsoleCluster cluster) {
    String key = "/config/writes/application.yml";
    List.of("a: [", "a: 1", "a: 2").forEach(value -> cluster.put(key, value));
    browser.open(cluster.url(0), "keys?tab=history&key=" + key);
    browser.click(".history li:nth-child(3) button");
    browser.press("Restore");
    browser.awaitText(".toast", "Not restored", "Invalid YAML");
    assertThat(cluster.get(key)).isEqualTo("a: 2");

    browser.click(".history li:nth-child(2) button");
    browser.awaitText(".history-details .added", "a: 1");
    browser.holdResponses("/kv/range");
    browser.doubleClick("Restore");
    browser.releaseResponses();
    browser.awaitText("dialog", "Restore this value?");
    assertThat(browser.count("dialog")).isOne();
    browser.press("Restore");
    browser.awaitText(".history .present", "a: 1");

    cluster.put(key, "a: [");
    browser.awaitText(".history .present", "a: [");
    browser.press("Delete");
    browser.awaitText("dialog", "cannot be undone", "Invalid YAML");
    browser.press("Cancel");
  }

  @Test
  void textTypedDuringASaveStays(Browser browser, ConsoleCluster cluster) {
    browser.open(cluster.url(0), "keys?prefix=/writes/&new=1");
    browser.type("[name=key]", "/writes/typed");
    browser.type("textarea", "1");
    String saved = "1";
    for (String button : List.of("Create", "Save")) {
      browser.holdResponses("/kv/txn");
      browser.press(button);
      browser.awaitHeldResponse();
      browser.find("textarea").sendKeys("+");
      browser.releaseResponses();
      browser.awaitText(".toast", "except for what you typed");
      browser.press("Dismiss");
      assertThat(browser.find("mc-key textarea").getDomProperty("value")).isEqualTo(saved + "+");
      assertThat(cluster.get("/writes/typed")).isEqualTo(saved);
      saved += "+";
    }
    browser.press("Save");
    browser.awaitText("pre.value", "1++");
  }

  @Test
  void theDifferencesShowWhatOverwriteWillSave(Browser browser, ConsoleCluster cluster) {
    String lines = IntStream.range(0, 2100).mapToObj(i -> i + "\n").collect(Collectors.joining());
    cluster.put("/writes/long", lines);
    browser.open(cluster.url(0), "keys?key=/writes/long");
    browser.press("Edit");
    browser.find("textarea").sendKeys("mine");
    cluster.put("/writes/long", "theirs\n" + lines);
    browser.press("Save");
    browser.awaitText(".diff .removed", "theirs");
    browser.awaitText(".diff .added", "mine");
    browser.find("textarea").sendKeys("too");
    browser.awaitText(".diff .added", "minetoo");

    cluster.put("/writes/long", lines + "x".repeat(2000) + "far" + "x".repeat(2000));
    browser.click(".editor .danger");
    browser.awaitText(".diff .removed", "far");

    cluster.put("/writes/long", lines.replace("5\n", "5 theirs\n"));
    browser.click(".editor .danger");
    browser.awaitText(".diff .removed", "2095 theirs");
    cluster.put("/writes/long", lines.replace("\n", " all\n"));
    browser.click(".editor .danger");
    browser.awaitText(".diff .removed", "0 all", "2099 all");
    browser.awaitText(".diff", "Too many changes to align", "minetoo");
    browser.press("Cancel");
    browser.press("Discard");
  }

  @Test
  void deleteAllDeletesNoMoreKeysThanItAskedAbout(Browser browser, ConsoleCluster cluster) {
    cluster.put("/counted/a", "");
    browser.open(cluster.url(0), "keys?prefix=/counted/");
    browser.press("Delete all");
    browser.awaitText("dialog", "Delete 1 key");
    cluster.put("/counted/b", "new");
    browser.press("Delete 1 key");
    browser.awaitText(".toast", "Not deleted. Keys were added");
    assertThat(cluster.get("/counted/b")).isEqualTo("new");
  }

  @Test
  void afterALostResponseTheOutcomeIsUnknown(Browser browser, ConsoleCluster cluster) {
    cluster.put("/writes/lost", "old");
    browser.open(cluster.url(0), "keys?key=/writes/lost&tab=history");
    for (String action : List.of("Delete", "Restore")) {
      browser.press(action);
      browser.loseResponse("/kv/txn");
      browser.click("dialog .primary");
      browser.awaitText(".toast", UNKNOWN);
      browser.press("Dismiss");
    }
    assertThat(cluster.get("/writes/lost")).isEqualTo("old");

    browser.open(cluster.url(0), "services?namespace=lost&service=db");
    browser.press("Add instance");
    browser.loseResponse("/instances/create");
    browser.type("[name=endpoint]", "tcp://h:1" + Keys.ENTER);
    browser.awaitText("dialog", UNKNOWN);
    browser.press("Cancel");
    browser.press("Drain h:1");
    browser.loseResponse("/drain");
    browser.click("dialog .primary");
    browser.awaitText("dialog", UNKNOWN);
    browser.awaitText(ROWS, "Drained");
  }

  @Test
  void onlyTimeoutsAndLostConnectionsHaveAnUnknownOutcome(Browser browser, ConsoleCluster cluster) {
    browser.open(cluster.url(0), "overview");
    Object unknown =
        browser.script(
            """
            const {ApiError} = await import('./lib/api.js');
            return [[4, 'context deadline exceeded'], [14, 'etcdserver: request timed out'],
                [14, 'etcdserver: leader changed'], [2, 'A proxy returned HTTP 500'],
                [14, 'etcdserver: no leader'], [2, 'etcdserver: too many requests'],
                [8, 'etcdserver: mvcc: database space exceeded'], [2, 'A proxy returned HTTP 413']]
                .map(([code, text]) => new ApiError(code, text, 500).outcomeUnknown);
            """);
    assertThat(unknown).isEqualTo(List.of(true, true, true, true, false, false, false, false));
  }

  private static CatalogueClient register(ConsoleCluster cluster, String namespace, String id) {
    CatalogueClient api = new CatalogueClient(URI.create(cluster.url(0)).getPort());
    api.call(
        "POST register",
        "{'namespace':'%s','service':'db','endpoints':['tcp://%s'],'version':'2'}"
            .formatted(namespace, id));
    return api;
  }

  private static JsonObject instances(CatalogueClient api, String namespace) {
    return api.call("GET instances?namespace=" + namespace, "");
  }
}
