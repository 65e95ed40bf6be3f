package io.mooring.dialect.consul.kv;

import io.mooring.catalogue.store.Keys;
import io.mooring.catalogue.store.Read;
import io.mooring.catalogue.store.ReadResult;
import io.mooring.catalogue.store.TxnBuilder;
import java.util.List;

/**
 * Marks are keys that record deletes, so that Consul KV indexes can reflect them.
 *
 * <p>The index of a prefix is the highest revision among its values and its directories' marks. It
 * is therefore the same on every member and survives restarts and compaction, which matters because
 * Spring refreshes an application whenever the index changes. As in Consul, a key or prefix with no
 * values has the index of the last write to any value.
 *
 * <p>An instance of this class holds the mark reads for one key or prefix.
 */
final class IndexMarks {

  private final Read newestUnderPrefix;
  private final Read ofDirectory;
  private final Read lastWrite = Read.key(ConsulKeys.LAST_WRITE);

  IndexMarks(String prefix) {
    this.newestUnderPrefix = Read.prefix(ConsulKeys.deleteMark(prefix)).newest();
    this.ofDirectory = Read.key(ConsulKeys.deleteMark(ConsulKeys.directoryOf(prefix)));
  }

  List<Read> reads() {
    return List.of(newestUnderPrefix, ofDirectory, lastWrite);
  }

  /**
   * Returns the revision of the last delete that may have affected the prefix, or 0 if there is
   * none.
   */
  long lastDelete(ReadResult found) {
    return Math.max(
        found.one(newestUnderPrefix).modRevision(), found.one(ofDirectory).modRevision());
  }

  long lastWrite(ReadResult found) {
    return found.one(lastWrite).modRevision();
  }

  /**
   * Returns the step that marks a key's deletion, to be nested in the transaction that deletes it.
   */
  static TxnBuilder forDeleteOf(String key) {
    // Conditions are evaluated before the delete, so test the ranges on either side of the key to
    // see whether the directory will be empty.
    String directory = ConsulKeys.directoryOf(key);
    TxnBuilder ifLast = new TxnBuilder().ifAbsent(keysAfter(key, directory));
    if (!key.equals(directory)) {
      ifLast.ifAbsent(Keys.between(directory, key));
    }
    return mark(ifLast, directory);
  }

  private static Keys keysAfter(String key, String directory) {
    String afterDirectory = directory.substring(0, directory.length() - 1) + (char) ('/' + 1);
    return Keys.between(key + '\0', afterDirectory);
  }

  /** Returns the step that marks a delete that has already been applied in the directory. */
  static TxnBuilder forPastDeleteIn(String directory) {
    return mark(new TxnBuilder().ifAbsent(Keys.prefix(directory)), directory);
  }

  /**
   * Marks the directory. If the directory is empty, deletes its marks and marks its parent instead.
   */
  private static TxnBuilder mark(TxnBuilder ifEmpty, String directory) {
    return markEmptied(ifEmpty, directory)
        .otherwise(new TxnBuilder().touch(ConsulKeys.deleteMark(directory)));
  }

  /** Adds the mark updates for deleting all keys under a prefix. */
  static TxnBuilder markEmptied(TxnBuilder transaction, String prefix) {
    return transaction
        .delete(Keys.prefix(ConsulKeys.deleteMark(prefix)))
        .touch(ConsulKeys.deleteMark(ConsulKeys.parentOf(prefix)));
  }
}
