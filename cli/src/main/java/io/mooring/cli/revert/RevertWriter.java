package io.mooring.cli.revert;

import io.mooring.client.BlockingClient;
import io.mooring.client.Bytes;
import io.mooring.client.Compare;
import io.mooring.client.Delete;
import io.mooring.client.Get;
import io.mooring.client.KeyRange;
import io.mooring.client.KeyValue;
import io.mooring.client.MooringException;
import io.mooring.client.Op;
import io.mooring.client.Put;
import io.mooring.client.Txn;
import io.mooring.client.TxnResult;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Writes the changes of a revert, each on the condition that its key is unchanged since it was
 * read.
 *
 * <p>If the cluster accepts all changes in one transaction, they are applied atomically. Otherwise
 * they are written in batches, and a conflict affects only its own key. A cluster does not report
 * its limits, so a batch is split whenever it is rejected.
 */
final class RevertWriter {

  /** No member accepts a larger request, whatever its configuration. */
  private static final long MAX_REQUEST_BYTES = 64 << 20;

  /** Fits within the default transaction limits. */
  private static final int MAX_BATCH_KEYS = 128;

  private static final long MAX_BATCH_BYTES = 1 << 20;

  private final BlockingClient store;
  private final Consumer<KeyDifference> onWritten;
  private final Consumer<KeyDifference> onConflict;

  RevertWriter(
      BlockingClient store, Consumer<KeyDifference> onWritten, Consumer<KeyDifference> onConflict) {
    this.store = store;
    this.onWritten = onWritten;
    this.onConflict = onConflict;
  }

  /**
   * Writes the changes.
   *
   * @throws MooringException if a call fails; changes already reported as written are not rolled
   *     back
   */
  void write(List<KeyDifference> changes) {
    if (changes.isEmpty()) {
      return;
    }
    if (changes.stream().mapToLong(RevertWriter::estimateBytes).sum() <= MAX_REQUEST_BYTES) {
      try {
        commit(changes);
        return;
      } catch (MooringException e) {
        rethrowUnlessSplittable(e, changes);
      }
    }
    int from = 0;
    while (from < changes.size()) {
      int to = endOfBatch(changes, from);
      writeBatch(changes.subList(from, to));
      from = to;
    }
  }

  private static int endOfBatch(List<KeyDifference> changes, int from) {
    long bytes = estimateBytes(changes.get(from));
    int to = from + 1;
    while (to < changes.size() && to - from < MAX_BATCH_KEYS) {
      bytes += estimateBytes(changes.get(to));
      if (bytes > MAX_BATCH_BYTES) {
        break;
      }
      to++;
    }
    return to;
  }

  private void writeBatch(List<KeyDifference> batch) {
    List<KeyDifference> rest = batch;
    try {
      while (!rest.isEmpty()) {
        rest = commit(rest);
      }
    } catch (MooringException e) {
      rethrowUnlessSplittable(e, rest);
      writeBatch(rest.subList(0, rest.size() / 2));
      writeBatch(rest.subList(rest.size() / 2, rest.size()));
    }
  }

  /** Rethrows a failure, unless smaller transactions may succeed. */
  private static void rethrowUnlessSplittable(
      MooringException failure, List<KeyDifference> changes) {
    if (failure.reason() != MooringException.Reason.INVALID_REQUEST || changes.size() == 1) {
      throw failure;
    }
  }

  /**
   * Sends one transaction, and reports either its writes or its conflicts.
   *
   * @return the changes that were not written only because other keys had conflicts
   */
  private List<KeyDifference> commit(List<KeyDifference> changes) {
    List<Get> reads =
        changes.stream().map(it -> Get.of(KeyRange.key(it.key())).keysOnly()).toList();
    TxnResult result =
        store.execute(
            Txn.when(changes.stream().map(RevertWriter::unchanged).toArray(Compare[]::new))
                .then(changes.stream().map(RevertWriter::operation).toArray(Op<?>[]::new))
                .otherwise(reads.toArray(Op<?>[]::new)));
    if (result.succeeded()) {
      changes.forEach(onWritten);
      return List.of();
    }
    List<KeyDifference> toRetry = new ArrayList<>();
    for (int i = 0; i < changes.size(); i++) {
      List<KeyValue> found = result.result(reads.get(i)).keyValues();
      long modRevision = found.isEmpty() ? 0 : found.get(0).modRevision();
      if (modRevision == changes.get(i).modRevision()) {
        toRetry.add(changes.get(i));
      } else {
        onConflict.accept(changes.get(i));
      }
    }
    return List.copyOf(toRetry);
  }

  private static Compare unchanged(KeyDifference change) {
    return Compare.modRevision(KeyRange.key(change.key())).isEqualTo(change.modRevision());
  }

  private static Op<?> operation(KeyDifference change) {
    Bytes value = change.earlier();
    return value == null ? Delete.of(KeyRange.key(change.key())) : Put.of(change.key(), value);
  }

  /**
   * Estimates a change's size in a request. The key appears three times: in the comparison, the
   * write, and the read that identifies conflicts.
   */
  private static long estimateBytes(KeyDifference change) {
    Bytes value = change.earlier();
    return 3L * change.key().size() + (value == null ? 0 : value.size());
  }
}
