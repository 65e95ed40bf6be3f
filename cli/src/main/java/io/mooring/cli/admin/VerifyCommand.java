package io.mooring.cli.admin;

import io.mooring.cli.command.Command;
import io.mooring.cli.command.Invocation;
import io.mooring.member.bootstrap.StoppedMember;
import io.mooring.member.bootstrap.StoppedMember.Survivor;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;

/** The {@code mooring verify} command. */
@CommandLine.Command(
    name = "verify",
    description = {
      "Check a stopped member's store and Raft log for corruption.",
      "",
      "Exits with 0 if both are intact; otherwise, reports the first corruption found. No data is"
          + " modified, but a store that passes has its corruption marker cleared. MOORING_*"
          + " environment variables apply as they do at startup."
    })
public final class VerifyCommand implements Command {

  @Mixin private final DataDirOptions location = new DataDirOptions();

  @Override
  public int run(Invocation invocation) {
    invocation.host().disableLogging();
    try (StoppedMember member = StoppedMember.openToVerify(location.readConfig(invocation))) {
      if (member.clearDisprovedMarker()) {
        invocation.out().println("Cleared the corruption marker.");
      }
      Survivor found = member.survivor();
      invocation
          .out()
          .printf(
              "The store and the Raft log in %s are intact up to revision %s and index %s.%n",
              found.directory(), found.revision(), found.last().index());
    }
    return 0;
  }
}
