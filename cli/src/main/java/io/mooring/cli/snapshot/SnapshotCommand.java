package io.mooring.cli.snapshot;

import picocli.CommandLine;

/**
 * The group {@code mooring snapshot}. Its commands work with the snapshot files of etcd, and their
 * flags and output are those of etcd's tools, so that scripts for backups go on unchanged.
 */
@CommandLine.Command(
    name = "snapshot",
    description = "Save, verify and restore Mooring and etcd backups.",
    subcommands = {SaveCommand.class, StatusCommand.class, RestoreCommand.class})
public final class SnapshotCommand {}
