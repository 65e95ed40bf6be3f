package io.mooring.console;

import java.io.IOException;
import java.io.StringReader;
import java.util.Map;
import java.util.Properties;
import java.util.regex.Pattern;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.constructor.SafeConstructor;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;

/** Checks that a YAML or properties document parses, for the editor and for {@code mooring put}. */
public final class DocumentCheck {

  /** The most that the starter's parser takes. */
  private static final int MAX_CHARS = 3 << 20;

  /** The keys that the starter for Spring reads. */
  private static final Pattern SPRING_KEY =
      Pattern.compile("(/namespaces/[^/]+)?/config/[^/]+/.*", Pattern.DOTALL);

  private DocumentCheck() {}

  /** Returns whether a key has the extension of a document. */
  public static boolean isDocument(String key) {
    return key.endsWith(".yml") || key.endsWith(".yaml") || key.endsWith(".properties");
  }

  /** Returns why a text does not parse as the {@linkplain #isDocument document}, or nothing. */
  public static String problem(String key, String text) {
    return key.endsWith(".properties")
        ? propertiesProblem(text)
        : yamlProblem(text, SPRING_KEY.matcher(key).matches());
  }

  /**
   * Returns why a text is not YAML, or nothing.
   *
   * @param forSpring also refuses what is valid elsewhere, such as a list, or an unknown tag
   */
  static String yamlProblem(String text, boolean forSpring) {
    LoaderOptions options = new LoaderOptions();
    options.setAllowDuplicateKeys(false);
    options.setCodePointLimit(MAX_CHARS);
    try {
      Yaml yaml = new Yaml(new SafeConstructor(options));
      Iterable<?> parsed = forSpring ? yaml.loadAll(text) : yaml.parse(new StringReader(text));
      for (Object document : parsed) {
        if (forSpring && document != null && !(document instanceof Map)) {
          return "a document must consist of names with values, as in \"name: value\"";
        }
      }
      return "";
    } catch (MarkedYAMLException e) {
      return (e.getProblemMark() == null ? "" : "line " + (e.getProblemMark().getLine() + 1) + ": ")
          + e.getProblem();
    } catch (YAMLException | IllegalArgumentException | ClassCastException e) {
      return String.valueOf(e.getMessage());
    }
  }

  static String propertiesProblem(String text) {
    try {
      new Properties().load(new StringReader(text));
      return "";
    } catch (IOException | IllegalArgumentException e) {
      return "a backslash and u must be followed by four hexadecimal digits";
    }
  }
}
