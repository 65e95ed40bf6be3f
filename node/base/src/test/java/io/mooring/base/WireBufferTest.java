package io.mooring.base;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

class WireBufferTest {

  private static final int LENT_CHUNKS = 4;

  private final ChunkPool pool = new ChunkPool((long) LENT_CHUNKS * WireBuffer.CHUNK_BYTES);

  /** Writes the same with and without a pool, also when the pool has no more chunks. */
  @Test
  void chunksOfThePoolHoldTheSameBytes() {
    Random random = new Random(3);
    for (int round = 0; round < 20; round++) {
      WireBuffer pooled = new WireBuffer(100, pool);
      WireBuffer plain = new WireBuffer(100);
      for (int i = 0; i < 40; i++) {
        byte[] value = new byte[random.nextInt(30_000)];
        random.nextBytes(value);
        for (WireBuffer buffer : List.of(pooled, plain)) {
          buffer.writeBytesField(2, ByteBuffer.wrap(value));
          buffer.writeInt64Field(3, i * 1_000_000L);
          buffer.writeBytesField(4, value);
        }
      }
      assertThat(pooled.size()).isEqualTo(plain.size());
      assertThat(pool.lentCount()).isEqualTo(LENT_CHUNKS);
      assertThat(pooled.toByteArray()).isEqualTo(plain.toByteArray());
      pooled.recycle();
      assertThat(pool.lentCount()).isZero();
    }
  }

  @Test
  void aSmallBufferGrowsInProportionToItsContent() {
    WireBuffer buffer = new WireBuffer(64);
    buffer.writeInt64Field(1, 7);
    buffer.writeBytesField(2, new byte[500]);
    buffer.writeInt64Field(4, 1);
    assertThat(buffer.chunks().stream().mapToInt(ByteBuffer::capacity).sum())
        .isLessThan(3 * buffer.size());
  }

  /** The field begins at each of the last bytes of a chunk, so it ends in that one or the next. */
  @Test
  void aFieldMayCrossTheEndOfAChunk() {
    ByteBuffer value = ByteBuffer.allocateDirect(203);
    value.put(0, "x".repeat(203).getBytes(StandardCharsets.US_ASCII)).put(3, (byte) 7).position(3);
    for (int left = 0; left < 240; left++) {
      WireBuffer pooled = new WireBuffer(10, pool);
      WireBuffer plain = new WireBuffer(10);
      for (WireBuffer buffer : List.of(pooled, plain)) {
        buffer.writeBytes(ByteBuffer.allocate(10 + WireBuffer.CHUNK_BYTES - left));
        buffer.writeBytesField(2, value);
        buffer.writeBytesField(300, value);
      }
      assertThat(pooled.toByteArray()).as("%d bytes left", left).isEqualTo(plain.toByteArray());
      pooled.recycle();
    }
  }

  @Test
  void chunksMoveWithTheirBytes() {
    ByteArrayOutputStream expected = new ByteArrayOutputStream();
    WireBuffer inner = new WireBuffer(100, pool);
    byte[] value = new byte[WireBuffer.CHUNK_BYTES];
    new Random(5).nextBytes(value);
    inner.writeBytes(ByteBuffer.wrap(value));
    expected.writeBytes(value);
    WireBuffer outer = new WireBuffer(10);
    outer.transferFrom(inner);
    outer.writeBytes(ByteBuffer.wrap(value));
    expected.writeBytes(value);
    assertThat(outer.toByteArray()).isEqualTo(expected.toByteArray());
    outer.recycle();
    inner.abandon();
    assertThat(pool.lentCount()).isZero();
  }

  /** The pool never lends a forgotten chunk again, and never has more than its limit. */
  @Test
  void forgottenChunksAreReplacedOnceTheyAreCollected() {
    List<WireBuffer> ofAConnection = new ArrayList<>(List.of(fill()));
    assertThat(pool.lentCount()).isEqualTo(LENT_CHUNKS);
    ofAConnection.forEach(WireBuffer::abandon);
    ofAConnection.forEach(WireBuffer::recycle);
    assertThat(pool.lentCount()).isZero();
    assertThat(fill().chunks()).noneMatch(ByteBuffer::isDirect);

    ofAConnection.clear();
    Awaitility.await()
        .until(() -> {
          System.gc();
          WireBuffer next = fill();
          int lent = pool.lentCount();
          next.recycle();
          return lent == LENT_CHUNKS;
        });
  }

  private WireBuffer fill() {
    WireBuffer buffer = new WireBuffer(100, pool);
    buffer.writeBytes(ByteBuffer.wrap(new byte[LENT_CHUNKS * WireBuffer.CHUNK_BYTES]));
    return buffer;
  }
}
