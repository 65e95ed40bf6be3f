package io.mooring.bench;

import io.mooring.bench.load.BackupData;
import io.mooring.bench.load.Dataset;
import io.mooring.bench.options.Program;
import io.mooring.bench.options.RunOptions;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;

/** Reads the file of {@code --from}, once for all steps of a growth curve. */
final class Backups implements Function<Path, Dataset> {
  private final Program program;
  private final RunOptions run;
  private final Map<Path, Dataset> known = new HashMap<>();

  Backups(Program program, RunOptions run) {
    this.program = program;
    this.run = run;
  }

  /**
   * Returns the keys and values of a backup.
   *
   * @throws IllegalArgumentException says why the file cannot be used
   */
  @Override
  public Dataset apply(Path file) {
    return known.computeIfAbsent(file, this::read);
  }

  private Dataset read(Path file) {
    try {
      Dataset data = new BackupData(each -> program.readBackup(file, each), run.dataDirectory());
      if (data.count() == 0) {
        throw new IllegalArgumentException("--from: the backup " + file + " has no keys");
      }
      return data;
    } catch (UncheckedIOException e) {
      throw new IllegalArgumentException(
          "--from: cannot copy the keys to %s: %s".formatted(run.dataDirectory(), e.getMessage()),
          e);
    } catch (IOException e) {
      throw new IllegalArgumentException("--from: %s: %s".formatted(file, e.getMessage()), e);
    }
  }
}
