package io.mooring.backup;

import io.mooring.backup.bolt.BoltException;
import io.mooring.backup.bolt.BoltReader;
import java.nio.ByteBuffer;

/**
 * A key in etcd's {@code key} bucket:
 *
 * <pre>
 *   | main revision 8 | '_' | sub revision 8 |        a put
 *   | main revision 8 | '_' | sub revision 8 | 't' |  a delete
 * </pre>
 */
record StoredRevision(long main, int sub, boolean tombstone) {

  private static final int BYTES = 2 * Long.BYTES + 1;

  /** Decodes the revision of a change. */
  static StoredRevision of(ByteBuffer key) throws BoltException {
    return of("key", key, 1);
  }

  /** Decodes a compact revision. It may be 0, which compacts nothing. */
  static long ofCompaction(ByteBuffer value) throws BoltException {
    return of("meta", value, 0).main;
  }

  private static StoredRevision of(String bucket, ByteBuffer key, long lowest)
      throws BoltException {
    int length = key.remaining();
    int from = key.position();
    boolean tombstone = length == BYTES + 1 && key.get(from + BYTES) == 't';
    if ((length != BYTES && !tombstone) || key.get(from + Long.BYTES) != '_') {
      throw BoltReader.corrupt("invalid revision key of " + length + " bytes in bucket " + bucket);
    }
    long main = key.getLong(from);
    long sub = key.getLong(from + Long.BYTES + 1);
    if (main < lowest || sub < 0 || sub > Integer.MAX_VALUE) {
      throw BoltReader.corrupt("revision " + main + "." + sub + " in bucket " + bucket);
    }
    return new StoredRevision(main, (int) sub, tombstone);
  }

  @Override
  public String toString() {
    return main + "." + sub;
  }
}
