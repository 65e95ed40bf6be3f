package io.mooring.member.datadir;

import io.mooring.api.internalpb.DirectoryIds;
import io.mooring.membership.CopyDecision.Location;
import io.mooring.membership.ForceDecision.PreviousStart;
import java.io.IOException;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The file DIRECTORIES, by which members recognize one that has lost its data, see {@link
 * io.mooring.peer.DirectoryGuard}, and by which a start recognizes a copy and a forgotten flag.
 * Releases that do not know it leave it alone, and those that know fewer lines skip the others.
 *
 * <pre>
 *   own=5be1f0c2a7d94e11                         the random id of this data directory
 *   joining=true                                 only while that holds
 *   name=a                                       of the previous start, URL-encoded
 *   peer-url=http%3A%2F%2F10.0.0.1%3A2380        one line for each that it has advertised
 *   force-new-cluster=false                      whether it had that flag
 *   refused-as-copy=true                         only if it has ended that way
 *   member-8e9e05c52164694d=5be1f0c2a7d94e11     the directory of each member that has served
 *   checksum=1c291ca3                            CRC-32C of the lines above
 * </pre>
 *
 * @param joining whether the member has joined by itself, and has never asked to vote. It has then
 *     promised nothing, and may begin anew if the leader drops it
 * @param location of the previous start or of the restore; null if that has recorded none
 * @param refusedAsCopy whether another member has refused that start in favour of the original
 */
public record DirectoryFile(
    DirectoryIds ids,
    boolean joining,
    @Nullable Location location,
    PreviousStart previousStart,
    boolean refusedAsCopy) {

  private static final String OWN = "own";
  private static final String JOINING = "joining";
  private static final String NAME = "name";
  private static final String PEER_URL = "peer-url";
  private static final String FORCE = "force-new-cluster";
  private static final String REFUSED = "refused-as-copy";
  private static final String MEMBER = "member-";
  private static final String CHECKSUM = "checksum";

  /** Creates the file of a directory that has recorded no start. */
  public DirectoryFile(DirectoryIds ids, boolean joining) {
    this(ids, joining, null, PreviousStart.UNKNOWN, false);
  }

  /** Returns this file with other ids. */
  public DirectoryFile withIds(DirectoryIds changed) {
    return new DirectoryFile(changed, joining, location, previousStart, refusedAsCopy);
  }

  /** Returns this file for a member that may vote. */
  public DirectoryFile joined() {
    return new DirectoryFile(ids, false, location, previousStart, refusedAsCopy);
  }

  /** Returns this file after a start that has passed its checks, or after a restore. */
  public DirectoryFile startedAt(Location now, PreviousStart start) {
    return new DirectoryFile(ids, joining, now, start, false);
  }

  /** Returns this file after another member has refused the directory as a copy. */
  public DirectoryFile refused() {
    return new DirectoryFile(ids, joining, location, previousStart, true);
  }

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
    if (!Files.exists(DataFile.DIRECTORIES.in(root))) {
      return null;
    }
    StateFile file = StateFile.read(DataFile.DIRECTORIES.in(root));
    String text = file.text();
    String body = text.substring(0, Math.max(0, text.lastIndexOf(CHECKSUM + "=")));
    if (!text.equals(body + CHECKSUM + "=" + checksum(body) + "\n")) {
      throw DataDirectory.refuse(
          root, DataFile.DIRECTORIES.path() + " is corrupted; restore it, or replace the member");
    }
    DirectoryIds.Builder ids = DirectoryIds.newBuilder();
    boolean joining = false;
    String name = null;
    List<String> peerUrls = new ArrayList<>();
    PreviousStart previousStart = PreviousStart.UNKNOWN;
    boolean refusedAsCopy = false;
    for (StateFile.Line line : file.lines()) {
      String key = line.key();
      String value = line.value();
      switch (key) {
        case OWN -> ids.setOwn(parseId(value));
        case JOINING -> joining = Boolean.parseBoolean(value);
        case NAME -> name = URLDecoder.decode(value, StandardCharsets.UTF_8);
        case PEER_URL -> peerUrls.add(URLDecoder.decode(value, StandardCharsets.UTF_8));
        case FORCE -> previousStart = PreviousStart.of(Boolean.parseBoolean(value));
        case REFUSED -> refusedAsCopy = Boolean.parseBoolean(value);
        default -> {
          if (key.startsWith(MEMBER)) {
            ids.putServed(parseId(key.substring(MEMBER.length())), parseId(value));
          }
        }
      }
    }
    Location location = name == null ? null : new Location(name, peerUrls);
    return new DirectoryFile(ids.build(), joining, location, previousStart, refusedAsCopy);
  }

  /** Writes the file atomically. */
  void write(Path root, Syncs syncs) throws IOException {
    StateFile file = new StateFile().add(OWN, Long.toHexString(ids.getOwn()));
    if (joining) {
      file.add(JOINING, true);
    }
    if (location != null) {
      file.add(NAME, URLEncoder.encode(location.name(), StandardCharsets.UTF_8));
      for (String url : location.peerUrls()) {
        file.add(PEER_URL, URLEncoder.encode(url, StandardCharsets.UTF_8));
      }
    }
    if (previousStart != PreviousStart.UNKNOWN) {
      file.add(FORCE, previousStart == PreviousStart.WITH_FLAG);
    }
    if (refusedAsCopy) {
      file.add(REFUSED, true);
    }
    new TreeMap<>(ids.getServedMap())
        .forEach((member, id) -> file.add(MEMBER + Long.toHexString(member), Long.toHexString(id)));
    syncs.replace(DataFile.DIRECTORIES.in(root), file.add(CHECKSUM, checksum(file.text())).bytes());
  }

  private static long parseId(String hex) {
    return Long.parseUnsignedLong(hex, 16);
  }

  private static String checksum(String lines) {
    CRC32C checksum = new CRC32C();
    checksum.update(lines.getBytes(StandardCharsets.UTF_8));
    return Long.toHexString(checksum.getValue());
  }
}
