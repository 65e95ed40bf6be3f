package io.mooring.dialect.consul.http;

import com.google.re2j.PatternSyntaxException;
import io.mooring.api.error.EtcdException;
import io.mooring.registry.web.Exchange;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses the {@code filter} query parameter into a predicate. The grammar is:
 *
 * <pre>
 * expression = term {"or" term}     term = factor {"and" factor}
 * factor     = "not" factor | "(" expression ")" | match
 * match      = selector ("==" | "!=" | ["not"] "contains" | ["not"] "matches") value
 *            | value ["not"] "in" selector | selector "is" ["not"] "empty"
 * </pre>
 */
public final class Filter {

  private static final int MAX_DEPTH = 32;

  /**
   * Limits the product of a regular expression's repetition counts, because compilation expands
   * counted repetitions.
   */
  private static final int MAX_REPEATS = 1_000;

  /** The size of the table for a Unicode class such as {@code \pL}, expressed in instructions. */
  private static final int UNICODE_CLASS_INSTRUCTIONS = 50;

  /** Estimated memory per regular expression instruction, including its state during matching. */
  private static final int INSTRUCTION_BYTES = 200;

  /** Estimated memory for tokens and predicates, per character of the filter. */
  private static final int CHAR_BYTES = 32;

  private static final Set<String> MAP_FIELDS =
      Set.of("Meta", "ServiceMeta", "NodeMeta", "TaggedAddresses", "ServiceTaggedAddresses");

  /**
   * The service mesh fields, with the values that they have for every service in Mooring. Responses
   * omit them, but filters that exclude proxies refer to them.
   */
  private static final JsonObject MESH_DEFAULTS =
      new JsonObject(
          """
          {"Connect": {"Native": false},
           "Proxy": {"DestinationServiceName": "", "DestinationServiceID": "",
                     "LocalServiceAddress": "", "LocalServicePort": 0, "Upstreams": [],
                     "MeshGateway": {"Mode": ""}, "Expose": {"Checks": false, "Paths": []}}}
          """);

  private static final Pattern TOKEN =
      Pattern.compile(
          "\\s*+(==|!=|[()\\[\\].]|`[^`]*+`|\"(?:[^\"\\\\]++|\\\\.)*+\"|[\\w/-]++)\\s*+");
  private static final Pattern REPEAT_COUNT = Pattern.compile("\\{(?:[0-9]*,)?([0-9]{1,9}),?}");

  private static final Pattern UNICODE_CLASS = Pattern.compile("\\\\[pP]");

  private static final String OPERATORS = "?*+|(){^$\\";
  private static final Pattern IGNORES_CASE = Pattern.compile("\\(\\?[a-zA-Z]*i");

  /**
   * Matches characters whose case folding sends RE2/J into an infinite loop, and ranges that may
   * include them.
   */
  private static final Pattern UNFOLDABLE =
      Pattern.compile(
          "[\\u1c80-\\u1c88]|\\\\x\\{0*1[cC]8[0-8]}"
              + "|(?s:\\[.*)[\\x00-\\u1c7f]-(?:\\\\?[^\\x00-\\u1c7f]|\\\\x\\{0*+\\p{XDigit}{4})");

  private final List<String> tokens = new ArrayList<>();

  /**
   * The start offset of each token. Syntax errors report positions instead of quoting tokens,
   * because a token may be a secret.
   */
  private final List<Integer> starts = new ArrayList<>();

  private final JsonObject sample;
  private final LongConsumer reserve;
  private int next;
  private long instructions;

  private Filter(String text, JsonObject sample, LongConsumer reserve) {
    this.reserve = reserve;
    this.sample = sample;
    Matcher token = TOKEN.matcher(text);
    for (int at = 0; at < text.length(); at = token.end()) {
      if (!token.region(at, text.length()).lookingAt()) {
        throw syntaxError("unexpected character at position " + (at + 1));
      }
      tokens.add(token.group(1));
      starts.add(token.start(1));
    }
  }

  /**
   * Parses a filter into a predicate on JSON elements. A blank filter matches everything.
   *
   * @param sample an element that contains every valid field
   * @param reserve called with the number of bytes that the predicate will retain, before they are
   *     allocated; may throw
   * @throws EtcdException if the filter is malformed or selects an unknown field
   */
  public static Predicate<JsonObject> parse(String text, JsonObject sample, LongConsumer reserve) {
    if (text.isBlank()) {
      return any -> true;
    }
    if (text.length() > ConsulLimits.FILTER_CHARS) {
      throw syntaxError("the expression exceeds " + ConsulLimits.FILTER_CHARS + " characters");
    }
    reserve.accept((long) CHAR_BYTES * text.length());
    Filter parser = new Filter(text, sample, reserve);
    Predicate<JsonObject> test = parser.expression(0);
    if (parser.next < parser.tokens.size()) {
      throw parser.syntaxErrorAt(parser.next, "unexpected token");
    }
    return test;
  }

  private static EtcdException syntaxError(String reason) {
    return Exchange.invalid("Failed to create boolean expression evaluator: " + reason);
  }

  private EtcdException syntaxErrorAt(int token, String reason) {
    return syntaxError(reason + " at position " + (starts.get(token) + 1));
  }

  private String take() {
    if (next == tokens.size()) {
      throw syntaxError("unexpected end of expression");
    }
    return tokens.get(next++);
  }

  private boolean accept(String token) {
    if (next == tokens.size() || !tokens.get(next).equals(token)) {
      return false;
    }
    next++;
    return true;
  }

  private void expect(String token) {
    if (!accept(token)) {
      throw syntaxError("expected " + token);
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
      throw syntaxError("the expression is nested too deeply");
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
      return applyToSelector(left, negatedIf(negated, Filter::isEmpty));
    }
    boolean negated = accept("not");
    int operatorToken = next;
    String operator = take();
    List<String> right = path();
    if (operator.equals("in")) {
      String element = String.join(".", left);
      return applyToSelector(right, negatedIf(negated, found -> contains(found, element)));
    }
    if (negated && (operator.equals("==") || operator.equals("!="))) {
      throw syntaxErrorAt(operatorToken, "unknown operator");
    }
    return applyToSelector(
        left, negatedIf(negated, comparison(operatorToken, String.join(".", right))));
  }

  private static Predicate<Object> negatedIf(boolean negated, Predicate<Object> test) {
    return negated ? test.negate() : test;
  }

  private Predicate<Object> comparison(int operatorToken, String value) {
    return switch (tokens.get(operatorToken)) {
      case "==" -> found -> isEqual(found, value);
      case "!=" -> found -> !isEqual(found, value);
      case "contains" -> found -> contains(found, value);
      case "matches" -> {
        com.google.re2j.Pattern pattern = compile(value);
        yield found -> found instanceof String text && pattern.matcher(text).find();
      }
      default -> throw syntaxErrorAt(operatorToken, "unknown operator");
    };
  }

  private com.google.re2j.Pattern compile(String expression) {
    long repeats = 1;
    for (Matcher count = REPEAT_COUNT.matcher(expression);
        count.find() && repeats <= MAX_REPEATS; ) {
      repeats *= Math.max(1, Long.parseLong(count.group(1)));
    }
    // A count applies to one character or class, or to a group, which cannot extend past the last
    // closing parenthesis.
    long maxRepeatedLength = expression.lastIndexOf(')') + 2L;
    long size =
        expression.length()
            + (repeats - 1) * maxRepeatedLength
            + UNICODE_CLASS_INSTRUCTIONS * UNICODE_CLASS.matcher(expression).results().count();
    instructions += size;
    if (repeats > MAX_REPEATS
        || instructions > ConsulLimits.FILTER_INSTRUCTIONS
        || expression.chars().filter(c -> c == '(').count() > MAX_DEPTH) {
      throw syntaxError("the regular expression is too large");
    }
    if (IGNORES_CASE.matcher(expression).find() && UNFOLDABLE.matcher(expression).find()) {
      throw syntaxError(
          "(?i) cannot be combined with U+1C80 to U+1C88, or a range that may include them");
    }
    reserve.accept(size * INSTRUCTION_BYTES);
    try {
      com.google.re2j.Pattern pattern = com.google.re2j.Pattern.compile(expression);
      long operators = repeats * expression.chars().filter(c -> OPERATORS.indexOf(c) >= 0).count();
      if (Math.min(operators, pattern.programSize()) > ConsulLimits.FILTER_OPERATORS) {
        throw syntaxError("the regular expression is too large");
      }
      return pattern;
    } catch (PatternSyntaxException e) {
      throw syntaxErrorAt(next - 1, "invalid regular expression");
    }
  }

  /**
   * Parses a selector or a value. They have the same syntax, and only the operator distinguishes
   * them.
   */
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
        throw syntaxErrorAt(next - 1, "invalid escape sequence in the string");
      }
    }
    if (!token.matches("[\\w/-]+")) {
      throw syntaxErrorAt(next - 1, "unexpected token");
    }
    return token;
  }

  /**
   * Returns a predicate that applies {@code test} to the value that the selector finds in an
   * element.
   */
  private Predicate<JsonObject> applyToSelector(List<String> selector, Predicate<Object> test) {
    List<String> inMesh = relativeToService(selector);
    if (!inMesh.isEmpty() && isValidSelector(MESH_DEFAULTS, inMesh)) {
      boolean matches = anyMatch(MESH_DEFAULTS, inMesh, test);
      return json -> matches;
    }
    if (!isValidSelector(sample, selector)) {
      throw syntaxError("Selector \"" + String.join(".", selector) + "\" is not valid");
    }
    return json -> anyMatch(json, selector, test);
  }

  /**
   * Returns the selector relative to the service, without any {@code Service} prefix, or an empty
   * list if it does not refer to a service.
   */
  private List<String> relativeToService(List<String> selector) {
    List<String> path = new ArrayList<>(selector);
    if (sample.getValue("Service") instanceof JsonObject) {
      return path.remove(0).equals("Service") ? path : List.of();
    }
    if (sample.containsKey("ServicePort") && path.get(0).startsWith("Service")) {
      path.set(0, path.get(0).substring("Service".length()));
      return path;
    }
    return sample.containsKey("Port") ? path : List.of();
  }

  /**
   * Returns whether the selector is valid for the sample. A map accepts any key, and its first
   * value defines the structure of all of them.
   */
  private static boolean isValidSelector(JsonObject sample, List<String> selector) {
    Object shape = sample;
    String parent = "";
    for (String field : selector) {
      if (parent.equals("Upstreams") || parent.equals("Paths")) {
        return true; // these lists are always empty, so accept any field and match nothing
      }
      if (shape instanceof JsonArray list && !list.isEmpty()) {
        shape = list.getValue(0);
      }
      if (shape instanceof JsonObject map && MAP_FIELDS.contains(parent)) {
        shape = map.isEmpty() ? "" : map.iterator().next().getValue();
        parent = "";
      } else if (shape instanceof JsonObject object && object.containsKey(field)) {
        shape = object.getValue(field);
        parent = field;
      } else {
        return false;
      }
    }
    return true;
  }

  /**
   * A path through a list matches if any element does. A missing key is treated as an empty list.
   */
  private static boolean anyMatch(Object value, List<String> path, Predicate<Object> test) {
    if (path.isEmpty()) {
      return test.test(value);
    }
    if (value instanceof JsonArray list) {
      return list.stream().anyMatch(element -> anyMatch(element, path, test));
    }
    if (value instanceof JsonObject object && object.getValue(path.get(0)) != null) {
      return anyMatch(object.getValue(path.get(0)), path.subList(1, path.size()), test);
    }
    return test.test(new JsonArray());
  }

  private static boolean isEqual(Object found, String value) {
    return !(found instanceof JsonArray || found instanceof JsonObject)
        && found.toString().equals(value);
  }

  private static boolean contains(Object found, String value) {
    if (found instanceof JsonArray list) {
      return list.contains(value);
    }
    if (found instanceof JsonObject map) {
      return map.containsKey(value);
    }
    return found.toString().contains(value);
  }

  private static boolean isEmpty(Object found) {
    return List.of("", new JsonArray(), new JsonObject()).contains(found);
  }
}
