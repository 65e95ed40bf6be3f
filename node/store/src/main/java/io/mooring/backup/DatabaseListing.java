package io.mooring.backup;

import io.mooring.api.storage.tree.TreeCursor;
import io.mooring.machine.View;
import io.mooring.machine.lease.Lease;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.List;
import java.util.function.BooleanSupplier;

/** One pass over the buckets of an {@link EtcdDatabase}, in slices. */
final class DatabaseListing {

  private static final int MAX_SLICE_LEASES = 20_000;

  private final EtcdDatabase.Sink sink;

  /** The remaining steps. Each call lists a slice, and returns whether its step is complete. */
  private final ArrayDeque<BooleanSupplier> steps = new ArrayDeque<>();

  /**
   * Creates a pass.
   *
   * @param versions the steps that produce the entries of the {@code key} bucket
   */
  DatabaseListing(
      View view,
      SmallBuckets smallBuckets,
      EtcdDatabase.Sink sink,
      List<BooleanSupplier> versions) {
    this.sink = sink;
    TreeCursor<Lease> leases = view.leases().cursor(false);
    TreeCursor<Lease> negativeLeases = view.leases().cursor(true);
    steps.add(() -> {
      smallBuckets.listBeforeKeys(sink);
      sink.beginBucket("key".getBytes(StandardCharsets.US_ASCII));
      return true;
    });
    steps.addAll(versions);
    steps.add(() -> {
      sink.beginBucket("lease".getBytes(StandardCharsets.US_ASCII));
      return true;
    });
    steps.add(() -> listLeases(leases));
    steps.add(() -> listLeases(negativeLeases)); // the file orders IDs as unsigned numbers
    steps.add(() -> {
      smallBuckets.listAfterLeases(sink);
      return true;
    });
  }

  /** Lists a slice, and returns whether it was the last. */
  boolean next() {
    BooleanSupplier step = steps.peek();
    if (step != null && step.getAsBoolean()) {
      steps.remove();
    }
    return steps.isEmpty();
  }

  private boolean listLeases(TreeCursor<Lease> cursor) {
    for (int entries = 0; entries < MAX_SLICE_LEASES; entries++) {
      if (!cursor.next()) {
        return true;
      }
      SmallBuckets.listLease(cursor.value(), sink);
    }
    return false;
  }
}
