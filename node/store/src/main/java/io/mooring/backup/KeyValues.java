package io.mooring.backup;

import com.google.protobuf.InvalidProtocolBufferException;
import io.mooring.api.mvccpb.KeyValue;
import io.mooring.backup.bolt.BoltException;
import io.mooring.backup.bolt.BoltReader;
import java.nio.ByteBuffer;

/** Decodes the values in etcd's {@code key} bucket. */
final class KeyValues {

  private KeyValues() {}

  /** Decodes and validates a version. The result does not share the buffer. */
  static KeyValue parse(StoredRevision revision, ByteBuffer value) throws BoltException {
    try {
      KeyValue found = KeyValue.parseFrom(value.duplicate());
      boolean valid =
          !found.getKey().isEmpty()
              && found.getVersion() > 0
              && found.getCreateRevision() > 0
              && found.getCreateRevision() <= revision.main()
              && found.getModRevision() == revision.main();
      if (valid) {
        return found;
      }
    } catch (InvalidProtocolBufferException e) {
      throw BoltReader.corrupt("the value at revision " + revision + ": " + e.getMessage());
    }
    throw BoltReader.corrupt(
        "the value at revision " + revision + " belongs to a different revision");
  }

  /** Decodes the value of a tombstone, which contains only a key. */
  static byte[] deletedKey(StoredRevision revision, ByteBuffer value) throws BoltException {
    try {
      KeyValue found = KeyValue.parseFrom(value.duplicate());
      if (!found.getKey().isEmpty()) {
        return found.getKey().toByteArray();
      }
    } catch (InvalidProtocolBufferException e) {
      throw BoltReader.corrupt("the delete at revision " + revision + ": " + e.getMessage());
    }
    throw BoltReader.corrupt("the delete at revision " + revision + " has no key");
  }
}
