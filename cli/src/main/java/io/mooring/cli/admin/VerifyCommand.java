package io.mooring.cli.admin;

import io.mooring.cli.command.Command;
import io.mooring.cli.command.Invocation;
import io.mooring.member.bootstrap.StoppedMember;
import io.mooring.member.bootstrap.StoppedMember.Survivor;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;

/** The command {@code mooring verify}. */
@CommandLine.Command(
    name = "verify",
    description = {
      "Checks all of the store and the log of a stopped member for damage.",
      "",
      "It exits with 0 if both are sound, and otherwise names the first damage."
          + " It changes nothing, except that a store that passes loses its mark of damage."
          + " MOORING_ variables count, as at a start."
    })
public final class VerifyCommand implements Command {

  @Mixin private final DataDirOptions location = new DataDirOptions();

  @Override
  public int run(Invocation invocation) {
    invocation.host().silenceLog();
    try (StoppedMember member = StoppedMember.openToVerify(location.settings(invocation))) {
      if (member.clearRefutedMark()) {
        invocation.out().println("The mark of damage is removed.");
      }
      Survivor found = member.survivor();
      invocation
          .out()
          .printf(
              "The store and the log in %s are sound, up to revision %s and index %s.%n",
              found.directory(), found.revision(), found.last().index());
    }
    return 0;
  }
}
