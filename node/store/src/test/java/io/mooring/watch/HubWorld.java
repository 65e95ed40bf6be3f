package io.mooring.watch;

import com.google.protobuf.ByteString;
import io.mooring.api.mvccpb.Event;
import io.mooring.api.mvccpb.KeyValue;
import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineListener;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.Version;
import io.mooring.api.storage.WriteBatch;
import io.mooring.api.storage.transfer.TransferReader;
import io.mooring.api.storage.transfer.TransferWriter;
import io.mooring.apply.ChangeEvent;
import io.mooring.apply.EventBatch;
import io.mooring.apply.RevisionEvents;
import io.mooring.machine.View;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.simulated.SimScheduler;
import io.mooring.storage.memory.MemoryEngineProvider;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A hub on a simulated clock, with a memory engine and a writer in place of the apply thread. It
 * records the history that was written, for comparison with what watchers get.
 */
public final class HubWorld {

  /** A change that was written. */
  record Change(
      long revision, ByteString key, boolean delete, KeyValue kv, @Nullable KeyValue prev) {}

  public final SimScheduler sim;
  public final SimScheduler.SimLoop client;
  public final SimScheduler.SimLoop apply;
  final SimScheduler.SimLoop reader;
  final Random random;
  final PinRegistry pins = new PinRegistry();
  MvccEngine engine;
  public final WatchHub hub;
  final List<Change> history = new ArrayList<>();
  final TreeMap<ByteString, KeyValue> latest =
      new TreeMap<>(ByteString.unsignedLexicographicalComparator());

  /** Whether some of the batches compact. */
  public boolean compacts = true;

  /** Every revision that the store was compacted at. */
  final Set<Long> compactions = new HashSet<>();

  /** Collects the reads instead of running them; null while the reader works. */
  @Nullable List<Runnable> queuedReads;

  long revision = 1;
  long compactRevision = -1;
  long compactNext = -1;
  long readsRefused;
  long reads;
  long batchesDropped;
  private int opened;
  private long appliedIndex;
  private volatile View view;
  private final Path directory;

  /** Whether the member is cut off, so that writes reach neither its hub nor its view. */
  private boolean disconnected;

  /** Number of snapshots that the member has installed. */
  int installs;

  public HubWorld(long seed, Path directory, WatchLimits limits) {
    sim = new SimScheduler(seed);
    random = new Random(seed);
    client = sim.loop("client");
    apply = sim.loop("apply");
    reader = sim.loop("reader");
    this.directory = directory;
    engine = open(pins);
    view = View.of(engine);
    hub =
        new WatchHub(
            client,
            () -> view,
            task -> {
              if (random.nextInt(8) == 0) {
                readsRefused++;
                return false;
              }
              reads++;
              if (queuedReads == null) {
                reader.execute(task);
              } else {
                queuedReads.add(task);
              }
              return true;
            },
            pins,
            new WatchResponses(0xfedcba9876543210L, 7, () -> 3),
            limits);
  }

  private MvccEngine open(PinRegistry pinned) {
    try {
      Path empty = Files.createDirectories(directory.resolve("engine-" + opened++));
      return new MemoryEngineProvider()
          .open(
              EngineConfig.of(
                      empty,
                      new EngineListener() {
                        @Override
                        public void failed(EngineException cause) {
                          throw new AssertionError(cause);
                        }
                      },
                      pinned)
                  .withSyncs(false));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Creates another engine with the same content. */
  private MvccEngine copy(PinRegistry pinned) {
    MvccEngine created = open(pinned);
    try (Snapshot snapshot = engine.snapshot();
        TransferReader reader = TransferReader.into(created)) {
      TransferWriter writer = new TransferWriter(snapshot, 1 << 16);
      for (byte[] chunk = writer.nextChunk(); chunk != null; chunk = writer.nextChunk()) {
        reader.accept(chunk);
      }
      reader.finish();
    }
    return created;
  }

  /**
   * Cuts the member off for some batches. Meanwhile the others write and compact without regard to
   * its pins. Then it installs their snapshot: a new engine replaces the old one.
   */
  void installSnapshotAfter(int batches, int maxTransactions, int keyCount) {
    MvccEngine old = engine;
    long from = revision;
    engine = copy(new PinRegistry());
    disconnected = true;
    for (int i = 0; i < batches; i++) {
      writeBatch(maxTransactions, keyCount);
    }
    disconnected = false;
    MvccEngine others = engine;
    engine = copy(pins);
    others.close();
    view = View.of(engine);
    installs++;
    if (!hub.offer(new EventBatch(from, view, List.of()))) {
      batchesDropped++;
    }
    old.close();
  }

  /** The newest view. */
  public View view() {
    return view;
  }

  /** Returns the history as the events of a watcher of all keys, without previous values. */
  public List<Event> events() {
    return history.stream()
        .map(change ->
            Event.newBuilder()
                .setType(change.delete ? Event.EventType.DELETE : Event.EventType.PUT)
                .setKv(change.kv)
                .build())
        .toList();
  }

  /** Writes a batch of random transactions, on the apply thread. */
  public void writeBatch(int maxTransactions, int keyCount) {
    long from = revision;
    // Sometimes a watcher that wants previous values comes too late for a batch.
    boolean prevKv = hub.wantsPrevKv() && random.nextInt(8) > 0;
    WriteBatch batch = engine.begin();
    List<RevisionEvents> revisions = new ArrayList<>();
    int count = 1 + random.nextInt(maxTransactions);
    for (int i = 0; i < count; i++) {
      revision++;
      List<ChangeEvent> events = new ArrayList<>();
      int keys = random.nextInt(4) == 0 ? 1 + random.nextInt(4) : 1;
      int first = random.nextInt(keyCount);
      for (int sub = 0; sub < keys; sub++) {
        Revision at = new Revision(revision, events.size());
        ByteString key = key((first + sub) % keyCount);
        boolean deletes = latest.containsKey(key) && random.nextInt(4) == 0;
        ByteString value = ByteString.copyFromUtf8("v" + at.main() + "." + at.sub());
        change(batch, at, key, deletes ? null : value, prevKv, events);
      }
      if (events.isEmpty()) {
        revision--;
      } else {
        revisions.add(new RevisionEvents(revision, events));
      }
    }
    if (compacts && random.nextInt(10) == 0 && revision > 3) {
      compactRevision = Math.max(compactRevision, revision - random.nextInt(20));
    }
    commit(batch, from, revisions);
  }

  /**
   * Puts or deletes the first keys in one revision, on the apply thread.
   *
   * @param valueBytes negative to delete
   */
  public void writeAll(int keyCount, int valueBytes) {
    long from = revision++;
    WriteBatch batch = engine.begin();
    List<ChangeEvent> events = new ArrayList<>();
    for (int i = 0; i < keyCount; i++) {
      ByteString value = valueBytes < 0 ? null : ByteString.copyFrom(new byte[valueBytes]);
      change(batch, new Revision(revision, i), key(i), value, hub.wantsPrevKv(), events);
    }
    commit(batch, from, List.of(new RevisionEvents(revision, events)));
  }

  /** Writes one more revision, and compacts all others whatever is pinned. */
  public void compactDespitePins() {
    pins.expire(client.nowNs() + 2 * CatchUpPin.MAX_STALL_NS);
    compactNext = revision + 1;
    writeAll(1, 1);
  }

  private void commit(WriteBatch batch, long from, List<RevisionEvents> revisions) {
    compactRevision = Math.max(compactRevision, compactNext);
    compactions.add(compactRevision);
    batch.commit(++appliedIndex, 3, revision, compactRevision);
    while (engine.maintain()) {
      // reclaims at once, so that a read of compacted revisions fails
    }
    if (disconnected) {
      return;
    }
    view = View.of(engine);
    if (!hub.offer(new EventBatch(from, view, revisions))) {
      batchesDropped++;
    }
  }

  /** Puts a key, or deletes it if the value is null. */
  private void change(
      WriteBatch batch,
      Revision at,
      ByteString key,
      @Nullable ByteString value,
      boolean prevKnown,
      List<ChangeEvent> events) {
    KeyValue before = latest.get(key);
    byte[] keyBytes = key.toByteArray();
    if (value == null) {
      batch.delete(at, keyBytes);
      byte[] prev = prevKnown ? before.toByteArray() : null;
      events.add(ChangeEvent.delete(keyBytes, prev, prevKnown));
      KeyValue tombstone = KeyValue.newBuilder().setKey(key).setModRevision(at.main()).build();
      history.add(new Change(at.main(), key, true, tombstone, before));
      latest.remove(key);
    } else {
      KeyValue kv =
          KeyValue.newBuilder()
              .setKey(key)
              .setCreateRevision(before == null ? at.main() : before.getCreateRevision())
              .setModRevision(at.main())
              .setVersion(before == null ? 1 : before.getVersion() + 1)
              .setValue(value)
              .build();
      byte[] payload = kv.toByteArray();
      batch.put(at, keyBytes, kv.getCreateRevision(), kv.getVersion(), 0, payload);
      byte[] prev = prevKnown && before != null ? before.toByteArray() : null;
      events.add(ChangeEvent.put(keyBytes, payload, prev, prevKnown));
      history.add(new Change(at.main(), key, false, kv, before));
      latest.put(key, kv);
    }
  }

  /** The range of all keys: etcd's {"\0", "\0"}. */
  static final KeyRange ALL_KEYS =
      KeyRange.of(ByteString.copyFrom(new byte[1]), ByteString.copyFrom(new byte[1]));

  /** Returns a request for all events of a range, without any option. */
  static WatchSpec watch(long watchId, KeyRange range, long startRevision) {
    return new WatchSpec(watchId, range, startRevision, false, false, false, false, false);
  }

  static ByteString key(int number) {
    return ByteString.copyFromUtf8(String.format(Locale.ROOT, "k%03d", number));
  }

  /** Returns the newest version of a key in the engine, to debug the model. */
  @Nullable Version stored(ByteString key) {
    try (var snapshot = engine.snapshot()) {
      return snapshot.get(key.toByteArray(), Long.MAX_VALUE, true);
    }
  }
}
