package io.mooring.cli.snapshot;

import picocli.CommandLine;

/**
 * The {@code mooring snapshot} commands. They support etcd's snapshot files, and their flags and
 * output match etcd's tools, so existing backup scripts keep working.
 */
@CommandLine.Command(
    name = "snapshot",
    description = "Save, verify and restore Mooring and etcd backups.",
    subcommands = {SaveCommand.class, SnapshotStatusCommand.class, RestoreCommand.class})
public final class SnapshotCommand {}
