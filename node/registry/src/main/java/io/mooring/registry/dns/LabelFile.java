package io.mooring.registry.dns;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.mooring.api.util.Threads;
import io.mooring.base.FileReplacer;
import io.mooring.base.StartupException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the label claims in memory and persists them to a file, one per line. Used by a single
 * thread. A background thread, which exists only while there is work, rewrites the file shortly
 * after a change.
 */
public final class LabelFile implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(LabelFile.class);

  private static final Pattern LINE =
      Pattern.compile(
          "(\\S+) (\\p{XDigit}{8}(?:-\\p{XDigit}{4}){4}\\p{XDigit}{8}) (firm|provisional)");

  /** Changes within this interval are saved in one write. */
  private static final long SAVE_DELAY_MS = 100;

  private static final long RETRY_MS = 10_000;
  private static final long IDLE_SECONDS = 10;
  private static final long CLOSE_TIMEOUT_SECONDS = 5;

  /** A service's claim on a label; see {@link LabelOwners}. */
  record Claim(UUID owner, boolean firm) {}

  private final Map<String, Claim> claims = new ConcurrentHashMap<>();
  private final AtomicBoolean unsaved = new AtomicBoolean();
  private final Path file;
  private final FileReplacer replacer;
  private final ScheduledThreadPoolExecutor executor;

  /**
   * Loads the claims from the file, if it exists. Blocks.
   *
   * @throws StartupException if the file cannot be read
   */
  public LabelFile(Path file, FileReplacer replacer, String threadName) {
    this.file = file;
    this.replacer = replacer;
    read();
    this.executor =
        new ScheduledThreadPoolExecutor(
            1, task -> Threads.daemon(threadName, task), new ThreadPoolExecutor.DiscardPolicy());
    executor.setKeepAliveTime(IDLE_SECONDS, TimeUnit.SECONDS);
    executor.allowCoreThreadTimeOut(true);
    executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
  }

  private void read() {
    List<String> lines;
    try {
      lines = Files.readAllLines(file, ISO_8859_1);
    } catch (NoSuchFileException firstStart) {
      return;
    } catch (IOException e) {
      throw new StartupException("listen-dns: cannot read " + file + ": " + e);
    }
    for (String line : lines) {
      Matcher parts = LINE.matcher(line);
      if (parts.matches()) {
        boolean firm = parts.group(3).equals("firm");
        claims.put(parts.group(1), new Claim(UUID.fromString(parts.group(2)), firm));
      }
    }
    if (claims.size() < lines.size()) {
      LOG.warn("{} is corrupt: released {} DNS labels", file, lines.size() - claims.size());
    }
  }

  @Nullable Claim get(String label) {
    return claims.get(label);
  }

  List<UUID> owners() {
    return claims.values().stream().map(Claim::owner).toList();
  }

  void put(String label, Claim claim) {
    claims.put(label, claim);
    saveAfter(SAVE_DELAY_MS);
  }

  void removeAllOf(Set<UUID> owners) {
    claims.values().removeIf(claim -> owners.contains(claim.owner()));
    saveAfter(SAVE_DELAY_MS);
  }

  private void saveAfter(long delayMs) {
    if (unsaved.compareAndSet(false, true)) {
      var _ = executor.schedule(this::save, delayMs, TimeUnit.MILLISECONDS);
    }
  }

  private void save() {
    if (!unsaved.getAndSet(false)) {
      return;
    }
    StringBuilder text = new StringBuilder();
    claims.forEach((label, claim) ->
        text.append(label + " " + claim.owner() + (claim.firm() ? " firm\n" : " provisional\n")));
    try {
      replacer.replace(file, text.toString().getBytes(ISO_8859_1));
    } catch (IOException e) {
      LOG.warn("cannot save the DNS label owners to {}: {}", file, e.toString());
      saveAfter(RETRY_MS);
    }
  }

  /** Saves any pending changes. Blocks. */
  @Override
  public void close() {
    executor.shutdown();
    try {
      if (executor.awaitTermination(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
        save();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
