package io.mooring.bench.load;

import io.mooring.api.mvccpb.KeyValue;
import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collection;
import java.util.Iterator;
import java.util.Locale;

/**
 * The keys and values of a backup. A put writes the value that its key has there, so every reply
 * can be compared with the backup.
 *
 * <p>The keys get a prefix, which keeps their order. Without it a member would take the records of
 * a registry for its own and act on them, and the keys of a running server could be overwritten.
 */
public final class BackupData implements Dataset {

  /** Sorts after the numbered keys that some operations put, so that no range includes those. */
  private static final String PREFIX = KeySpace.PREFIX + "b/";

  private static final byte[] PREFIX_BYTES = PREFIX.getBytes(StandardCharsets.US_ASCII);

  /** Without the prefix. One more than there are values: the last is the end of their range. */
  private final byte[][] keys;

  private final byte[][] values;
  private final long totalBytes;
  private final int largestBytes;

  /**
   * Takes the entries of a backup.
   *
   * @param entries at least one, in the order of their keys. They are removed, so that the heap
   *     need not hold them twice
   */
  public BackupData(Collection<KeyValue> entries) {
    int count = entries.size();
    keys = new byte[count + 1][];
    values = new byte[count][];
    long total = 0;
    int largest = 0;
    Iterator<KeyValue> rest = entries.iterator();
    for (int i = 0; i < count; i++) {
      KeyValue entry = rest.next();
      keys[i] = entry.getKey().toByteArray();
      values[i] = entry.getValue().toByteArray();
      rest.remove();
      total += keys[i].length + values[i].length;
      largest = Math.max(largest, keys[i].length + values[i].length);
    }
    keys[count] = Arrays.copyOf(keys[count - 1], keys[count - 1].length + 1);
    totalBytes = total;
    largestBytes = PREFIX_BYTES.length + largest;
  }

  @Override
  public int count() {
    return values.length;
  }

  @Override
  public long totalBytes() {
    return totalBytes;
  }

  @Override
  public int largestBytes() {
    return largestBytes;
  }

  @Override
  public String describe() {
    return String.format(
        Locale.ROOT,
        "%,d keys of a backup, each with %,d bytes of key and value on average",
        count(),
        totalBytes / count());
  }

  /** Further lines come from a server's log, which may quote keys and values in any encoding. */
  @Override
  public String conceal(String message) {
    String first = message.lines().findFirst().orElse("");
    int key = first.indexOf(PREFIX);
    return key < 0 && first.length() == message.length()
        ? message
        : first.substring(0, key < 0 ? first.length() : key) + " [may quote the backup: left out]";
  }

  @Override
  public int keyBytes(int index) {
    return PREFIX_BYTES.length + keys[index].length;
  }

  @Override
  public void writeKey(ByteBuf out, int index) {
    out.writeBytes(PREFIX_BYTES).writeBytes(keys[index]);
  }

  @Override
  public int valueBytes(int index) {
    return values[index].length;
  }

  @Override
  public void writeValue(ByteBuf out, int index, long random) {
    out.writeBytes(values[index]);
  }

  @Override
  public boolean isRight(
      int index, byte[] reply, int keyAt, int keyBytes, int valueAt, int valueBytes) {
    if (index >= count() || keyBytes != keyBytes(index)) {
      return false;
    }
    byte[] key = keys[index];
    byte[] value = values[index];
    return Arrays.equals(reply, keyAt + PREFIX_BYTES.length, keyAt + keyBytes, key, 0, key.length)
        && Arrays.equals(reply, valueAt, valueAt + valueBytes, value, 0, value.length);
  }
}
