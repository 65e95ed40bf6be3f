package io.mooring.storage.lmdb;

import io.mooring.api.storage.ordered.Space;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.Map;
import java.util.stream.Stream;
import org.lmdbjava.Dbi;
import org.lmdbjava.DbiFlags;
import org.lmdbjava.Env;
import org.lmdbjava.Stat;
import org.lmdbjava.Txn;

/**
 * The named databases of an environment: one for each {@link Space} and one for {@link LongKeys}.
 */
final class LmdbDatabases {

  /** Number of databases; LMDB needs this limit when the environment is opened. */
  static final int COUNT = Space.values().length + 1;

  /**
   * The disk usage of the databases.
   *
   * @param bytes the total size of the pages that contain rows
   * @param hasLargeValues whether any value is stored on overflow pages
   */
  record Usage(long bytes, boolean hasLargeValues) {

    private Usage plus(Stat stat) {
      long pages = stat.branchPages + stat.leafPages + stat.overflowPages;
      return new Usage(bytes + stat.pageSize * pages, hasLargeValues || stat.overflowPages > 0);
    }
  }

  private static final String LONG_KEYS = "longkeys";

  private final Map<Space, Dbi<ByteBuffer>> bySpace = new EnumMap<>(Space.class);
  private final Dbi<ByteBuffer> longKeys;
  private final LeafPage.Geometry geometry;

  LmdbDatabases(Env<ByteBuffer> env) {
    for (Space space : Space.values()) {
      bySpace.put(space, open(env, space.storedName()));
    }
    longKeys = open(env, LONG_KEYS);
    geometry = new LeafPage.Geometry(env.stat().pageSize);
  }

  private static Dbi<ByteBuffer> open(Env<ByteBuffer> env, String name) {
    return env.dbiBuilder().name(name).nativeComparator().flags(DbiFlags.MDB_CREATE).open();
  }

  /**
   * Whether some databases are missing because the first open, which creates them, never completed.
   */
  static boolean areIncomplete(Path dataFile) {
    if (LmdbDataFile.isMissingOrEmpty(dataFile)) {
      return true;
    }
    try (LmdbDataFile file = new LmdbDataFile(dataFile)) {
      LmdbDataFile.Meta meta = file.newestMeta();
      return meta.commit() < COUNT
          && meta.main().rows() < COUNT; // creating each database takes one commit
    } catch (IOException e) {
      throw LmdbDataFile.unreadable(dataFile, e);
    }
  }

  static boolean isDatabaseName(String name) {
    return name.equals(LONG_KEYS)
        || Stream.of(Space.values()).anyMatch(space -> space.storedName().equals(name));
  }

  Dbi<ByteBuffer> of(Space space) {
    Dbi<ByteBuffer> database = bySpace.get(space);
    if (database == null) {
      throw new IllegalStateException("no database for " + space);
    }
    return database;
  }

  Dbi<ByteBuffer> longKeys() {
    return longKeys;
  }

  LeafPage.Geometry geometry() {
    return geometry;
  }

  Usage usage(Txn<ByteBuffer> txn) {
    Usage usage = new Usage(0, false).plus(longKeys.stat(txn));
    for (Dbi<ByteBuffer> database : bySpace.values()) {
      usage = usage.plus(database.stat(txn));
    }
    return usage;
  }
}
