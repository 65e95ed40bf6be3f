package io.mooring.api.storage.tck;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineListener;
import io.mooring.api.storage.EngineProvider;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.Table;
import io.mooring.api.storage.WriteBatch;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ServiceLoader;

/**
 * The child process that {@link EngineCrashTck} kills. It applies the entries of {@link CrashModel}
 * to an engine, starting from the engine's applied index, until it is killed. Whenever the engine
 * reports a durable index, this process prints the line {@code durable <index>} before the listener
 * returns.
 *
 * <p>Arguments: engine name, directory, seed.
 */
public final class CrashChild {

  private static final long CACHE_BYTES = 16 << 20;
  private static final long MAX_BACKLOG_BYTES = 2 << 20;
  private static final long MAX_BACKLOG_ENTRIES = 1_000;
  private static final long BATCHES_PER_SYNC = 500;

  private CrashChild() {}

  /** Runs until the process is killed. */
  public static void main(String[] args) throws IOException {
    Path directory = Path.of(args[1]);
    CrashModel model = new CrashModel(Long.parseLong(args[2]));
    FileOutputStream out = new FileOutputStream(FileDescriptor.out);
    try (MvccEngine engine = open(args[0], directory, reporter(out))) {
      while (model.index() < engine.state().appliedIndex()) {
        model.next();
      }
      print(out, "start " + model.index());
      for (long batches = 1; ; batches++) {
        applyBatch(model, engine);
        engine.maintain();
        if (batches % BATCHES_PER_SYNC == 0) {
          engine.sync();
        }
      }
    }
  }

  /** Opens an engine by name, with limits so small that its background writer is always busy. */
  static MvccEngine open(String name, Path directory, EngineListener listener) {
    EngineConfig config =
        new EngineConfig(
            directory,
            listener,
            new PinRegistry(),
            CACHE_BYTES,
            MAX_BACKLOG_BYTES,
            MAX_BACKLOG_ENTRIES);
    return ServiceLoader.load(EngineProvider.class).stream()
        .map(ServiceLoader.Provider::get)
        .filter(provider -> provider.name().equals(name))
        .findFirst()
        .orElseThrow(() -> new IllegalArgumentException("no engine named " + name))
        .open(config);
  }

  private static void applyBatch(CrashModel model, MvccEngine engine) {
    WriteBatch batch = engine.begin();
    CrashModel.Entry entry;
    do {
      entry = model.next();
      for (CrashModel.Change change : entry.changes()) {
        Revision at = new Revision(change.main(), change.sub());
        if (change.tombstone()) {
          batch.delete(at, change.key());
        } else {
          byte[] payload = model.payload(change.main(), change.sub());
          batch.put(
              at,
              change.key(),
              change.createRevision(),
              change.version(),
              change.leaseId(),
              payload);
        }
      }
      batch.tablePut(Table.LEASE, tableKey(entry.tableRow()), tableValue(entry.index()));
    } while (!model.endsBatch(entry.index()));
    batch.commit(entry.index(), 1, entry.main(), entry.compactRevision());
  }

  /** Returns the key of a row in the only table that the model uses. */
  static byte[] tableKey(int row) {
    return new byte[] {(byte) row};
  }

  /** Returns the value of a table row, which is the index of the entry that wrote it. */
  static byte[] tableValue(long index) {
    return ByteBuffer.allocate(8).putLong(index).array();
  }

  private static EngineListener reporter(FileOutputStream out) {
    return new EngineListener() {
      @Override
      public void durable(long appliedIndex) {
        print(out, "durable " + appliedIndex);
      }

      @Override
      public void failed(EngineException cause) {
        print(out, "failed " + cause);
        Runtime.getRuntime().halt(3);
      }
    };
  }

  private static void print(FileOutputStream out, String line) {
    try {
      out.write((line + "\n").getBytes(StandardCharsets.US_ASCII));
    } catch (IOException e) {
      Runtime.getRuntime().halt(4);
    }
  }
}
