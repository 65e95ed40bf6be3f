package io.mooring.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.authpb.Permission;
import io.mooring.api.authpb.Role;
import io.mooring.api.authpb.User;
import io.mooring.api.internalpb.UserRecord;
import io.mooring.api.testing.Covers;
import io.mooring.machine.auth.Access;
import io.mooring.machine.auth.AuthTable;
import io.mooring.machine.auth.Authorizer;
import io.mooring.machine.auth.Caller;
import io.mooring.machine.mvcc.KeyRange;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;

/**
 * Permissions for random ranges, against a check of one key after another. The keys consist of the
 * bytes at which comparisons go wrong.
 */
class PermissionFuzzTest {

  private static final byte[] BYTES = {0, 1, 'a', 0x7f, (byte) 0x80, (byte) 0xff};

  /** Every key of up to three of these bytes. */
  private static final List<byte[]> KEYS = keys();

  private static List<byte[]> keys() {
    List<byte[]> keys = new ArrayList<>();
    keys.add(new byte[0]);
    for (int at = 0; keys.get(at).length < 3; at++) {
      for (byte next : BYTES) {
        byte[] longer = Arrays.copyOf(keys.get(at), keys.get(at).length + 1);
        longer[longer.length - 1] = next;
        keys.add(longer);
      }
    }
    return keys;
  }

  private static ByteString bytes(Random random) {
    return ByteString.copyFrom(KEYS.get(random.nextInt(KEYS.size())));
  }

  private static ByteString rangeEnd(Random random) {
    return random.nextInt(3) == 0 ? ByteString.EMPTY : bytes(random);
  }

  /** Whether a range of a request contains a key, by the text of etcd's documentation. */
  private static boolean contains(ByteString from, ByteString end, byte[] key) {
    ByteString wanted = ByteString.copyFrom(key);
    if (end.isEmpty()) {
      return wanted.equals(from);
    }
    boolean open = end.equals(ByteString.copyFrom(new byte[1]));
    return compare(wanted, from) >= 0 && (open || compare(wanted, end) < 0);
  }

  private static int compare(ByteString a, ByteString b) {
    return ByteString.unsignedLexicographicalComparator().compare(a, b);
  }

  @Test
  @Covers("X22")
  void permissionsAllowNoKeyOutsideOfTheirRanges(TestReporter reporter) {
    Fuzzer.run(reporter, "permission ranges", 300, mutator -> checkRandomRole(mutator.random()));
  }

  private static void checkRandomRole(Random random) {
    Role.Builder role = Role.newBuilder().setName(ByteString.copyFromUtf8("r"));
    for (int i = random.nextInt(5); i > 0; i--) {
      role.addKeyPermission(
          Permission.newBuilder()
              .setPermTypeValue(random.nextInt(4)) // the last one is unknown
              .setKey(bytes(random))
              .setRangeEnd(rangeEnd(random)));
    }
    AuthTable table =
        AuthTable.DISABLED
            .with(AuthTable.DISABLED.state().toBuilder().setEnabled(true).build())
            .with(role.build())
            .with(
                UserRecord.newBuilder()
                    .setUser(User.newBuilder().setName(ByteString.copyFromUtf8("u")).addRoles("r"))
                    .build());
    for (byte[] key : KEYS) {
      assertThat(allows(table, ByteString.copyFrom(key), ByteString.EMPTY))
          .as("%s for the key %s", role, Arrays.toString(key))
          .isEqualTo(isReadable(role, key));
    }
    for (int i = 0; i < 20; i++) {
      ByteString from = bytes(random);
      ByteString end = rangeEnd(random);
      if (allows(table, from, end)) {
        assertThat(KEYS)
            .as("%s for %s to %s", role, from, end)
            .allMatch(key -> !contains(from, end, key) || isReadable(role, key));
      }
    }
  }

  private static boolean allows(AuthTable table, ByteString from, ByteString end) {
    Access access = Access.reading(KeyRange.of(from, end));
    return Authorizer.check(table, new Caller("u", table.revision()), access) == null;
  }

  private static boolean isReadable(Role.Builder role, byte[] key) {
    return role.getKeyPermissionList().stream()
        .anyMatch(one ->
            (one.getPermType() == Permission.Type.READ
                    || one.getPermType() == Permission.Type.READWRITE)
                && contains(one.getKey(), one.getRangeEnd(), key));
  }
}
