package io.mooring.tidy;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Finds banned code and lines that are too long in source files. */
final class SourceRules {

  static final int MAX_COLUMNS = 100;

  /**
   * A banned piece of code.
   *
   * @param pattern the pattern of the banned code
   * @param instead the code to use in its place
   * @param allowed the pattern of the paths of files that may contain it
   */
  private record Ban(Pattern pattern, String instead, Pattern allowed) {
    static Ban of(String pattern, String instead, String allowed) {
      return new Ban(Pattern.compile(pattern), instead, Pattern.compile(allowed));
    }
  }

  private static final String NOWHERE = "(?!)";

  /** The main sources of the TCK and of CI's JUnit listener are test code, too. */
  private static final String TEST_CODE = "/src/test/|^testing/(storage-tck|cpu-times)/";

  private static final String TESTS = TEST_CODE + "|^bench/";
  private static final String NOT_NODE = "^(?!node/(\\w+/)?src/main/)";

  /** The modules that no simulation runs. */
  private static final String TOOLS = "^(cli|testing/testkit|client)/|";

  /** Jitter and balancing must differ between processes. */
  private static final String CLIENT_MAIN = "^client/(\\w+/)?src/main/";

  /** Also in strings and comments: the name of a class or a handler is enough to depend on it. */
  private static final Ban VERTX_INTERNALS =
      Ban.of(
          "io\\.vertx\\.([a-z]+\\.)*(impl|internal|spi\\.transport)\\.|\"handler\"",
          "a class of the package net.vertx",
          "/io/mooring/(net/vertx|tidy)/"
              + "|^client/.*/(VertxInternals|ClusterManagerProvider)\\.java$");

  /** These are mostly in strings. */
  private static final List<Ban> UNPORTABLE =
      List.of(
          Ban.of(
              "PosixFilePermission|ATOMIC_MOVE"
                  + "|\"(/proc\\b|/dev/null|unix:[a-z]+\"|os\\.name|sun\\.misc)",
              "a class of the package api.os",
              "/io/mooring/api/os/|" + TEST_CODE),
          Ban.of(
              "%n|lineSeparator|println\\(|ZoneId\\.systemDefault|(TimeZone|Locale)\\.getDefault",
              "\\n, UTC and Locale.ROOT: only a terminal gets those of the machine",
              "^(cli|testing/(sim|testkit))/|/bench/\\w+\\.java$|" + TEST_CODE));

  private static final Pattern COMMENT_OR_LITERAL =
      Pattern.compile(
          "//[^\\n]*|/\\*.*?\\*/|\"\"\".*?\"\"\""
              + "|\"(?:\\\\.|[^\"\\\\\\n])*+\"|'(?:\\\\.|[^'\\\\])*+'",
          Pattern.DOTALL);

  private static final List<Ban> BANS =
      List.of(
          Ban.of(
              "currentTimeMillis|Instant\\.now\\(|Clock\\.system",
              "Loop.nowNs, or a time that is passed in",
              "/io/mooring/(eventloop|member|metrics)/|/os/TemporaryDirectory|" + TOOLS + TESTS),
          Ban.of(
              "nanoTime\\(",
              "Loop.nowNs, or a time that is passed in",
              "^(?!node/.*/(raft/core|machine|apply|log|watch|lease|background|service|diagnostics"
                  + "|catalogue/control)/)"),
          Ban.of("new Random\\(\\)|Math\\.random|ThreadLocalRandom", "a seed", CLIENT_MAIN),
          Ban.of(
              "Thread\\.sleep|TimeUnit\\.\\w+\\.sleep",
              "a latch, Awaitility, a clock",
              "^bench/|/PlantedCalls"),
          Ban.of("\\.until\\(\\(\\) -> true\\)", "a condition: this is a sleep", NOWHERE),
          Ban.of(
              "System\\.(out|err)\\b",
              "the log",
              "/(server/Main|SimulatorMain|testkit/internal/(ChildMain|FailureLogs))\\.java$|"
                  + TESTS),
          Ban.of(
              "(?<!currentThread\\(\\))\\.(interrupt|shutdownNow)\\(\\)",
              "nobody's: an interrupt closes a file channel for everyone; end tasks by a flag",
              TESTS),
          Ban.of(
              "System\\.(setProperty|getenv|exit)\\b|addShutdownHook|\\.halt\\(",
              "a setting or a callback: a member may run inside another program",
              NOT_NODE),
          Ban.of(
              "\\b(maxMemory|availableProcessors)\\(",
              "Resources: a member inside another program has only a share",
              "/base/Resources\\.java$|" + NOT_NODE),
          // ClassRules has the same for the modules on its class path. Vert.x's maps demand it.
          Ban.of(
              "\\bObjectInputStream\\b",
              "a format that cannot run code (X18)",
              "^client/vertx/.*/internal/Serializer\\.java$|" + TEST_CODE),
          Ban.of("printStackTrace\\(", "the log", "^testing/testkit/.*/LogCapture\\.java$"),
          Ban.of(
              "\\.executeBlocking\\(|eventBus\\(\\)",
              "Readers, or a Mailbox",
              "^client/vertx/|/(MooringVerticle|PlantedCalls)"),
          Ban.of(
              "\\bsynchronized\\b|ReentrantLock|ReadWriteLock",
              "confinement to one loop",
              "/io/mooring/(eventloop|log)/|" + NOT_NODE),
          Ban.of(
              "\\bio\\.mooring\\.bench\\.",
              "the package loadclient: a server must not load the benchmark",
              "/io/mooring/bench/|/cli/Bench(Command|Host)\\.java$|" + TEST_CODE),
          Ban.of("\\.parallelStream\\(|ForkJoinPool", "one loop", NOWHERE),
          Ban.of("com\\.google\\.common|org\\.mockito|lombok\\.", "plain Java", NOWHERE),
          Ban.of("(TODO|FIXME|XXX)(?! ?#[0-9])", "an issue number behind it, or do it", NOWHERE));

  private SourceRules() {}

  /** Returns whether the file with this path from the root belongs to tests. */
  static boolean isTestCode(String name) {
    return Pattern.compile(TEST_CODE).matcher(name).find();
  }

  /**
   * Returns the violations, one line each.
   *
   * @param texts the texts of the files, by path from the root
   */
  static List<String> check(Map<String, String> texts) {
    List<String> faults = new ArrayList<>();
    texts.forEach((name, text) -> checkText(name, text, faults));
    return faults;
  }

  private static void checkText(String name, String text, List<String> faults) {
    String[] lines = text.split("\n", -1);
    for (int i = 0; i < lines.length; i++) {
      // An import or a web address cannot continue on the next line.
      boolean cannotBreak = lines[i].startsWith("import ") || lines[i].contains("http");
      if (lines[i].length() > MAX_COLUMNS && !cannotBreak) {
        faults.add(name + ":" + (i + 1) + ": over " + MAX_COLUMNS + " columns");
      }
    }
    String code = withoutStrings(text);
    BANS.forEach(ban -> find(ban, name, code, faults));
    find(VERTX_INTERNALS, name, text, faults);
    UNPORTABLE.forEach(ban -> find(ban, name, text, faults));
  }

  private static void find(Ban ban, String name, String text, List<String> faults) {
    if (!ban.allowed().matcher(name).find()) {
      Matcher matcher = ban.pattern().matcher(text);
      while (matcher.find()) {
        long line = text.substring(0, matcher.start() + 1).lines().count();
        faults.add(name + ":" + line + ": " + matcher.group() + " is banned: use " + ban.instead());
      }
    }
  }

  /** Returns a source without its comments and literals. */
  static String code(String text) {
    return COMMENT_OR_LITERAL.matcher(text).replaceAll(" ");
  }

  /**
   * Returns the text with the contents of string literals replaced by blanks, so that data is not
   * mistaken for code.
   */
  private static String withoutStrings(String text) {
    Matcher matcher = Pattern.compile("\"(?:\\\\.|[^\"\\\\\n])*\"").matcher(text);
    return matcher.replaceAll(found -> "\"" + " ".repeat(found.group().length() - 2) + "\"");
  }
}
