package io.mooring.catalogue.store;

import com.google.protobuf.ByteString;
import io.mooring.base.Check;
import io.mooring.machine.mvcc.KeyRange;

/**
 * One key, or a range of keys, as etcd's requests name them.
 *
 * @param end the first key after the range; empty for one key
 */
public record Keys(ByteString first, ByteString end) {

  /** Returns one key. */
  public static Keys key(String key) {
    return new Keys(ByteString.copyFromUtf8(key), ByteString.EMPTY);
  }

  /** Returns all keys that begin with a text, which is not empty. */
  public static Keys prefix(String prefix) {
    ByteString first = ByteString.copyFromUtf8(prefix);
    byte[] end = Check.present(KeyRange.ofPrefix(first).to(), "an empty prefix");
    return new Keys(first, ByteString.copyFrom(end));
  }

  /** Returns the keys from one up to another, which is left out. */
  public static Keys between(String from, String toExclusive) {
    return new Keys(ByteString.copyFromUtf8(from), ByteString.copyFromUtf8(toExclusive));
  }

  /** Returns the rest of this range after one of its keys, for the next page of a read. */
  public Keys after(StoredKey last) {
    Check.that(!end.isEmpty(), "one key has no further page");
    return new Keys(ByteString.copyFrom(KeyRange.successor(last.keyBytes().toByteArray())), end);
  }

  /** Returns the form in which permissions and watches take them. */
  public KeyRange range() {
    return KeyRange.of(first, end);
  }
}
