package io.mooring.client.shaded;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.client.MooringClient;
import io.mooring.testkit.MooringCluster;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * NOTICE lists what the jars really bundle, and they carry it with its licence texts. This module
 * has all three at hand: its own jar, the test kit, and the server within that.
 */
@Tag("gate")
class NoticeIT {

  private static final Path ROOT = Path.of("../..");
  private static final String SERVER_HEADING = "== Only in the server ==";
  private static final String TEXTS = "META-INF/licenses/";

  private static final String RELOCATED = "io/mooring/client/shaded/";
  private static final Map<String, String> ORIGINAL_DIRECTORIES =
      Map.of(
          RELOCATED + "vertx/", "io/vertx/",
          RELOCATED + "netty/", "io/netty/",
          RELOCATED + "protobuf/", "com/google/protobuf/",
          RELOCATED + "jackson/", "com/fasterxml/jackson/",
          RELOCATED + "api/", "io/mooring/api/");

  @Test
  void theServerBundlesWhatIsListedAndNothingElse(@TempDir Path directory) throws Exception {
    Path server = directory.resolve("server.jar");
    try (ZipFile kit = jarOf(MooringCluster.class);
        InputStream in = kit.getInputStream(kit.getEntry("META-INF/mooring/server.jar"))) {
      Files.copy(in, server);
    }
    Notice notice = Notice.parse(read("NOTICE"));
    try (ZipFile jar = new ZipFile(server.toFile())) {
      List<String> files = originalPaths(jar);
      assertThat(notice.unlisted(files)).as("missing from NOTICE").isEmpty();
      assertThat(notice.unused(files)).as("in NOTICE, but not in the server").isEmpty();
      assertCarries(jar, notice);
    }
  }

  @Test
  void theRelocatedClientBundlesOnlyWhatIsListedForIt() throws Exception {
    String text = read("NOTICE");
    Notice notice = Notice.parse(text.substring(0, text.indexOf(SERVER_HEADING)));
    try (ZipFile jar = jarOf(MooringClient.class)) {
      List<String> files = originalPaths(jar);
      assertThat(files).contains("io/netty/buffer/ByteBuf.class");
      assertThat(notice.unlisted(files)).as("missing from NOTICE").isEmpty();
      assertCarries(jar, notice);
    }
  }

  @Test
  void theTestKitCarriesTheNoticeOfItsServer() throws Exception {
    try (ZipFile jar = jarOf(MooringCluster.class)) {
      assertCarries(jar, Notice.parse(read("NOTICE")));
    }
  }

  @Test
  void theCheckFindsNewLibrariesAndWhatIsWithinListedOnes() {
    Notice notice = Notice.parse("A\n  Files: org/a/ org/a/lib*.so org/gone/\n");
    List<String> files =
        List.of(
            "io/mooring/Own.class",
            "org/a/A.class",
            "org/a/liba.so",
            "org/a/other.so",
            "org/a/shaded/c/C.class",
            "org/b/B.class",
            "webjars/d/d.js");
    assertThat(notice.unlisted(files))
        .containsExactly("org/a/other.so", "org/a/shaded/c/", "org/b/", "webjars/d/");
    assertThat(notice.unused(files)).containsExactly("org/gone/");
  }

  private static void assertCarries(ZipFile jar, Notice notice) throws IOException {
    assertThat(read(jar, "META-INF/NOTICE")).isEqualTo(read("NOTICE"));
    assertThat(read(jar, "META-INF/LICENSE")).isEqualTo(read("LICENSE"));
    assertThat(originalPaths(jar))
        .filteredOn(file -> file.startsWith(TEXTS))
        .map(file -> file.substring(TEXTS.length()))
        .as("the texts in %s", jar.getName())
        .hasSameElementsAs(notice.texts());
  }

  /** Returns the paths of a jar's files as their libraries have them. */
  private static List<String> originalPaths(ZipFile jar) {
    return jar.stream()
        .filter(entry -> !entry.isDirectory())
        .map(entry -> entry.getName().replaceFirst("^META-INF/versions/[0-9]+/", ""))
        .map(NoticeIT::beforeRelocation)
        .toList();
  }

  /** The copy of an unknown library loses the prefix, so that it does not pass for our own code. */
  private static String beforeRelocation(String path) {
    for (Map.Entry<String, String> directory : ORIGINAL_DIRECTORIES.entrySet()) {
      if (path.startsWith(directory.getKey())) {
        return directory.getValue() + path.substring(directory.getKey().length());
      }
    }
    return path.startsWith(RELOCATED) ? path.substring(RELOCATED.length()) : path;
  }

  private static String read(String file) throws IOException {
    return Files.readString(ROOT.resolve(file));
  }

  private static String read(ZipFile jar, String name) throws IOException {
    ZipEntry entry = jar.getEntry(name);
    assertThat(entry).as("%s in %s", name, jar.getName()).isNotNull();
    try (InputStream in = jar.getInputStream(entry)) {
      return new String(in.readAllBytes(), UTF_8);
    }
  }

  private static ZipFile jarOf(Class<?> type) throws Exception {
    return new ZipFile(new File(type.getProtectionDomain().getCodeSource().getLocation().toURI()));
  }
}
