package io.mooring.member;

import io.mooring.admission.DiskSpace;
import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineListener;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.transfer.TransferReader;
import io.mooring.api.storage.transfer.TransferWriter;
import io.mooring.base.Check;
import io.mooring.base.LogThrottle;
import io.mooring.base.StartException;
import io.mooring.member.datadir.ConfiguredEngine;
import io.mooring.member.datadir.DataDirectory;
import io.mooring.member.datadir.EngineGenerations;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Converts the store of a starting member to another engine. The store travels in the transfer
 * format of snapshots, so this works for any two engines. The log is not touched: the new store has
 * the applied index of the old one, and the start replays the rest as usual.
 *
 * <ol>
 *   <li>Read the old store, for its hash and size. Refuse if disk or heap do not suffice.
 *   <li>Copy it into the next engine generation, sync that, and close both.
 *   <li>Open the new store from its files, and compare its hash.
 *   <li>Switch the directory to it, in one atomic step ({@link DataDirectory#switchEngine}).
 *   <li>Delete the old store.
 * </ol>
 *
 * <p>Runs on the thread that starts the member, and blocks.
 */
final class EngineConversion {

  private static final Logger LOG = LoggerFactory.getLogger(EngineConversion.class);

  private static final int CHUNK_BYTES = 256 << 10;

  private final String from;
  private final ConfiguredEngine target;
  private final Host host;
  private final long beganNs = System.nanoTime();
  private final LogThrottle progressLines = new LogThrottle(TimeUnit.SECONDS.toNanos(5));
  private volatile String step = "opening the old store";

  /**
   * What a store holds, as a stream of the transfer format. Equal in all engines.
   *
   * @param hash SHA-256 of the position, the small tables and all versions that can be read
   */
  private record Content(String hash, long records, long bytes) {}

  EngineConversion(String from, ConfiguredEngine target, Host host) {
    this.from = from;
    this.target = target;
    this.host = host;
  }

  /** Says what the conversion is doing. Any thread. */
  String progress() {
    return "converting the store from %s to %s: %s".formatted(from, to(), step);
  }

  /**
   * Converts the live store of a directory.
   *
   * @param old that store; this method closes it, also if it fails
   * @param listener gets the events of the new store
   * @return the new store, open
   * @throws StartException if the store cannot be converted; the old one stays in use
   * @throws IOException if the switch fails; the next start completes or undoes it
   */
  MvccEngine run(DataDirectory directory, MvccEngine old, EngineListener listener, PinRegistry pins)
      throws IOException {
    EngineGenerations generations = directory.engines();
    Path oldFiles = generations.live();
    Path newFiles = null;
    MvccEngine converted = null;
    Content content;
    try {
      try (old) {
        ConversionCapacity capacity = capacity(directory);
        begin("reading the old store");
        content = read(old);
        capacity.admit(content.bytes, content.records);
        begin("copying %d keys".formatted(old.state().keyCount()));
        newFiles = generations.prepareNext();
        copy(old, newFiles, content.bytes, capacity);
      }
      begin("verifying the new store");
      converted = open(newFiles, listener, pins, content.bytes);
      String hash = read(converted).hash;
      if (!hash.equals(content.hash)) {
        throw new IOException(
            "the new store has the hash %s instead of %s".formatted(hash, content.hash));
      }
    } catch (IOException | RuntimeException e) {
      close(converted);
      if (newFiles != null) {
        generations.remove(newFiles);
      }
      throw refusal(e);
    }
    try {
      directory.switchEngine(target);
      generations.remove(oldFiles);
    } catch (IOException | RuntimeException e) {
      close(converted);
      throw e;
    }
    LOG.info(
        "converted the store from {} to {} in {} ms; both have the hash {}",
        from,
        to(),
        TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganNs),
        content.hash);
    return converted;
  }

  private ConversionCapacity capacity(DataDirectory directory) throws IOException {
    Path files = directory.engines().live();
    return new ConversionCapacity(
        target.provider(),
        host.resources().heapBytes(),
        () -> host.hooks().disk(DiskSpace.Disk.of(files)),
        directory.engines().liveBytes());
  }

  private Content read(MvccEngine engine) throws IOException {
    String reading = step;
    try (Snapshot snapshot = engine.snapshot()) {
      TransferWriter stream = new TransferWriter(snapshot, CHUNK_BYTES);
      long bytes = 0;
      for (byte[] chunk = stream.nextChunk(); chunk != null; chunk = stream.nextChunk()) {
        bytes += chunk.length;
        advance(reading + ", " + (bytes >> 20) + " MiB so far");
      }
      return new Content(HexFormat.of().formatHex(stream.contentDigest()), stream.records(), bytes);
    }
  }

  private void copy(MvccEngine old, Path files, long totalBytes, ConversionCapacity capacity)
      throws IOException {
    String copying = step;
    AtomicReference<@Nullable EngineException> failure = new AtomicReference<>();
    try (MvccEngine loading = open(files, failure::set, new PinRegistry(), totalBytes);
        TransferReader loader = TransferReader.into(loading);
        Snapshot snapshot = old.snapshot()) {
      TransferWriter stream = TransferWriter.ofFile(snapshot, CHUNK_BYTES);
      long bytes = 0;
      for (byte[] chunk = stream.nextChunk(); chunk != null; chunk = stream.nextChunk()) {
        loader.accept(chunk);
        bytes += chunk.length;
        double share = Math.min(1, (double) bytes / totalBytes);
        capacity.check(loading, share, false);
        advance(copying + ", " + (int) (100 * share) + " %");
      }
      long appliedIndex = loader.finish().appliedIndex();
      Check.that(loading.sync() == appliedIndex, "a converted store is not durable (R24)");
      capacity.check(loading, 1, true);
    }
    EngineException failed = failure.get();
    if (failed != null) {
      throw failed;
    }
  }

  private MvccEngine open(Path files, EngineListener listener, PinRegistry pins, long storeBytes) {
    return target.open(
        EngineConfig.of(files, listener, pins, storeBytes, host.resources().heapBytes()));
  }

  private void begin(String next) {
    progressLines.reset();
    report(next);
  }

  private void advance(String reached) throws IOException {
    if (host.closing().getAsBoolean()) {
      throw new IOException("the member was closed");
    }
    report(reached);
  }

  private void report(String reached) {
    step = reached;
    if (progressLines.tryAcquire(System.nanoTime())) {
      LOG.info("{}", progress());
    }
  }

  private static void close(@Nullable MvccEngine engine) {
    if (engine != null) {
      new CloseSequence().then("closing the converted store", engine::close);
    }
  }

  private StartException refusal(Exception cause) {
    boolean explained = cause instanceof IOException || cause instanceof EngineException;
    return new StartException(
        ("storage-engine: cannot convert the store from %s to %s: %s. The store is unchanged;"
                + " with storage-engine %s the member serves it as before")
            .formatted(from, to(), explained ? cause.getMessage() : cause, from),
        cause);
  }

  private String to() {
    return target.provider().name();
  }
}
