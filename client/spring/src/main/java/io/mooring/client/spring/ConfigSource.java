package io.mooring.client.spring;

import io.mooring.client.BlockingClient;
import io.mooring.client.Get;
import io.mooring.client.KeyValue;
import io.mooring.client.Txn;
import io.mooring.client.TxnResult;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.core.env.EnumerablePropertySource;

/**
 * The properties below some directories of the store, as they were at one revision. Any thread
 * reads them; one at a time updates them.
 */
final class ConfigSource extends EnumerablePropertySource<List<String>> {

  /** Versions of a document among which a start looks for one that parses. */
  private static final int VERSIONS = 20;

  private static final Pattern INDEX = Pattern.compile("\\[\\d+].*");

  /** A version of a document, and the properties of the latest one that has parsed. */
  private record Document(long modRevision, List<Map<String, Object>> parts) {}

  private final List<String> profiles;
  private final Map<String, Document> documents = new HashMap<>();
  private volatile Map<String, Object> values = Map.of();

  /**
   * Creates a source without properties.
   *
   * @param directories a later one overrides an earlier one
   */
  ConfigSource(String name, List<String> directories, List<String> profiles) {
    super(name, directories);
    this.profiles = profiles;
  }

  List<String> directories() {
    return source;
  }

  @Override
  public String[] getPropertyNames() {
    return values.keySet().toArray(String[]::new);
  }

  @Override
  public @Nullable Object getProperty(String name) {
    return values.get(name);
  }

  Map<String, Object> values() {
    return values;
  }

  void setValues(Map<String, Object> next) {
    values = next;
  }

  /** Reads directories in one transaction, and returns the keys of each. */
  static Map<String, List<KeyValue>> read(BlockingClient store, Collection<String> directories) {
    Map<String, Get> gets = new HashMap<>();
    directories.forEach(directory -> gets.put(directory, Get.prefix(directory)));
    TxnResult result = store.execute(Txn.of(gets.values().toArray(Get[]::new)));
    Map<String, List<KeyValue>> keys = new HashMap<>();
    gets.forEach((directory, get) -> keys.put(directory, result.result(get).keyValues()));
    return keys;
  }

  /**
   * Reads the first properties. Of a document that does not parse it takes the last version that
   * does, which is what the running instances have.
   *
   * @throws IllegalStateException if there is none
   */
  void load(BlockingClient store, Consumer<String> warnings) {
    Map<String, List<KeyValue>> keys = read(store, directories());
    for (KeyValue key : keys.values().stream().flatMap(List::stream).toList()) {
      if (ConfigDocuments.isDocument(key.key().toString())) {
        documents.put(
            key.key().toString(), new Document(key.modRevision(), lastGood(store, key, warnings)));
      }
    }
    values = valuesOf(keys, warnings);
  }

  private List<Map<String, Object>> lastGood(
      BlockingClient store, KeyValue newest, Consumer<String> warnings) {
    try {
      return ConfigDocuments.parse(newest, profiles);
    } catch (ConfigDocuments.MalformedException fault) {
      for (KeyValue older : store.history(newest.key(), VERSIONS)) {
        try {
          List<Map<String, Object>> parts = ConfigDocuments.parse(older, profiles);
          warnings.accept(fault.getMessage() + "; using its revision " + older.modRevision());
          return parts;
        } catch (ConfigDocuments.MalformedException also) {
          fault.addSuppressed(also);
        }
      }
      throw new IllegalStateException(fault.getMessage(), fault);
    }
  }

  /** Returns the properties in what {@link #read} has found. */
  Map<String, Object> valuesOf(Map<String, List<KeyValue>> keys, Consumer<String> warnings) {
    Map<String, Object> merged = new LinkedHashMap<>();
    Set<String> present = new HashSet<>();
    for (String directory : directories()) {
      Map<String, Object> single = new LinkedHashMap<>();
      for (KeyValue found : keys.getOrDefault(directory, List.of())) {
        String key = found.key().toString();
        if (ConfigDocuments.isDocument(key)) {
          present.add(key);
          document(found, warnings).parts.forEach(part -> override(merged, part));
        } else if (!key.endsWith("/")) {
          single.put(key.substring(directory.length()).replace('/', '.'), found.value().toString());
        }
      }
      override(merged, single);
    }
    documents.keySet().retainAll(present);
    return merged;
  }

  private Document document(KeyValue found, Consumer<String> warnings) {
    Document known = documents.getOrDefault(found.key().toString(), new Document(0, List.of()));
    if (known.modRevision == found.modRevision()) {
      return known;
    }
    List<Map<String, Object>> parts = known.parts;
    try {
      parts = ConfigDocuments.parse(found, profiles);
    } catch (ConfigDocuments.MalformedException fault) {
      warnings.accept(fault.getMessage() + "; keeping its last good values");
    }
    Document document = new Document(found.modRevision(), parts);
    documents.put(found.key().toString(), document);
    return document;
  }

  /** As between Spring's sources: any spelling of a name overrides, and a list as a whole. */
  private static void override(Map<String, Object> lower, Map<String, Object> upper) {
    Map<ConfigurationPropertyName, Object> byName = new HashMap<>();
    Set<ConfigurationPropertyName> roots = new HashSet<>();
    upper.forEach(
        (name, value) -> {
          byName.put(canonical(name), value);
          Matcher index = INDEX.matcher(name);
          if (!index.find() || index.group().startsWith("[0]")) { // otherwise a map with numbers
            roots.add(listOf(name));
          }
        });
    lower
        .keySet()
        .removeIf(name -> roots.contains(listOf(name)) && !byName.containsKey(canonical(name)));
    lower.replaceAll((name, value) -> byName.getOrDefault(canonical(name), value));
    lower.putAll(upper);
  }

  private static ConfigurationPropertyName canonical(String name) {
    return ConfigurationPropertyName.adapt(name, '.');
  }

  private static ConfigurationPropertyName listOf(String name) {
    return canonical(INDEX.matcher(name).replaceFirst(""));
  }
}
