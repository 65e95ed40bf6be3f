package io.mooring.backup;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Computes the CRC-32C of all buckets of an {@link EtcdDatabase}, in slices. As in etcd, it leaves
 * out the entries that may differ between members with the same state.
 */
final class DatabaseHash implements EtcdDatabase.Sink {

  private static final String META = "meta";
  private static final Set<String> IGNORED = Set.of("consistent_index", "term");

  private final EtcdDatabase database;
  private final CRC32C crc = new CRC32C();
  private EtcdDatabase.@Nullable Listing listing;
  private boolean inMeta;

  DatabaseHash(EtcdDatabase database) {
    this.database = database;
  }

  /** Reads a slice. Returns the hash after the last one, and null before. */
  @Nullable Integer next() {
    EtcdDatabase.Listing current = listing;
    if (current == null) {
      if (database.prepare()) {
        listing = database.list(this);
      }
      return null;
    }
    return current.next() ? (Integer) (int) crc.getValue() : null;
  }

  @Override
  public void bucket(byte[] name) {
    inMeta = new String(name, StandardCharsets.UTF_8).equals(META);
    crc.update(name);
  }

  @Override
  public void entry(ByteBuffer key, ByteBuffer value) {
    if (!inMeta || !IGNORED.contains(StandardCharsets.UTF_8.decode(key.duplicate()).toString())) {
      crc.update(key);
      crc.update(value);
    }
  }
}
