package io.mooring.dialect.consul.kv;

import io.mooring.catalogue.store.Keys;
import io.mooring.catalogue.store.Read;
import io.mooring.catalogue.store.ReadResult;
import io.mooring.catalogue.store.Transaction;
import java.util.List;

/**
 * The keys that remember deletes for the indexes of the KV.
 *
 * <p>The index of a prefix is the greatest revision of its values and of the marks of its
 * directories. So it is the same on every member, and after any restart or compaction; Spring
 * refreshes an application whenever it differs. Whatever has no values has the index of the last
 * write of any value, as in Consul.
 *
 * <p>An instance holds the reads of the marks for one key or prefix.
 */
final class IndexMarks {

  private final Read newestBelow;
  private final Read ofDirectory;
  private final Read lastWrite = Read.key(OwnKeys.LAST_WRITE);

  IndexMarks(String prefix) {
    this.newestBelow = Read.prefix(OwnKeys.deleteMark(prefix)).newest();
    this.ofDirectory = Read.key(OwnKeys.deleteMark(OwnKeys.directoryOf(prefix)));
  }

  List<Read> reads() {
    return List.of(newestBelow, ofDirectory, lastWrite);
  }

  /** Returns the revision of the last delete that may have had the prefix; 0 for none. */
  long lastDelete(ReadResult found) {
    return Math.max(found.one(newestBelow).modRevision(), found.one(ofDirectory).modRevision());
  }

  long lastWrite(ReadResult found) {
    return found.one(lastWrite).modRevision();
  }

  /** Returns the step that marks the delete of a key, for the transaction that deletes it. */
  static Transaction forDeleteOf(String key) {
    // Conditions see the store before the delete, so they test the keys on both sides of it.
    String directory = OwnKeys.directoryOf(key);
    Transaction ifLast = new Transaction().ifAbsent(keysAfter(key, directory));
    if (!key.equals(directory)) {
      ifLast.ifAbsent(Keys.between(directory, key));
    }
    return mark(ifLast, directory);
  }

  private static Keys keysAfter(String key, String directory) {
    String afterDirectory = directory.substring(0, directory.length() - 1) + (char) ('/' + 1);
    return Keys.between(key + '\0', afterDirectory);
  }

  /** Returns the step that marks a delete which has happened in a directory. */
  static Transaction forPastDeleteIn(String directory) {
    return mark(new Transaction().ifAbsent(Keys.prefix(directory)), directory);
  }

  /** A directory that is empty loses its marks, and its parent gets one. */
  private static Transaction mark(Transaction ifEmpty, String directory) {
    return markEmptied(ifEmpty, directory)
        .otherwise(new Transaction().touch(OwnKeys.deleteMark(directory)));
  }

  /** Adds the marks for the delete of all keys with a prefix. */
  static Transaction markEmptied(Transaction transaction, String prefix) {
    return transaction
        .delete(Keys.prefix(OwnKeys.deleteMark(prefix)))
        .touch(OwnKeys.deleteMark(OwnKeys.parentOf(prefix)));
  }
}
