package io.mooring.it.dialect.consul;

import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The random choices of one sequence of calls. */
final class Dice {

  private final Random random;
  private int serial;

  Dice(long seed) {
    this.random = new Random(seed);
  }

  int below(int bound) {
    return random.nextInt(bound);
  }

  boolean oneIn(int cases) {
    return below(cases) == 0;
  }

  <T> T pick(List<T> choices) {
    return choices.get(below(choices.size()));
  }

  String pick(String... choices) {
    return pick(List.of(choices));
  }

  /** Returns a text that it has not returned before. */
  String unique(String prefix) {
    return prefix + serial++;
  }

  /** Sets a field in one of some cases. */
  void maybe(int cases, JsonObject object, String field, Object value) {
    if (oneIn(cases)) {
      object.put(field, value);
    }
  }

  /** Returns a parameter in one of some cases, and otherwise nothing. */
  String maybe(int cases, String parameter) {
    return oneIn(cases) ? parameter : "";
  }

  /** Returns a read with some parameters, and at times with those that any read takes. */
  Call read(String path, String... parameters) {
    String common =
        maybe(3, pick("stale", "consistent", "dc=dc1", "index=1&wait=1ms", "pretty", "token="));
    String wrong = maybe(40, pick("dc=other", "stale&consistent", "index=x", "index=1&wait=5"));
    List<String> all = new ArrayList<>(List.of(parameters));
    all.add(wrong.isEmpty() ? common : wrong);
    return Call.get(target(path, all.toArray(String[]::new)));
  }

  /** Joins a path and the parameters that are not empty. */
  static String target(String path, String... parameters) {
    String query =
        Stream.of(parameters).filter(one -> !one.isEmpty()).collect(Collectors.joining("&"));
    return query.isEmpty() ? path : path + "?" + query;
  }
}
