package io.mooring.it.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.testing.JsonClient;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.json.JsonObject;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.openqa.selenium.Keys;

/** The console behind a reverse proxy works, or names what the proxy does wrong. */
@Tag("gate")
@ExtendWith(ConsoleExtension.class)
class ProxyIT {

  private static final String BASIC_USER = "guest:secret";

  @Test
  void keysAreReadThoughTheProxyChangesTheHost(Browser browser, ConsoleCluster cluster) {
    cluster.put("/proxied", "through the proxy");
    try (ReverseProxy proxy = new ReverseProxy(cluster.url(0), request -> true)) {
      open(browser, proxy, "keys?key=/proxied");
      browser.awaitText("main", "through the proxy");
      browser.visit("about:blank");
    } finally {
      cluster.rpc("kv/deleterange", JsonObject.of("key", JsonClient.base64("/proxied")));
    }
  }

  @Test
  void aUserLogsInBesideBasicAuthentication(Browser browser) {
    browser.allowFailedRequests();
    Predicate<HttpServerRequest> basic =
        request -> {
          String expected = "Basic " + JsonClient.base64(BASIC_USER);
          if (expected.equals(request.getHeader("Authorization"))) {
            return true;
          }
          request
              .response()
              .setStatusCode(401)
              .putHeader("WWW-Authenticate", "Basic realm=p")
              .end();
          return false;
        };
    try (ConsoleCluster cluster = ConsoleCluster.start(1);
        ReverseProxy proxy = new ReverseProxy(cluster.url(0), basic)) {
      cluster.put(
          "/services/anns/1", "{\"id\":\"1\",\"name\":\"anns\",\"endpoints\":[\"http://h:1\"]}");
      cluster.enableAuth("/services/anns/");
      browser.visit("http://" + BASIC_USER + "@" + proxy.address() + "/version");
      open(browser, proxy, "overview");
      browser.type("[name=username]", "ann");
      browser.type("[name=password]", "wrong" + Keys.ENTER);
      browser.awaitText("[role=alert]", "Invalid username or password.");
      browser.logIn("ann");
      browser.awaitText("main", "Healthy", "anns");
      browser.script("location.hash = '#/keys?key=/services/anns/1'");
      browser.awaitText("main", "http://h:1");

      // The end of the member's token must not end the login at the proxy.
      cluster.rpc("auth/user/changepw", JsonObject.of("name", "ann", "password", "ann"));
      browser.awaitText("dialog[open]", "Log in again");
      browser.logIn("ann");
      browser.script("location.hash = '#/keys?key=/secret'");
      browser.awaitText("main", "User ann does not have permission to view this.");
      browser.press("Log out");
    }
  }

  @Test
  void aRefusalOfTheProxyIsNotBlamedOnTheMemberOrOnRoles(Browser browser, ConsoleCluster cluster) {
    browser.allowFailedRequests();
    try (ReverseProxy proxy = new ReverseProxy(cluster.url(0), refusing("/v3/", 404))) {
      open(browser, proxy, "keys?key=/a");
      browser.awaitText("main", "A proxy", "404", "/v3/");
    }
    try (ReverseProxy proxy = new ReverseProxy(cluster.url(0), refusing("/console/api/", 403))) {
      open(browser, proxy, "overview");
      browser.awaitText("main", "A proxy", "403", "/console/api/session");
    }
    Predicate<HttpServerRequest> stripping =
        request -> {
          request.headers().remove("Mooring-Console");
          return true;
        };
    try (ReverseProxy proxy = new ReverseProxy(cluster.url(0), stripping)) {
      open(browser, proxy, "keys?key=/a");
      browser.awaitText("main", "are not allowed", "Host");
      assertThat(browser.text("main")).doesNotContain("roles");
    }
  }

  /** Waits for the files of all pages, so that the end of the proxy cuts none off. */
  private static void open(Browser browser, ReverseProxy proxy, String link) {
    browser.open("http://" + proxy.address(), link);
    browser.script(
        """
        const pages = ['overview', 'services', 'keys', 'leases', 'cluster'];
        await Promise.all(pages.map(page => customElements.whenDefined(`mc-${page}-page`)));
        """);
  }

  private static Predicate<HttpServerRequest> refusing(String path, int status) {
    return request -> {
      if (request.path().startsWith(path)) {
        request.response().setStatusCode(status).end("<h1>No</h1>");
      }
      return !request.response().ended();
    };
  }
}
