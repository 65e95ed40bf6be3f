package io.mooring.bench.engine;

import io.mooring.api.os.FileOps;
import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineListener;
import io.mooring.api.storage.EngineProvider;
import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.Version;
import io.mooring.api.storage.WriteBatch;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.ServiceLoader;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Threads;

/**
 * An engine in a temporary directory, written to as the apply thread would: each put first reads
 * the key's latest version, gets its own main revision, and counts as one Raft log entry.
 *
 * <p>Keys have 20 bytes. Payloads have {@value #PAYLOAD_BYTES} bytes, which represent a 256-byte
 * value plus its encoding overhead. They are random, so that no engine can compress them. The JVM
 * uses the same garbage collector and module options that {@code ./mooring} gives a server.
 */
@State(Scope.Benchmark)
@Threads(1)
@Fork(
    value = 1,
    jvmArgsAppend = {
      "-XX:+UseParallelGC",
      "--add-opens=java.base/java.nio=ALL-UNNAMED",
      "--add-exports=java.base/sun.nio.ch=ALL-UNNAMED"
    })
@SuppressWarnings("NullAway.Init") // each benchmark's setup opens the engine first
public abstract class EngineFixture {

  static final int PAYLOAD_BYTES = 300;

  private static final byte[] KEY_PREFIX = "/bench/key".getBytes(StandardCharsets.US_ASCII);
  private static final int KEY_BYTES = 20;
  private static final int POOL_BYTES = 1 << 20;

  /** Name of the engine's provider. */
  @Param({"memory", "lmdb", "rocksdb"})
  public String engine = "";

  private final SplittableRandom random = new SplittableRandom(20);
  private final byte[] pool = new byte[POOL_BYTES];
  private final AtomicReference<@Nullable EngineException> fault = new AtomicReference<>();
  private Path directory;
  private MvccEngine store;

  /** Opens an engine in a new directory under {@code java.io.tmpdir}. */
  void open() throws IOException {
    random.nextBytes(pool);
    directory = Files.createTempDirectory("mooring-bench-" + engine);

    EngineListener listener = cause -> fault.compareAndSet(null, cause);
    EngineConfig config = EngineConfig.of(directory, listener, new PinRegistry());
    store =
        ServiceLoader.load(EngineProvider.class).stream()
            .map(ServiceLoader.Provider::get)
            .filter(provider -> provider.name().equals(engine))
            .findFirst()
            .orElseThrow(() -> new IllegalArgumentException("no engine named " + engine))
            .open(config);
  }

  MvccEngine engine() {
    return store;
  }

  int nextInt(int bound) {
    return random.nextInt(bound);
  }

  /** Returns the key with the given number. Keys sort in numeric order. */
  static byte[] key(int number) {
    byte[] key = Arrays.copyOf(KEY_PREFIX, KEY_BYTES);
    int rest = number;
    for (int i = KEY_BYTES - 1; i >= KEY_PREFIX.length; i--) {
      key[i] = (byte) ('0' + rest % 10);
      rest /= 10;
    }
    return key;
  }

  /** Puts the keys 0 to count - 1 in order. */
  void load(int count, int putsPerCommit) {
    for (int next = 0; next < count; next += putsPerCommit) {
      int first = next;
      commit(Math.min(putsPerCommit, count - first), i -> first + i);
    }
  }

  /** Commits one batch of puts to random keys. */
  void putRandom(int puts, int keys) {
    commit(puts, i -> random.nextInt(keys));
  }

  private void put(WriteBatch batch, long main, byte[] key) {
    Version old = batch.latest(key, false);
    byte[] payload = new byte[PAYLOAD_BYTES];
    System.arraycopy(pool, random.nextInt(POOL_BYTES - PAYLOAD_BYTES), payload, 0, PAYLOAD_BYTES);
    long create = old == null ? main : old.createRevision();
    long version = old == null ? 1 : old.version() + 1;
    batch.put(new Revision(main, 0), key, create, version, 0, payload);
  }

  private void commit(int puts, IntUnaryOperator keys) {
    WriteBatch batch = store.begin();
    EngineState before = store.state();
    long main = before.revision();
    for (int i = 0; i < puts; i++) {
      put(batch, ++main, key(keys.applyAsInt(i)));
    }
    batch.commit(before.appliedIndex() + puts, 1, main, before.compactRevision());
    store.maintain();
    EngineException cause = fault.get();
    if (cause != null) {
      throw cause;
    }
  }

  /** Raises the compact revision in a separate commit. */
  void compact(long revision) {
    EngineState state = store.state();
    store.begin().commit(state.appliedIndex() + 1, 1, state.revision(), revision);
  }

  /** Closes the engine and deletes its directory. */
  @TearDown(Level.Trial)
  public void closeAndDelete() throws IOException {
    store.close();
    FileOps.deleteTree(directory);
  }
}
