package io.mooring.storage.rocksdb;

import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.Snapshot;

/**
 * A RocksDB snapshot that is shared by all views opened between two commits. Taking a snapshot
 * briefly locks the database, and reads far outnumber commits. The store drops its reference at the
 * next commit, so that the snapshot does not hold back RocksDB's compactions. The last view then
 * frees the snapshot.
 */
final class SharedSnapshot {

  private final RocksDB db;
  private final RefCount databaseUsers;
  private final Snapshot snapshot;
  private final ReadOptions readOptions;

  private final RefCount users = new RefCount(this::freeNativeResources);
  private final long commits;

  /**
   * Takes a snapshot. The caller must have acquired a reference to the database, which is released
   * when the snapshot is freed.
   *
   * @param commits the number of commits that the snapshot is guaranteed to contain, counted before
   *     this call
   */
  SharedSnapshot(RocksDB db, RefCount databaseUsers, long commits) {
    this.commits = commits;
    this.db = db;
    this.databaseUsers = databaseUsers;
    snapshot = db.getSnapshot();
    readOptions = new ReadOptions().setSnapshot(snapshot).setVerifyChecksums(true);
  }

  /** Returns a lower bound on the number of commits that the snapshot contains. */
  long commits() {
    return commits;
  }

  boolean tryRetain() {
    return users.tryRetain();
  }

  void releaseReference() {
    users.releaseReference();
  }

  /** The options never change, so views on different threads may share them. */
  ReadOptions readOptions() {
    return readOptions;
  }

  private void freeNativeResources() {

    readOptions.close();
    db.releaseSnapshot(snapshot);
    snapshot.close();
    databaseUsers.releaseReference();
  }
}
