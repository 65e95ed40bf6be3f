package io.mooring.storage.rocksdb;

import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineException.Kind;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/** Turns errors of RocksDB into engine faults. */
final class RocksErrors {

  /** Damage that RocksDB gives another code: a manifest without its records, a cut table file. */
  private static final Pattern OTHER_DAMAGE =
      Pattern.compile("Column family not found|While mmap read offset [0-9]+ larger than file");

  private static final Pattern TABLE_FILE = Pattern.compile("[0-9]{6}\\.sst");

  private final Path directory;

  RocksErrors(Path directory) {
    this.directory = directory;
  }

  /**
   * The engine fault for a failed call.
   *
   * @param action what failed, for example "cannot write"
   */
  EngineException of(String action, RocksDBException cause) {
    return of(action, cause, kind(cause.getStatus()));
  }

  /**
   * The engine fault for a failed write, flush or compaction. RocksDB also reports the failed
   * checks of its own work and memory as corruption, such as a wrong count of rows. Only a report
   * that names a table file is a proof. After any other, the next start verifies the store.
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

  /** The refusal of a directory that RocksDB would open as a new or an older store. */
  EngineException incomplete(String fault) {

    return new EngineException(Kind.CORRUPT, "RocksDB in " + directory + ": " + fault, null);
  }

  /** The refusal of a compaction, which is no fault of the store. */
  EngineException noSpaceToCompact(long neededBytes, long freeBytes) {
    String message =
        "RocksDB in %s: rewriting its files needs %s MiB, but only %s MiB are free"
            .formatted(directory, (neededBytes >> 20) + 1, freeBytes >> 20);
    return new EngineException(Kind.FULL, message, null);
  }

  /**
   * A failed flush or compaction after which RocksDB still accepts writes. With our settings only a
   * lack of space does that: any other fault stops the writes for good.
   */
  EngineException noSpaceInBackground() {
    String message =
        "RocksDB in %s: a background job failed: No space left on device; free disk space and"
            + " restart the member";
    return new EngineException(Kind.FULL, message.formatted(directory), null);
  }

  /** A failure that does not come from RocksDB, such as a defect. */
  EngineException unexpected(Throwable cause) {
    return new EngineException(Kind.IO, "RocksDB in " + directory + ": " + cause, cause);
  }

  /** The exception for every use after close. */
  EngineException closed() {
    return new EngineException(Kind.CLOSED, "RocksDB in " + directory + " is closed", null);
  }

  private static Kind kind(@Nullable Status status) {
    if (status == null) {
      return Kind.IO;
    }
    if (OTHER_DAMAGE.matcher(String.valueOf(status.getState())).lookingAt()) {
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
