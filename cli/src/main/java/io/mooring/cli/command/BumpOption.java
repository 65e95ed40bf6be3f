package io.mooring.cli.command;

import io.mooring.member.bootstrap.RevisionBump;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The {@code --bump-revision} option of the commands that can lose writes. */
public final class BumpOption {

  @Option(
      names = "--bump-revision",
      paramLabel = "N",
      description =
          "Increase the revision by N, so that it exceeds any that clients have seen; 0 keeps the"
              + " revision, which mooring import requires (default: at least 1000000000)")
  private @Nullable String amount;

  /** Returns the bump that the user asked for, or null for the default. */
  public @Nullable RevisionBump parse() {
    if (amount != null && !amount.matches("[0-9]{1,18}")) {
      throw UsageException.invalid("bump-revision", amount, "must be a number from 0");
    }
    return amount == null ? null : RevisionBump.by(Long.parseLong(amount));
  }
}
