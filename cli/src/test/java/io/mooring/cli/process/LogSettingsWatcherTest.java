package io.mooring.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.config.NodeConfig;
import io.mooring.config.NodeConfig.Logs;
import io.mooring.config.Settings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogSettingsWatcherTest {

  @TempDir private Path directory;
  private long changes;

  private void write(Path file, String text) throws IOException {
    Files.writeString(file, text);
    Files.setLastModifiedTime(file, FileTime.fromMillis(++changes * 1_000));
  }

  private static Logs read(Path file) {
    Settings settings = Settings.resolve(Map.of("config-file", file.toString()), Map.of());
    return NodeConfig.read(settings, Set.of("lmdb")).logs();
  }

  @Test
  void aChangedLevelIsTakenUp() throws IOException {
    Path file = directory.resolve("conf.yml");
    write(file, "log-level: info\n");
    List<String> levels = new ArrayList<>();
    LogSettingsWatcher watcher =
        new LogSettingsWatcher(
            file, read(file), () -> read(file), logs -> levels.add(logs.level()));
    watcher.check();
    write(file, "log-level: debug\n");
    watcher.check();
    watcher.check();
    write(file, "log-level: loud\n");
    watcher.check();
    write(file, "log-level: error\ndatadir: x\n");
    watcher.check();
    Files.delete(file);
    watcher.check();
    write(file, "log-level: warn\n");
    watcher.check();
    assertThat(levels).containsExactly("DEBUG", "WARN");
  }
}
