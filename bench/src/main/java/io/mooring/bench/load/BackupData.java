package io.mooring.bench.load;

import static java.nio.channels.FileChannel.MapMode.READ_ONLY;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import com.google.protobuf.ByteString;
import io.mooring.api.mvccpb.KeyValue;
import io.mooring.bench.support.Text;
import io.netty.buffer.ByteBuf;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.LongStream;

/**
 * A data set read from a backup. Each put rewrites the key's value from the backup, so every
 * response can be verified against it.
 *
 * <p>All keys get a prefix, which preserves their order. Without it, a member would act on a
 * registry's records as if they were its own, and an external server's keys could be overwritten.
 *
 * <p>The data is kept in a memory-mapped temporary file, so it needs only 16 bytes of heap per key.
 */
public final class BackupData implements Dataset {

  /**
   * This prefix sorts after the numbered keys that some operations put, so range reads of the
   * backup's keys never include those keys.
   */
  private static final String PREFIX = KeySpace.PREFIX + "b/";

  /**
   * Distance between the starts of the mappings. They overlap, so a key or value is read from the
   * mapping in which it starts.
   */
  private static final int MAPPING_STRIDE_BYTES = 1 << 30;

  /** Supplies entries in key order. */
  @FunctionalInterface
  public interface Source {
    void forEach(Consumer<KeyValue> each) throws IOException;
  }

  private final List<ByteBuffer> mappings = new ArrayList<>();

  /**
   * The file offset of each key and value, followed by the end of the file. An extra final key
   * serves as the range end for all keys.
   */
  private final long[] offsets;

  private long fileBytes;
  private long totalBytes;
  private int largestBytes;

  /**
   * Copies the entries of a backup to a temporary file in {@code directory}.
   *
   * @throws UncheckedIOException if the copy cannot be written
   */
  public BackupData(Source entries, Path directory) throws IOException {
    Path path = Files.createTempFile(directory, "mooring-bench", ".keys");
    LongStream.Builder endOffsets = LongStream.builder().add(0);
    try (FileChannel file = FileChannel.open(path, READ, WRITE, DELETE_ON_CLOSE)) {
      OutputStream out = new BufferedOutputStream(Channels.newOutputStream(file));
      ByteString prefix = ByteString.copyFromUtf8(PREFIX);
      entries.forEach(entry -> {
        endOffsets
            .add(append(prefix.concat(entry.getKey()), out))
            .add(append(entry.getValue(), out));
        int bytes = entry.getKey().size() + entry.getValue().size();
        totalBytes += bytes;
        largestBytes = Math.max(largestBytes, prefix.size() + bytes);
      });
      endOffsets.add(append(ByteString.copyFromUtf8(PREFIX.replaceFirst("/$", "0")), out));
      out.flush();
      for (long at = 0; at < fileBytes; at += MAPPING_STRIDE_BYTES) {
        mappings.add(file.map(READ_ONLY, at, Math.min(Integer.MAX_VALUE, fileBytes - at)));
      }
    }
    offsets = endOffsets.build().toArray();
  }

  private long append(ByteString bytes, OutputStream out) {
    try {
      bytes.writeTo(out);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    fileBytes += bytes.size();
    return fileBytes;
  }

  private ByteBuffer key(int index) {
    return slice(offsets[2 * index], offsets[2 * index + 1]);
  }

  private ByteBuffer value(int index) {
    return slice(offsets[2 * index + 1], offsets[2 * index + 2]);
  }

  private ByteBuffer slice(long from, long to) {
    ByteBuffer mapping = mappings.get((int) (from / MAPPING_STRIDE_BYTES));
    return mapping.slice((int) (from % MAPPING_STRIDE_BYTES), (int) (to - from));
  }

  @Override
  public int count() {
    return offsets.length / 2 - 1;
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
    return Text.format(
        "%,d keys from a backup, averaging %,d bytes of key and value",
        count(), totalBytes / count());
  }

  /**
   * Cuts the message at the first key or line break. Later lines come from a server log, which may
   * quote keys and values in any encoding.
   */
  @Override
  public String redact(String message) {
    String first = message.lines().findFirst().orElse("");
    int key = first.indexOf(PREFIX);
    return key < 0 && first.length() == message.length()
        ? message
        : first.substring(0, key < 0 ? first.length() : key)
            + " [rest omitted: may contain data from the backup]";
  }

  @Override
  public int keyBytes(int index) {
    return key(index).remaining();
  }

  @Override
  public void writeKey(ByteBuf out, int index) {
    out.writeBytes(key(index));
  }

  @Override
  public int valueBytes(int index) {
    return value(index).remaining();
  }

  @Override
  public void writeValue(ByteBuf out, int index, long random) {
    out.writeBytes(value(index));
  }

  @Override
  public boolean isCorrect(
      int index, byte[] reply, int keyAt, int keyBytes, int valueAt, int valueBytes) {
    return index < count()
        && key(index).equals(ByteBuffer.wrap(reply, keyAt, keyBytes))
        && value(index).equals(ByteBuffer.wrap(reply, valueAt, valueBytes));
  }
}
