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
 * Persists a {@link DepartureLog} across a clean shutdown, so that the next startup copies only the
 * departures that the member missed. Departures are only diagnostics, so a failure is logged and
 * never prevents a startup or shutdown. All methods block.
 *
 * <p>The file is gzip-compressed text, which gives it a checksum. The first line names the format,
 * and each subsequent line is a departure encoded by {@link DepartureCodec}, newest first. The
 * first departure also states the revision up to which the file is complete. Files from version
 * 0.2.0 do not have that field.
 */
public final class DepartureFile {

  private static final Logger LOG = LoggerFactory.getLogger(DepartureFile.class);

  private static final String HEADER = "mooring departures, format 1";
  private static final String COMPLETE_REVISION = "completeRevision";

  private final Path file;
  private final FileReplacer replacer;

  public DepartureFile(Path file, FileReplacer replacer) {
    this.file = file;
    this.replacer = replacer;
  }

  /** Adds the saved departures to a log that no other thread uses. */
  void readInto(DepartureLog log) {
    try {
      try (InputStream compressed = Files.newInputStream(file);
          InputStream text = new GZIPInputStream(compressed)) {
        text.transferTo(OutputStream.nullOutputStream()); // verifies the checksum
      }
      boolean isCurrent;
      try (InputStream compressed = Files.newInputStream(file);
          BufferedReader text =
              new BufferedReader(new InputStreamReader(new GZIPInputStream(compressed), UTF_8))) {
        if (!HEADER.equals(text.readLine())) {
          throw new IOException("unknown format");
        }
        isCurrent = readDepartures(text, log);
      }
      if (!isCurrent) {
        // Version 0.2.0 saved the headers of health checks, which must not stay on disk.
        write(log, Long.MAX_VALUE - 1);
      }
    } catch (NoSuchFileException e) {
      LOG.debug("no departures were saved");
    } catch (IOException | RuntimeException e) {
      String cause = e instanceof IOException ? e.toString() : "it is corrupt";
      LOG.warn("cannot read the recent departures from {}: {}", file, cause);
    }
  }

  /** Returns whether the file states how complete it is. */
  private static boolean readDepartures(BufferedReader text, DepartureLog log) throws IOException {
    long completeRevision = -1;
    for (String line; (line = text.readLine()) != null; ) {
      JsonObject json = new JsonObject(line);
      completeRevision = json.getLong(COMPLETE_REVISION, completeRevision);
      // Add each one immediately, because the heap may be smaller than when the file was written.
      log.addAll(List.of(DepartureCodec.decode(json)).iterator());
    }
    log.markRestoredUpTo(Math.max(0, completeRevision));
    return completeRevision >= 0;
  }

  /**
   * Replaces the file's content, or deletes the file if there is nothing to save.
   *
   * @param revision the last revision that the catalog has processed. Later departures were copied
   *     from other members, and are omitted because a forced new cluster may reuse their revisions
   */
  void write(DepartureLog log, long revision) {
    List<Change> departures = log.upTo(revision);
    try {
      if (departures.isEmpty()) {
        Files.deleteIfExists(file);
      } else {
        replacer.replace(file, encode(departures, log.completeUpTo(revision)));
      }
    } catch (IOException e) {
      LOG.warn("cannot save the recent departures to {}: {}", file, e.toString());
    }
  }

  private static byte[] encode(List<Change> departures, long completeRevision) throws IOException {
    ByteArrayOutputStream compressed = new ByteArrayOutputStream();
    try (Writer lines = new OutputStreamWriter(new GZIPOutputStream(compressed), UTF_8)) {
      lines.write(HEADER + "\n");
      JsonObject first = DepartureCodec.encode(departures.get(0));
      lines.write(first.put(COMPLETE_REVISION, completeRevision).encode() + "\n");
      for (Change departure : departures.subList(1, departures.size())) {
        lines.write(DepartureCodec.encode(departure).encode() + "\n");
      }
    }
    return compressed.toByteArray();
  }
}
