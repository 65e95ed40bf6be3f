package io.mooring.cli.inspect;

import picocli.CommandLine;

/** The group {@code mooring auth}. */
@CommandLine.Command(
    name = "auth",
    description = "Explains the permissions of a cluster.",
    subcommands = WhoCanCommand.class)
public final class AuthCommand {}
