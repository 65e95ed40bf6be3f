package io.mooring.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.base.MemoryAccount;
import io.mooring.base.WireBuffer;
import io.mooring.eventloop.ClientIdentity;
import org.junit.jupiter.api.Test;

class ReplyBufferTest {

  @Test
  void readsCannotUseTheShareOfWrites() {
    MemoryAccount replies = new MemoryAccount(80_000);
    try (ReplyBuffer read =
            ReplyBuffer.forRead(new WireBuffer(16), replies, ClientIdentity.MEMBER);
        ReplyBuffer write = ReplyBuffer.forWrite(new WireBuffer(16), replies)) {
      assertThat(read.reserve(75_000)).isTrue();
      assertThat(read.reserve(75_001)).isFalse();
      assertThat(write.reserve(5_000)).isTrue();
      assertThat(write.reserve(5_001)).isFalse();
    }
    assertThat(replies.usedBytes()).isZero();
  }
}
