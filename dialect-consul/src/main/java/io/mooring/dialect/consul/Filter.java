package io.mooring.dialect.consul;

import com.google.re2j.PatternSyntaxException;
import io.mooring.api.error.EtcdException;
import io.mooring.dialect.Exchange;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses the parameter {@code filter}.
 *
 * <pre>
 * expression = term {"or" term}     term = factor {"and" factor}
 * factor     = "not" factor | "(" expression ")" | match
 * match      = selector ("==" | "!=" | ["not"] "contains" | ["not"] "matches") value
 *            | value ["not"] "in" selector | selector "is" ["not"] "empty"
 * </pre>
 */
final class Filter {

  private static final int MAX_CHARS = 4_096;
  private static final int MAX_DEPTH = 32;

  /** Bounds the program of a regular expression, which repeats what is counted. */
  private static final int MAX_REPEATS = 1_000;

  private static final Set<String> MAPS =
      Set.of("Meta", "ServiceMeta", "NodeMeta", "TaggedAddresses");
  private static final Pattern TOKEN =
      Pattern.compile(
          "\\s*+(==|!=|[()\\[\\].]|`[^`]*+`|\"(?:[^\"\\\\]++|\\\\.)*+\"|[\\w/-]++)\\s*+");
  private static final Pattern COUNT = Pattern.compile("\\{(?:[0-9]*,)?([0-9]{1,9}),?}");

  private final List<String> tokens = new ArrayList<>();
  private final JsonObject sample;
  private int next;

  private Filter(String text, JsonObject sample) {
    this.sample = sample;
    Matcher token = TOKEN.matcher(text);
    for (int at = 0; at < text.length(); at = token.end()) {
      if (!token.region(at, text.length()).lookingAt()) {
        throw refuse("unexpected character at " + (at + 1));
      }
      tokens.add(token.group(1));
    }
  }

  /**
   * Returns the test of elements; for a blank text one that all pass.
   *
   * @param sample an element with every field
   * @throws EtcdException if the text is malformed, or selects a field that there is not
   */
  static Predicate<JsonObject> parse(String text, JsonObject sample) {
    if (text.isBlank()) {
      return any -> true;
    }
    if (text.length() > MAX_CHARS) {
      throw refuse("it has more than " + MAX_CHARS + " characters");
    }
    Filter parser = new Filter(text, sample);
    Predicate<JsonObject> test = parser.expression(0);
    if (parser.next < parser.tokens.size()) {
      throw refuse("unexpected " + parser.take());
    }
    return test;
  }

  private static EtcdException refuse(String reason) {
    return Exchange.invalid("Failed to create boolean expression evaluator: " + reason);
  }

  private String take() {
    if (next == tokens.size()) {
      throw refuse("it ends too early");
    }
    return tokens.get(next++);
  }

  private boolean accept(String token) {
    boolean found = next < tokens.size() && tokens.get(next).equals(token);
    next += found ? 1 : 0;
    return found;
  }

  private void expect(String token) {
    if (!accept(token)) {
      throw refuse("expected " + token);
    }
  }

  private Predicate<JsonObject> expression(int depth) {
    List<Predicate<JsonObject>> terms = new ArrayList<>();
    do {
      List<Predicate<JsonObject>> factors = new ArrayList<>();
      do {
        factors.add(factor(depth));
      } while (accept("and"));
      terms.add(json -> factors.stream().allMatch(factor -> factor.test(json)));
    } while (accept("or"));
    return json -> terms.stream().anyMatch(term -> term.test(json));
  }

  private Predicate<JsonObject> factor(int depth) {
    if (depth > MAX_DEPTH) {
      throw refuse("it is nested too deeply");
    }
    if (accept("not")) {
      return factor(depth + 1).negate();
    }
    if (accept("(")) {
      Predicate<JsonObject> inner = expression(depth + 1);
      expect(")");
      return inner;
    }
    return match();
  }

  private Predicate<JsonObject> match() {
    List<String> left = path();
    if (accept("is")) {
      boolean negated = accept("not");
      expect("empty");
      return any(left, negated, Filter::isEmpty);
    }
    boolean negated = accept("not");
    String operator = take();
    List<String> right = path();
    String value = String.join(".", operator.equals("in") ? left : right);
    return switch (negated ? "not " + operator : operator) {
      case "==", "!=" -> any(left, operator.equals("!="), found -> isEqual(found, value));
      case "in", "not in" -> any(right, negated, found -> contains(found, value));
      case "contains", "not contains" -> any(left, negated, found -> contains(found, value));
      case "matches", "not matches" -> {
        com.google.re2j.Pattern pattern = compile(value);
        yield any(
            left, negated, found -> found instanceof String text && pattern.matcher(text).find());
      }
      default -> throw refuse("unknown operator " + operator);
    };
  }

  private static com.google.re2j.Pattern compile(String expression) {
    long repeats = 1;
    for (Matcher count = COUNT.matcher(expression); count.find() && repeats <= MAX_REPEATS; ) {
      repeats *= Math.max(1, Long.parseLong(count.group(1)));
    }
    if (repeats > MAX_REPEATS || expression.chars().filter(c -> c == '(').count() > MAX_DEPTH) {
      throw refuse("the regular expression is too large");
    }
    try {
      return com.google.re2j.Pattern.compile(expression);
    } catch (PatternSyntaxException e) {
      throw refuse(e.getDescription());
    }
  }

  /** Reads a selector or a value, which only the operator tells apart. */
  private List<String> path() {
    List<String> path = new ArrayList<>(List.of(word()));
    while (true) {
      if (accept(".")) {
        path.add(word());
      } else if (accept("[")) {
        path.add(word());
        expect("]");
      } else {
        return path;
      }
    }
  }

  private String word() {
    String token = take();
    if (token.startsWith("`")) {
      return token.substring(1, token.length() - 1);
    }
    if (token.startsWith("\"")) {
      try {
        return String.valueOf(Json.decodeValue(token));
      } catch (DecodeException e) {
        throw refuse("a malformed escape in " + token);
      }
    }
    if (!token.matches("[\\w/-]+")) {
      throw refuse("unexpected " + token);
    }
    return token;
  }

  private Predicate<JsonObject> any(
      List<String> selector, boolean negated, Predicate<Object> test) {
    Object shape = sample;
    for (int i = 0; i < selector.size() && !(i > 0 && isLastKeyOfMap(selector, i)); i++) {
      shape = shape instanceof JsonArray list && !list.isEmpty() ? list.getValue(0) : shape;
      if (!(shape instanceof JsonObject object) || !object.containsKey(selector.get(i))) {
        throw refuse("Selector \"" + String.join(".", selector) + "\" is not valid");
      }
      shape = object.getValue(selector.get(i));
    }
    Predicate<Object> wanted = negated ? test.negate() : test;
    return json -> any(json, selector, wanted);
  }

  private static boolean isLastKeyOfMap(List<String> selector, int at) {
    return at == selector.size() - 1 && MAPS.contains(selector.get(at - 1));
  }

  /** A path through a list matches if any element does. A missing key is an empty list. */
  private static boolean any(Object value, List<String> path, Predicate<Object> test) {
    if (path.isEmpty()) {
      return test.test(value);
    }
    if (value instanceof JsonArray list) {
      return list.stream().anyMatch(element -> any(element, path, test));
    }
    Object below = value instanceof JsonObject object ? object.getValue(path.get(0)) : null;
    return below == null
        ? test.test(new JsonArray())
        : any(below, path.subList(1, path.size()), test);
  }

  private static boolean isEqual(Object found, String value) {
    return !(found instanceof JsonArray || found instanceof JsonObject)
        && found.toString().equals(value);
  }

  private static boolean contains(Object found, String value) {
    if (found instanceof JsonArray list) {
      return list.contains(value);
    }
    return found instanceof JsonObject map
        ? map.containsKey(value)
        : found.toString().contains(value);
  }

  private static boolean isEmpty(Object found) {
    return List.of("", new JsonArray(), new JsonObject()).contains(found);
  }
}
