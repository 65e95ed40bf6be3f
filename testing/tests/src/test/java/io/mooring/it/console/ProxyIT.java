package io.mooring.it.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.cli.Terminal;
import io.mooring.testing.JsonClient;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.PemKeyCertOptions;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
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
  void writesAndStreamsWorkThroughAProxyThatTerminatesTls(
      Browser browser, ConsoleCluster cluster, @TempDir Path certs) {
    new Terminal().output("cert", List.of("member", "proxy=" + Browser.SITE, "--dir=" + certs));
    PemKeyCertOptions identity =
        new PemKeyCertOptions()
            .setCertPath(certs.resolve("proxy/server.crt").toString())
            .setKeyPath(certs.resolve("proxy/server.key").toString());
    HttpServerOptions tls = new HttpServerOptions().setSsl(true).setKeyCertOptions(identity);
    try (ReverseProxy proxy = new ReverseProxy(cluster.url(0), tls, request -> true)) {
      browser.open("https://" + proxy.address(), "services?namespace=tls&service=db");
      browser.press("Add instance");
      browser.type("[name=endpoint]", "tcp://10.0.0.7:5432" + Keys.ENTER);
      browser.awaitText(".timeline", "10.0.0.7:5432 registered");
      browser.click(".instances .address");
      browser.press("Delete");
      browser.click("dialog .primary");
      browser.awaitText(".keys-main", "This key does not exist");
      browser.visit("about:blank");
    }
  }

  @Test
  void servicesThatCannotBeReadAreNotCalledHealthy(Browser browser, ConsoleCluster cluster) {
    browser.allowFailedRequests();
    cluster.put("/namespaces/blind/services/cart/c", "{\"Addr\":\"h:1\"}");
    AtomicInteger status = new AtomicInteger();
    Predicate<HttpServerRequest> filter =
        request -> status.get() == 0 || refusing("/catalogue/", status.get()).test(request);
    try (ReverseProxy proxy = new ReverseProxy(cluster.url(0), filter)) {
      open(browser, proxy, "overview?namespace=blind");
      browser.awaitText(".verdict", "Healthy");
      status.set(404);
      browser.awaitText(".verdict", "Unknown", "the catalog could not be read");
      browser.awaitText(".stale", "Out of date", "404");
      browser.checkAccessibility();

      status.set(0);
      browser.awaitText(".verdict", "Healthy");
      browser.press("Services");
      browser.awaitText(".instances", "h:1");
      status.set(502);
      browser.awaitText(".stale", "Out of date");
      status.set(0);
      browser.awaitGone(".stale");

      for (String mistyped : List.of("blnd", "Blind")) {
        open(browser, proxy, "overview?namespace=" + mistyped);
        browser.awaitText(".verdict", "Unknown");
      }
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
