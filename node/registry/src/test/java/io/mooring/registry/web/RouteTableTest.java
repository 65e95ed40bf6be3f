package io.mooring.registry.web;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RouteTableTest {

  private static final RouteTable.Handler ANY = exchange -> Future.succeededFuture();

  private final RouteTable routes = new RouteTable();

  RouteTableTest() {
    routes.add("GET", "/", ANY);
    routes.add("GET", "/apps/{app}", ANY);
    routes.add("POST", "/apps/{app}", ANY);
    routes.add("GET", "/apps/delta", ANY);
    routes.add("PUT", "/apps/{app}/{id}", ANY);
    routes.add(RouteTable.ANY_METHOD, "/apps/{app}/{id}/{other...}", ANY);
    routes.add("GET", "/kv/{key...}", ANY);
  }

  @ParameterizedTest
  @CsvSource({
    "GET, /, /",
    "GET, /apps/delta, /apps/delta",
    "GET, /apps/pay, /apps/{app}",
    "POST, /apps/delta, /apps/{app}",
    "PUT, /apps/delta/a, /apps/{app}/{id}",
    "PATCH, /apps/pay/a/status, /apps/{app}/{id}/{other...}",
    "GET, /kv/, /kv/{key...}",
    "GET, /kv, ",
    "GET, /apps/, ",
    "PUT, /apps//a, ",
    "GET, /apps/pay/, ",
    "GET, '', "
  })
  void theMostSpecificPatternWithTheMethodMatches(String method, String path, String pattern) {
    RouteTable.Route found = routes.find(method, path);
    assertThat(found == null ? null : found.pattern()).isEqualTo(pattern);
  }

  @Test
  void parametersAreFoundByName() {
    String path = "/apps/pay/a%2Fb";
    assertThat(routes.find("PUT", path).rawParameter(path, "app")).isEqualTo("pay");
    assertThat(routes.find("PUT", path).rawParameter(path, "id")).isEqualTo("a%2Fb");
    assertThatThrownBy(() -> routes.find("PUT", path).rawParameter(path, "ap"))
        .hasMessageContaining("no parameter ap");
    assertThat(routes.find("GET", "/kv//a/b/").rawParameter("/kv//a/b/", "key")).isEqualTo("/a/b/");
    assertThat(routes.find("GET", "/kv/").rawParameter("/kv/", "key")).isEmpty();
  }

  @Test
  void eachAllowedMethodIsListedOnce() {
    assertThat(routes.methodsOf("/apps/delta")).containsExactly("POST", "GET");
    assertThat(routes.methodsOf("/other")).isEmpty();
  }

  @Test
  void aRouteHasOneHandler() {
    assertThatThrownBy(() -> routes.add("GET", "/apps/{name}", ANY))
        .hasMessageContaining("duplicate route");
  }
}
