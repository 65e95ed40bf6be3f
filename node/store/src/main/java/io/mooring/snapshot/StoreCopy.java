package io.mooring.snapshot;

import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.transfer.TransferReader;
import io.mooring.api.storage.transfer.TransferSource;
import io.mooring.base.Check;
import io.mooring.verify.StoreVerifier;
import java.io.IOException;
import java.util.function.BooleanSupplier;

/**
 * Copies a store that has no writer into an empty engine beside it, through the format of
 * snapshots. Blocks.
 *
 * @param cancelled ends the copy at its next chunk
 */
record StoreCopy(StandbySpace space, BooleanSupplier cancelled) {

  private static final int CHUNK_BYTES = 256 << 10;
  private static final long MEBIBYTE = 1L << 20;

  /**
   * Checks that the disk has space for the keys and values of a store, at least.
   *
   * @throws EngineException of kind {@code FULL} if not
   */
  void admit(MvccEngine from) throws IOException {
    long missingBytes = from.state().logicalBytes() - space.usableBytes();
    if (missingBytes > 0) {
      throw tooFull("at least " + (missingBytes + MEBIBYTE - 1) / MEBIBYTE + " MiB more");
    }
  }

  /**
   * Makes a durable and verified copy.
   *
   * @throws EngineException of kind {@code FULL} if it does not fit, and {@code CLOSED} if it was
   *     cancelled
   */
  void run(MvccEngine from, MvccEngine to) throws IOException {
    try (TransferReader loader = TransferReader.into(to)) {
      TransferSource.of(from, CHUNK_BYTES)
          .read(
              chunk -> {
                loader.accept(chunk);
                check(to, false);
              });
      long appliedIndex = loader.finish().appliedIndex();
      Check.that(to.sync() == appliedIndex, "the copy of a store is not durable (R24)");
    }
    to.defragment(); // completes the background work, which decides the size
    check(to, true);
    try (StoreVerifier verifier = new StoreVerifier(to)) {
      while (verifier.step()) {
        checkNotCancelled();
      }
    }
  }

  private void check(MvccEngine loading, boolean durable) throws IOException {
    checkNotCancelled();
    if (!space.holds(loading, durable)) {
      throw tooFull("more");
    }
  }

  private void checkNotCancelled() {
    if (cancelled.getAsBoolean()) {
      throw new EngineException(EngineException.Kind.CLOSED, "this member stops", null);
    }
  }

  private static EngineException tooFull(String amount) {
    return new EngineException(
        EngineException.Kind.FULL,
        "defragmenting writes a second copy of the store, for which "
            + amount
            + " of the disk must be free; the store is unchanged",
        null);
  }
}
