package io.mooring.cli.snapshot;

import io.mooring.backup.BackupStatus;
import io.mooring.base.StartupException;
import io.mooring.cli.command.Command;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.UsageException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code mooring snapshot status} command. */
@CommandLine.Command(
    name = "status",
    description = "Verify a backup, and show its hash, revision, key count, size and version.")
final class SnapshotStatusCommand implements Command {

  @Parameters(paramLabel = "FILE", description = "Mooring or etcd backup file")
  private Path file = Path.of("");

  @Option(
      names = {"-w", "--write-out"},
      paramLabel = "FORMAT",
      description =
          "Output format: simple, table or json (default: table on a terminal, otherwise"
              + " simple)")
  private @Nullable String requestedFormat;

  @Override
  public int run(Invocation invocation) {
    // Scripts parse etcdutl's unlabeled line, so it is the default except on a terminal.
    String format =
        Objects.requireNonNullElse(
            requestedFormat, invocation.host().isStdoutTerminal() ? "table" : "simple");
    Function<BackupStatus, String> text =
        switch (format) {
          case "simple" -> BackupStatus::simple;
          case "table" -> BackupStatus::table;
          case "json" -> BackupStatus::json;
          default ->
              throw UsageException.invalid("write-out", format, "must be simple, table or json");
        };
    try {
      invocation.out().println(text.apply(BackupStatus.read(file)));
      return 0;
    } catch (IOException e) {
      throw new StartupException("snapshot status: " + file + ": " + e.getMessage());
    }
  }
}
