package io.mooring.storage.lmdb;

import io.mooring.api.os.OperatingSystem;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineException.Kind;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.lmdbjava.Cursor;
import org.lmdbjava.Env;
import org.lmdbjava.LmdbException;
import org.lmdbjava.LmdbNativeException;
import org.lmdbjava.Txn;

/** Translates LMDB errors into {@link EngineException}s. */
final class LmdbErrors {

  private static final int EIO = 5;
  private static final int ENOMEM = 12;

  /** A device with less free space than this counts as full. */
  private static final long MIN_FREE_BYTES = 1L << 20;

  private static final Pattern NATIVE_PREFIX =
      Pattern.compile("Platform constant error code: E[A-Z0-9]+ ");

  private LmdbErrors() {}

  static EngineException of(Path directory, RuntimeException cause) {
    if (cause instanceof EngineException known) {
      return known;
    }
    String messagePrefix = "LMDB in " + directory + ": ";
    if (isDeviceFull(directory, cause)) {
      return new EngineException(
          Kind.FULL,
          messagePrefix + "No space left on device; free disk space and restart the member",
          cause);
    }
    return new EngineException(kind(cause), messagePrefix + messageWithAdvice(cause), cause);
  }

  /** LMDB reports a short write on a full device as EIO, the same as for a failed device. */
  private static boolean isDeviceFull(Path directory, RuntimeException cause) {
    if (!(cause instanceof LmdbNativeException nativeError)) {
      return false;
    }
    return OperatingSystem.DISK_FULL_ERRORS.contains(nativeError.resultCode())
        || (nativeError.resultCode() == EIO
            && directory.toFile().getUsableSpace() < MIN_FREE_BYTES);
  }

  static EngineException corrupt(String detail) {
    return new EngineException(Kind.CORRUPT, "LMDB's data.mdb is corrupted: " + detail, null);
  }

  static EngineException closed(Path directory) {
    return new EngineException(Kind.CLOSED, "LMDB in " + directory + " was used after close", null);
  }

  /** Whether the OS could not provide the address space for the map. */
  static boolean isOutOfAddressSpace(LmdbException cause) {
    return cause instanceof LmdbNativeException nativeError && nativeError.resultCode() == ENOMEM;
  }

  private static Kind kind(RuntimeException cause) {
    if (cause instanceof Env.AlreadyClosedException
        || cause instanceof Cursor.ClosedException
        || cause instanceof Txn.NotReadyException) {
      return Kind.CLOSED;
    }
    if (cause instanceof Env.MapFullException || cause instanceof Env.ReadersFullException) {
      return Kind.FULL;
    }
    // Only these two are caused by page contents. MDB_PANIC follows a failed meta page write.
    // MDB_INVALID refers to lock.mdb, because LmdbDataFile has already validated the meta pages.
    if (cause instanceof LmdbNativeException.PageCorruptedException
        || cause instanceof LmdbNativeException.PageNotFoundException) {
      return Kind.CORRUPT;
    }
    if (cause instanceof Env.VersionMismatchException) {
      return Kind.INCOMPATIBLE;
    }

    return Kind.IO;
  }

  private static String messageWithAdvice(RuntimeException cause) {
    if (cause instanceof Env.MapFullException) {
      return "the store has filled its memory map; restart the member, then delete keys and"
          + " compact, or increase the map-bytes engine option";
    }
    if (cause instanceof Env.ReadersFullException) {
      return "all reader slots are in use; stop other processes that read the store, then restart"
          + " the member";
    }
    if (cause instanceof LmdbNativeException.PanicException) {
      return "an earlier commit failed; check the disk and its free space, then restart the member";
    }
    if (cause instanceof LmdbException lmdbError && isOutOfAddressSpace(lmdbError)) {
      return text(cause) + "; increase the virtual memory limit (ulimit -v)";
    }
    return switch (kind(cause)) {
      case FULL -> text(cause) + "; free disk space and restart the member";
      case CORRUPT -> text(cause) + "; the stored data is corrupted";
      case CLOSED -> "used after close";
      case IO, INCOMPATIBLE -> text(cause);
    };
  }

  private static String text(RuntimeException cause) {
    return NATIVE_PREFIX.matcher(String.valueOf(cause.getMessage())).replaceFirst("");
  }
}
