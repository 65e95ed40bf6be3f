package io.mooring.backup.bolt;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Map;

/** Makes databases for tests. */
public final class BoltFiles {

  private BoltFiles() {}

  /** Returns the file of a database. Names and keys must be sorted. */
  public static byte[] of(Map<String, Map<byte[], byte[]>> content) {
    BoltSizer sizer = new BoltSizer();
    content.forEach((name, entries) -> {
      sizer.beginBucket(name.length());
      entries.forEach((key, value) -> sizer.addEntry(key.length, value.length));
    });
    ByteArrayOutputStream file = new ByteArrayOutputStream();
    BoltWriter writer =
        new BoltWriter(
            sizer.finish(),
            pages -> {
              byte[] copy = new byte[pages.remaining()];
              pages.get(copy);
              file.writeBytes(copy);
            });
    content.forEach((name, entries) -> {
      writer.beginBucket(name.getBytes(StandardCharsets.UTF_8));
      entries.forEach(
          (key, value) -> writer.addEntry(ByteBuffer.wrap(key), ByteBuffer.wrap(value)));
    });
    writer.finish();
    return file.toByteArray();
  }
}
