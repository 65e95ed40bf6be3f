package io.mooring.cli.auth;

import picocli.CommandLine;

/** The group {@code mooring auth}. */
@CommandLine.Command(
    name = "auth",
    description = "Explains the permissions of a cluster, and makes roles for namespaces.",
    subcommands = {WhoCanCommand.class, NamespaceRoleCommand.class})
public final class AuthCommand {}
