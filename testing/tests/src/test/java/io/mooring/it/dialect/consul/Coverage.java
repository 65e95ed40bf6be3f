package io.mooring.it.dialect.consul;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.testing.Sources;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The routes and query parameters that the dialect serves, and those that the test has used. It
 * finds them in the source, since the dialect's table of routes is no public API.
 */
final class Coverage {

  private static final Pattern ANY_ROUTE = Pattern.compile("\\bapi\\s*\\.add\\(");
  private static final Pattern ROUTE =
      Pattern.compile(ANY_ROUTE + "\\s*\"([A-Z]+)\",\\s*\"([^\"]+)\",");
  private static final Pattern PARAMETER =
      Pattern.compile("\\bcall\\.(?:has|all|text|isTrue|unsigned)\\(\"([^\"]+)\"\\)");

  /** Each is a method and a path. One that ends with a slash takes any rest. */
  private final List<String> routes;

  private final Set<String> unused = new TreeSet<>();
  private final Set<String> usedParameters = new HashSet<>();
  private final Set<String> parameters;

  Coverage() {
    String source =
        Sources.javaFiles().stream()
            .filter(file -> Sources.name(file).startsWith("node/dialect-consul/src/main/"))
            .map(Sources::read)
            .collect(Collectors.joining());
    routes = find(ROUTE, source).map(route -> route.group(1) + " " + route.group(2)).toList();
    assertThat(routes)
        .as("routes that are added with a literal method and path, as all must be")
        .isNotEmpty()
        .hasSize((int) find(ANY_ROUTE, source).count());
    unused.addAll(routes);
    parameters = find(PARAMETER, source).map(name -> name.group(1)).collect(Collectors.toSet());
  }

  private static Stream<MatchResult> find(Pattern pattern, String text) {
    return pattern.matcher(text).results();
  }

  /** Records a call that both servers have answered with 200. */
  void add(Call call) {
    String line = call.method() + " " + call.path();
    routes.stream()
        .filter(route -> route.endsWith("/") ? line.startsWith(route) : line.equals(route))
        .max(Comparator.comparingInt(String::length))
        .ifPresent(unused::remove);
    addParameters(call);
  }

  /** Records the parameters of a call, which a server may have refused. */
  void addParameters(Call call) {
    for (String parameter : call.target().substring(call.path().length()).split("[?&]", -1)) {
      usedParameters.add(parameter.replaceFirst("=.*", ""));
    }
  }

  void assertComplete() {
    assertThat(unused).as("routes that no call has compared").isEmpty();
    assertThat(usedParameters).as("parameters that were compared").containsAll(parameters);
  }
}
