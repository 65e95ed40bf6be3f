package io.mooring.member.datadir;

import io.mooring.base.StartupException;
import java.nio.file.Path;

/** Thrown when a data directory's own files are missing or corrupt, whatever the settings are. */
public final class DamagedDirectoryException extends StartupException {

  private static final long serialVersionUID = 1L;

  DamagedDirectoryException(Path root, String message) {
    super("data-dir: " + root + ": " + message);
  }
}
