package io.mooring.tidy;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.ArchConfiguration;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import io.mooring.api.testing.Covers;
import io.mooring.testing.Sources;
import io.mooring.tidy.ClassRules.Rule;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks the style of all sources. Further tests check the checkers themselves with code that
 * breaks each rule.
 */
class TidyTest {

  private static final Pattern INTERNAL = Pattern.compile("(?i)\\* .*\\binternal\\b");
  private static final Map<String, String> SOURCES = new TreeMap<>();

  @BeforeAll
  static void readOnlyOurCode() {
    Sources.javaFiles().forEach(file -> SOURCES.put(Sources.name(file), Sources.read(file)));
    ArchConfiguration.get().setResolveMissingDependenciesFromClassPath(false);
  }

  @Test
  @Covers({"J2", "J7"})
  void sourcesKeepTheRules() {
    assertThat(SourceRules.check(SOURCES)).isEmpty();
  }

  @Test
  void noPackageUsesOneThatIsNotBelowIt() {
    assertThat(mainSources()).hasSizeGreaterThan(500);
    assertThat(ImportRules.check(ImportRules.LAYERS, mainSources())).isEmpty();
  }

  @Test
  void everyPackageIsSupportedOrSaysThatItIsInternal() {
    Set<String> silent = new TreeSet<>();
    for (String file : mainSources().keySet()) {
      String directory = file.substring(0, file.lastIndexOf('/'));
      String name = directory.replaceFirst(".*/src/main/java/", "").replace('/', '.');
      String info = SOURCES.getOrDefault(directory + "/package-info.java", "");
      if (!PublishedApiTest.SUPPORTED.contains(name) && !INTERNAL.matcher(info).find()) {
        silent.add(name);
      }
    }
    assertThat(silent).isEmpty();
  }

  private static Map<String, String> mainSources() {
    Map<String, String> main = new TreeMap<>(SOURCES);
    main.keySet().removeIf(SourceRules::isTestCode);
    return main;
  }

  @Test
  @Covers("X18")
  @Tag("gate")
  void classesKeepTheirGuarantees() {
    Pattern generatedOrTest = Pattern.compile("/io/mooring/api/(\\w+pb|health|testing)/");
    JavaClasses classes =
        new ClassFileImporter()
            .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
            .withImportOption(location -> !generatedOrTest.matcher(location.toString()).find())
            .withImportOption(location -> !location.contains("-tests.jar"))
            .importPackages("io.mooring");
    assertThat(classes).hasSizeGreaterThan(50);
    assertThat(ClassRules.violations(classes, ClassRules.RULES)).isEmpty();
  }

  @Test
  void theLayerCheckerFindsEachFault() {
    assertThat(layerFaults("top", "import io.mooring.left.X;")).isEmpty();
    assertThat(layerFaults("low.a", "import io.mooring.low.b.X;")).isEmpty();
    assertThat(layerFaults("low", "/** {@link io.mooring.top.X} */")).isEmpty();
    assertThat(layerFaults("left", "import static io.mooring.top.X.y;"))
        .containsExactly("m/src/F uses io.mooring.top.X, which is not below left");
    assertThat(layerFaults("left", "class F { char c = '\"'; io.mooring.right.X x; }")).hasSize(1);
    assertThat(layerFaults("low", "import io.mooring.low.high.X;")).hasSize(1);
    assertThat(layerFaults("top", "import io.mooring.X;")).hasSize(1);
    assertThat(layerFaults("top.below", "import io.mooring.low.X;"))
        .containsExactly("the package top.below has no layer in ImportRules");
  }

  @Test
  void theLayerCheckerKnowsTheModules() {
    assertThat(importFaults("other", "left", ""))
        .containsExactly("the package left is in two modules");
    assertThat(importFaults("other", "own", "import io.mooring.top.X;")).isEmpty();
    assertThat(importFaults("node/dialect-x", "own", "import io.mooring.catalogue.X;")).isEmpty();
    assertThat(importFaults("node/dialect-x", "own", "import io.mooring.top.X;"))
        .containsExactly(
            "node/dialect-x/src/F uses io.mooring.top.X, which is not in the registry's module");
  }

  @Test
  void theLayerCheckerKeepsTheServerOutOfTheClientsInternals() {
    String internal = "import io.mooring.client.internal.X;";
    assertThat(importFaults("node", "own", internal))
        .containsExactly(
            "node/src/F uses io.mooring.client.internal.X, which is internal to the client");
    assertThat(importFaults("node/registry", "own", internal)).hasSize(1);
    assertThat(importFaults("node", "own", "import io.mooring.client.X;")).isEmpty();
    assertThat(importFaults("cli", "own", internal)).isEmpty();
  }

  @Test
  void theLayerCheckerKeepsAdaptersAwayFromRelocatedClasses() {
    assertThat(importFaults("client/grpc", "own", "import io.mooring.api.registry.X;"))
        .containsExactly(
            "client/grpc/src/F uses io.mooring.api.registry.X, which the shaded client relocates");
  }

  private static Set<String> layerFaults(String from, String text) {
    return importFaults("m", from, text);
  }

  /** Checks one file beside a module {@code m} with some packages, and the registry's module. */
  private static Set<String> importFaults(String module, String from, String text) {
    Map<String, String> files = new TreeMap<>();
    for (String name : List.of("", ".top", ".left", ".right", ".low", ".low.b", ".low.high")) {
      files.put("m/src/X" + name, "package io.mooring" + name + ";");
    }
    files.put("node/registry/src/X", "package io.mooring.catalogue;");
    files.put(module + "/src/F", "package io.mooring." + from + ";\n" + text);
    return ImportRules.check(". low.high\ntop\nleft right\nlow..", files);
  }

  @Test
  void theClassCheckerFindsForbiddenDependencies() {
    JavaClasses sample = new ClassFileImporter().importClasses(KnowsRandom.class);
    for (Rule broken :
        List.of(
            Rule.never("", ".tidy..", "java.util.Random"),
            Rule.reserved("", "java.util.Random", ".base"),
            new Rule("", ".tidy", "", "*", ".tidy java.lang.."))) {
      assertThat(ClassRules.violations(sample, List.of(broken))).as("%s", broken).hasSize(1);
    }
    List<Rule> kept =
        List.of(
            Rule.never("", ".tidy..", "java.util.Rand"),
            Rule.reserved("", "java.util.Random", ".tidy.TidyTest"),
            Rule.only("", ".tidy", ".base"));
    assertThat(ClassRules.violations(sample, kept)).isEmpty();
  }

  @Test
  void theSourceCheckerFindsEachFault() {
    String name = "node/src/main/java/io/mooring/machine/X.java";
    assertFault(name, "class X { long t = System.current" + "TimeMillis(); }", "banned");
    assertFault(name, "class X { long t = System.nano" + "Time(); }", "banned");
    assertFault(name, "class X { void f(Thread t) { t.inter" + "rupt(); } }", "nobody");
    assertFault(name, "class X { Object r = new Rand" + "om(); }", "a seed");
    assertFault(name, "class X { void f() { Thread.sl" + "eep(1); } }", "a latch");
    assertFault(name, "class X { void f() { System.o" + "ut.flush(); } }", "the log");
    assertFault(name, "class X { syn" + "chronized void f() {} }", "confinement");
    assertFault(name, "class X { String s = System.get" + "env(); }", "another program");
    assertFault(name, "class X { long n = runtime.max" + "Memory(); }", "Resources");
    assertFault(name, "import io.vertx.core.net.impl.ConnectionBase;", "net.vertx");
    assertFault(name, "class X { Object o = pipeline.get(\"handler\"); }", "net.vertx");
    assertFault(name, "class X { Path p = Path.of(\"/proc/self\"); }", "api.os");
    assertFault(name, "class X { String s = \"a=%s%n\"; }", "only a terminal");
    assertFault(name, "import java.io.ObjectInputStream;", "X18");
    assertFault(name, "// TO" + "DO later\nclass X {}", "issue number");
    assertFault(name, "class X {}" + " ".repeat(100), "over 100 columns");
  }

  @Test
  void theSourceCheckerLetsGoodCodePass() {
    String name = "node/src/main/java/io/mooring/machine/X.java";
    String good = "// TO" + "DO #12 until then\nclass X { String s = \"Thread.sl" + "eep(1)\"; }\n";
    assertThat(SourceRules.check(Map.of(name, good))).isEmpty();
    String server = "node/src/main/java/io/mooring/member/X.java";
    String clock = "class X { long t = System.current" + "TimeMillis(); }";
    assertThat(SourceRules.check(Map.of(server, clock))).isEmpty();
  }

  private static void assertFault(String name, String text, String part) {
    assertThat(SourceRules.check(Map.of(name, text))).singleElement().asString().contains(part);
  }

  /** A class that breaks a rule, for the checker's own test. */
  private static final class KnowsRandom {
    @SuppressWarnings("UnusedMethod") // the checker reads its bytecode
    int next() {
      return new Random(1).nextInt();
    }
  }
}
