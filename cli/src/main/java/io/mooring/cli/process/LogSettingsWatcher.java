package io.mooring.cli.process;

import io.mooring.api.util.Threads;
import io.mooring.config.ConfigException;
import io.mooring.config.NodeConfig.Logs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reloads {@code log-level} from the configuration file at run time, so that an operator can
 * investigate a problem without a restart, which could make the problem disappear. Other settings
 * in the file take effect at the next startup. A dedicated thread polls the file every few seconds.
 */
public final class LogSettingsWatcher {

  private static final Logger LOG = LoggerFactory.getLogger(LogSettingsWatcher.class);
  private static final long INTERVAL_SECONDS = 5;

  private final Path file;
  private final Supplier<Logs> settings;
  private final Consumer<Logs> onChange;
  private Logs current;
  private @Nullable FileTime lastModified;

  /**
   * Creates a watcher, which is idle until {@link #start} or {@link #check} is called.
   *
   * @param current the settings currently in effect
   * @param settings rereads all settings; throws {@link ConfigException} if one is invalid
   * @param onChange applies new settings
   */
  public LogSettingsWatcher(
      Path file, Logs current, Supplier<Logs> settings, Consumer<Logs> onChange) {
    this.file = file;
    this.current = current;
    this.settings = settings;
    this.onChange = onChange;
    this.lastModified = readModifiedTime();
  }

  /** Starts polling the file until the process exits. */
  public void start() {
    var _ =
        Executors.newSingleThreadScheduledExecutor(task -> Threads.daemon("log-settings", task))
            .scheduleWithFixedDelay(
                this::check, INTERVAL_SECONDS, INTERVAL_SECONDS, TimeUnit.SECONDS);
  }

  /** Checks the file once for changes. */
  void check() {
    FileTime modifiedTime = readModifiedTime();
    if (modifiedTime == null || modifiedTime.equals(lastModified)) {
      return;
    }
    lastModified = modifiedTime;
    try {
      String level = settings.get().level();
      if (!level.equals(current.level())) {
        current = current.withLevel(level);
        onChange.accept(current);
        LOG.warn("{} changed: log-level is now {}", file, level);
      }
    } catch (ConfigException e) {
      LOG.warn("ignoring the change to {} because the file is invalid: {}", file, e.getMessage());
    }
  }

  /**
   * Returns the modification time, or null if the file is missing, for example while an editor
   * replaces it.
   */
  private @Nullable FileTime readModifiedTime() {
    try {
      return Files.getLastModifiedTime(file);
    } catch (IOException e) {
      return null;
    }
  }
}
