package io.mooring.dialect.consul;

import com.google.protobuf.ByteString;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.store.Decision;
import io.mooring.catalogue.store.Keys;
import io.mooring.catalogue.store.Read;
import io.mooring.catalogue.store.ReadResult;
import io.mooring.catalogue.store.StoredKey;
import io.mooring.catalogue.store.Transaction;
import io.mooring.dialect.consul.KvReader.Pair;
import io.mooring.dialect.consul.TxnOperation.Verb;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Turns Consul's operations into one transaction of the store.
 *
 * <p>In Consul each operation sees those before it. The store tests all conditions first, and
 * writes a key only once. So an attempt reads the keys, runs the operations on copies, and writes
 * the differences on condition that no key has changed. A meta changes only with its value, so the
 * condition on the value covers both.
 */
final class KvTransaction {

  private static final Comparator<String> KEY_ORDER =
      Comparator.comparing(
          ByteString::copyFromUtf8, ByteString.unsignedLexicographicalComparator());

  /** An operation whose condition does not hold, by its position from 0. */
  record Failure(int position, String reason) {}

  /**
   * What an attempt has found. With a failure, nothing is written.
   *
   * @param results each takes the revision of the write, which is the index of what it puts
   */
  record Outcome(List<LongFunction<Pair>> results, List<Failure> failures) {}

  private record KeyReads(Read value, Read meta) {}

  private final List<TxnOperation> operations;
  private final Map<String, KeyReads> keyReads = new HashMap<>();

  /** By the position of their operation. */
  private final Map<Integer, LockReads> lockReads = new HashMap<>();

  KvTransaction(List<TxnOperation> operations) {
    this.operations = operations;
    Set<String> returned = new HashSet<>();
    operations.stream()
        .filter(one -> one.verb().returnsValue())
        .forEach(one -> returned.add(one.key()));
    for (int position = 0; position < operations.size(); position++) {
      TxnOperation operation = operations.get(position);
      String key = operation.key();
      if (operation.verb() != Verb.DELETE_TREE) {
        Read value = returned.contains(key) ? Read.key(key) : Read.key(key).keysOnly();
        keyReads.put(key, new KeyReads(value, Read.key(OwnKeys.meta(key))));
      }
      if (operation.verb() == Verb.LOCK) {
        lockReads.put(position, new LockReads(key, operation.session()));
      }
    }
  }

  List<Read> reads() {
    List<Read> reads = new ArrayList<>();
    keyReads.values().forEach(key -> reads.addAll(List.of(key.value(), key.meta())));
    lockReads.values().forEach(lock -> reads.addAll(lock.all()));
    return reads;
  }

  Decision<Outcome> decide(ReadResult found) {
    return new Attempt(found).decide();
  }

  /** One key, as it was read and as the operations so far have left it. */
  private static final class Copy {
    private final StoredKey stored;
    private final KvMeta storedMeta;
    private boolean exists;
    private ByteString value;
    private KvMeta meta;

    /** Whether it has a value that the transaction puts. */
    private boolean written;

    Copy(StoredKey stored, StoredKey storedMeta) {
      this.stored = stored;
      this.storedMeta = KvMeta.of(stored, storedMeta);
      this.exists = stored.exists();
      this.value = stored.value();
      this.meta = this.storedMeta;
    }

    void put(TxnOperation operation, KvMeta lock) {
      exists = true;
      written = true;
      value = operation.value();
      meta = lock.withFlags(operation.flags());
    }

    void delete() {
      exists = false;
      written = false;
      value = ByteString.EMPTY;
      meta = KvMeta.NONE;
    }

    /** The index of an absent key is 0. No client knows the one that this transaction gives. */
    boolean hasIndex(long index) {
      return exists ? !written && stored.modRevision() == index : index == 0;
    }

    LongFunction<Pair> snapshot(boolean withValue) {
      ByteString key = stored.keyBytes();
      ByteString shown = withValue ? value : ByteString.EMPTY;
      KvMeta metaNow = meta;
      long created = stored.createRevision();
      if (written) {
        return revision ->
            new Pair(
                new StoredKey(key, shown, created == 0 ? revision : created, revision, 0), metaNow);
      }
      StoredKey unwritten =
          exists
              ? new StoredKey(key, shown, created, stored.modRevision(), 0)
              : new StoredKey(key, shown, 0, 0, 0);
      return revision -> new Pair(unwritten, metaNow);
    }
  }

  private final class Attempt {
    private final ReadResult found;
    private final Map<String, Copy> copies = new TreeMap<>(KEY_ORDER);
    private final List<String> deletedTrees = new ArrayList<>();
    private final Set<String> markedDirectories = new HashSet<>();
    private final Outcome outcome = new Outcome(new ArrayList<>(), new ArrayList<>());

    Attempt(ReadResult found) {
      this.found = found;
      keyReads.forEach(
          (key, reads) ->
              copies.put(key, new Copy(found.one(reads.value()), found.one(reads.meta()))));
    }

    Decision<Outcome> decide() {
      for (int position = 0; position < operations.size(); position++) {
        run(position, operations.get(position));
      }
      boolean changes =
          !deletedTrees.isEmpty()
              || copies.values().stream().anyMatch(copy -> copy.written || isDeleted(copy));
      if (!changes || !outcome.failures().isEmpty()) {
        return Decision.done(outcome);
      }
      return Decision.commit(toTransaction(), outcome);
    }

    private void run(int position, TxnOperation operation) {
      if (operation.verb() == Verb.DELETE_TREE) {
        deletedTrees.add(operation.key());
        copiesBelow(operation.key()).forEach(Copy::delete);
        return;
      }
      Copy copy = Objects.requireNonNull(copies.get(operation.key()));
      String objection = objection(position, operation, copy);
      if (objection != null) {
        String name =
            operation.key().substring(OwnKeys.valuesOf(Namespace.ofKey(operation.key())).length());
        outcome.failures().add(new Failure(position, "key \"" + name + "\" " + objection));
        return;
      }
      switch (operation.verb()) {
        case SET, CAS -> copy.put(operation, copy.meta);
        case LOCK -> copy.put(operation, copy.meta.lockedBy(operation.session()));
        case UNLOCK -> copy.put(operation, copy.meta.unlocked());
        case DELETE, DELETE_CAS, DELETE_TREE -> {
          copy.delete();
          return;
        }
        case CHECK_NOT_EXISTS -> {
          return;
        }
        case GET, GET_OR_EMPTY, CHECK_INDEX, CHECK_SESSION -> {}
      }
      outcome.results().add(copy.snapshot(operation.verb().returnsValue()));
    }

    /** Returns what is wrong with the key of an operation; null if the operation can run. */
    private @Nullable String objection(int position, TxnOperation operation, Copy copy) {
      boolean hasIndex = copy.hasIndex(operation.index());
      boolean holds = copy.meta.session().equals(operation.session());
      return switch (operation.verb()) {
        case SET, DELETE, DELETE_TREE, GET_OR_EMPTY -> null;
        case CAS -> unless(hasIndex, "has another index: index is stale");
        case DELETE_CAS -> unless(hasIndex || !copy.exists, "has another index: index is stale");
        case CHECK_INDEX -> unless(hasIndex && copy.exists, "failed index check");
        case GET -> unless(copy.exists, "doesn't exist");
        case CHECK_NOT_EXISTS -> unless(!copy.exists, "exists");
        case CHECK_SESSION -> unless(holds, "failed session check");
        case UNLOCK -> unless(holds, "is not locked by this session");
        case LOCK -> objectionToLock(Objects.requireNonNull(lockReads.get(position)), copy);
      };
    }

    private @Nullable String objectionToLock(LockReads lock, Copy copy) {
      if (!lock.hasValidSession(found)) {
        return "cannot be locked: " + lock.invalidSessionText();
      }
      return unless(lock.isAvailable(found, copy.meta), "is locked, or in its lock delay");
    }

    /** Each key and each tree is a nested step, since the store limits the steps of one level. */
    private Transaction toTransaction() {
      Transaction transaction = new Transaction();
      lockReads.values().forEach(lock -> lock.ifUnchanged(transaction, found));
      deletedTrees.forEach(prefix -> transaction.nested(treeDeletion(prefix)));
      copies.forEach(
          (key, copy) -> {
            transaction.ifUnchanged(copy.stored);
            if (copy.written || isDeleted(copy)) {
              transaction.nested(change(key, copy));
            }
          });
      transaction.touch(OwnKeys.LAST_WRITE);
      return onlyDeletes() ? transaction.onReserve() : transaction;
    }

    /** A tree alone does not count: it gets its marks even if it is empty, any number of times. */
    private boolean onlyDeletes() {
      return copies.values().stream().noneMatch(copy -> copy.written)
          && copies.values().stream().anyMatch(KvTransaction::isDeleted);
    }

    private Transaction change(String key, Copy copy) {
      Transaction step = copy.meta.writeTo(new Transaction(), key);
      if (copy.written) {
        step.put(key, copy.value);
      } else {
        mark(step.delete(key), OwnKeys.directoryOf(key));
      }
      if (copy.storedMeta.isLocked() && !copy.storedMeta.session().equals(copy.meta.session())) {
        step.delete(OwnKeys.held(copy.storedMeta.session(), key));
      }
      if (copy.meta.isLocked()) {
        step.touch(OwnKeys.held(copy.meta.session(), key));
      }
      return step;
    }

    /** It leaves out the keys that the transaction puts: the store refuses both for one key. */
    private Transaction treeDeletion(String prefix) {
      Transaction step = new Transaction();
      for (String base : List.of("", OwnKeys.META)) {
        ByteString from = ByteString.copyFromUtf8(base + prefix);
        for (Copy copy : copiesBelow(prefix)) {
          if (copy.written) {
            String spared = base + copy.stored.key();
            ByteString to = ByteString.copyFromUtf8(spared);
            if (!from.equals(to)) {
              step.delete(new Keys(from, to));
            }
            from = ByteString.copyFromUtf8(spared + '\0');
          }
        }
        step.delete(new Keys(from, Keys.prefix(base + prefix).end()));
      }
      mark(step, OwnKeys.parentOf(prefix));
      return step;
    }

    /** The {@link OrphanCollector} moves the mark of a directory that has become empty. */
    private void mark(Transaction step, String directory) {
      if (markedDirectories.add(directory)) {
        step.touch(OwnKeys.deleteMark(directory));
      }
    }

    private List<Copy> copiesBelow(String prefix) {
      return copies.values().stream().filter(copy -> copy.stored.key().startsWith(prefix)).toList();
    }
  }

  private static boolean isDeleted(Copy copy) {
    return copy.stored.exists() && !copy.exists;
  }

  private static @Nullable String unless(boolean holds, String objection) {
    return holds ? null : objection;
  }
}
