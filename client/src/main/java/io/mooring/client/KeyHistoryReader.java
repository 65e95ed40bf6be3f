package io.mooring.client;

import io.mooring.client.internal.Transport;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Reads a key's versions from newest to oldest. To find the version before a given one, it reads
 * the key at {@code modRevision - 1}.
 */
final class KeyHistoryReader {

  private final Transport transport;
  private final Get get;
  private final int limit;
  private final CompletableFuture<?> caller;
  private final List<KeyValue> versions = new ArrayList<>();
  private final CompletableFuture<List<KeyValue>> result = new CompletableFuture<>();

  private KeyHistoryReader(Transport transport, Get get, int limit, CompletableFuture<?> caller) {
    this.transport = transport;
    this.get = get;
    this.limit = limit;
    this.caller = caller;
  }

  static CompletableFuture<List<KeyValue>> read(Transport transport, Bytes key, int limit) {
    Op.checkPositive("the limit", limit);
    return transport.start(caller -> {
      KeyHistoryReader history =
          new KeyHistoryReader(transport, Get.of(KeyRange.key(key)), limit, caller);
      history.read(history.get);
      return history.result;
    });
  }

  private void read(Get version) {
    var _ =
        transport
            .callOnLoop(version.call().onBehalfOf(caller))
            .whenComplete((found, error) -> {
              if (error == null) {
                found.first().ifPresentOrElse(this::add, this::finish);
              } else if (error instanceof MooringException failure
                  && failure.reason() == MooringException.Reason.COMPACTED) {
                finish();
              } else {
                result.completeExceptionally(error);
              }
            });
  }

  private void add(KeyValue version) {
    versions.add(version);
    if (version.version() == 1 || versions.size() == limit) {
      finish();
    } else {
      read(get.atRevision(version.modRevision() - 1));
    }
  }

  private void finish() {
    result.complete(List.copyOf(versions));
  }
}
