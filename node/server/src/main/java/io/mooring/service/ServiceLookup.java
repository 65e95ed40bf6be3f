package io.mooring.service;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.ByteString;
import io.mooring.api.registry.NamespaceKeys;
import io.mooring.machine.auth.Access;
import io.mooring.machine.auth.AuthTable;
import io.mooring.machine.auth.Authorizer;
import io.mooring.machine.auth.Caller;
import io.mooring.machine.mvcc.KeyRange;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A range request or watch on a prefix such as {@code /services/pay}, without the final slash.
 * Kratos looks up a service this way, and discards the instances of other services that match.
 *
 * <p>A permission on that prefix would also reveal {@code payroll}. The lookup therefore needs
 * permission only for the service's directory, and a user who may not read the whole prefix gets
 * just that directory. The same applies to the later pages of such a read.
 *
 * @param prefix the requested range
 * @param directory its part under the prefix with the slash
 */
record ServiceLookup(KeyRange prefix, KeyRange directory) {

  /** Returns the lookup that a range expresses, or null if it is any other range. */
  static @Nullable ServiceLookup of(ByteString key, ByteString rangeEnd) {
    int size = rangeEnd.size();
    if (size == 0
        || key.size() < size
        || key.byteAt(size - 1) == '/'
        || (key.size() > size && key.byteAt(size) != '/')) {
      return null;
    }
    ByteString prefix = key.substring(0, size);
    String text = prefix.toString(ISO_8859_1);
    String parent = text.substring(0, text.lastIndexOf('/') + 1);
    if (!parent.equals(NamespaceKeys.ofKey(text).serving())
        || !Arrays.equals(KeyRange.ofPrefix(prefix).to(), rangeEnd.toByteArray())) {
      return null;
    }
    // The character after a slash is 0.
    ByteString from = key.size() > size ? key : ByteString.copyFrom(text + "/", ISO_8859_1);
    return new ServiceLookup(
        KeyRange.of(key, rangeEnd), KeyRange.of(from, ByteString.copyFrom(text + "0", ISO_8859_1)));
  }

  /** Returns the range to serve to a user who may read the directory. */
  KeyRange rangeFor(AuthTable auth, String user) {
    boolean mayReadPrefix =
        Authorizer.check(auth, Caller.neverOutdated(user), Access.reading(prefix)) == null;
    return mayReadPrefix ? prefix : directory;
  }
}
