package io.mooring.storage.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Table files are read only while gets are slow and the store fits into memory. */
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

  private long loadedAfter(int slowGets) throws InterruptedException {
    for (int i = 0; i < Preloader.SAMPLES; i++) {
      preloader.sample(i < slowGets ? 500_000 : 10_000);
    }
    return preloader.awaitIdle();
  }

  @Test
  void aFewSlowGetsLoadNothing() throws InterruptedException {
    assertThat(loadedAfter(10)).isZero();
    assertThat(loadedAfter(10)).isZero();
  }

  @Test
  void aColdStoreIsLoadedAndAgainOnlyAfterARest() throws InterruptedException {
    assertThat(loadedAfter(50)).isEqualTo(300_000);
    assertThat(loadedAfter(50)).isEqualTo(300_000);
    nowNs += Preloader.MIN_REST_NS;
    assertThat(loadedAfter(50)).isEqualTo(600_000);
  }

  @Test
  void aStoreThatDoesNotFitIsNotLoaded() throws InterruptedException {
    limitBytes--;
    assertThat(loadedAfter(50)).isZero();
  }

  @Test
  void aClosedStoreIsNotLoaded() throws InterruptedException {
    preloader.close();
    assertThat(loadedAfter(50)).isZero();
  }
}
