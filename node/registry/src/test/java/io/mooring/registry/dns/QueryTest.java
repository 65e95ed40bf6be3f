package io.mooring.registry.dns;

import io.mooring.base.Limits;
import io.mooring.fuzz.Allocation;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.Random;
import org.junit.jupiter.api.Test;

class QueryTest {
  @Test
  void countsAndPointersAllocateNothing() {
    Random random = Allocation.random();
    byte[][] parts = {{0}, {1, 'a'}, {(byte) 0xc0, 12}, {0, 0, 41, 0, 0, 0, 0, 0, 0, 0, 0}, {-1}};
    for (int round = 0; round < 100; round++) {
      ByteBuf query =
          Unpooled.buffer()
              .writeInt(0)
              .writeShort(random.nextInt(3) - 1)
              .writeShort(random.nextInt())
              .writeInt(random.nextInt());
      while (query.readableBytes() < Limits.DNS_QUERY_BYTES) {
        byte[] part = parts[random.nextInt(parts.length)];
        for (int count = random.nextInt(130); count > 0; count--) {
          query.writeBytes(part);
        }
      }
      Allocation.assertAtMost(0, ByteBufUtil.hexDump(query), () -> Query.parse(query.duplicate()));
    }
  }
}
