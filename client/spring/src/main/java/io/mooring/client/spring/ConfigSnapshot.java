package io.mooring.client.spring;

import io.mooring.client.BlockingClient;
import io.mooring.client.Bytes;
import io.mooring.client.Get;
import io.mooring.client.GetResult;
import io.mooring.client.KeyRange;
import io.mooring.client.KeyValue;
import io.mooring.client.MooringClient;
import io.mooring.client.MooringException;
import io.mooring.client.Txn;
import io.mooring.client.TxnResult;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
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

  /** Executes a snapshot's reads, and blocks. */
  @FunctionalInterface
  interface Store {
    /** Executes the reads in one transaction, and returns their results in the same order. */
    List<GetResult> read(List<Get> gets);

    /** Returns a store that executes each read as it is given. */
    static Store of(MooringClient client) {
      return gets -> results(gets, client.execute(transaction(gets)));
    }

    static Txn transaction(List<Get> gets) {
      return Txn.of(gets.toArray(Get[]::new));
    }

    static List<GetResult> results(List<Get> gets, CompletableFuture<TxnResult> call) {
      TxnResult done = BlockingClient.await(call);
      return gets.stream().map(done::result).toList();
    }
  }

  /**
   * Reads the directories in one transaction.
   *
   * @param previous supplies a document's last valid version if the document's history has been
   *     compacted
   */
  static ConfigSnapshot read(
      Store store, ConfigLayout layout, Collection<String> paths, ConfigSnapshot previous) {
    List<GetResult> results = store.read(paths.stream().map(Get::prefix).toList());
    Iterator<GetResult> inOrder = results.iterator();

    Map<String, List<KeyValue>> directories = new LinkedHashMap<>();
    List<Malformed> malformed = new ArrayList<>();
    for (String path : paths) {
      List<KeyValue> usable = new ArrayList<>();
      for (KeyValue keyValue : layout.select(inOrder.next().keyValues())) {
        String parseError = parseErrorOf(keyValue);
        KeyValue version = parseError == null ? keyValue : lastGood(store, keyValue, previous);
        if (parseError != null) {
          malformed.add(new Malformed(parseError, version));
        }
        if (version != null) {
          usable.add(version);
        }
      }
      directories.put(path, usable);
    }
    return new ConfigSnapshot(results.getFirst().revision(), directories, malformed);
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
      Store store, KeyValue malformed, ConfigSnapshot previous) {
    KeyValue earlier = earlierVersion(store, malformed);
    for (int searched = 2; earlier != null && searched <= MAX_HISTORY_VERSIONS; searched++) {
      if (parseErrorOf(earlier) == null) {
        return earlier;
      }
      earlier = earlierVersion(store, earlier);
    }
    return previous
        .keys()
        .filter(version -> version.key().equals(malformed.key()) && parseErrorOf(version) == null)
        .findFirst()
        .orElse(null);
  }

  /** Returns the version before the given one, or null if there is none or it was compacted. */
  private static @Nullable KeyValue earlierVersion(Store store, KeyValue version) {
    if (version.version() == 1) {
      return null;
    }
    Get get = Get.of(KeyRange.key(version.key())).atRevision(version.modRevision() - 1);
    try {
      return store.read(List.of(get)).getFirst().first().orElse(null);
    } catch (MooringException e) {
      if (e.reason() == MooringException.Reason.COMPACTED) {
        return null;
      }
      throw e;
    }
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
