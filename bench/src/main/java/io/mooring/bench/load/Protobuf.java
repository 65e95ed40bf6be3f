package io.mooring.bench.load;

import com.google.protobuf.CodedOutputStream;
import io.netty.buffer.ByteBuf;

/**
 * Encodes and decodes the few protobuf fields that the workloads need, directly in the connection's
 * buffers. Message objects would double the load generator's CPU time.
 */
final class Protobuf {

  private static final int VARINT = 0;
  private static final int FIXED64 = 1;
  static final int BYTES = 2;
  private static final int FIXED32 = 5;

  private Protobuf() {}

  static void writeVarint(ByteBuf out, long value) {
    long rest = value;
    while ((rest & ~0x7FL) != 0) {
      out.writeByte((int) (rest & 0x7F) | 0x80);
      rest >>>= 7;
    }
    out.writeByte((int) rest);
  }

  /** Writes a varint field. The field number must be below 16. */
  static void writeNumber(ByteBuf out, int field, long value) {
    out.writeByte(field << 3 | VARINT);
    writeVarint(out, value);
  }

  /** Writes the tag and length of a length-delimited field. The caller writes its contents next. */
  static void writeBytesHeader(ByteBuf out, int field, int length) {
    out.writeByte(field << 3 | BYTES);
    writeVarint(out, length);
  }

  static long readVarint(ByteBuf in) {
    long value = 0;
    for (int shift = 0; shift < 64; shift += 7) {
      byte next = in.readByte();
      value |= (long) (next & 0x7F) << shift;
      if (next >= 0) {
        return value;
      }
    }
    throw new IllegalStateException("a response contains an unterminated varint");
  }

  /** Returns the encoded size of a length-delimited field whose number is below 16. */
  static int fieldSize(int bytes) {
    return 1 + CodedOutputStream.computeUInt32SizeNoTag(bytes) + bytes;
  }

  /**
   * Returns the value of a varint field, or 0 if it is absent. Leaves the reader index unchanged.
   */
  static long peekNumber(ByteBuf message, int field) {
    int start = message.readerIndex();
    long value =
        seek(message, field << 3 | VARINT, message.writerIndex()) ? readVarint(message) : 0;
    message.readerIndex(start);
    return value;
  }

  /** Like {@link #peekNumber}, but for a field of the first message in field {@code outer}. */
  static long peekNestedNumber(ByteBuf message, int outer, int field) {
    int start = message.readerIndex();
    boolean found =
        seek(message, outer << 3 | BYTES, message.writerIndex())
            && seek(message, field << 3 | VARINT, readFieldEnd(message));
    long value = found ? readVarint(message) : 0;
    message.readerIndex(start);
    return value;
  }

  /**
   * Advances to the value of the next field with the given tag. Returns false if there is none
   * before {@code end}.
   */
  static boolean seek(ByteBuf in, int expectedTag, int end) {
    while (in.readerIndex() < end) {
      int tag = (int) readVarint(in);
      if (tag == expectedTag) {
        return true;
      }
      skip(in, tag);
    }
    return false;
  }

  /** Reads the length of a length-delimited field, and returns the index just past its contents. */
  static int readFieldEnd(ByteBuf in) {
    int length = (int) readVarint(in);
    return in.readerIndex() + length;
  }

  /** Skips the value of a field whose tag has been read. */
  static void skip(ByteBuf in, int tag) {
    switch (tag & 7) {
      case VARINT -> readVarint(in);
      case FIXED64 -> in.skipBytes(8);
      case BYTES -> in.skipBytes((int) readVarint(in));
      case FIXED32 -> in.skipBytes(4);
      default ->
          throw new IllegalStateException("a response contains a field with an unknown wire type");
    }
  }
}
