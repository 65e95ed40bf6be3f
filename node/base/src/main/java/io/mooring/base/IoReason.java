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

  /** The untranslated Unix and Windows error messages for a full disk. */
  private static final List<String> DISK_FULL_TEXTS =
      List.of("No space left on device", "quota exceeded", "not enough space on the disk");

  private IoReason() {}

  /**
   * Returns whether an operation failed because the disk is full or the user's disk quota is
   * exhausted.
   */
  public static boolean isDiskFull(IOException fault) {
    String message =
        String.valueOf(
            fault instanceof FileSystemException named ? named.getReason() : fault.getMessage());
    return DISK_FULL_TEXTS.stream().anyMatch(message::contains)
        || OperatingSystem.DISK_FULL_ERRORS.stream()
            .anyMatch(number -> matchesErrno(message, number));
  }

  /**
   * Returns whether {@code message} is the text for an errno. The JDK discards the errno and keeps
   * only the C library's localized text, so we compare it with the same library's text for that
   * errno, obtained through Netty's native transport.
   */
  private static boolean matchesErrno(String message, int errno) {
    if (!Epoll.isAvailable()) {
      return false;
    }
    String described = String.valueOf(Errors.newIOException("", -errno).getMessage());
    return message.contains(described.substring(described.indexOf(": ") + 2));
  }

  /**
   * Returns a suffix for a permission error that names the owner of the file, or of its nearest
   * visible ancestor. Returns an empty string if the current user is the owner.
   */
  public static String ownerHint(AccessDeniedException denied) {
    Path existingPath =
        denied.getFile() == null ? null : Path.of(denied.getFile()).toAbsolutePath();
    while (existingPath != null && !Files.exists(existingPath)) {
      existingPath = existingPath.getParent();
    }
    try {
      return existingPath == null || FileModes.ownerId(existingPath) == CurrentProcess.userId()
          ? ""
          : "; %s belongs to %s. Run this as that user, or grant access to user %s"
              .formatted(
                  existingPath, Files.getOwner(existingPath), System.getProperty("user.name"));
    } catch (IOException unknown) {
      return "";
    }
  }

  /**
   * Returns the reason without the path, for cases where a private key may have been pasted in
   * place of its file name.
   */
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

  /** Returns a readable reason. Some JDK exceptions carry only a class name and a path. */
  public static String of(IOException fault) {
    if (fault instanceof NoSuchFileException missing) {
      return missing.getFile() + ": no such file or directory";
    }
    if (fault instanceof AccessDeniedException denied) {
      return denied.getFile() + ": permission denied" + ownerHint(denied);
    }
    boolean hasNoReason = fault instanceof FileSystemException named && named.getReason() == null;
    return fault.getMessage() == null || hasNoReason ? fault.toString() : fault.getMessage();
  }
}
