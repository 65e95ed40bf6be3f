package io.mooring.dialect.consul.kv;

import com.google.protobuf.ByteString;
import io.mooring.catalogue.store.Decision;
import io.mooring.catalogue.store.Keys;
import io.mooring.catalogue.store.Read;
import io.mooring.catalogue.store.ReadResult;
import io.mooring.catalogue.store.StoredKey;
import io.mooring.catalogue.store.TxnBuilder;
import io.mooring.dialect.consul.kv.KvReader.Pair;
import io.mooring.dialect.consul.kv.TxnOperation.Verb;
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
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Translates a Consul transaction into a single store transaction.
 *
 * <p>In Consul, each operation sees the effects of the earlier ones, whereas the store evaluates
 * all conditions first and can write each key only once. Each attempt therefore reads the keys,
 * runs the operations on in-memory copies, and writes the differences on the condition that no key
 * has changed. Metadata changes only together with its value, so the condition on the value covers
 * both.
 *
 * <p>No condition can detect that a key was deleted from a tree. However, {@code get-tree} cannot
 * affect the outcome, so it needs no condition: its result is built afterward, from the tree at the
 * revision before the write.
 */
final class KvTransaction {

  private static final Comparator<String> KEY_ORDER =
      Comparator.comparing(
          ByteString::copyFromUtf8, ByteString.unsignedLexicographicalComparator());

  /** An operation whose condition failed, identified by its zero-based position. */
  record Failure(int position, String reason) {}

  /** The result of one operation. */
  interface Result {

    /**
     * Returns the resulting pairs.
     *
     * @param revision the revision of the write, which becomes the index of the keys that it puts
     * @param trees the trees as they were before the write, by prefix
     */
    Stream<Pair> pairs(long revision, Map<String, List<Pair>> trees);
  }

  /**
   * The outcome of an attempt. If there are any failures, nothing is written.
   *
   * @param trees the trees read for {@code get-tree}, by prefix
   */
  record Outcome(
      List<Result> results,
      List<Failure> failures,
      Map<String, List<Pair>> trees,
      boolean writes) {}

  private record KeyReads(Read value, Read meta) {}

  private final List<TxnOperation> operations;
  private final Map<String, KeyReads> keyReads = new HashMap<>();

  /** Keyed by the position of the lock operation. */
  private final Map<Integer, LockReads> lockReads = new TreeMap<>();

  /** Counts the keys in each tree to be deleted, by prefix. */
  private final Map<String, Read> treeCounts = new HashMap<>();

  private final TreeReads treeReads;

  KvTransaction(List<TxnOperation> operations) {
    this.operations = operations;
    this.treeReads = treeReadsAt(0);
    Set<String> returned = new HashSet<>();
    operations.stream()
        .filter(op -> op.verb().returnsValue())
        .forEach(op -> returned.add(op.key()));
    for (int position = 0; position < operations.size(); position++) {
      TxnOperation operation = operations.get(position);
      String key = operation.key();
      if (operation.verb() == Verb.DELETE_TREE) {
        treeCounts.put(key, Read.prefix(key).countOnly());
      } else if (operation.verb() != Verb.GET_TREE) {
        Read value = returned.contains(key) ? Read.key(key) : Read.key(key).keysOnly();
        keyReads.put(key, new KeyReads(value, Read.key(ConsulKeys.meta(key))));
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
    reads.addAll(treeCounts.values());
    reads.addAll(treeReads.all());
    return reads;
  }

  /**
   * Returns the reads for {@code get-tree} at the given revision, or at the latest one if it is 0.
   */
  TreeReads treeReadsAt(long revision) {
    Stream<String> prefixes =
        operations.stream().filter(op -> op.verb() == Verb.GET_TREE).map(TxnOperation::key);
    return new TreeReads(prefixes.toList(), revision);
  }

  Decision<Outcome> decide(ReadResult found) {
    return new Attempt(found).decide();
  }

  /** Reads whole trees, with their values and metadata. */
  static final class TreeReads {
    private final Map<String, KeyReads> byPrefix = new HashMap<>();

    private TreeReads(List<String> prefixes, long revision) {
      for (String prefix : prefixes) {
        Read values = Read.prefix(prefix).atRevision(revision);
        Read metas = Read.prefix(ConsulKeys.meta(prefix)).atRevision(revision);
        byPrefix.put(prefix, new KeyReads(values, metas));
      }
    }

    List<Read> all() {
      return byPrefix.values().stream().flatMap(it -> Stream.of(it.value(), it.meta())).toList();
    }

    Map<String, List<Pair>> parse(ReadResult found) {
      Map<String, List<Pair>> trees = new HashMap<>();
      byPrefix.forEach((prefix, reads) -> trees.put(prefix, pairsOf(reads, found)));
      return trees;
    }

    private static List<Pair> pairsOf(KeyReads reads, ReadResult found) {
      Map<String, StoredKey> metas = new HashMap<>();
      found.all(reads.meta()).forEach(meta -> metas.put(meta.key(), meta));
      return found.all(reads.value()).stream()
          .map(value -> new Pair(value, KvMeta.of(value, metas.get(ConsulKeys.meta(value.key())))))
          .toList();
    }
  }

  /** The working copy of a key: its stored state, and its state after the operations so far. */
  private static final class WorkingCopy {
    private final StoredKey stored;
    private final KvMeta storedMeta;
    private boolean exists;
    private ByteString value;
    private KvMeta meta;

    /** Whether the current value was put by this transaction. */
    private boolean written;

    WorkingCopy(StoredKey stored, StoredKey storedMeta) {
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

    /**
     * Returns whether the key has the given index. An absent key has index 0. A key written by this
     * transaction never matches, because no client can know its new index.
     */
    boolean hasIndex(long index) {
      return exists ? !written && stored.modRevision() == index : index == 0;
    }

    LongFunction<Pair> capture(boolean withValue) {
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
    private final Map<String, WorkingCopy> copies = new TreeMap<>(KEY_ORDER);
    private final List<String> deletedTrees = new ArrayList<>();
    private final List<String> emptyTrees = new ArrayList<>();
    private final Set<String> markedDirectories = new HashSet<>();
    private final List<Result> results = new ArrayList<>();
    private final List<Failure> failures = new ArrayList<>();

    Attempt(ReadResult found) {
      this.found = found;
      keyReads.forEach((key, reads) ->
          copies.put(key, new WorkingCopy(found.one(reads.value()), found.one(reads.meta()))));
    }

    Decision<Outcome> decide() {
      checkLockDelays();
      if (failures.isEmpty()) {
        for (int position = 0; position < operations.size(); position++) {
          run(position, operations.get(position));
        }
      }
      boolean hasChanges =
          !deletedTrees.isEmpty()
              || copies.values().stream().anyMatch(copy -> copy.written || isDeleted(copy));
      boolean writes = hasChanges && failures.isEmpty();
      Outcome outcome = new Outcome(results, failures, treeReads.parse(found), writes);
      return writes ? Decision.commit(toTransaction(), outcome) : Decision.done(outcome);
    }

    /**
     * Records a failure for each lock whose key is in its lock delay. Consul checks lock delays
     * first, and runs no operations if any is in effect.
     */
    private void checkLockDelays() {
      lockReads.forEach((position, lock) -> {
        if (!lock.isAvailable(found, KvMeta.NONE)) {
          String name = operations.get(position).name();
          failures.add(
              new Failure(position, "failed to lock key \"" + name + "\" due to lock delay"));
        }
      });
    }

    private void run(int position, TxnOperation operation) {
      switch (operation.verb()) {
        case DELETE_TREE -> deleteTree(operation.key());
        case GET_TREE -> results.add(captureTree(operation.key()));
        default -> runOnKey(position, operation);
      }
    }

    /**
     * An empty tree gets no delete mark. Otherwise, requests could keep writing to a full store
     * indefinitely.
     */
    private void deleteTree(String prefix) {
      boolean isEmpty = found.count(Objects.requireNonNull(treeCounts.get(prefix))) == 0;
      (isEmpty ? emptyTrees : deletedTrees).add(prefix);
      copiesUnder(prefix).forEach(WorkingCopy::delete);
    }

    /** Overlays the effects of the operations so far on the stored tree. */
    private Result captureTree(String prefix) {
      List<String> deleted = List.copyOf(deletedTrees);
      Set<String> removed = new HashSet<>();
      Map<String, LongFunction<Pair>> written = new HashMap<>();
      for (WorkingCopy copy : copiesUnder(prefix)) {
        if (copy.written) {
          written.put(copy.stored.key(), copy.capture(true));
        } else if (!copy.exists) {
          removed.add(copy.stored.key());
        }
      }
      return (revision, trees) -> {
        Map<String, Pair> tree = new TreeMap<>(KEY_ORDER);
        Objects.requireNonNull(trees.get(prefix)).forEach(it -> tree.put(it.value().key(), it));
        tree.keySet()
            .removeIf(key -> removed.contains(key) || deleted.stream().anyMatch(key::startsWith));
        written.forEach((key, pair) -> tree.put(key, pair.apply(revision)));
        return tree.values().stream();
      };
    }

    private void runOnKey(int position, TxnOperation operation) {
      WorkingCopy copy = Objects.requireNonNull(copies.get(operation.key()));
      String failureText = failureReason(position, operation, copy);
      if (failureText != null) {
        failures.add(new Failure(position, failureText));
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
        case CHECK_NOT_EXISTS, GET_TREE -> {
          return;
        }
        case GET, GET_OR_EMPTY, CHECK_INDEX, CHECK_SESSION -> {}
      }
      LongFunction<Pair> pair = copy.capture(operation.verb().returnsValue());
      results.add((revision, trees) -> Stream.of(pair.apply(revision)));
    }

    /** Returns the reason why the operation fails, in Consul's wording, or null if it can run. */
    private @Nullable String failureReason(int position, TxnOperation operation, WorkingCopy copy) {
      String key = "key \"" + operation.name() + "\"";
      boolean hasIndex = copy.hasIndex(operation.index());
      boolean holdsLock = copy.meta.session().equals(operation.session());
      return switch (operation.verb()) {
        case SET, DELETE, DELETE_TREE, GET_OR_EMPTY, GET_TREE -> null;
        case CAS -> failureUnless(hasIndex, "failed to set " + key + ", index is stale");
        case DELETE_CAS ->
            failureUnless(hasIndex || !copy.exists, "failed to delete " + key + ", index is stale");
        case GET -> failureUnless(copy.exists, key + " doesn't exist");
        case CHECK_NOT_EXISTS -> failureUnless(!copy.exists, key + " exists");
        case CHECK_INDEX ->
            copy.exists
                ? failureUnless(hasIndex, "failed index check for " + key)
                : "failed to check index, " + key + " doesn't exist";
        case CHECK_SESSION ->
            copy.exists
                ? failureUnless(holdsLock, "failed session check for " + key)
                : "failed to check session, " + key + " doesn't exist";
        case UNLOCK ->
            failureUnless(
                holdsLock,
                "failed to unlock " + key + ", lock isn't held, or is held by another session");
        case LOCK -> lockFailureReason(Objects.requireNonNull(lockReads.get(position)), copy, key);
      };
    }

    private @Nullable String lockFailureReason(LockReads lock, WorkingCopy copy, String key) {
      if (!lock.hasValidSession(found)) {
        return lock.invalidSessionText();
      }
      return failureUnless(
          lock.isAvailable(found, copy.meta), "failed to lock " + key + ", lock is already held");
    }

    private TxnBuilder toTransaction() {
      TxnBuilder transaction = new TxnBuilder();
      lockReads.values().forEach(lock -> lock.ifUnchanged(transaction, found));
      emptyTrees.forEach(prefix -> transaction.ifAbsent(Keys.prefix(prefix)));
      deletedTrees.forEach(prefix -> transaction.nested(treeDeletion(prefix)));
      copies.forEach((key, copy) -> {
        transaction.ifUnchanged(copy.stored);
        if (copy.written || isDeleted(copy)) {
          transaction.nested(change(key, copy));
        }
      });
      return transaction.touch(ConsulKeys.LAST_WRITE);
    }

    private TxnBuilder change(String key, WorkingCopy copy) {
      TxnBuilder step = copy.meta.writeTo(new TxnBuilder(), key);
      if (copy.written) {
        copy.storedMeta.putValue(step, copy.stored, copy.value, copy.meta);
      } else {
        mark(step.delete(key), ConsulKeys.directoryOf(key));
      }
      if (copy.storedMeta.isLocked() && !copy.storedMeta.session().equals(copy.meta.session())) {
        step.delete(ConsulKeys.heldLock(copy.storedMeta.session(), key));
      }
      if (copy.meta.isLocked()) {
        step.touch(ConsulKeys.heldLock(copy.meta.session(), key));
      }
      return step;
    }

    /**
     * Deletes a tree except for the keys that the transaction puts, because the store rejects a put
     * and a delete of the same key.
     */
    private TxnBuilder treeDeletion(String prefix) {
      List<Keys> ranges = new ArrayList<>();
      for (String base : List.of("", ConsulKeys.META)) {
        ByteString from = ByteString.copyFromUtf8(base + prefix);
        for (WorkingCopy copy : copiesUnder(prefix)) {
          if (copy.written) {
            String keptKey = base + copy.stored.key();
            ByteString to = ByteString.copyFromUtf8(keptKey);
            if (!from.equals(to)) {
              ranges.add(new Keys(from, to));
            }
            from = ByteString.copyFromUtf8(keptKey + '\0');
          }
        }
        ranges.add(new Keys(from, Keys.prefix(base + prefix).end()));
      }
      TxnBuilder step = new TxnBuilder();
      ranges.forEach(step::delete);
      mark(step, ConsulKeys.parentOf(prefix));
      return step;
    }

    /**
     * Adds the directory's delete mark, at most once. If the directory is now empty, the {@code
     * OrphanCollector} moves the mark later.
     */
    private void mark(TxnBuilder step, String directory) {
      if (markedDirectories.add(directory)) {
        step.touch(ConsulKeys.deleteMark(directory));
      }
    }

    private List<WorkingCopy> copiesUnder(String prefix) {
      return copies.values().stream().filter(copy -> copy.stored.key().startsWith(prefix)).toList();
    }
  }

  private static boolean isDeleted(WorkingCopy copy) {
    return copy.stored.exists() && !copy.exists;
  }

  private static @Nullable String failureUnless(boolean condition, String failureText) {
    return condition ? null : failureText;
  }
}
