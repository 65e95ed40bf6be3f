package io.mooring.member.datadir;

import io.mooring.api.internalpb.DirectoryIds;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The file DIRECTORIES, by which members recognize one that has lost its data, see {@link
 * io.mooring.peer.DirectoryGuard}. Releases that do not know it leave it alone.
 *
 * <pre>
 *   own=5be1f0c2a7d94e11                         the random id of this data directory
 *   joining=true                                 only while that holds
 *   member-8e9e05c52164694d=5be1f0c2a7d94e11     the directory of each member that has served
 *   checksum=1c291ca3                            CRC-32C of the lines above
 * </pre>
 *
 * @param joining whether the member has joined by itself, and has never asked to vote. It has then
 *     promised nothing, and may begin anew if the leader drops it
 */
public record DirectoryFile(DirectoryIds ids, boolean joining) {

  /** Its path in the data directory. */
  static final String FILE = "member/DIRECTORIES";

  private static final String OWN = "own";
  private static final String JOINING = "joining";
  private static final String MEMBER = "member-";
  private static final String CHECKSUM = "checksum=";

  /** Returns the file of a directory that has no id yet. */
  static DirectoryFile random() {
    return new DirectoryFile(
        DirectoryIds.newBuilder().setOwn(new SecureRandom().nextLong() | 1).build(), false);
  }

  /**
   * Reads the file of a data directory; null if it has none.
   *
   * @throws io.mooring.base.StartException if it is damaged
   */
  static @Nullable DirectoryFile read(Path root) throws IOException {
    if (!Files.exists(root.resolve(FILE))) {
      return null;
    }
    String text = Files.readString(root.resolve(FILE), StandardCharsets.ISO_8859_1);
    String lines = text.substring(0, Math.max(0, text.lastIndexOf(CHECKSUM)));
    if (!text.equals(withChecksum(lines))) {
      throw DataDirectory.refuse(root, FILE + " is damaged; put it back, or replace the member");
    }
    DirectoryIds.Builder ids = DirectoryIds.newBuilder();
    boolean joining = false;
    for (String line : lines.lines().toList()) {
      String key = line.substring(0, line.indexOf('='));
      String value = line.substring(key.length() + 1);
      if (key.equals(OWN)) {
        ids.setOwn(parseId(value));
      } else if (key.equals(JOINING)) {
        joining = Boolean.parseBoolean(value);
      } else if (key.startsWith(MEMBER)) {
        ids.putServed(parseId(key.substring(MEMBER.length())), parseId(value));
      }
    }
    return new DirectoryFile(ids.build(), joining);
  }

  /** Writes the file atomically. */
  void write(Path root, Syncs syncs) throws IOException {
    StringBuilder lines = new StringBuilder("%s=%x\n".formatted(OWN, ids.getOwn()));
    if (joining) {
      lines.append(JOINING).append("=true\n");
    }
    new TreeMap<>(ids.getServedMap())
        .forEach(
            (member, directory) -> lines.append("%s%x=%x\n".formatted(MEMBER, member, directory)));
    byte[] content = withChecksum(lines.toString()).getBytes(StandardCharsets.ISO_8859_1);
    syncs.replace(root.resolve(FILE), content);
  }

  private static long parseId(String hex) {
    return Long.parseUnsignedLong(hex, 16);
  }

  private static String withChecksum(String lines) {
    CRC32C checksum = new CRC32C();
    checksum.update(lines.getBytes(StandardCharsets.ISO_8859_1));
    return "%s%s%x\n".formatted(lines, CHECKSUM, checksum.getValue());
  }
}
