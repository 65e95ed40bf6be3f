package io.mooring.cli;

import io.mooring.cli.command.Command;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.process.ProgramInfo;
import picocli.CommandLine;

/** The {@code mooring version} command, which is equivalent to {@code mooring --version}. */
@CommandLine.Command(
    name = "version",
    description = "Print the Mooring, etcd API and Java versions, and the storage engines.")
final class VersionCommand implements Command {

  @Override
  public int run(Invocation invocation) {
    invocation.out().print(ProgramInfo.versions());
    return 0;
  }
}
