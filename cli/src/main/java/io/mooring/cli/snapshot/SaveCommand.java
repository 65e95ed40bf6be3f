package io.mooring.cli.snapshot;

import io.mooring.cli.command.Command;
import io.mooring.cli.command.ConnectionOptions;
import io.mooring.cli.command.Invocation;
import io.mooring.member.bootstrap.RemoteCluster;
import java.nio.file.Path;
import java.time.Duration;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** The command {@code mooring snapshot save}. */
@CommandLine.Command(
    name = "save",
    description = {
      "Stores a snapshot of a running member of Mooring or etcd.",
      "",
      "With authentication it needs a user with the role root."
    })
final class SaveCommand implements Command {

  /** How long the member may pause once it has begun to send. Until then it must only respond. */
  private static final Duration SILENCE = Duration.ofMinutes(2);

  @Parameters(paramLabel = "FILE", description = "gets this name when it is complete")
  private Path file = Path.of("");

  @Mixin private ConnectionOptions connection = new ConnectionOptions();

  @Override
  public int run(Invocation invocation) {
    try (RemoteCluster cluster = connection.open(invocation)) {
      BackupSave.run(file.toAbsolutePath(), cluster, invocation.out(), invocation.err(), SILENCE);
    }
    return 0;
  }
}
