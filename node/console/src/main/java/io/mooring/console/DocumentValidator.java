package io.mooring.console;

import io.mooring.base.ParseFailure;
import java.io.IOException;
import java.io.StringReader;
import java.util.Map;
import java.util.Properties;
import java.util.regex.Pattern;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.constructor.SafeConstructor;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;

/**
 * Checks that a YAML or properties document parses. Used by the console's editor and by {@code
 * mooring put}.
 */
public final class DocumentValidator {

  /** The size limit of the Spring starter's parser. */
  private static final int MAX_CHARS = 3 << 20;

  /** Matches the keys that the Spring starter reads. */
  private static final Pattern SPRING_KEY =
      Pattern.compile("(/namespaces/[^/]+)?/config/[^/]+/.*", Pattern.DOTALL);

  private DocumentValidator() {}

  /** Returns whether a key has a YAML or properties file extension. */
  public static boolean isDocument(String key) {
    return key.endsWith(".yml") || key.endsWith(".yaml") || key.endsWith(".properties");
  }

  /**
   * Returns the parse error for a {@linkplain #isDocument document}, or an empty string if it is
   * valid.
   */
  public static String parseError(String key, String text) {
    return key.endsWith(".properties")
        ? propertiesError(text)
        : yamlError(text, SPRING_KEY.matcher(key).matches());
  }

  /**
   * Returns the YAML parse error, or an empty string if the text is valid.
   *
   * @param forSpring whether to also reject valid YAML that Spring cannot load, such as a top-level
   *     list or an unknown tag
   */
  static String yamlError(String text, boolean forSpring) {
    LoaderOptions options = new LoaderOptions();
    options.setAllowDuplicateKeys(false);
    options.setCodePointLimit(MAX_CHARS);
    try {
      Yaml yaml = new Yaml(new SafeConstructor(options));
      if (forSpring) {
        AliasExpansionLimiter expansion = new AliasExpansionLimiter(text);
        yaml.composeAll(new StringReader(text)).forEach(document -> expansion.add(document, 0));
      }
      Iterable<?> parsed = forSpring ? yaml.loadAll(text) : yaml.parse(new StringReader(text));
      for (Object document : parsed) {
        if (forSpring && document != null && !(document instanceof Map)) {
          return "the top level must be a mapping, such as \"name: value\"";
        }
      }
      return "";
    } catch (ExcessiveExpansion e) {
      return "aliases make the document too large or too deeply nested";
    } catch (YAMLException e) {
      return ParseFailure.describe(e);
    } catch (RuntimeException e) {
      return "a value does not match its tag"; // SnakeYAML validates few tags itself
    }
  }

  static String propertiesError(String text) {
    try {
      new Properties().load(new StringReader(text));
      return "";
    } catch (IOException | IllegalArgumentException e) {
      return "invalid escape: \\u must be followed by four hexadecimal digits";
    }
  }

  private static final class ExcessiveExpansion extends RuntimeException {
    private static final long serialVersionUID = 1L;
  }

  /**
   * Limits the size of documents with their aliases expanded. The loader hashes and prints keys in
   * expanded form, in which a few lines can take gigabytes or recurse forever.
   */
  private static final class AliasExpansionLimiter {
    /** Twice the nesting depth that the parser allows without aliases. */
    private static final int MAX_DEPTH = 100;

    private static final int MAX_ADDED_CHARS = 1 << 20;

    private long remainingChars;

    AliasExpansionLimiter(String text) {
      remainingChars = 2L * text.length() + MAX_ADDED_CHARS;
    }

    void add(Node node, int depth) {
      remainingChars -= 1 + (node instanceof ScalarNode scalar ? scalar.getValue().length() : 0);
      if (remainingChars < 0 || depth > MAX_DEPTH) {
        throw new ExcessiveExpansion();
      }
      if (node instanceof SequenceNode list) {
        list.getValue().forEach(item -> add(item, depth + 1));
      } else if (node instanceof MappingNode mapping) {
        for (NodeTuple entry : mapping.getValue()) {
          add(entry.getKeyNode(), depth + 1);
          add(entry.getValueNode(), depth + 1);
        }
      }
    }
  }
}
