package io.mooring.base;

import io.mooring.api.os.CurrentProcess;
import io.mooring.api.os.FileModes;
import io.mooring.api.os.OperatingSystem;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.unix.Errors;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;

/** Describes why a file operation failed, for log messages. */
public final class IoReason {

  /** What Unix and Windows say of a full disk, where that is not translated. */
  private static final List<String> DISK_FULL_TEXTS =
      List.of("No space left on device", "quota exceeded", "not enough space on the disk");

  private IoReason() {}

  /** Whether an operation failed because the disk, or the quota of a user on it, is full. */
  public static boolean isFullDisk(IOException fault) {
    String message =
        String.valueOf(
            fault instanceof FileSystemException named ? named.getReason() : fault.getMessage());
    return DISK_FULL_TEXTS.stream().anyMatch(message::contains)
        || OperatingSystem.DISK_FULL_ERRORS.stream().anyMatch(number -> describes(message, number));
  }

  /**
   * The JDK drops the error number and keeps the C library's text for it, in the language of the
   * process. So the text is compared with what the same library says for the number, which Netty's
   * native transport can ask it.
   */
  private static boolean describes(String message, int number) {
    if (!Epoll.isAvailable()) {
      return false;
    }
    String described = String.valueOf(Errors.newIOException("", -number).getMessage());
    return message.contains(described.substring(described.indexOf(": ") + 2));
  }

  /**
   * Returns words to append to a refusal, which name the owner of the file, or of the nearest
   * directory that can be seen. Empty if that is this user.
   */
  public static String ownerHint(AccessDeniedException denied) {
    Path seen = denied.getFile() == null ? null : Path.of(denied.getFile()).toAbsolutePath();
    while (seen != null && !Files.exists(seen)) {
      seen = seen.getParent();
    }
    try {
      return seen == null || FileModes.ownerId(seen) == CurrentProcess.userId()
          ? ""
          : "; %s belongs to %s. Run this as that user, or grant access to user %s"
              .formatted(seen, Files.getOwner(seen), System.getProperty("user.name"));
    } catch (IOException unknown) {
      return "";
    }
  }

  /** Returns the reason alone, for a path that may be a key pasted in place of its file name. */
  public static String withoutPath(IOException fault) {
    if (fault instanceof NoSuchFileException) {
      return "no such file or directory";
    }
    if (fault instanceof AccessDeniedException denied) {
      return "permission denied" + ownerHint(denied);
    }
    String reason =
        fault instanceof FileSystemException named ? named.getReason() : fault.getMessage();
    return reason == null ? fault.getClass().getSimpleName() : reason;
  }

  /** Returns the reason in words; some exceptions of the JDK have only a class name and a path. */
  public static String of(IOException fault) {
    if (fault instanceof NoSuchFileException missing) {
      return missing.getFile() + ": no such file or directory";
    }
    if (fault instanceof AccessDeniedException denied) {
      return denied.getFile() + ": permission denied" + ownerHint(denied);
    }
    boolean wordless = fault instanceof FileSystemException named && named.getReason() == null;
    return fault.getMessage() == null || wordless ? fault.toString() : fault.getMessage();
  }
}
