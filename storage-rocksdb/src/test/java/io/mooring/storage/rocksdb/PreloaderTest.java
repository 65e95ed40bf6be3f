package io.mooring.storage.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Table files are read only if the store fits into memory, and with a rest between two passes. */
class PreloaderTest {

  @TempDir Path directory;
  private long limitBytes = 300_000;
  private long nowNs;
  private Preloader preloader;

  @BeforeEach
  void createFiles() throws IOException {
    Files.write(directory.resolve("000001.sst"), new byte[100_000]);
    Files.write(directory.resolve("000002.sst"), new byte[200_000]);
    Files.write(directory.resolve("000003.log"), new byte[50_000]);
    preloader = new Preloader(directory, () -> limitBytes, () -> nowNs);
  }

  private long preload() throws InterruptedException {
    preloader.start();
    return preloader.awaitIdle();
  }

  @Test
  void aColdStoreIsLoadedAndAgainOnlyAfterARest() throws InterruptedException {
    assertThat(preload()).isEqualTo(300_000);
    assertThat(preload()).isEqualTo(300_000);
    nowNs += Preloader.MIN_PAUSE_NS;
    assertThat(preload()).isEqualTo(600_000);
  }

  @Test
  void aStoreThatDoesNotFitIsNotLoaded() throws InterruptedException {
    limitBytes--;
    assertThat(preload()).isZero();
  }

  @Test
  void aClosedStoreIsNotLoaded() throws InterruptedException {
    preloader.close();
    assertThat(preload()).isZero();
  }
}
