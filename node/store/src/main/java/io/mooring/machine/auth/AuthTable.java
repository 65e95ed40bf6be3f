package io.mooring.machine.auth;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.mooring.api.authpb.Permission;
import io.mooring.api.authpb.Role;
import io.mooring.api.authpb.User;
import io.mooring.api.internalpb.AuthState;
import io.mooring.api.internalpb.UserRecord;
import io.mooring.api.storage.Table;
import io.mooring.api.storage.TableCursor;
import io.mooring.api.storage.VersionReader;
import io.mooring.api.storage.tree.PersistentTree;
import io.mooring.api.storage.tree.TreeCursor;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.machine.mvcc.KeyRangeSet;
import java.lang.ref.SoftReference;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import org.jspecify.annotations.Nullable;

/**
 * The users, roles and permissions at one applied index. Immutable and thread-safe. They are stored
 * in these rows:
 *
 * <pre>
 * META       "auth"     ->  AuthState
 * AUTH_USER  user name  ->  UserRecord
 * AUTH_ROLE  role name  ->  Role
 * </pre>
 */
public final class AuthTable {

  /** The name of the user, and of the role, with unrestricted access. */
  public static final String ROOT = "root";

  /** The initial state, in which authentication is disabled and nothing has been changed. */
  public static final AuthTable DISABLED =
      new AuthTable(
          AuthState.newBuilder().setRevision(1).build(),
          PersistentTree.empty(),
          PersistentTree.empty(),
          0);

  private static final byte[] STATE_ROW = "auth".getBytes(StandardCharsets.US_ASCII);

  /** Heap used by a user's objects and cached password, excluding names and hashes. */
  private static final int USER_BYTES = 640;

  /**
   * The heap estimate counts a user record this many times, because its name is also a key in this
   * table and in the permission and password caches.
   */
  private static final int USER_COPIES = 4;

  private static final int USER_ROLE_BYTES = 48;
  private static final int ROLE_BYTES = 192;
  private static final int PERMISSION_BYTES = 144;

  private final AuthState state;
  private final PersistentTree<UserRecord> users;
  private final PersistentTree<Role> roles;
  private final long heapBytes;

  /**
   * The permissions for unknown user names. Those names are not cached, because clients can choose
   * them freely.
   */
  private final Permissions noPermissions = new Permissions(List.of());

  /** Each user's permissions, computed on first use. Every table instance has its own cache. */
  private final ConcurrentMap<String, Permissions> permissions = new ConcurrentHashMap<>();

  private AuthTable(
      AuthState state,
      PersistentTree<UserRecord> users,
      PersistentTree<Role> roles,
      long heapBytes) {
    this.heapBytes = heapBytes;
    this.state = state;
    this.users = users;
    this.roles = roles;
  }

  /** Reads all users and roles from an engine. */
  public static AuthTable restore(VersionReader reader) {
    try {
      byte[] row = reader.tableGet(Table.META, STATE_ROW);
      if (row == null) {
        return DISABLED;
      }
      AuthTable table = DISABLED.with(AuthState.parseFrom(row));
      try (TableCursor rows = reader.tableScan(Table.AUTH_USER, new byte[0], null)) {
        while (rows.next()) {
          table = table.with(UserRecord.parseFrom(rows.value()));
        }
      }
      try (TableCursor rows = reader.tableScan(Table.AUTH_ROLE, new byte[0], null)) {
        while (rows.next()) {
          table = table.with(Role.parseFrom(rows.value()));
        }
      }
      return table;
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("a stored user or role does not decode", e);
    }
  }

  /** Returns whether authentication is enabled. */
  public boolean enabled() {
    return state.getEnabled();
  }

  /**
   * Returns the auth revision, which starts at 1 and increases with every change to users, roles or
   * permissions.
   */
  public long revision() {
    return state.getRevision();
  }

  /** Returns an estimate of the heap used by the users and roles. */
  public long heapBytes() {
    return heapBytes;
  }

  private static long bytesOf(@Nullable UserRecord user) {
    return user == null
        ? 0
        : USER_BYTES
            + (long) USER_COPIES * user.getSerializedSize()
            + (long) USER_ROLE_BYTES * user.getUser().getRolesCount();
  }

  private static long bytesOf(@Nullable Role role) {
    return role == null
        ? 0
        : ROLE_BYTES
            + role.getName().size()
            + role.getSerializedSize()
            + (long) PERMISSION_BYTES * role.getKeyPermissionCount();
  }

  /** Returns a user, or null if it does not exist. */
  public @Nullable User user(String name) {
    UserRecord found = users.get(key(name));
    return found == null ? null : found.getUser();
  }

  /**
   * Returns a role, or null if it does not exist. A user may have the root role even if no such
   * role has been created.
   */
  public @Nullable Role role(String name) {
    return roles.get(key(name));
  }

  /** Returns the names of all users, sorted. */
  public List<String> userNames() {
    List<String> names = new ArrayList<>();
    TreeCursor<UserRecord> cursor = users.cursor();
    while (cursor.next()) {
      names.add(cursor.value().getUser().getName().toStringUtf8());
    }
    return names;
  }

  /** Returns the names of all roles, sorted. */
  public List<String> roleNames() {
    List<String> names = new ArrayList<>();
    TreeCursor<Role> cursor = roles.cursor();
    while (cursor.next()) {
      names.add(cursor.value().getName().toStringUtf8());
    }
    return names;
  }

  /**
   * Returns the lowest auth revision at which a user's tokens are valid. Older tokens were issued
   * for a previous password, for a deleted user with the same name, or before authentication was
   * disabled.
   *
   * @return {@link Long#MAX_VALUE} if there is no such user
   */
  public long credentialRevision(String name) {
    UserRecord found = users.get(key(name));
    return found == null
        ? Long.MAX_VALUE
        : Math.max(found.getCredentialRevision(), state.getDisabledRevision());
  }

  /** Returns whether a user exists and has the root role. */
  boolean isRoot(String name) {
    return permissionsOf(name).root;
  }

  /** Returns whether a user exists and has the given role. */
  boolean hasRole(String name, String role) {
    User found = user(name);
    return found != null && found.getRolesList().contains(role);
  }

  /** Returns whether an existing user's roles allow reading a range. */
  boolean mayRead(String name, KeyRange range) {
    return permissionsOf(name).ranges().reads.covers(range);
  }

  /** Returns whether an existing user's roles allow writing a range. */
  boolean mayWrite(String name, KeyRange range) {
    return permissionsOf(name).ranges().writes.covers(range);
  }

  /** Returns the keys that an existing user's roles allow reading. */
  KeyRangeSet readable(String name) {
    return permissionsOf(name).ranges().reads;
  }

  /** Returns the keys that an existing user's roles allow writing. */
  KeyRangeSet writable(String name) {
    return permissionsOf(name).ranges().writes;
  }

  /**
   * Returns an object that identifies a user's permissions in this table. Any change to users or
   * roles creates a new table, and therefore new tokens. A token keeps no other objects reachable.
   */
  Object permissionsToken(String name) {
    return permissionsOf(name).token;
  }

  private Permissions permissionsOf(String name) {
    Permissions cached = permissions.get(name);
    if (cached != null) {
      return cached;
    }
    User user = user(name);
    return user == null
        ? noPermissions
        : permissions.computeIfAbsent(name, first -> new Permissions(user.getRolesList()));
  }

  /** The combined permissions of a user's roles. */
  private final class Permissions {
    private final List<String> roleNames;

    /** Whether one of the roles is root, which allows everything. */
    final boolean root;

    /** See {@link #permissionsToken}. */
    final Object token = new Object();

    /**
     * Each user has its own copy of a shared role's ranges, so the copies together can be far
     * larger than the table. The soft reference lets the garbage collector drop them under memory
     * pressure.
     */
    private volatile @Nullable SoftReference<Ranges> ranges;

    Permissions(List<String> roleNames) {
      this.roleNames = roleNames;
      this.root = roleNames.contains(ROOT);
    }

    Ranges ranges() {
      SoftReference<Ranges> cached = ranges;
      Ranges found = cached == null ? null : cached.get();
      if (found == null) {
        found = mergeRoleRanges(roleNames);
        ranges = new SoftReference<>(found);
      }
      return found;
    }
  }

  private record Ranges(KeyRangeSet reads, KeyRangeSet writes) {}

  private Ranges mergeRoleRanges(List<String> roleNames) {
    List<KeyRange> reads = new ArrayList<>();
    List<KeyRange> writes = new ArrayList<>();
    for (String name : roleNames) {
      Role role = role(name);
      for (Permission permission :
          role == null ? List.<Permission>of() : role.getKeyPermissionList()) {
        KeyRange range = KeyRange.of(permission.getKey(), permission.getRangeEnd());
        switch (permission.getPermType()) {
          case READ -> reads.add(range);
          case WRITE -> writes.add(range);
          case READWRITE -> {
            reads.add(range);
            writes.add(range);
          }
          case UNRECOGNIZED -> {} // grants nothing, as in etcd
        }
      }
    }
    return new Ranges(KeyRangeSet.of(reads), KeyRangeSet.of(writes));
  }

  /** Returns the global auth state, such as the enabled flag and the auth revision. */
  public AuthState state() {
    return state;
  }

  /** Returns a user together with its credential revision, or null if it does not exist. */
  public @Nullable UserRecord userRecord(String name) {
    return users.get(key(name));
  }

  /** Returns a copy with a different global auth state. */
  public AuthTable with(AuthState changed) {
    return new AuthTable(changed, users, roles, heapBytes);
  }

  /** Returns a copy with a user added or replaced. */
  public AuthTable with(UserRecord user) {
    byte[] key = user.getUser().getName().toByteArray();
    long bytes = heapBytes - bytesOf(users.get(key)) + bytesOf(user);
    return new AuthTable(state, users.put(key, user), roles, bytes);
  }

  /** Returns a copy with a user removed. */
  public AuthTable withoutUser(String name) {
    long bytes = heapBytes - bytesOf(userRecord(name));
    return new AuthTable(state, users.remove(key(name)), roles, bytes);
  }

  /** Returns a copy with a role added or replaced. */
  public AuthTable with(Role role) {
    byte[] key = role.getName().toByteArray();
    long bytes = heapBytes - bytesOf(roles.get(key)) + bytesOf(role);
    return new AuthTable(state, users, roles.put(key, role), bytes);
  }

  /** Returns a copy with a role removed. This does not revoke the role from its users. */
  public AuthTable withoutRole(String name) {
    return new AuthTable(state, users, roles.remove(key(name)), heapBytes - bytesOf(role(name)));
  }

  /** Returns the row key for a user or role. */
  public static byte[] key(String name) {
    return ByteString.copyFromUtf8(name).toByteArray();
  }

  /** Returns the row key for the global auth state. */
  public static byte[] stateKey() {
    return STATE_ROW.clone();
  }
}
