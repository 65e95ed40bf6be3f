package io.mooring.tidy;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import io.mooring.testing.Sources;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Test;

/**
 * Which libraries the program consists of is written in its poms, and nothing else is in it. So
 * lists of known weaknesses can be compared with the poms.
 */
class LibrariesTest {

  private static final Pattern VERSION = Pattern.compile("<([\\w.-]*version)>([^<]*)</");
  private static final Pattern EXACT = Pattern.compile("\\$\\{[\\w.-]+}|[0-9][\\w.-]*");

  @Test
  @Covers("X21")
  void everyVersionIsExact() {
    List<String> versions = new ArrayList<>();
    for (Path module :
        Stream.concat(Sources.modules().stream(), Stream.of(Sources.root())).toList()) {
      Matcher matcher = VERSION.matcher(Sources.read(module.resolve("pom.xml")));
      while (matcher.find()) {
        versions.add(matcher.group(2));
      }
    }
    assertThat(versions)
        .hasSizeGreaterThan(50)
        .allMatch(version -> EXACT.matcher(version).matches());
  }

  /**
   * A class that is there twice comes from two versions of a library, or from a copy inside
   * another.
   */
  @Test
  @Covers("X21")
  void noLibraryIsThereTwice() throws IOException {
    Map<String, String> found = new HashMap<>();
    List<String> twice = new ArrayList<>();
    // Surefire starts a test with a jar that only refers to the others.
    String path =
        System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"));
    for (String library : path.split(File.pathSeparator, -1)) {
      if (!library.endsWith(".jar")) {
        continue;
      }
      try (ZipFile jar = new ZipFile(library)) {
        jar.stream()
            .map(entry -> entry.getName())
            .filter(name -> name.endsWith(".class") && !name.matches("META-INF/.*|.*-info.class"))
            .forEach(name -> {
              String other = found.putIfAbsent(name, library);
              if (other != null && !other.equals(library)) {
                twice.add(name + " is in " + other + " and " + library);
              }
            });
      }
    }
    assertThat(found).hasSizeGreaterThan(10_000);
    assertThat(twice).isEmpty();
  }
}
