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
 * Takes up a changed {@code log-level} of the configuration file while the member runs, so that an
 * operator can look at a fault without a restart, which would end it. Other settings of the file
 * wait for the next start. One thread looks at the file every few seconds.
 */
public final class LogSettingsWatcher {

  private static final Logger LOG = LoggerFactory.getLogger(LogSettingsWatcher.class);
  private static final long INTERVAL_SECONDS = 5;

  private final Path file;
  private final Supplier<Logs> settings;
  private final Consumer<Logs> change;
  private Logs current;
  private @Nullable FileTime seen;

  /**
   * Prepares a watcher, which does nothing before {@link #start} or {@link #check}.
   *
   * @param current the settings in force
   * @param settings reads all settings again; throws {@link ConfigException} if one is wrong
   * @param change puts new settings in force
   */
  public LogSettingsWatcher(
      Path file, Logs current, Supplier<Logs> settings, Consumer<Logs> change) {
    this.file = file;
    this.current = current;
    this.settings = settings;
    this.change = change;
    this.seen = modified();
  }

  /** Looks at the file until the process ends. */
  public void start() {
    var unused =
        Executors.newSingleThreadScheduledExecutor(task -> Threads.daemon("log-settings", task))
            .scheduleWithFixedDelay(
                this::check, INTERVAL_SECONDS, INTERVAL_SECONDS, TimeUnit.SECONDS);
  }

  /** Looks at the file once. */
  void check() {
    FileTime now = modified();
    if (now == null || now.equals(seen)) {
      return;
    }
    seen = now;
    try {
      String level = settings.get().level();
      if (!level.equals(current.level())) {
        current = current.withLevel(level);
        change.accept(current);
        LOG.warn("{} changed: log-level is now {}", file, level);
      }
    } catch (ConfigException e) {
      LOG.warn("ignoring the change to {} because the file is invalid: {}", file, e.getMessage());
    }
  }

  /** Returns null while the file is absent, for example because an editor is replacing it. */
  private @Nullable FileTime modified() {
    try {
      return Files.getLastModifiedTime(file);
    } catch (IOException e) {
      return null;
    }
  }
}
