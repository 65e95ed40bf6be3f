package io.mooring.storage.rocksdb;

import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineException.Kind;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/** Translates RocksDB errors into {@link EngineException}s. */
final class RocksErrors {

  /**
   * Corruption that RocksDB reports under other status codes: a manifest with missing records, and
   * a truncated table file.
   */
  private static final Pattern OTHER_CORRUPTION =
      Pattern.compile("Column family not found|While mmap read offset [0-9]+ larger than file");

  private static final Pattern TABLE_FILE = Pattern.compile("[0-9]{6}\\.sst");

  private final Path directory;

  RocksErrors(Path directory) {
    this.directory = directory;
  }

  /**
   * Returns the exception for a failed call.
   *
   * @param action what failed, for example "cannot write"
   */
  EngineException of(String action, RocksDBException cause) {
    return of(action, cause, kind(cause.getStatus()));
  }

  /**
   * Returns the exception for a failed write, flush or compaction. RocksDB also reports corruption
   * when an internal check of its own work or memory fails, such as a row count check. Only an
   * error that names a table file proves that stored data is corrupt. After any other error, the
   * store is verified at the next startup.
   */
  EngineException ofWrite(String action, RocksDBException cause) {
    Kind kind = kind(cause.getStatus());
    boolean unproven = kind == Kind.CORRUPT && !TABLE_FILE.matcher(text(cause)).find();
    return of(action, cause, unproven ? Kind.IO : kind);
  }

  private EngineException of(String action, RocksDBException cause, Kind kind) {
    String advice =
        switch (kind) {
          case CORRUPT -> "; the stored data is corrupted";
          case FULL -> "; free disk space and restart the member";
          case INCOMPATIBLE -> "; it was written by a newer release";
          case IO, CLOSED -> "";
        };
    String message = "RocksDB in " + directory + ": " + action + ": " + text(cause) + advice;
    return new EngineException(kind, message, cause);
  }

  /**
   * Returns the exception for a directory with missing or truncated files, which RocksDB might
   * otherwise open as a new store or in an older state.
   */
  EngineException incomplete(String detail) {

    return new EngineException(Kind.CORRUPT, "RocksDB in " + directory + ": " + detail, null);
  }

  /**
   * Returns the exception that rejects a compaction for lack of space. It does not mean that the
   * store has failed.
   */
  EngineException noSpaceToCompact(long neededBytes, long freeBytes) {
    String message =
        "RocksDB in %s: rewriting its files needs %s MiB, but only %s MiB are free"
            .formatted(directory, (neededBytes >> 20) + 1, freeBytes >> 20);
    return new EngineException(Kind.FULL, message, null);
  }

  /**
   * Returns the exception for a failed flush or compaction after which RocksDB still accepts
   * writes. With our settings, that happens only when the disk is full. Any other error stops
   * writes permanently.
   */
  EngineException noSpaceInBackground() {
    return new EngineException(
        Kind.FULL,
        ("RocksDB in %s: a background job failed: No space left on device; free disk space and"
                + " restart the member")
            .formatted(directory),
        null);
  }

  /** Returns the exception for a failure that does not come from RocksDB, such as a bug. */
  EngineException unexpected(Throwable cause) {
    return new EngineException(Kind.IO, "RocksDB in " + directory + ": " + cause, cause);
  }

  /** Returns the exception for any use after close. */
  EngineException closed() {
    return new EngineException(Kind.CLOSED, "RocksDB in " + directory + " is closed", null);
  }

  private static Kind kind(@Nullable Status status) {
    if (status == null) {
      return Kind.IO;
    }
    if (OTHER_CORRUPTION.matcher(String.valueOf(status.getState())).lookingAt()) {
      return Kind.CORRUPT;
    }
    return switch (status.getCode()) {
      case Corruption -> Kind.CORRUPT;

      case NotSupported -> Kind.INCOMPATIBLE;
      case ShutdownInProgress -> Kind.CLOSED;
      default -> status.getSubCode() == Status.SubCode.NoSpace ? Kind.FULL : Kind.IO;
    };
  }

  private static String text(RocksDBException cause) {
    Status status = cause.getStatus();
    return cause.getMessage() + (status == null ? "" : " (" + status.getCodeString() + ")");
  }
}
