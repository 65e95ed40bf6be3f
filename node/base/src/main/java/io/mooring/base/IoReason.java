package io.mooring.base;

import io.netty.channel.epoll.Epoll;
import io.netty.channel.unix.Errors;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;

/** Describes why a file operation failed, for log messages. */
public final class IoReason {

  /** Error numbers of Linux, on both x86-64 and AArch64. */
  private static final int ENOSPC = 28;

  private static final int EDQUOT = 122;

  private IoReason() {}

  /** Whether an operation failed because the disk, or the quota of a user on it, is full. */
  public static boolean isFullDisk(IOException fault) {
    return hasNumber(fault, ENOSPC, "No space left on device")
        || hasNumber(fault, EDQUOT, "quota exceeded");
  }

  /**
   * The JDK drops the error number and keeps the C library's text for it, in the language of the
   * process. So the text is compared with what the same library says for the number, which Netty's
   * native transport can ask it.
   *
   * @param untranslated the text where the C library has no translations, or cannot be asked
   */
  private static boolean hasNumber(IOException fault, int number, String untranslated) {
    String message =
        String.valueOf(
            fault instanceof FileSystemException named ? named.getReason() : fault.getMessage());
    if (message.contains(untranslated)) {
      return true;
    }
    if (!Epoll.isAvailable()) {
      return false;
    }
    String described = String.valueOf(Errors.newIOException("", -number).getMessage());
    return message.contains(described.substring(described.indexOf(": ") + 2));
  }

  /** Returns the reason in words; some exceptions of the JDK have only a class name and a path. */
  public static String of(IOException fault) {
    if (fault instanceof NoSuchFileException missing) {
      return missing.getFile() + ": no such file or directory";
    }
    if (fault instanceof AccessDeniedException denied) {
      return denied.getFile() + ": permission denied";
    }
    boolean wordless = fault instanceof FileSystemException named && named.getReason() == null;
    return fault.getMessage() == null || wordless ? fault.toString() : fault.getMessage();
  }
}
