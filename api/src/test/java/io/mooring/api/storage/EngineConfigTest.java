package io.mooring.api.storage;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** The caches follow the size of the store and of the heap. */
class EngineConfigTest {

  private static final long MIB = 1 << 20;
  private static final long GIB = 1 << 30;

  @Test
  void aSmallStoreGetsNoMoreOnALargeMachine() {
    assertThat(EngineConfig.cacheBytesFor(GIB, 64 * GIB)).isEqualTo(256 * MIB);
  }

  @Test
  void aLargeStoreGetsWhatTheHeapAllows() {
    assertThat(EngineConfig.cacheBytesFor(96 * GIB, 64 * GIB)).isEqualTo(6 * GIB);
    assertThat(EngineConfig.cacheBytesFor(96 * GIB, 4 * GIB)).isEqualTo(GIB);
  }

  @Test
  void aSmallContainerGetsSmallCaches() {
    assertThat(EngineConfig.cacheBytesFor(GIB, 512 * MIB)).isEqualTo(128 * MIB);
    assertThat(EngineConfig.cacheBytesFor(GIB, 64 * MIB)).isEqualTo(64 * MIB);
  }
}
