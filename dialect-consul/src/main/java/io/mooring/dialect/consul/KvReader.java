package io.mooring.dialect.consul;

import io.mooring.catalogue.store.Consistency;
import io.mooring.catalogue.store.Keys;
import io.mooring.catalogue.store.Read;
import io.mooring.catalogue.store.ReadResult;
import io.mooring.catalogue.store.Requester;
import io.mooring.catalogue.store.StoredKey;
import io.mooring.catalogue.store.Transactions;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Reads values of the KV, with their {@link KvMeta} and their index. Confined to its loop. */
final class KvReader {

  /** One key of the store, or all that begin with it. */
  record Scope(String key, boolean isPrefix) {

    Keys keys() {
      return isPrefix ? Keys.prefix(key) : Keys.key(key);
    }

    private Keys metaKeys() {
      return new Scope(OwnKeys.meta(key), isPrefix).keys();
    }
  }

  /** What a read fetches of each value. */
  enum Content {
    KEYS,
    KEYS_AND_VALUES
  }

  record Pair(StoredKey value, KvMeta meta) {}

  /** The pairs of a scope; see {@link Answer} for the two numbers. */
  record Listing(List<Pair> pairs, long index, long revision) {}

  private final Transactions transactions;

  KvReader(Transactions transactions) {
    this.transactions = transactions;
  }

  Future<Listing> list(Requester root, Scope scope, Content content, Consistency consistency) {
    Read all = Read.of(scope.keys());
    Read values = content == Content.KEYS ? all.keysOnly() : all;
    Read metas = Read.of(scope.metaKeys());
    IndexMarks marks = new IndexMarks(scope.key());
    List<Read> reads = new ArrayList<>(List.of(values, metas));
    reads.addAll(marks.reads());
    return transactions
        .read(root, consistency, reads.toArray(Read[]::new))
        .map(
            found -> {
              List<Pair> pairs = pairsOf(found.all(values), found.all(metas));
              return new Listing(pairs, indexOf(scope, pairs, marks, found), found.revision());
            });
  }

  private static List<Pair> pairsOf(List<StoredKey> values, List<StoredKey> metas) {
    Map<String, StoredKey> metasByKey = new HashMap<>();
    metas.forEach(meta -> metasByKey.put(meta.key(), meta));
    return values.stream()
        .map(value -> new Pair(value, KvMeta.of(value, metasByKey.get(OwnKeys.meta(value.key())))))
        .toList();
  }

  private static long indexOf(Scope scope, List<Pair> pairs, IndexMarks marks, ReadResult found) {
    if (pairs.isEmpty()) {
      return marks.lastWrite(found);
    }
    long lastPut = pairs.stream().mapToLong(pair -> pair.value().modRevision()).max().orElse(0);
    return scope.isPrefix() ? Math.max(lastPut, marks.lastDelete(found)) : lastPut;
  }
}
