package io.mooring.catalogue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.base.FileReplacer;
import io.vertx.core.json.JsonObject;
import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the last hour of a {@link DepartureLog} from a clean shutdown until the next startup, when
 * there may be no other member to copy it from. Departures are only diagnostics, so a failure is
 * logged and never prevents a startup or shutdown. All methods block.
 *
 * <p>The file is gzip-compressed text, which gives it a checksum. The first line names the format,
 * and each further line is a departure as {@link DepartureCodec} encodes it, newest first.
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

  /**
   * Returns the newest saved departures that fit in a log.
   *
   * @param revision the store's revision. Later departures were copied from other members, and are
   *     omitted because a forced new cluster may reuse their revisions
   */
  public List<Change> read(DepartureLog log, long revision) {
    try (InputStream compressed = Files.newInputStream(file);
        BufferedReader lines =
            new BufferedReader(new InputStreamReader(new GZIPInputStream(compressed), UTF_8))) {
      if (!HEADER.equals(lines.readLine())) {
        throw new IOException("unknown format");
      }
      List<Change> departures = new ArrayList<>();
      long bytes = 0;
      for (String line; (line = lines.readLine()) != null; ) { // the checksum is at the end
        if (bytes < log.maxBytes()) {
          Change departure = DepartureCodec.decode(new JsonObject(line));
          if (departure.revision() <= revision) {
            departures.add(departure);
            bytes += DepartureLog.sizeBytes(departure);
          }
        }
      }
      return departures;
    } catch (NoSuchFileException nothingSaved) {
      return List.of();
    } catch (IOException | RuntimeException e) {
      String cause = e instanceof IOException ? e.toString() : "it is corrupt";
      LOG.warn("cannot read the recent departures from {}: {}", file, cause);
      return List.of();
    }
  }

  /** Replaces the file's content, or deletes the file if there is nothing to save. */
  public void write(DepartureLog log) {
    List<Change> departures = log.lastHour();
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
