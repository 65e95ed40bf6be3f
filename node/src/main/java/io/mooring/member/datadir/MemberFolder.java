package io.mooring.member.datadir;

import io.mooring.api.os.FileOps;
import io.mooring.config.NodeConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Finds out what the folder {@code member} of a data directory holds, without changing it.
 *
 * <p>As in etcd, this folder alone is the member: runbooks delete it to begin anew, and replace it
 * by one that was restored elsewhere. So {@code member/FORMAT} counts. The FORMAT beside the folder
 * is a copy for releases that read only that one, and counts only for a folder that they created.
 */
public final class MemberFolder {

  private static final Pattern OWN_ENTRY = Pattern.compile("CURRENT|INSTALL|log|engine-[0-9]+");

  private MemberFolder() {}

  /**
   * Returns the format of the member in a data directory; null if no first start has completed.
   *
   * @throws io.mooring.base.StartException if there is data whose format is not known
   */
  public static @Nullable FormatFile format(Path path) {
    Path root = path.toAbsolutePath().normalize();
    try {
      return read(root);
    } catch (IOException e) {
      throw DataDirectory.refuse(root, e);
    }
  }

  /** Returns the engine of a start: the one that is set, or else the one that wrote the data. */
  public static String engine(NodeConfig config) {
    FormatFile stored = config.disk().engineGiven() ? null : format(config.dataDir());
    return stored == null ? config.engine() : stored.engine();
  }

  private static @Nullable FormatFile read(Path root) throws IOException {
    FormatFile copy = FormatFile.readIfValid(root, DataFile.FORMAT_COPY.path());
    if (copy != null && copy.isNewer()) {
      return copy; // a newer layout may keep its data elsewhere
    }
    Path member = DataFile.MEMBER.in(root);
    if (Files.isSymbolicLink(member) && !Files.exists(member)) {
      throw DataDirectory.refuse(
          root, "member is a link to " + Files.readSymbolicLink(member) + ", which is missing");
    }
    if (Files.exists(DataFile.FORMAT.in(root))) {
      return FormatFile.read(root, DataFile.FORMAT.path());
    }
    if (!holdsData(member)) {
      return null;
    }
    if (copy != null || Files.exists(DataFile.FIRST_START.in(root))) {
      return copy;
    }
    if (Files.exists(DataFile.FORMAT_COPY.in(root), LinkOption.NOFOLLOW_LINKS)) {
      return FormatFile.read(root, DataFile.FORMAT_COPY.path()); // names the damage
    }
    throw DataDirectory.refuse(
        root,
        "FORMAT is missing, but the member subdirectory contains data; copy FORMAT from the"
            + " original data directory, or remove the subdirectory to start as a new member");
  }

  private static boolean holdsData(Path member) throws IOException {
    if (!Files.isDirectory(member)) {
      return false;
    }
    return FileOps.list(member).stream()
        .anyMatch(
            entry ->
                OWN_ENTRY.matcher(entry.getFileName().toString()).matches() && !isEmpty(entry));
  }

  /** An installer may have created a directory for the log in advance. */
  private static boolean isEmpty(Path entry) {
    String[] names = entry.toFile().list();
    return names != null && names.length == 0;
  }
}
