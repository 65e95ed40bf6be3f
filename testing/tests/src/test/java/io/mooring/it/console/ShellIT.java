package io.mooring.it.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonObject;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.openqa.selenium.Keys;

/** What all pages share: the login, links, the keyboard, themes, and the policy for scripts. */
@Tag("gate")
@ExtendWith(ConsoleExtension.class)
class ShellIT {

  @Test
  void usersSeeOnlyWhatTheyMayAndLogInAgainWhenTheirTokenEnds(Browser browser) {
    browser.allowFailedRequests();
    try (ConsoleCluster cluster = ConsoleCluster.start(1)) {
      for (String service : List.of("anns", "secret")) {
        cluster.put(
            "/services/" + service + "/1",
            "{\"id\":\"1\",\"name\":\"%s\",\"endpoints\":[\"http://h:1\"]}".formatted(service));
      }
      cluster.enableAuth("/services/anns/");
      browser.open(cluster.url(0), "overview");
      browser.type("[name=username]", "ann");
      browser.type("[name=password]", "wrong" + Keys.ENTER);
      browser.awaitText("[role=alert]", "Invalid username or password.");
      browser.checkAccessibility();

      browser.logIn("ann");
      browser.awaitText("main", "Healthy", "anns", "Others may be down or drained");
      browser.awaitText(".summary .stat:nth-child(2) .value", "1");
      assertThat(browser.text("main")).doesNotContain("secret");

      browser.script("document.querySelector('.page').id = 'kept'");
      cluster.rpc("auth/user/changepw", JsonObject.of("name", "ann", "password", "ann"));
      browser.awaitText("dialog[open]", "Log in again");
      browser.logIn("ann");
      browser.awaitText("#kept", "Healthy");

      browser.press("Log out");
      browser.logIn("root");
      browser.awaitText(".tiles", "anns", "secret");
      browser.press("Log out");
      browser.logIn("bob");
      browser.awaitText("main", "Healthy");
      assertThat(browser.text("main")).doesNotContain("anns", "secret");
    }
  }

  @Test
  void linksTheKeyboardAndTheThemeWork(Browser browser, ConsoleCluster cluster) {
    browser.open(cluster.url(0), "nowhere");
    browser.awaitText("h1", "Page not found");
    browser.find(".namespaces select");
    // Past the skip button, the logo and the namespace.
    browser.keys(Keys.TAB, Keys.TAB, Keys.TAB, Keys.TAB, Keys.ENTER);
    browser.awaitText("h1", "Overview");
    assertThat(browser.script("return document.activeElement.tagName")).isEqualTo("MAIN");
    browser.script("history.back()");
    browser.awaitText("h1", "Page not found");

    browser.press("Switch to dark theme");
    browser.open(cluster.url(0), "overview");
    browser.find("[aria-label='Switch to light theme']");
    assertThat(browser.script("return getComputedStyle(document.body).colorScheme"))
        .isEqualTo("dark");
  }

  @Test
  void bytesAndIdsSurviveTheirDisplay(Browser browser, ConsoleCluster cluster) {
    browser.open(cluster.url(0), "overview");
    Object results =
        browser.script(
            """
            const b = await import('./lib/bytes.js');
            const pairs = Uint8Array.from({length: 2 << 16}, (_, i) => i % 2 ? i >> 1 : i >> 9);
            return [
              b.equal(b.unescape(b.escape(pairs)), pairs),
              b.escape(b.utf8('a b/' + String.fromCharCode(0x202e, 10, 92))),
              b.prefixEnd(Uint8Array.of(1, 255)).join(), b.prefixEnd(Uint8Array.of(255)).join(),
              b.hexId('-2'), b.decimalId('7fffffffffffffff')];
            """);
    assertThat(results)
        .isEqualTo(
            List.of(
                true,
                "a b/\\xe2\\x80\\xae\\x0a\\\\",
                "2",
                "0",
                "fffffffffffffffe",
                "9223372036854775807"));
  }
}
