package io.mooring.catalogue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.base.FileReplacer;
import io.vertx.core.json.JsonObject;
import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Persists the last hour of a {@link DepartureLog} across a clean shutdown, because at the next
 * startup there may be no other member to copy it from. Departures are only diagnostics, so a
 * failure is logged and never prevents a startup or shutdown. All methods block.
 *
 * <p>The file is gzip-compressed text, which gives it a checksum. The first line names the format,
 * and each subsequent line is a departure encoded by {@link DepartureCodec}, newest first.
 */
public final class DepartureFile {

  private static final Logger LOG = LoggerFactory.getLogger(DepartureFile.class);

  private static final String HEADER = "mooring departures, format 1";

  private final Path file;
  private final FileReplacer replacer;

  public DepartureFile(Path file, FileReplacer replacer) {
    this.file = file;
    this.replacer = replacer;
  }

  /** Adds the saved departures to a log that no other thread is writing yet. */
  public void readInto(DepartureLog log) {
    try {
      try (InputStream compressed = Files.newInputStream(file);
          InputStream text = new GZIPInputStream(compressed)) {
        text.transferTo(OutputStream.nullOutputStream()); // verifies the checksum
      }
      try (InputStream compressed = Files.newInputStream(file);
          BufferedReader text =
              new BufferedReader(new InputStreamReader(new GZIPInputStream(compressed), UTF_8))) {
        if (!HEADER.equals(text.readLine())) {
          throw new IOException("unknown format");
        }
        // Decode lazily, because the heap may be smaller than it was when the file was written.
        log.addAll(text.lines().map(JsonObject::new).map(DepartureCodec::decode).iterator());
      }
    } catch (NoSuchFileException e) {
      LOG.debug("no departures were saved");
    } catch (IOException | RuntimeException e) {
      String cause = e instanceof IOException ? e.toString() : "it is corrupt";
      LOG.warn("cannot read the recent departures from {}: {}", file, cause);
    }
  }

  /**
   * Replaces the file's content, or deletes the file if there is nothing to save.
   *
   * @param revision the store's revision. Later departures were copied from other members, and are
   *     omitted because a forced new cluster may reuse their revisions
   */
  public void write(DepartureLog log, long revision) {
    List<Change> departures = log.upTo(revision).stream().filter(log::isRecent).toList();
    try {
      if (departures.isEmpty()) {
        Files.deleteIfExists(file);
      } else {
        replacer.replace(file, encode(departures));
      }
    } catch (IOException e) {
      LOG.warn("cannot save the recent departures to {}: {}", file, e.toString());
    }
  }

  private static byte[] encode(List<Change> departures) throws IOException {
    ByteArrayOutputStream compressed = new ByteArrayOutputStream();
    try (Writer lines = new OutputStreamWriter(new GZIPOutputStream(compressed), UTF_8)) {
      lines.write(HEADER + "\n");
      for (Change departure : departures) {
        lines.write(DepartureCodec.encode(departure).encode() + "\n");
      }
    }
    return compressed.toByteArray();
  }
}
