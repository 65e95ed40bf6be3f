package io.mooring.cli.registry;

import io.mooring.catalogue.CatalogueIndex;
import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.ServiceName;
import io.mooring.client.BlockingClient;
import io.mooring.client.Bytes;
import io.mooring.client.Get;
import io.mooring.client.GetResult;
import io.mooring.client.KeyRange;
import io.mooring.client.KeyValue;
import io.mooring.client.MooringException;
import io.mooring.config.catalogue.Source;
import io.mooring.member.bootstrap.RemoteCluster;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A cluster's catalog, built on the client from the cluster's keys. It uses the same code as a
 * member, so the result is the same, and it also works with servers that have no catalog, such as
 * etcd.
 *
 * @param denied the prefixes that the user may not read
 */
record RemoteCatalogue(CatalogueView view, List<String> denied) {

  private static final int PAGE_KEYS = 10_000;

  /** Whether a read needs a quorum, or accepts one member's possibly stale data. */
  enum Consistency {
    LINEARIZABLE,
    SERIALIZABLE;

    private Get page(KeyRange range) {
      Get get = Get.of(range).limit(PAGE_KEYS);
      return this == SERIALIZABLE ? get.serializable() : get;
    }
  }

  /**
   * Reads all sources at one revision, so that an instance that moves between sources appears
   * exactly once.
   *
   * @param service the service to read, or null for all. The view may also contain other services.
   * @throws MooringException if a read fails, or the user may not read any of the prefixes
   */
  static RemoteCatalogue read(
      RemoteCluster cluster,
      List<Source> allSources,
      Namespace namespace,
      @Nullable String service,
      Consistency consistency) {
    CatalogueIndex index = new CatalogueIndex(allSources, Long.MAX_VALUE);
    List<Source> sources =
        allSources.stream()
            .filter(it -> it.isFollowedIn(namespace.keys()) && !it.equals(Source.ALIVE))
            .toList();
    List<String> denied = new ArrayList<>();
    long revision = 0;
    MooringException denial = null;
    boolean readAny = false;
    for (Source source : sources) {
      List<String> prefixes =
          service == null
              ? List.of(namespace.root() + source.prefix())
              : new ServiceName(namespace, service).prefixesIn(source);
      for (String prefix : prefixes) {
        try {
          revision =
              read(
                  cluster.client().blocking(),
                  KeyRange.prefix(prefix),
                  consistency,
                  revision,
                  index);
          readAny = true;
          break;
        } catch (MooringException e) {
          if (e.reason() != MooringException.Reason.PERMISSION_DENIED) {
            throw e;
          }
          denial = e;
          if (prefix.equals(prefixes.get(0))) {
            denied.add(prefix);
          }
        }
      }
    }
    if (!readAny && denial != null) {
      throw denial;
    }
    return new RemoteCatalogue(index.publish(revision), denied);
  }

  /**
   * Reads a range into the index at the given revision, or at the latest if it is 0. Returns the
   * revision used.
   */
  private static long read(
      BlockingClient store,
      KeyRange range,
      Consistency consistency,
      long revision,
      CatalogueIndex index) {
    Get get = consistency.page(range);
    GetResult page = store.execute(revision == 0 ? get : get.atRevision(revision));
    long readAt = revision == 0 ? page.revision() : revision;
    while (true) {
      for (KeyValue found : page.keyValues()) {
        index.put(
            found.key().toArray(),
            found.value().toArray(),
            found.lease(),
            found.modRevision(),
            readAt);
      }
      if (!page.hasMore()) {
        return readAt;
      }
      Bytes last = page.keyValues().getLast().key();
      KeyRange rest = KeyRange.between(last.concat(Bytes.of(new byte[1])), range.end());
      page = store.execute(consistency.page(rest).atRevision(readAt));
    }
  }
}
