package io.mooring.machine.mvcc;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.ExtensionRegistryLite;
import com.google.protobuf.UnsafeByteOperations;
import io.mooring.api.mvccpb.KeyValue;
import io.mooring.api.util.Buffers;
import io.mooring.base.Check;
import io.mooring.base.WireBuffer;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Encodes a version's payload, which is one complete {@code mvccpb.KeyValue}. Fields are in
 * ascending order and zero fields are omitted, exactly as a protobuf library would write them:
 *
 * <pre>
 * | 0a, length, key | 10 create | 18 mod | 20 version | 2a, length, value | 30 lease |
 * </pre>
 *
 * <p>The payload is encoded once, into an exactly sized array. Responses and events then copy these
 * bytes instead of encoding them again.
 */
public final class KeyValueCodec {

  private static final int KEY = 0x0a;
  private static final int CREATE = 0x10;
  private static final int MOD = 0x18;
  private static final int VERSION = 0x20;
  private static final int VALUE = 0x2a;
  private static final int LEASE = 0x30;

  /** Returned by {@link #valueFieldOffset} if the payload's value is empty. */
  static final int NO_VALUE = -1;

  private KeyValueCodec() {}

  /** Encodes a version into a new array, which shares nothing with the arguments. */
  public static byte[] encode(
      byte[] key, long create, long mod, long version, ByteString value, long leaseId) {
    int valueSize = value.size();
    int valueFieldSize = valueSize == 0 ? 0 : 1 + varintSize(valueSize) + valueSize;
    byte[] out =
        new byte[sizeWithoutValue(key.length, create, mod, version, leaseId) + valueFieldSize];
    int at = writeHead(out, key, create, mod, version);
    if (valueSize != 0) {
      out[at++] = VALUE;
      at = WireBuffer.putVarint(out, at, valueSize);
      value.copyTo(out, at);
      at += valueSize;
    }
    at = writeLease(out, at, leaseId);
    Check.that(at == out.length, "encoded key-value size mismatch", at, out.length);
    return out;
  }

  /** Encodes a version without its value, for {@code keys_only}. */
  public static byte[] encodeKeyOnly(
      byte[] key, long create, long mod, long version, long leaseId) {
    return encode(key, create, mod, version, ByteString.EMPTY, leaseId);
  }

  /** Decodes a payload. The message aliases the array, which must not be modified. */
  public static KeyValue parse(byte[] payload) {
    CodedInputStream in = UnsafeByteOperations.unsafeWrap(payload).newCodedInput();
    in.enableAliasing(true);
    try {
      return KeyValue.parseFrom(in, ExtensionRegistryLite.getEmptyRegistry());
    } catch (IOException e) {
      throw new IllegalStateException("a stored key-value does not decode", e);
    }
  }

  /** Copies and decodes a borrowed payload. */
  public static KeyValue parse(ByteBuffer payload) {
    return parse(Buffers.toArray(payload));
  }

  /** Returns the value in a payload. It aliases the array, which must not be modified. */
  public static ByteString value(byte[] payload) {
    int at = valueFieldOffset(payload);
    if (at == NO_VALUE) {
      return ByteString.EMPTY;
    }
    int size = (int) readVarint(payload, at);
    return UnsafeByteOperations.unsafeWrap(payload, at + varintSize(size), size);
  }

  /** Returns a payload's version, without parsing the rest. */
  public static long version(byte[] payload) {
    int at = fieldOffset(payload, VERSION);
    return at == NO_VALUE ? 0 : readVarint(payload, at);
  }

  /** Returns a copy of the key in a payload. */
  static byte[] key(byte[] payload) {
    int size = (int) readVarint(payload, 1);
    int at = 1 + varintSize(size);
    return Arrays.copyOfRange(payload, at, at + size);
  }

  /** Returns a copy of a payload with another value of the same size, which must not be 0. */
  static byte[] overwriteValue(byte[] payload, byte[] value) {
    int at = valueFieldOffset(payload);
    Check.that(readVarint(payload, at) == value.length, "the new value has a different size");
    byte[] copy = payload.clone();
    System.arraycopy(value, 0, copy, at + varintSize(value.length), value.length);
    return copy;
  }

  /** Returns the offset of the value's length prefix in a payload, or {@link #NO_VALUE}. */
  static int valueFieldOffset(byte[] payload) {
    return fieldOffset(payload, VALUE);
  }

  private static int fieldOffset(byte[] payload, int wantedTag) {
    Check.that(payload.length > 0 && payload[0] == KEY, "payload is not a key-value");
    int keySize = (int) readVarint(payload, 1);
    int at = 1 + varintSize(keySize) + keySize;
    while (at < payload.length) {
      int tag = payload[at++];
      if (tag == wantedTag || tag == VALUE) {
        return tag == wantedTag ? at : NO_VALUE;
      }
      Check.that((tag & 7) == 0, "payload has an unknown field", tag);
      at += varintSize(readVarint(payload, at));
    }
    return NO_VALUE;
  }

  static long readVarint(byte[] from, int at) {
    long result = 0;
    int shift = 0;
    byte b;
    do {
      Check.that(shift < 70, "varint too long", shift);
      b = from[at++];
      result |= (long) (b & 0x7f) << shift;
      shift += 7;
    } while (b < 0);
    return result;
  }

  /** Returns the size of a varint, 1 to 10 bytes; a negative number takes 10. */
  static int varintSize(long value) {
    return (70 - Long.numberOfLeadingZeros(value | 1)) / 7;
  }

  private static int sizeWithoutValue(
      int keySize, long create, long mod, long version, long leaseId) {
    Check.that(keySize > 0, "a stored key must not be empty");
    Check.that(create > 0 && mod >= create, "invalid create or mod revision (M1)", create, mod);
    Check.that(version > 0, "version must be at least 1 (M1)", version);
    return 1
        + varintSize(keySize)
        + keySize
        + (1 + varintSize(create))
        + (1 + varintSize(mod))
        + (1 + varintSize(version))
        + (leaseId == 0 ? 0 : 1 + varintSize(leaseId));
  }

  private static int writeHead(byte[] out, byte[] key, long create, long mod, long version) {
    out[0] = KEY;
    int at = WireBuffer.putVarint(out, 1, key.length);
    System.arraycopy(key, 0, out, at, key.length);
    at += key.length;
    out[at++] = CREATE;
    at = WireBuffer.putVarint(out, at, create);
    out[at++] = MOD;
    at = WireBuffer.putVarint(out, at, mod);
    out[at++] = VERSION;
    return WireBuffer.putVarint(out, at, version);
  }

  private static int writeLease(byte[] out, int at, long leaseId) {
    if (leaseId == 0) {
      return at;
    }
    out[at] = LEASE;
    return WireBuffer.putVarint(out, at + 1, leaseId);
  }
}
