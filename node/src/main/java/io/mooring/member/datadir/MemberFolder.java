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
 * Inspects a data directory's {@code member} folder without modifying it.
 *
 * <p>As in etcd, this folder alone is the member: runbooks delete it to start over, or replace it
 * with one that was restored elsewhere. {@code member/FORMAT} is therefore authoritative. The
 * FORMAT next to the folder is a copy for releases that read only that file, and is used only for a
 * folder that such a release created.
 */
public final class MemberFolder {

  private static final Pattern OWN_ENTRY = Pattern.compile("CURRENT|INSTALL|log|engine-[0-9]+");

  private MemberFolder() {}

  /**
   * Returns the format of a data directory's member, or null if no first startup has completed.
   *
   * @throws io.mooring.base.StartupException if there is data in an unknown format
   */
  public static @Nullable FormatFile format(Path path) {
    Path root = path.toAbsolutePath().normalize();
    try {
      return read(root);
    } catch (IOException e) {
      throw DataDirectory.error(root, e);
    }
  }

  /** Returns the engine to start with: the configured one, or else the one that wrote the data. */
  public static String engine(NodeConfig config) {
    FormatFile stored = config.disk().engineExplicit() ? null : format(config.dataDir());
    return stored == null ? config.engine() : stored.engine();
  }

  private static @Nullable FormatFile read(Path root) throws IOException {
    FormatFile copy = FormatFile.readIfValid(root, DataFile.FORMAT_COPY.path());
    if (copy != null && copy.isNewer()) {
      return copy; // a newer layout may keep its data elsewhere
    }
    Path member = DataFile.MEMBER.in(root);
    if (Files.isSymbolicLink(member) && !Files.exists(member)) {
      throw DataDirectory.error(
          root, "member is a link to " + Files.readSymbolicLink(member) + ", which is missing");
    }
    if (Files.exists(DataFile.FORMAT.in(root))) {
      return FormatFile.read(root, DataFile.FORMAT.path());
    }
    if (!containsData(member)) {
      return null;
    }
    if (copy != null || Files.exists(DataFile.FIRST_START.in(root))) {
      return copy;
    }
    if (Files.exists(DataFile.FORMAT_COPY.in(root), LinkOption.NOFOLLOW_LINKS)) {
      // This throws an exception that describes the corruption.
      return FormatFile.read(root, DataFile.FORMAT_COPY.path());
    }
    throw DataDirectory.error(
        root,
        "FORMAT is missing, but the member subdirectory contains data; copy FORMAT from the"
            + " original data directory, or remove the subdirectory to start as a new member");
  }

  private static boolean containsData(Path member) throws IOException {
    if (!Files.isDirectory(member)) {
      return false;
    }
    return FileOps.list(member).stream()
        .anyMatch(entry ->
            OWN_ENTRY.matcher(entry.getFileName().toString()).matches() && !isEmpty(entry));
  }

  /**
   * An empty directory isn't data, because an installer may have created the log directory in
   * advance.
   */
  private static boolean isEmpty(Path entry) {
    String[] names = entry.toFile().list();
    return names != null && names.length == 0;
  }
}
