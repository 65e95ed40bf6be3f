package io.mooring.catalogue.store;

import com.google.protobuf.ByteString;
import io.mooring.base.Check;
import io.mooring.machine.mvcc.KeyRange;

/**
 * A single key or a key range, in the form that etcd requests use.
 *
 * @param end the exclusive end of the range; empty for a single key
 */
public record Keys(ByteString first, ByteString end) {

  public static Keys key(String key) {
    return new Keys(ByteString.copyFromUtf8(key), ByteString.EMPTY);
  }

  /** Returns the range of all keys with a prefix, which must not be empty. */
  public static Keys prefix(String prefix) {
    ByteString first = ByteString.copyFromUtf8(prefix);
    byte[] end = Check.present(KeyRange.ofPrefix(first).to(), "prefix must not be empty");
    return new Keys(first, ByteString.copyFrom(end));
  }

  public static Keys between(String from, String toExclusive) {
    return new Keys(ByteString.copyFromUtf8(from), ByteString.copyFromUtf8(toExclusive));
  }

  /** Returns the part of this range after {@code last}, for reading the next page. */
  public Keys after(StoredKey last) {
    Check.that(!end.isEmpty(), "cannot paginate a single key");
    return new Keys(ByteString.copyFrom(KeyRange.successor(last.keyBytes().toByteArray())), end);
  }

  /** Converts to the form that permission checks and watches use. */
  public KeyRange range() {
    return KeyRange.of(first, end);
  }
}
