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
 * Reads YAML and JSON as etcd does: the case of keys does not matter, and the last of equal keys
 * wins. It works on the nodes of the parser, so a document creates no Java objects, aliases are not
 * expanded, and each scalar stays the text that its flag will parse.
 */
final class YamlDocument {

  /**
   * An entry of a mapping.
   *
   * @param key as it is written
   * @param definesAnchor whether the value has an anchor here, rather than being an alias
   */
  record Entry(String key, Node value, boolean definesAnchor) {}

  private YamlDocument() {}

  /**
   * Returns the first document of a text; null if there is none.
   *
   * @param onFurther runs if a later document has anything
   * @throws YAMLException if the first is malformed
   */
  static @Nullable Node parse(String text, Runnable onFurther) {
    Iterator<Node> documents =
        new Yaml(new LoaderOptions()).composeAll(new StringReader(withoutTabs(text))).iterator();
    Node first = documents.hasNext() ? documents.next() : null;
    if (hasContent(documents)) {
      onFurther.run();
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

  /** SnakeYAML refuses the tabs that indent JSON, and those between a key and its value. */
  private static String withoutTabs(String text) {
    return text.stripLeading().startsWith("{")
        ? text.replace('\t', ' ')
        : text.replaceAll("(?m)^( *+(?:[\\w-]++:|-))[ \t]++", "$1 ");
  }

  /** Whether a node is null, in any of its spellings. */
  static boolean isNull(Node node) {
    return node instanceof ScalarNode && node.getTag().equals(Tag.NULL);
  }

  /** Returns the text of a scalar, which is empty for null; null for a list or a mapping. */
  static @Nullable String scalar(Node node) {
    return node instanceof ScalarNode scalar ? (isNull(node) ? "" : scalar.getValue()) : null;
  }

  /**
   * Returns the entries of a mapping by their keys in lower case, with those that {@code <<} merges
   * into it.
   *
   * @param repeated receives each key that the mapping has more than once
   */
  static Map<String, Entry> entries(MappingNode mapping, Consumer<String> repeated) {
    return entries(mapping, repeated, Collections.newSetFromMap(new IdentityHashMap<>()));
  }

  private static Map<String, Entry> entries(
      MappingNode mapping, Consumer<String> repeated, Set<Node> visited) {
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
            entries(other, repeated, visited).forEach(merged::putIfAbsent);
          }
        }
      } else {
        String written = Objects.requireNonNullElse(scalar(entry.getKeyNode()), "?");
        String key = written.toLowerCase(Locale.ROOT);
        // The node of an alias is that of its anchor, which stands earlier in the text.
        boolean definesAnchor =
            value.getAnchor() != null
                && value.getStartMark().getIndex() > entry.getKeyNode().getStartMark().getIndex();
        if (own.put(key, new Entry(written, value, definesAnchor)) != null) {
          repeated.accept(key);
        }
      }
    }
    merged.forEach(own::putIfAbsent);
    return own;
  }
}
