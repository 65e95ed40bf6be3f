package io.mooring.cli.snapshot;

import io.mooring.backup.BackupStatus;
import io.mooring.base.StartException;
import io.mooring.cli.command.Command;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.UsageException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Function;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The command {@code mooring snapshot status}. */
@CommandLine.Command(
    name = "status",
    description = "Checks a snapshot, and shows its hash, revision, keys, size and version.")
final class StatusCommand implements Command {

  @Parameters(paramLabel = "FILE", description = "a snapshot of Mooring or etcd")
  private Path file = Path.of("");

  @Option(
      names = {"-w", "--write-out"},
      paramLabel = "FORMAT",
      description = "simple, table or json [simple]")
  private String format = "simple";

  @Override
  public int run(Invocation invocation) {
    Function<BackupStatus, String> text =
        switch (format) {
          case "simple" -> BackupStatus::simple;
          case "table" -> BackupStatus::table;
          case "json" -> BackupStatus::json;
          default -> throw UsageException.invalid("write-out", format, "simple, table or json");
        };
    try {
      invocation.out().println(text.apply(BackupStatus.read(file)));
      return 0;
    } catch (IOException e) {
      throw new StartException("snapshot status: " + file + ": " + e.getMessage());
    }
  }
}
