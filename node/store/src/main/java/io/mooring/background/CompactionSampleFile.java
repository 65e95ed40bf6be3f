package io.mooring.background;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.mooring.api.error.EtcdError;
import io.mooring.base.FileReplacer;
import io.mooring.eventloop.Loop;
import io.mooring.read.ReaderPool;
import io.vertx.core.Future;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Persists the samples of {@link AutoCompaction} across restarts. Without them, a member that
 * restarts more often than its retention period would never compact.
 *
 * <p>The first line of the file is the sampling interval in nanoseconds. It is followed by one
 * revision per line, oldest first. There are no timestamps: only the member's uptime counts, so a
 * clock jump cannot shorten the history. A lost or corrupt file only delays the next compaction.
 */
public final class CompactionSampleFile {

  private static final Logger LOG = LoggerFactory.getLogger(CompactionSampleFile.class);

  private final Path file;
  private final FileReplacer replacer;
  private final ReaderPool threads;
  private final List<Long> numbersAtStart;

  // Confined to the event loop of AutoCompaction.
  private Future<?> lastSave = Future.succeededFuture();

  /**
   * Reads the file if it exists. Blocks.
   *
   * @param threads the pool on which the file is written
   */
  public CompactionSampleFile(Path file, FileReplacer replacer, ReaderPool threads) {
    this.file = file;
    this.replacer = replacer;
    this.threads = threads;
    this.numbersAtStart = read(file);
  }

  private static List<Long> read(Path file) {
    try {
      return Files.readAllLines(file, US_ASCII).stream().map(Long::valueOf).toList();
    } catch (NoSuchFileException firstStart) {
      return List.of();
    } catch (IOException | NumberFormatException e) {
      LOG.warn("ignoring {}, which delays the next automatic compaction: {}", file, e.toString());
      return List.of();
    }
  }

  /**
   * Returns the revisions that the previous run saved, or an empty list if it used a different
   * sampling interval.
   */
  List<Long> restoredRevisions(long intervalNs) {
    boolean usable = !numbersAtStart.isEmpty() && numbersAtStart.get(0) == intervalNs;
    return usable ? numbersAtStart.subList(1, numbersAtStart.size()) : List.of();
  }

  /** Replaces the file once any earlier save has finished. The returned future never fails. */
  Future<?> save(Loop loop, long intervalNs, Collection<Long> revisions) {
    StringBuilder text = new StringBuilder().append(intervalNs).append('\n');
    revisions.forEach(revision -> text.append(revision).append('\n'));
    byte[] content = text.toString().getBytes(US_ASCII);
    lastSave =
        lastSave
            .compose(
                done -> threads.submit(loop, () -> write(content), EtcdError.TOO_MANY_REQUESTS))
            .onFailure(cause ->
                LOG.debug("failed to save {}; will retry with the next sample", file, cause))
            .otherwiseEmpty();
    return lastSave;
  }

  private boolean write(byte[] content) {
    try {
      replacer.replace(file, content);
      return true;
    } catch (IOException e) {
      LOG.debug("failed to save {}; will retry with the next sample", file, e);
      return false;
    }
  }
}
