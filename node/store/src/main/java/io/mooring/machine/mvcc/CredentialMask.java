package io.mooring.machine.mvcc;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.ByteString;
import io.mooring.api.registry.CheckCredentials;
import io.mooring.api.registry.NamespaceKeys;
import io.mooring.api.util.Buffers;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.Stream;

/**
 * Keeps the {@linkplain CheckCredentials credentials of health checks} out of one user's responses.
 * A service's callers must read its instances' keys, but only a user who may write such a key gets
 * its exact value.
 *
 * <p>Masking responses, instead of storing the credentials under another key, also covers history,
 * and needs nothing from the clients that write instances, from their roles, or from the member
 * that runs the probes. A masked key-value has the size of the stored one, so responses can be
 * measured before they are masked. Implementations are thread-safe.
 */
@FunctionalInterface
public interface CredentialMask {

  /** Shows every value as it is stored. */
  CredentialMask NONE = key -> false;

  /** Covers every key for which {@link CheckCredentials#mayBeStoredAt} is true. */
  List<KeyRange> DIRECTORIES =
      Stream.of(
              NamespaceKeys.DEFAULT.serving(),
              NamespaceKeys.DEFAULT.standby(),
              NamespaceKeys.DEFAULT.nodes(),
              NamespaceKeys.DIRECTORY)
          .map(prefix -> KeyRange.ofPrefix(ByteString.copyFromUtf8(prefix)))
          .toList();

  /** Returns whether the user must not see the credentials in this key's value, if it has any. */
  boolean appliesTo(byte[] key);

  /** Returns an encoded key-value as the user may see it. Never modifies the argument. */
  @SuppressWarnings("ReferenceEquality") // the identity comparison is intentional
  default byte[] apply(byte[] payload) {
    return this != NONE && appliesTo(KeyValueCodec.key(payload)) ? mask(payload) : payload;
  }

  /** Like the other overload, for a borrowed payload. */
  @SuppressWarnings("ReferenceEquality") // the identity comparison is intentional
  default ByteBuffer apply(ByteBuffer payload) {
    return this == NONE ? payload : ByteBuffer.wrap(apply(Buffers.toArray(payload)));
  }

  /** Returns false only if no key in the range can contain credentials. */
  static boolean mayAffect(KeyRange keys) {
    if (DIRECTORIES.stream().noneMatch(keys::overlaps)) {
      return false;
    }
    return !keys.point() || CheckCredentials.mayBeStoredAt(new String(keys.from(), ISO_8859_1));
  }

  /** Returns a masked copy of an encoded key-value, or the argument if it has no credentials. */
  static byte[] mask(byte[] payload) {
    if (!CheckCredentials.mayBeStoredAt(new String(KeyValueCodec.key(payload), ISO_8859_1))) {
      return payload;
    }
    // With one character per byte, the length stays the same even if the value is not UTF-8.
    String value = KeyValueCodec.value(payload).toString(ISO_8859_1);
    String masked = CheckCredentials.maskRecord(value);
    return masked.equals(value)
        ? payload
        : KeyValueCodec.overwriteValue(payload, masked.getBytes(ISO_8859_1));
  }
}
