package io.mooring.cli.plugin;

import static io.mooring.cli.plugin.PluginBuild.provider;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineProvider;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.ordered.OrderedEngine;
import io.mooring.base.StartupException;
import io.mooring.member.datadir.ConfiguredEngine;
import io.mooring.member.datadir.Engines;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Real jars: good ones are loaded, and each bad one gets one line with its name. */
class PluginsTest {

  private static final String OPEN =
      """
      HeapStore store = new HeapStore(new HeapStore.Disk(), false);
      return OrderedEngine.open(name(), config, OrderedProfile.eager(Library.bytes), store);
      """;

  private static final String NONE = "return null;";

  private static PluginBuild current;
  private static PluginBuild otherSpi;

  @TempDir Path temp;

  @BeforeAll
  static void compile(@TempDir Path directory) throws IOException {
    String spi =
        Engines.origin(EngineProvider.class)
            + File.pathSeparator
            + Engines.origin(OrderedEngine.class);
    current =
        PluginBuild.compile(
            directory,
            spi,
            Map.of(
                "Good", provider("Good", "good", OPEN, ""),
                "Library", "package acme; public class Library { static int bytes = 1 << 20; }",
                "Twin", provider("Twin", "good", NONE, ""),
                "Lmdb", provider("Lmdb", "lmdb", NONE, ""),
                "Odd", provider("Odd", "My,Engine\\n", NONE, ""),
                "Shy", provider("Shy", "shy", NONE, "private Shy() {}"),
                "Failing",
                    provider(
                        "Failing",
                        "failing",
                        NONE,
                        "static int port = Integer.parseInt(\"a\\nb\");")));
    String prefix = "package io.mooring.api.storage; public ";
    otherSpi =
        PluginBuild.compile(
            directory,
            spi,
            Map.of(
                "EngineProvider",
                prefix + "interface EngineProvider {}",
                "EngineConfig",
                prefix + "interface EngineConfig { int cacheBytes(); }",
                "Future",
                prefix + "class Future {}",
                "Method",
                provider(
                    "Method",
                    "a",
                    NONE,
                    "static class Later { int f(EngineConfig c) { return c.cacheBytes(); } }"),
                "Type",
                provider("Type", "a", "new Future(); return null;", ""),
                "Short",
                provider("Short", "a", NONE, "").replace(" open(", " create(")));
  }

  @Test
  void anEngineRunsWithItsLibraryFromAnotherJar() throws IOException {
    Path library = jar("a library.jar", current.library("Library"));
    List<EngineProvider> found = Plugins.load(List.of(library, jar(current.engine("Good"))));
    assertThat(found).extracting(EngineProvider::name).containsExactly("good");
    try (MvccEngine engine = open(found.get(0))) {
      assertThat(engine.state().keyCount()).isZero();
    }
  }

  @Test
  void aDirectoryOfClassesServesAsAJar() throws IOException {
    for (Map.Entry<String, byte[]> file : current.engine("Good").entrySet()) {
      Files.createDirectories(temp.resolve(file.getKey()).getParent());
      Files.write(temp.resolve(file.getKey()), file.getValue());
    }
    assertThat(Plugins.load(List.of(temp.toRealPath()))).hasSize(1);
  }

  @Test
  void aMissingLibraryIsNamedWhenTheEngineIsOpened() throws IOException {
    Path jar = jar(current.engine("Good"));
    EngineProvider provider = Plugins.load(List.of(jar)).get(0);
    assertThatThrownBy(() -> open(provider))
        .isInstanceOf(EngineException.class)
        .hasMessageContaining(jar + ": class acme.Library not found;");
  }

  @Test
  void aJarThatWasCutOffIsRefused() throws IOException {
    Path jar = jar(current.engine("Good"));
    Files.write(jar, Arrays.copyOf(Files.readAllBytes(jar), 300));
    assertRefused(jar, "is corrupt or not a JAR file");
  }

  @Test
  void aJarWithoutItsDeclarationOrItsClassIsRefused() throws IOException {
    assertRefused(jar(current.library("Good")), "declares no engine in META-INF/services/");
    assertRefused(jar(current.engine("Absent")), "is missing the class acme.Absent");
    assertRefused(jar(current.engine("Library")), "acme.Library does not implement");
  }

  @Test
  void aProviderThatCannotBeCreatedIsRefused() throws IOException {
    assertRefused(jar(current.engine("Shy")), "acme.Shy must be a public class with a public");
    assertRefused(jar(current.engine("Failing")), "cannot be loaded: java.lang.NumberFormat");
    assertRefused(jar(current.engine("Odd")), "the engine name \"My,Engine?\" must consist of");
  }

  @Test
  void aJarForANewerJavaIsRefused() throws IOException {
    Map<String, byte[]> files = current.engine("Good");
    files.get("acme/Good.class")[7] = (byte) (99 + 44);
    assertRefused(jar(files), "was built for Java 99, but is running on Java ");
  }

  @Test
  void aTruncatedClassIsRefusedBeforeItIsNeeded() throws IOException {
    Map<String, byte[]> files = current.engine("Good");
    byte[] whole = files.get("acme/Good.class");
    files.put("acme/Later.class", Arrays.copyOf(whole, whole.length - 1));
    assertRefused(jar(files), "cannot be loaded");
  }

  @Test
  void aJarForAnotherSpiIsRefusedBeforeItsCodeRuns() throws IOException {
    String reason = "was built for a different version of the storage SPI: ";
    assertRefused(jar(otherSpi.engine("Method")), reason + "it uses cacheBytes of");
    assertRefused(jar(otherSpi.engine("Type")), reason + "it uses io.mooring.api.storage.Future,");
    assertRefused(jar(otherSpi.engine("Short")), reason + "acme.Short does not implement open");
  }

  @Test
  void twoVersionsOfOneJarAreRefused() throws IOException {
    Path first = jar("good-1.jar", current.engine("Good"));
    Path second = jar("good-2.jar", current.engine("Good"));
    assertThatThrownBy(() -> Plugins.load(List.of(first, second)))
        .hasMessageStartingWith("plug-in " + second + ": its engine acme.Good is also in " + first);
  }

  @Test
  void aNameThatIsTakenIsRefused() throws IOException {
    Path good = jar("good.jar", current.engine("Good"));
    Path twin = jar("twin.jar", current.engine("Twin"));
    assertThatThrownBy(() -> Engines.registerPlugins(Plugins.load(List.of(good, twin))))
        .hasMessage("%s: the engine name good is already used by %s", twin, good);
    Path lmdb = jar("lmdb.jar", current.engine("Lmdb"));
    assertThatThrownBy(() -> Engines.registerPlugins(Plugins.load(List.of(lmdb))))
        .hasMessageStartingWith(lmdb + ": the engine name lmdb is already used by ");
    assertThat(Engines.find().names()).doesNotContain("good");
  }

  @Test
  void theClassPathComesBeforeTheDirectoryAndEachJarCountsOnce() throws IOException {
    Path single = jar("plugins/z.jar", Map.of());
    Path inDirectory = jar("plugins/a.JAR", Map.of());
    jar("plugins/.partial.jar", Map.of());
    jar("plugins/README", Map.of());
    Path byWildcard = jar("lib/b.jar", Map.of());
    String entries = String.join(File.pathSeparator, "", single.toString(), temp + "/lib/*", "");
    assertThat(
            PluginPath.of(Map.of(PluginPath.CLASSPATH_VARIABLE, entries), temp.resolve("plugins")))
        .containsExactly(single, byWildcard, inDirectory);
    assertThat(
            PluginPath.of(
                Map.of(PluginPath.DIRECTORY_VARIABLE, temp + "/lib"), temp.resolve("plugins")))
        .containsExactly(byWildcard);
  }

  @Test
  void onlyTheDefaultDirectoryMayBeAbsent() {
    Path absent = temp.resolve("absent");
    assertThat(PluginPath.of(Map.of(), absent)).isEmpty();
    for (String variable : List.of(PluginPath.CLASSPATH_VARIABLE, PluginPath.DIRECTORY_VARIABLE)) {
      assertThatThrownBy(() -> PluginPath.of(Map.of(variable, absent.toString()), temp))
          .hasMessage("%s: %s: no such file or directory", variable, absent);
    }
  }

  @Test
  void theDefaultDirectoryIsInTheHomeOfTheProgram() {
    for (String jar : List.of("mooring.jar", "lib/mooring.jar", "cli/target/mooring.jar")) {
      assertThat(PluginPath.directoryFor(temp.resolve(jar))).isEqualTo(temp.resolve("plugins"));
    }
  }

  private MvccEngine open(EngineProvider provider) {
    return new ConfiguredEngine(provider, Map.of(), true)
        .open(EngineConfig.of(temp, failure -> {}, new PinRegistry()));
  }

  private Path jar(Map<String, byte[]> files) throws IOException {
    return PluginBuild.pack(Files.createTempFile(temp, "engine", ".jar"), files);
  }

  private Path jar(String name, Map<String, byte[]> files) throws IOException {
    return PluginBuild.pack(temp.resolve(name), files);
  }

  private static void assertRefused(Path jar, String reason) {
    assertThatThrownBy(() -> Plugins.load(List.of(jar)))
        .isInstanceOf(StartupException.class)
        .hasMessageStartingWith("plug-in " + jar + ": " + reason)
        .hasMessageNotContaining("\n");
  }
}
