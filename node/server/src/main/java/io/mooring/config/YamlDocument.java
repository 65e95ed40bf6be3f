package io.mooring.config;

import java.io.StringReader;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.nodes.Tag;

/**
 * Reads YAML and JSON as etcd does: keys are case-insensitive, and the last duplicate key wins. It
 * works directly on the parser's nodes, so a document cannot instantiate Java objects, aliases are
 * not expanded, and each scalar remains text for its flag to parse.
 */
final class YamlDocument {

  /**
   * An entry of a mapping.
   *
   * @param key the key as written
   * @param definesAnchor whether the value defines an anchor here, as opposed to being an alias
   */
  record Entry(String key, Node value, boolean definesAnchor) {}

  private YamlDocument() {}

  /**
   * Returns the first document in the text, or null if there is none.
   *
   * @param onExtraDocument runs if a later document is not empty
   * @throws YAMLException if the first document is malformed
   */
  static @Nullable Node parse(String text, Runnable onExtraDocument) {
    Iterator<Node> documents =
        new Yaml(new LoaderOptions()).composeAll(new StringReader(withoutTabs(text))).iterator();
    Node first = documents.hasNext() ? documents.next() : null;
    if (hasContent(documents)) {
      onExtraDocument.run();
    }
    return first;
  }

  private static boolean hasContent(Iterator<Node> documents) {
    try {
      while (documents.hasNext()) {
        if (!isNull(documents.next())) {
          return true;
        }
      }
      return false;
    } catch (YAMLException malformed) {
      return true;
    }
  }

  /** SnakeYAML rejects tabs that indent JSON, and tabs between a key and its value. */
  private static String withoutTabs(String text) {
    return text.stripLeading().startsWith("{")
        ? text.replace('\t', ' ')
        : text.replaceAll("(?m)^( *+(?:[\\w-]++:|-))[ \t]++", "$1 ");
  }

  /** Returns whether a node is a YAML null, in any spelling. */
  static boolean isNull(Node node) {
    return node instanceof ScalarNode && node.getTag().equals(Tag.NULL);
  }

  /** Returns a scalar's text, an empty string for a YAML null, or null for a list or mapping. */
  static @Nullable String scalar(Node node) {
    return node instanceof ScalarNode scalar ? (isNull(node) ? "" : scalar.getValue()) : null;
  }

  /**
   * Returns a mapping's entries by lowercase key, including those merged in with {@code <<}.
   *
   * @param onDuplicateKey receives each duplicate key
   */
  static Map<String, Entry> entries(MappingNode mapping, Consumer<String> onDuplicateKey) {
    return entries(mapping, onDuplicateKey, Collections.newSetFromMap(new IdentityHashMap<>()));
  }

  private static Map<String, Entry> entries(
      MappingNode mapping, Consumer<String> onDuplicateKey, Set<Node> visited) {
    Map<String, Entry> own = new LinkedHashMap<>();
    Map<String, Entry> merged = new LinkedHashMap<>();
    if (!visited.add(mapping)) {
      return own;
    }
    for (NodeTuple entry : mapping.getValue()) {
      Node value = entry.getValueNode();
      if (entry.getKeyNode().getTag().equals(Tag.MERGE)) {
        for (Node source : value instanceof SequenceNode list ? list.getValue() : List.of(value)) {
          if (source instanceof MappingNode other) {
            entries(other, onDuplicateKey, visited).forEach(merged::putIfAbsent);
          }
        }
      } else {
        String written = Objects.requireNonNullElse(scalar(entry.getKeyNode()), "?");
        String key = written.toLowerCase(Locale.ROOT);
        // An alias resolves to its anchor's node, which appears earlier in the text.
        boolean definesAnchor =
            value.getAnchor() != null
                && value.getStartMark().getIndex() > entry.getKeyNode().getStartMark().getIndex();
        if (own.put(key, new Entry(written, value, definesAnchor)) != null) {
          onDuplicateKey.accept(key);
        }
      }
    }
    merged.forEach(own::putIfAbsent);
    return own;
  }
}
