package io.mooring.member.datadir;

import io.mooring.base.StartException;
import io.mooring.base.Version;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The file FORMAT, which says which engine and which member a data directory belongs to. It is text
 * with one {@code key=value} on each line:
 *
 * <pre>
 *   product=mooring
 *   format=1              version of the directory's layout and of the log
 *   engine=lmdb
 *   engine-format=1       version of what the engine writes
 *   cluster-id=cdf818194e3a8c32
 *   member-id=8e9e05c52164694d
 *   written-by=0.1.0
 * </pre>
 *
 * @param format version of the directory's layout
 * @param engine name of the storage engine
 * @param engineFormat version of the engine's files
 * @param identity cluster and member
 * @param writtenBy release of Mooring that has created the directory, or converted its store
 * @param mark null unless the member is damaged
 */
public record FormatFile(
    int format,
    String engine,
    int engineFormat,
    Identity identity,
    String writtenBy,
    @Nullable DamageMark mark) {

  /** Version of the layout that this release writes. */
  static final int FORMAT = 1;

  /**
   * That layout with a {@link DamageMark}. A release that would ignore the mark refuses the number.
   */
  private static final int MARKED_FORMAT = 2;

  private static final int MAX_BYTES = 4096;

  /** Returns the format of a new directory. */
  public static FormatFile of(String engine, int engineFormat, Identity identity) {
    return new FormatFile(FORMAT, engine, engineFormat, identity, Version.MOORING, null);
  }

  /** Returns this file with another mark, or without one. */
  FormatFile withMark(@Nullable DamageMark changed) {
    return new FormatFile(
        changed == null ? FORMAT : MARKED_FORMAT,
        engine,
        engineFormat,
        identity,
        writtenBy,
        changed);
  }

  /** Whether this release does not know the layout. */
  boolean isNewer() {
    return format > FORMAT && mark == null;
  }

  /**
   * Reads a file that may also be missing, damaged or of another program.
   *
   * @return null in those cases
   */
  static @Nullable FormatFile readIfValid(Path root, String name) {
    try {
      return Files.isRegularFile(root.resolve(name)) ? read(root, name) : null;
    } catch (IOException | StartException e) {
      return null;
    }
  }

  /**
   * Reads {@link DataFile#FORMAT} or {@link DataFile#FORMAT_COPY}.
   *
   * @throws StartException names the damage
   */
  static FormatFile read(Path root, String name) throws IOException {
    Path file = root.resolve(name);
    if (Files.size(file) > MAX_BYTES) {
      throw DataDirectory.refuse(root, name + " is not a Mooring file");
    }
    // Earlier releases wrote numbers in the digits of their locale, all of which parseInt reads.
    Map<String, String> values = StateFile.read(file).values();
    if (!"mooring".equals(values.get("product"))) {
      throw DataDirectory.refuse(root, name + " is not a Mooring file");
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
          format == MARKED_FORMAT ? DamageMark.parse(values) : null);
    } catch (IllegalArgumentException e) {
      throw DataDirectory.refuse(root, name + " is corrupted: " + e.getMessage());
    }
  }

  /** Refuses a directory of another engine or a newer format. */
  public void checkReadableBy(FormatFile wanted, Path root) {
    if (isNewer()) {
      throw DataDirectory.refuse(
          root,
          ("format %s was written by Mooring %s; this is Mooring %s, which supports up to format"
                  + " %s")
              .formatted(format, writtenBy, wanted.writtenBy, wanted.format));
    }
    if (!engine.equals(wanted.engine)) { // another process has converted it since FORMAT was read
      throw DataDirectory.refuse(
          root,
          "written by engine %s, but this process is configured for %s; try again"
              .formatted(engine, wanted.engine));
    }
    if (engineFormat > wanted.engineFormat) {
      throw DataDirectory.refuse(
          root,
          ("%s format %s was written by Mooring %s; this is Mooring %s, which supports up to format"
                  + " %s")
              .formatted(engine, engineFormat, writtenBy, wanted.writtenBy, wanted.engineFormat));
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
    if (mark != null) {
      mark.addTo(file);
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
