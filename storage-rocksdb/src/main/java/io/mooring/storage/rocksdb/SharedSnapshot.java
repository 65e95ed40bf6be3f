package io.mooring.storage.rocksdb;

import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.Snapshot;

/**
 * One RocksDB snapshot that all views between two commits share. Taking a snapshot locks the
 * database for a moment, and there are far more reads than commits. The store releases it at the
 * next commit, so that it does not block RocksDB's compaction; the last view frees it.
 */
final class SharedSnapshot {

  private final RocksDB db;
  private final RefCount databaseUsers;
  private final Snapshot snapshot;
  private final ReadOptions readOptions;

  private final RefCount users = new RefCount(this::release);
  private final long commits;

  /**
   * Takes a snapshot. The caller has entered the database as a user; the snapshot leaves it when it
   * is freed.
   *
   * @param commits number of commits that the snapshot certainly contains, counted before this call
   */
  SharedSnapshot(RocksDB db, RefCount databaseUsers, long commits) {
    this.commits = commits;
    this.db = db;
    this.databaseUsers = databaseUsers;
    snapshot = db.getSnapshot();
    readOptions = new ReadOptions().setSnapshot(snapshot).setVerifyChecksums(true);
  }

  /** The number of commits that the snapshot contains, at least. */
  long commits() {
    return commits;
  }

  boolean tryEnter() {
    return users.tryEnter();
  }

  void leave() {
    users.leave();
  }

  /** Never changes, so the views of many threads may share it. */
  ReadOptions readOptions() {
    return readOptions;
  }

  private void release() {

    readOptions.close();
    db.releaseSnapshot(snapshot);
    snapshot.close();
    databaseUsers.leave();
  }
}
