package io.mooring.backup;

import io.mooring.machine.View;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Computes the CRC-32C of all buckets in an {@link EtcdDatabase}, in slices. Like etcd, it omits
 * the entries that may differ between members with the same state.
 */
final class DatabaseHash implements EtcdDatabase.Sink, AutoCloseable {

  private static final String META = "meta";
  private static final Set<String> IGNORED = Set.of("consistent_index", "term");

  private final PinnedHistory pinned;
  private final EntryCrc crc;
  private final DatabaseListing listing;
  private boolean inMeta;

  /**
   * Prepares a hash.
   *
   * @param pinned closed together with this object
   * @param clusterVersion such as {@code 3.7.0}
   */
  DatabaseHash(PinnedHistory pinned, String clusterVersion, int memoryBytes, Path directory) {
    this.pinned = pinned;
    this.crc = new EntryCrc(memoryBytes, directory);
    View view = pinned.view();
    long compacted = view.compactRevision();
    HistoryScan history = new HistoryScan(pinned);
    List<BooleanSupplier> versions = new ArrayList<>();
    if (compacted > 0) {
      versions.add(history.compactedVersions(crc::collect)::next);
      versions.add(() -> {
        crc.appendCollected();
        return true;
      });
    }
    versions.add(history.new ChangeScan(compacted, view.revision(), crc::appendChange)::next);
    this.listing =
        new DatabaseListing(view, new SmallBuckets(view, clusterVersion), this, versions);
  }

  /** Reads one slice. Returns the hash after the last slice, and null until then. */
  @Nullable Integer next() {
    return listing.next() ? crc.value() : null;
  }

  @Override
  public void beginBucket(byte[] name) {
    inMeta = new String(name, StandardCharsets.UTF_8).equals(META);
    crc.append(ByteBuffer.wrap(name));
  }

  @Override
  public void addEntry(ByteBuffer key, ByteBuffer value) {
    if (!inMeta || !IGNORED.contains(StandardCharsets.UTF_8.decode(key.duplicate()).toString())) {
      crc.append(key);
      crc.append(value);
    }
  }

  @Override
  public void close() {
    crc.close();
    pinned.close();
  }
}
