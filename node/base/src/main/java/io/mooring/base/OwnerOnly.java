package io.mooring.base;

import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;

/** Permissions of the files and directories of a member: only their owner may use them. */
public final class OwnerOnly {

  /** For new files. */
  public static final FileAttribute<Set<PosixFilePermission>> FILE = attribute("rw-------");

  /** For new directories. */
  public static final FileAttribute<Set<PosixFilePermission>> DIRECTORY = attribute("rwx------");

  private OwnerOnly() {}

  private static FileAttribute<Set<PosixFilePermission>> attribute(String permissions) {
    return PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions));
  }
}
