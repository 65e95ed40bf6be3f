package io.mooring.member;

import io.mooring.admission.DiskSpaceMonitor;
import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineListener;
import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.transfer.TransferReader;
import io.mooring.api.storage.transfer.TransferSource;
import io.mooring.base.Check;
import io.mooring.base.LogThrottle;
import io.mooring.base.StartupException;
import io.mooring.member.datadir.ConfiguredEngine;
import io.mooring.member.datadir.DataDirectory;
import io.mooring.member.datadir.EngineGenerations;
import io.mooring.snapshot.StandbyListener;
import io.mooring.verify.StoreCorruption;
import io.mooring.verify.StoreVerifier;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Converts a member's store to another engine during startup. The data is copied in the Raft
 * snapshot transfer format, so this works between any two engines. The Raft log is untouched: the
 * new store has the old one's applied index, and startup replays the rest as usual.
 *
 * <ol>
 *   <li>Fail if the heap is too small or the disk is full.
 *   <li>Copy the old store into the next engine generation, hashing it on the way. Sync the copy
 *       and close both stores.
 *   <li>Reopen the new store from its files, compare its hash, and verify it.
 *   <li>Atomically switch the data directory to it ({@link DataDirectory#switchEngine}).
 *   <li>Delete the old store.
 * </ol>
 *
 * <p>Runs on the startup thread, and blocks.
 */
final class EngineConversion {

  private static final Logger LOG = LoggerFactory.getLogger(EngineConversion.class);

  private static final int CHUNK_BYTES = 256 << 10;

  private final String sourceEngineName;
  private final ConfiguredEngine target;
  private final Host host;
  private final long startedNs = System.nanoTime();
  private final LogThrottle progressLogThrottle = new LogThrottle(TimeUnit.SECONDS.toNanos(5));
  private volatile String step = "opening the old store";

  /** Receives the chunks of a transfer stream. */
  private interface Receiver {
    /**
     * Receives a chunk, and the fraction of the stream read so far, including this chunk (at most
     * 1).
     */
    void accept(byte[] chunk, double fraction) throws IOException;
  }

  EngineConversion(String sourceEngineName, ConfiguredEngine target, Host host) {
    this.sourceEngineName = sourceEngineName;
    this.target = target;
    this.host = host;
  }

  /** Wraps an open store as the source for {@link #run}. */
  static TransferSource sourceOf(MvccEngine engine) {
    return TransferSource.of(engine, CHUNK_BYTES);
  }

  /** Describes the conversion's current step. Thread-safe. */
  String progress() {
    return "converting the store from %s to %s: %s"
        .formatted(sourceEngineName, targetEngineName(), step);
  }

  /**
   * Converts a data directory's live store.
   *
   * @param old the live store, which this method closes even on failure
   * @param listener receives the new store's events
   * @return the new store, already open
   * @throws StartupException if the store cannot be converted; the old one stays in use
   * @throws IOException if the switch fails; the next startup completes it or rolls it back
   */
  MvccEngine run(
      DataDirectory directory, TransferSource old, EngineListener listener, PinRegistry pins)
      throws IOException {
    EngineGenerations generations = directory.engines();
    Path oldFiles = generations.live();
    Path newFiles = null;
    MvccEngine converted = null;
    StandbyListener events = new StandbyListener(listener);
    String hash;
    try {
      EngineState state = old.state();
      long storeBytes = ConversionCapacity.streamBytes(old);
      try (old) {
        ConversionCapacity capacity = capacity(directory);
        capacity.checkBeforeLoad(old);
        beginStep(
            state.keyCount() == 1 ? "copying 1 key" : "copying " + state.keyCount() + " keys");
        newFiles = generations.prepareNext();
        hash = copy(old, newFiles, storeBytes, capacity);
      }
      beginStep("verifying the new store");
      converted = open(newFiles, events, pins, storeBytes);
      String newHash = readAndHash(sourceOf(converted), storeBytes, (chunk, fraction) -> {});
      if (!newHash.equals(hash)) {
        throw new IOException("the new store has hash %s, expected %s".formatted(newHash, hash));
      }
      verify(converted);
    } catch (IOException | RuntimeException e) {
      close(converted);
      if (newFiles != null) {
        generations.remove(newFiles);
      }
      throw conversionError(e);
    }
    try {
      directory.switchEngine(target);
      generations.remove(oldFiles);
    } catch (IOException | RuntimeException e) {
      close(converted);
      throw e;
    }
    LOG.info(
        "converted the store from {} to {} in {} ms; verified hash {}",
        sourceEngineName,
        targetEngineName(),
        TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startedNs),
        hash);
    events.becomeLive();
    return converted;
  }

  private ConversionCapacity capacity(DataDirectory directory) throws IOException {
    Path files = directory.engines().live();
    return new ConversionCapacity(
        target.provider(),
        host.resources().heapBytes(),
        () -> host.hooks().disk(DiskSpaceMonitor.Disk.of(files)),
        directory.engines().liveBytes());
  }

  /** Durably copies a store into an empty directory, and returns its hash. */
  private String copy(TransferSource old, Path files, long storeBytes, ConversionCapacity capacity)
      throws IOException {
    AtomicReference<@Nullable EngineException> failure = new AtomicReference<>();
    String hash;
    try (MvccEngine loading = open(files, failure::set, new PinRegistry(), storeBytes);
        TransferReader loader = TransferReader.into(loading)) {
      hash =
          readAndHash(
              old,
              storeBytes,
              (chunk, fraction) -> {
                loader.accept(chunk);
                capacity.checkDuringLoad(loading, fraction, false);
              });
      long appliedIndex = loader.finish().appliedIndex();
      Check.that(loading.sync() == appliedIndex, "a converted store is not durable (R24)");
      capacity.checkDuringLoad(loading, 1, true);
    }
    EngineException failed = failure.get();
    if (failed != null) {
      throw failed;
    }
    return hash;
  }

  /**
   * Reads a store in the transfer format and returns its hash: the SHA-256 of the log position, the
   * small tables and all readable versions. The same content has the same hash in every engine.
   */
  private String readAndHash(TransferSource store, long storeBytes, Receiver receiver)
      throws IOException {
    String reading = step;
    AtomicLong readBytes = new AtomicLong();
    byte[] digest =
        store.read(chunk -> {
          long bytes = readBytes.addAndGet(chunk.length);
          double fraction = (double) bytes / Math.max(bytes, storeBytes);
          receiver.accept(chunk, fraction);
          reportProgressOrAbort(reading + ", " + (int) (100 * fraction) + " %");
        });
    return HexFormat.of().formatHex(digest);
  }

  /**
   * Verifies the new store. If the old one was streamed from its file, only its checksums have been
   * checked so far.
   */
  private void verify(MvccEngine converted) throws IOException {
    try (StoreVerifier verifier = new StoreVerifier(converted)) {
      while (verifier.step()) {
        reportProgressOrAbort(step);
      }
    }
  }

  private MvccEngine open(Path files, EngineListener listener, PinRegistry pins, long storeBytes) {
    return target.open(
        EngineConfig.of(files, listener, pins, storeBytes, host.resources().heapBytes()));
  }

  private void beginStep(String next) {
    progressLogThrottle.reset();
    reportProgress(next);
  }

  private void reportProgressOrAbort(String status) throws IOException {
    if (host.closing().getAsBoolean()) {
      throw new IOException("the member was closed");
    }
    reportProgress(status);
  }

  private void reportProgress(String status) {
    step = status;
    if (progressLogThrottle.tryAcquire(System.nanoTime())) {
      LOG.info("{}", progress());
    }
  }

  private static void close(@Nullable MvccEngine engine) {
    if (engine != null) {
      new CloseSequence().then("closing the converted store", engine::close);
    }
  }

  private StartupException conversionError(Exception cause) {
    boolean explained = cause instanceof IOException || cause instanceof EngineException;
    return new StartupException(
        ("storage-engine: cannot convert the store from %s to %s: %s. The store is unchanged; to"
                + " keep using it, restart with storage-engine %s")
            .formatted(
                sourceEngineName,
                targetEngineName(),
                explained ? cause.getMessage() : cause,
                sourceEngineName),
        // The old store was verified, so any corruption is in the copy and must not get this member
        // marked as corrupt.
        StoreCorruption.findInCauses(cause) == null ? cause : new IOException(cause.getMessage()));
  }

  private String targetEngineName() {
    return target.provider().name();
  }
}
