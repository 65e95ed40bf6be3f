package io.mooring.client.spring;

import io.mooring.client.BlockingClient;
import io.mooring.client.Bytes;
import io.mooring.client.Get;
import io.mooring.client.KeyValue;
import io.mooring.client.Txn;
import io.mooring.client.TxnResult;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An application's imported keys at a single revision. A document that cannot be parsed is replaced
 * by its latest valid version, or omitted if it has none.
 *
 * @param directories the keys in each directory, ordered as by {@link ConfigLayout#select}
 */
record ConfigSnapshot(
    long revision, Map<String, List<KeyValue>> directories, List<Malformed> malformed) {

  static final ConfigSnapshot EMPTY = new ConfigSnapshot(0, Map.of(), List.of());

  /** Maximum number of versions of a document to search for a valid one. */
  private static final int MAX_HISTORY_VERSIONS = 20;

  /** A document that cannot be parsed: the reason, and the version used instead, if any. */
  record Malformed(String reason, @Nullable KeyValue lastGood) {
    @Override
    public String toString() {
      return lastGood == null
          ? reason + "; skipping it"
          : reason + "; falling back to revision " + lastGood.modRevision();
    }
  }

  /**
   * Reads the directories in one transaction.
   *
   * @param previous supplies a document's last valid version if the document's history has been
   *     compacted
   */
  static ConfigSnapshot read(
      BlockingClient store,
      ConfigLayout layout,
      Collection<String> paths,
      ConfigSnapshot previous) {
    Map<String, Get> gets = new LinkedHashMap<>();
    paths.forEach(path -> gets.put(path, Get.prefix(path)));
    TxnResult result = store.execute(Txn.of(gets.values().toArray(Get[]::new)));

    Map<String, List<KeyValue>> directories = new LinkedHashMap<>();
    List<Malformed> malformed = new ArrayList<>();
    gets.forEach((path, get) -> {
      List<KeyValue> usable = new ArrayList<>();
      for (KeyValue keyValue : layout.select(result.result(get).keyValues())) {
        String parseError = parseErrorOf(keyValue);
        KeyValue version =
            parseError == null ? keyValue : lastGood(store, keyValue.key(), previous);
        if (parseError != null) {
          malformed.add(new Malformed(parseError, version));
        }
        if (version != null) {
          usable.add(version);
        }
      }
      directories.put(path, usable);
    });
    return new ConfigSnapshot(result.revision(), directories, malformed);
  }

  private static @Nullable String parseErrorOf(KeyValue keyValue) {
    try {
      if (ConfigDocuments.isDocument(keyValue.key().toString())) {
        var _ = ConfigDocuments.parse(keyValue);
      }
      return null;
    } catch (ConfigRejection parseError) {
      return parseError.reason();
    }
  }

  /**
   * Returns the latest valid version of a document, or null. The history takes priority over {@code
   * previous}, so that running and newly started instances choose the same version.
   */
  private static @Nullable KeyValue lastGood(
      BlockingClient store, Bytes key, ConfigSnapshot previous) {
    return Stream.concat(store.history(key, MAX_HISTORY_VERSIONS).stream(), previous.keys())
        .filter(version -> version.key().equals(key) && parseErrorOf(version) == null)
        .findFirst()
        .orElse(null);
  }

  /** Merges the directories of two snapshots. The result has the older revision. */
  ConfigSnapshot merge(ConfigSnapshot later) {
    Map<String, List<KeyValue>> both = new LinkedHashMap<>(directories);
    both.putAll(later.directories);
    return new ConfigSnapshot(
        revision == 0 ? later.revision : revision,
        both,
        Stream.concat(malformed.stream(), later.malformed.stream()).distinct().toList());
  }

  /**
   * Returns the keys for the location {@code mooring:NAME}. Later directories and keys override
   * earlier ones.
   */
  Map<String, List<KeyValue>> select(ConfigLayout layout, String name) {
    Map<String, List<KeyValue>> all = layout.interleave(directories);
    Map<String, List<KeyValue>> selected = new LinkedHashMap<>();
    layout.directories(name).forEach(path -> selected.put(path, all.getOrDefault(path, List.of())));
    return selected;
  }

  /** Returns the keys that were added, removed or modified. */
  Set<String> changedSince(ConfigSnapshot older) {
    Map<String, Bytes> before = older.values();
    Map<String, Bytes> after = values();
    Set<String> changed = new TreeSet<>(before.keySet());
    changed.addAll(after.keySet());
    changed.removeIf(key -> Objects.equals(before.get(key), after.get(key)));
    return changed;
  }

  private Map<String, Bytes> values() {
    Map<String, Bytes> values = new HashMap<>();
    keys().forEach(keyValue -> values.put(keyValue.key().toString(), keyValue.value()));
    return values;
  }

  private Stream<KeyValue> keys() {
    return directories.values().stream().flatMap(List::stream);
  }

  /** Omits the values. */
  @Override
  public String toString() {
    return directories.keySet() + " at revision " + revision;
  }
}
