package io.mooring.dialect.consul.kv;

import com.google.protobuf.ByteString;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.catalogue.store.Consistency;
import io.mooring.catalogue.store.Keys;
import io.mooring.catalogue.store.Read;
import io.mooring.catalogue.store.ReadResult;
import io.mooring.catalogue.store.Requester;
import io.mooring.catalogue.store.StoredKey;
import io.mooring.catalogue.store.Transactions;
import io.mooring.dialect.RegistryAccess;
import io.mooring.dialect.StoreAccess;
import io.mooring.dialect.consul.http.ConsulApi;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Reads KV values page by page, with their metadata and Consul index. Confined to its event loop.
 */
final class KvReader {

  private static final ByteString META = ByteString.copyFromUtf8(ConsulKeys.META);
  private static final ByteString ZERO_BYTE = ByteString.copyFrom(new byte[1]);
  private static final Comparator<ByteString> KEY_ORDER =
      ByteString.unsignedLexicographicalComparator();

  /** A single store key, or a prefix. */
  record Scope(String key, boolean isPrefix) {

    Keys keys() {
      return isPrefix ? Keys.prefix(key) : Keys.key(key);
    }
  }

  /** Whether a read fetches values or only keys. */
  enum Content {
    KEYS,
    KEYS_AND_VALUES
  }

  /**
   * What to read.
   *
   * @param clientIndex the index of the client's last result, or 0 if it sent none
   */
  record Query(Scope scope, Content content, Consistency consistency, long clientIndex) {

    Query withoutClientIndex() {
      return new Query(scope, content, consistency, 0);
    }
  }

  record Pair(StoredKey value, KvMeta meta) {}

  private final RegistryAccess registry;
  private final StoreAccess store;

  KvReader(RegistryAccess registry) {
    this.registry = registry;
    this.store = registry.store();
  }

  Future<Listing<Pair>> list(Requester root, Query query) {
    PageSize size = query.scope().isPrefix() ? PageSize.FIRST : new PageSize(1);
    return size.read(
            store.transactions(),
            (bounded, pageSize) -> readFirstPage(bounded, root, query, pageSize))
        .recover(cause ->
            query.clientIndex() != 0 && isUnknownRevision(cause)
                ? list(root, query.withoutClientIndex())
                : Future.failedFuture(cause));
  }

  private static boolean isUnknownRevision(Throwable cause) {
    return EtcdException.is(cause, EtcdError.COMPACTED)
        || EtcdException.is(cause, EtcdError.FUTURE_REVISION);
  }

  private Future<Listing<Pair>> readFirstPage(
      Transactions transactions, Requester root, Query query, PageSize size) {
    PageReads page = new PageReads(query.scope().keys(), query.content(), size, 0);
    IndexReads index = new IndexReads(query, registry.compactRevision());
    List<Read> reads = new ArrayList<>(List.of(page.values, page.metas));
    reads.addAll(index.all());
    return transactions
        .read(root, query.consistency(), reads)
        .map(found ->
            new Listing<>(
                page.toPage(found, found.revision()),
                found.count(page.values),
                index.indexIn(found, page.values),
                found.revision()));
  }

  /** The reads that determine a scope's index; see {@link IndexMarks}. */
  private static final class IndexReads {
    private final IndexMarks marks;

    /** Reads the most recently modified key under a prefix. Null for a single key. */
    private final @Nullable Read newestKey;

    /** Counts the keys as of the client's index. Null if the client sent no index. */
    private final @Nullable Read countAtClientIndex;

    private final long clientIndex;

    IndexReads(Query query, long compactRevision) {
      Read keys = Read.of(query.scope().keys());
      this.marks = new IndexMarks(query.scope().key());
      this.newestKey = query.scope().isPrefix() ? keys.keysOnly().newest() : null;
      this.clientIndex = query.clientIndex();
      this.countAtClientIndex =
          clientIndex == 0
              ? null
              : keys.countOnly().atRevision(Math.max(clientIndex, compactRevision));
    }

    List<Read> all() {
      List<Read> reads = new ArrayList<>(marks.reads());
      if (newestKey != null) {
        reads.add(newestKey);
      }
      if (countAtClientIndex != null) {
        reads.add(countAtClientIndex);
      }
      return reads;
    }

    /**
     * Returns the scope's index. A delete through the etcd API is marked asynchronously, so it
     * needs a separate check. If the marks show no change since the client's result, then no key
     * has been put, so a lower key count reveals such a delete.
     */
    long indexIn(ReadResult found, Read values) {
      long marked = markedIndex(found, values);
      boolean hasUnmarkedDelete =
          countAtClientIndex != null
              && marked <= clientIndex
              && found.count(values) < found.count(countAtClientIndex);
      return hasUnmarkedDelete ? found.revision() : marked;
    }

    private long markedIndex(ReadResult found, Read values) {
      if (found.count(values) == 0) {
        return marks.lastWrite(found);
      }
      if (newestKey == null) {
        return found.one(values).modRevision();
      }
      return Math.max(found.one(newestKey).modRevision(), marks.lastDelete(found));
    }
  }

  /**
   * The reads for one page: the first values in a range, and the first metadata keys for the same
   * range.
   */
  private final class PageReads {
    private final Keys keys;
    private final Content content;
    private final PageSize size;
    private final Read values;
    private final Read metas;

    /** Creates reads at the given revision, or at the latest one if it is 0. */
    PageReads(Keys keys, Content content, PageSize size, long revision) {
      this.keys = keys;
      this.content = content;
      this.size = size;
      Read all = Read.of(keys).limit(size.keyCount()).atRevision(revision);
      this.values = content == Content.KEYS ? all.keysOnly() : all;
      ByteString metaEnd = keys.end().isEmpty() ? ByteString.EMPTY : META.concat(keys.end());
      this.metas =
          Read.of(new Keys(META.concat(keys.first()), metaEnd))
              .limit(size.keyCount())
              .atRevision(revision);
    }

    KvPage<Pair> toPage(ReadResult found, long revision) {
      Map<ByteString, StoredKey> metasByKey = new HashMap<>();
      found.all(metas).forEach(meta -> metasByKey.put(keyOfMeta(meta), meta));
      ByteString last = lastCompleteKey(found);
      List<Pair> pairs = new ArrayList<>();
      for (StoredKey value : found.all(values)) {
        if (last == null || KEY_ORDER.compare(value.keyBytes(), last) <= 0) {
          pairs.add(new Pair(value, KvMeta.of(value, metasByKey.get(value.keyBytes()))));
        }
      }
      if (last == null) {
        return new KvPage<>(pairs, null);
      }
      Keys rest = new Keys(last.concat(ZERO_BYTE), keys.end());
      return new KvPage<>(pairs, () -> readNext(rest, revision));
    }

    /**
     * Returns the last key that both reads cover, or null if both cover the whole range. The
     * metadata read can end first only if some metadata keys have outlived their values.
     */
    private @Nullable ByteString lastCompleteKey(ReadResult found) {
      List<ByteString> lastKeys = new ArrayList<>();
      if (found.hasMore(values)) {
        lastKeys.add(found.all(values).get(size.keyCount() - 1).keyBytes());
      }
      if (found.hasMore(metas)) {
        lastKeys.add(keyOfMeta(found.all(metas).get(size.keyCount() - 1)));
      }
      return lastKeys.stream().min(KEY_ORDER).orElse(null);
    }

    private Future<KvPage<Pair>> readNext(Keys rest, long revision) {
      Requester root = store.root().withTimeout(ConsulApi.TIMEOUT_NS);
      return size.next()
          .read(
              store.transactions(),
              (bounded, pageSize) -> {
                PageReads page = new PageReads(rest, content, pageSize, revision);
                return bounded
                    .read(root, Consistency.LOCAL, page.values, page.metas)
                    .map(found -> page.toPage(found, revision));
              });
    }
  }

  private static ByteString keyOfMeta(StoredKey meta) {
    return meta.keyBytes().substring(META.size());
  }
}
