package io.mooring.member.datadir;

import io.mooring.api.util.ReplicaIds;
import io.mooring.base.StartupException;
import io.mooring.base.Version;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The FORMAT file, which identifies the engine and the member that a data directory belongs to. It
 * is a text file with one {@code key=value} per line:
 *
 * <pre>
 *   product=mooring
 *   format=1              version of the directory layout and the Raft log
 *   engine=lmdb
 *   engine-format=1       version of the engine's files
 *   cluster-id=cdf818194e3a8c32
 *   member-id=8e9e05c52164694d
 *   written-by=0.1.0
 * </pre>
 *
 * @param format the version of the directory layout
 * @param engine the storage engine's name
 * @param engineFormat the version of the engine's files
 * @param identity the cluster and member IDs
 * @param writtenBy the Mooring release that created the directory or converted its store
 * @param corruptionMarker null unless the member is marked as corrupt
 */
public record FormatFile(
    int format,
    String engine,
    int engineFormat,
    Identity identity,
    String writtenBy,
    @Nullable CorruptionMarker corruptionMarker) {

  /** The layout version that this release writes. */
  static final int FORMAT = 1;

  /**
   * The same layout with a {@link CorruptionMarker}. Releases that would ignore the marker reject
   * this version.
   */
  private static final int MARKED_FORMAT = 2;

  /** The same layout for a read replica. Releases that would run it as a member reject this. */
  private static final int REPLICA_FORMAT = 3;

  private static final int MAX_BYTES = 4096;

  /** Returns the format for a new directory. */
  public static FormatFile of(String engine, int engineFormat, Identity identity) {
    return new FormatFile(
        unmarked(identity), engine, engineFormat, identity, Version.MOORING, null);
  }

  private static int unmarked(Identity owner) {
    return ReplicaIds.isReplica(owner.memberId()) ? REPLICA_FORMAT : FORMAT;
  }

  /**
   * Rejects a member's directory for a read replica, which might discard it, and the reverse.
   *
   * @throws StartupException with the remedy
   */
  public void checkRole(boolean asReplica, Path root) {
    boolean isReplica = ReplicaIds.isReplica(identity.memberId());
    if (asReplica && !isReplica) {
      throw DataDirectory.error(
          root,
          "belongs to member %s; remove read-replica, or give the replica its own data directory"
              .formatted(Long.toHexString(identity.memberId())));
    }
    if (isReplica && !asReplica) {
      throw DataDirectory.error(
          root,
          "belongs to a read replica; set read-replica, or use an empty data directory. If all"
              + " members are permanently lost, promote the replica with mooring recover");
    }
  }

  /** Returns a copy with a different corruption marker, or with none. */
  FormatFile withCorruptionMarker(@Nullable CorruptionMarker changed) {
    return new FormatFile(
        changed == null ? unmarked(identity) : MARKED_FORMAT,
        engine,
        engineFormat,
        identity,
        writtenBy,
        changed);
  }

  /** Whether the layout is newer than this release supports. */
  boolean isNewer() {
    return format > unmarked(identity) && corruptionMarker == null;
  }

  /** Reads a file, or returns null if it is missing, corrupt or belongs to another program. */
  static @Nullable FormatFile readIfValid(Path root, String name) {
    try {
      return Files.isRegularFile(root.resolve(name)) ? read(root, name) : null;
    } catch (IOException | StartupException e) {
      return null;
    }
  }

  /**
   * Reads {@link DataFile#FORMAT} or {@link DataFile#FORMAT_COPY}.
   *
   * @throws StartupException if the file is invalid; the message describes the problem
   */
  static FormatFile read(Path root, String name) throws IOException {
    Path file = root.resolve(name);
    if (Files.size(file) > MAX_BYTES) {
      throw DataDirectory.error(root, name + " is not a Mooring file");
    }
    // Earlier releases wrote numbers with their locale's digits, all of which parseInt accepts.
    Map<String, String> values = StateFile.read(file).values();
    if (!"mooring".equals(values.get("product"))) {
      throw DataDirectory.error(root, name + " is not a Mooring file");
    }
    try {
      int format = Integer.parseInt(required(values, "format"));
      return new FormatFile(
          format,
          required(values, "engine"),
          Integer.parseInt(required(values, "engine-format")),
          new Identity(
              Long.parseUnsignedLong(required(values, "cluster-id"), 16),
              Long.parseUnsignedLong(required(values, "member-id"), 16)),
          values.getOrDefault("written-by", "unknown"),
          format == MARKED_FORMAT ? CorruptionMarker.parse(values) : null);
    } catch (IllegalArgumentException e) {
      throw DataDirectory.error(root, name + " is corrupted: " + e.getMessage());
    }
  }

  /** Rejects a directory that has a different engine or a newer format. */
  public void checkReadableBy(FormatFile expected, Path root) {
    if (isNewer()) {
      throw DataDirectory.error(
          root,
          ("format %s was written by Mooring %s; this is Mooring %s, which supports up to format"
                  + " %s")
              .formatted(format, writtenBy, expected.writtenBy, expected.format));
    }
    if (!engine.equals(expected.engine)) { // another process converted it after FORMAT was read
      throw DataDirectory.error(
          root,
          "written by engine %s, but this process is configured for %s; try again"
              .formatted(engine, expected.engine));
    }
    if (engineFormat > expected.engineFormat) {
      throw DataDirectory.error(
          root,
          ("%s format %s was written by Mooring %s; this is Mooring %s, which supports up to format"
                  + " %s")
              .formatted(
                  engine, engineFormat, writtenBy, expected.writtenBy, expected.engineFormat));
    }
  }

  /** Writes the file atomically. */
  void write(Path file, Syncs syncs) throws IOException {
    syncs.replace(file, bytes());
  }

  byte[] bytes() {
    StateFile file =
        new StateFile()
            .add("product", "mooring")
            .add("format", format)
            .add("engine", engine)
            .add("engine-format", engineFormat)
            .add("cluster-id", Long.toHexString(identity.clusterId()))
            .add("member-id", Long.toHexString(identity.memberId()))
            .add("written-by", writtenBy);
    if (corruptionMarker != null) {
      corruptionMarker.addTo(file);
    }
    return file.bytes();
  }

  private static String required(Map<String, String> values, String key) {
    String value = values.get(key);
    if (value == null) {
      throw new IllegalArgumentException(key + " is missing");
    }
    return value;
  }
}
