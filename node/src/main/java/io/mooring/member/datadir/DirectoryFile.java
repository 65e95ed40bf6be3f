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
 * The DIRECTORIES file. Members use it to detect a peer that has lost its data (see {@link
 * io.mooring.peer.DirectoryGuard}), and startup uses it to detect a copied directory or a leftover
 * flag. Older releases ignore the file, or skip the lines that they don't know.
 *
 * <pre>
 *   own=5be1f0c2a7d94e11                         this data directory's random ID
 *   joining=true                                 present only while true
 *   name=a                                       at the previous startup, URL-encoded
 *   peer-url=http%3A%2F%2F10.0.0.1%3A2380        one line for each URL that it advertised
 *   force-new-cluster=false                      whether it had that flag
 *   refused-as-copy=true                         present only if it was rejected as a copy
 *   member-8e9e05c52164694d=5be1f0c2a7d94e11     the directory of each member that has served
 *   checksum=1c291ca3                            CRC-32C of the lines above
 * </pre>
 *
 * @param joining whether the member joined automatically and has never requested promotion. No
 *     quorum has depended on such a member, so it may start over if the leader removes it. For a
 *     read replica, whether it has never caught up
 * @param location the name and peer URLs at the previous startup or restore; null if not recorded
 * @param rejectedAsCopy whether a peer rejected that startup in favor of the original. For a read
 *     replica, whether it has found a leader with another history
 */
public record DirectoryFile(
    DirectoryIds ids,
    boolean joining,
    @Nullable Location location,
    PreviousStart previousStart,
    boolean rejectedAsCopy) {

  private static final String OWN = "own";
  private static final String JOINING = "joining";
  private static final String NAME = "name";
  private static final String PEER_URL = "peer-url";
  private static final String FORCE = "force-new-cluster";
  private static final String REJECTED = "refused-as-copy";
  private static final String MEMBER = "member-";
  private static final String CHECKSUM = "checksum";

  /** Creates the file for a directory with no recorded startup. */
  public DirectoryFile(DirectoryIds ids, boolean joining) {
    this(ids, joining, null, PreviousStart.UNKNOWN, false);
  }

  /** Returns a copy with different IDs. */
  public DirectoryFile withIds(DirectoryIds changed) {
    return new DirectoryFile(changed, joining, location, previousStart, rejectedAsCopy);
  }

  /** Returns a copy for a member that may now vote. */
  public DirectoryFile withJoinCompleted() {
    return new DirectoryFile(ids, false, location, previousStart, rejectedAsCopy);
  }

  /** Returns a copy that records a restore, or a startup that has passed its checks. */
  public DirectoryFile withStartup(Location newLocation, PreviousStart start) {
    return new DirectoryFile(ids, joining, newLocation, start, false);
  }

  /** Returns this file updated to record that a peer rejected the directory as a copy. */
  public DirectoryFile withRejectedAsCopy() {
    return new DirectoryFile(ids, joining, location, previousStart, true);
  }

  /** Returns the file for a new directory, with a random ID. */
  static DirectoryFile random() {
    return new DirectoryFile(
        DirectoryIds.newBuilder().setOwn(new SecureRandom().nextLong() | 1).build(), false);
  }

  /**
   * Reads a data directory's file, or returns null if there is none.
   *
   * @throws io.mooring.base.StartupException if it is corrupt
   */
  public static @Nullable DirectoryFile read(Path root) throws IOException {
    if (!Files.exists(DataFile.DIRECTORIES.in(root))) {
      return null;
    }
    StateFile file = StateFile.read(DataFile.DIRECTORIES.in(root));
    String text = file.text();
    String body = text.substring(0, Math.max(0, text.lastIndexOf(CHECKSUM + "=")));
    if (!text.equals(body + CHECKSUM + "=" + checksum(body) + "\n")) {
      throw DataDirectory.error(
          root, DataFile.DIRECTORIES.path() + " is corrupted; restore it, or replace the member");
    }
    DirectoryIds.Builder ids = DirectoryIds.newBuilder();
    boolean joining = false;
    String name = null;
    List<String> peerUrls = new ArrayList<>();
    PreviousStart previousStart = PreviousStart.UNKNOWN;
    boolean rejectedAsCopy = false;
    for (StateFile.Line line : file.lines()) {
      String key = line.key();
      String value = line.value();
      switch (key) {
        case OWN -> ids.setOwn(parseId(value));
        case JOINING -> joining = Boolean.parseBoolean(value);
        case NAME -> name = URLDecoder.decode(value, StandardCharsets.UTF_8);
        case PEER_URL -> peerUrls.add(URLDecoder.decode(value, StandardCharsets.UTF_8));
        case FORCE -> previousStart = PreviousStart.of(Boolean.parseBoolean(value));
        case REJECTED -> rejectedAsCopy = Boolean.parseBoolean(value);
        default -> {
          if (key.startsWith(MEMBER)) {
            ids.putServed(parseId(key.substring(MEMBER.length())), parseId(value));
          }
        }
      }
    }
    Location location = name == null ? null : new Location(name, peerUrls);
    return new DirectoryFile(ids.build(), joining, location, previousStart, rejectedAsCopy);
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
    if (rejectedAsCopy) {
      file.add(REJECTED, true);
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
