package io.mooring.testing;

import io.mooring.member.datadir.DataFile;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Holds {@link DataFile} against real data directories. */
public final class DataFiles {

  private DataFiles() {}

  /** Returns the entries of a data directory, and of its member's folder, that the enum lacks. */
  public static List<String> unlisted(Path root) {
    return Stream.concat(names(root), names(DataFile.MEMBER.in(root)).map(name -> "member/" + name))
        .filter(path -> Stream.of(DataFile.values()).noneMatch(file -> matches(file, path)))
        .toList();
  }

  private static Stream<String> names(Path directory) {
    return Stream.ofNullable(directory.toFile().list()).flatMap(Stream::of);
  }

  private static boolean matches(DataFile file, String path) {
    return file.path().endsWith("-")
        ? path.startsWith(file.path())
        : path.equals(file.path()) || path.equals(file.path() + ".tmp");
  }
}
