package io.mooring.bench.load;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.PutRequest;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;

/**
 * The keys and leases that a benchmark's operations use.
 *
 * @param data the keys and values that are loaded before the measurement
 * @param leases the number of leases that are granted before the measurement
 * @param distribution how operations choose among the keys
 * @param leased whether puts attach each key to one of the leases
 */
public record KeySpace(Dataset data, int leases, Distribution distribution, boolean leased) {

  static final String PREFIX = "bench/";

  /** Keys per delete. A server may reject a larger delete, or stall its other clients during it. */
  private static final int MAX_KEYS_PER_DELETE = 10_000;

  /** Creates a key space with random values and a uniform key distribution. */
  public static KeySpace of(int count, int valueBytes, int leases) {
    Dataset data = new GeneratedData(count, valueBytes, GeneratedData.Values.RANDOM);
    return new KeySpace(data, leases, Distribution.UNIFORM, false);
  }

  /** Returns the number of keys. */
  public int count() {
    return data.count();
  }

  /** Returns the request that deletes all keys under {@link #PREFIX}. */
  public static DeleteRangeRequest deleteAllRequest() {
    return deletePrefixRequest(PREFIX);
  }

  /** Splits {@link #deleteAllRequest} into small requests. */
  List<DeleteRangeRequest> splitDeleteRequests() {
    List<DeleteRangeRequest> parts = new ArrayList<>();
    DeleteRangeRequest.Builder rest = deleteAllRequest().toBuilder();
    for (int end = MAX_KEYS_PER_DELETE; end < count(); end += MAX_KEYS_PER_DELETE) {
      parts.add(rest.clone().setRangeEnd(key(end)).build());
      rest.setKey(key(end));
    }
    parts.add(rest.build());
    return parts;
  }

  /**
   * Returns the request that deletes a prefix. The prefix must contain exactly one slash, at its
   * end.
   */
  static DeleteRangeRequest deletePrefixRequest(String prefix) {
    return DeleteRangeRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8(prefix))
        .setRangeEnd(ByteString.copyFromUtf8(prefix.replace('/', '0')))
        .build();
  }

  ByteString key(int index) {
    ByteBuf key = Unpooled.buffer(data.keyBytes(index));
    data.writeKey(key, index);
    return ByteString.copyFrom(key.nioBuffer());
  }

  /** Returns a key's lease ID; 0 for none. */
  long lease(int index) {
    return leased ? Operation.FIRST_LEASE + index % leases : 0;
  }

  /** Writes a key as a protobuf field. */
  void writeKey(ByteBuf out, int field, int index) {
    Protobuf.writeBytesHeader(out, field, data.keyBytes(index));
    data.writeKey(out, index);
  }

  /** Writes a value for a key as the {@code value} field of a put. */
  void writeValue(ByteBuf out, int index, long random) {
    Protobuf.writeBytesHeader(out, PutRequest.VALUE_FIELD_NUMBER, data.valueBytes(index));
    data.writeValue(out, index, random);
  }

  /**
   * Like {@link #writeValue}, but overwrites the first bytes with a change number for {@link
   * ResumingWatcher} to read.
   */
  void writeNumberedValue(ByteBuf out, int number, long random) {
    int index = number % count();
    int length = Math.max(GeneratedData.DIGITS, data.valueBytes(index));
    Protobuf.writeBytesHeader(out, PutRequest.VALUE_FIELD_NUMBER, length);
    data.writeValue(out, index, random);
    out.writeZero(length - data.valueBytes(index));
    GeneratedData.setDigits(out, out.writerIndex() - length, number);
  }
}
