package io.mooring.storage.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineListener;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.WriteBatch;
import java.nio.file.Path;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** RocksDB has no log of its own, so a start replays all that was not flushed. */
class IdleFlushTest implements EngineListener {

  @TempDir Path directory;
  private final BlockingQueue<Long> durableIndexes = new LinkedBlockingQueue<>();

  @Test
  void anIdleStoreIsFlushedAfterManyWritesButNotAfterFew() throws InterruptedException {
    EngineConfig config = EngineConfig.of(directory, this, new PinRegistry());
    try (MvccEngine engine = new RocksEngineProvider().open(config)) {
      put(engine, 1, (int) (config.maxBacklogBytes() / 10));
      assertThat(durableIndexes.poll(1, TimeUnit.MINUTES)).isEqualTo(1);

      put(engine, 2, 100);
      assertThat(durableIndexes.poll(1_500, TimeUnit.MILLISECONDS)).isNull();
    }
  }

  @Override
  public void durable(long appliedIndex) {
    durableIndexes.add(appliedIndex);
  }

  @Override
  public void failed(EngineException cause) {
    throw cause;
  }

  private static void put(MvccEngine engine, int index, int valueBytes) {
    WriteBatch batch = engine.begin();
    Revision at = new Revision(index + 1, 0);
    batch.put(at, new byte[] {(byte) index}, at.main(), 1, 0, new byte[valueBytes]);
    batch.commit(index, 1, at.main(), -1);
  }
}
