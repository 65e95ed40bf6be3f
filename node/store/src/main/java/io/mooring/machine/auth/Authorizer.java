package io.mooring.machine.auth;

import com.google.protobuf.ByteString;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.WireError;
import io.mooring.machine.mvcc.CredentialMask;
import io.mooring.machine.mvcc.KeyRange;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The only place that decides whether a request is allowed. Every kind of request is first
 * converted to an {@link Access}. Commands are checked against the replicated state when they are
 * applied, and reads are checked against the auth table of the view that serves them. Anything not
 * explicitly allowed is denied.
 *
 * <p>The errors and their precedence match etcd's (server/auth/store.go).
 */
public final class Authorizer {

  private Authorizer() {}

  /** Finds the keys that are attached to a lease. */
  @FunctionalInterface
  public interface AttachedKeys {
    /**
     * Returns whether all of a lease's keys pass a test, stopping at the first failure. A lease
     * that does not exist has no keys.
     */
    boolean allMatch(long leaseId, Predicate<byte[]> test);
  }

  /**
   * Returns whether a caller has the root role, in which case the keys of leases need not be
   * checked.
   */
  public static boolean isRoot(AuthTable auth, Caller caller) {
    return auth.isRoot(caller.user());
  }

  /**
   * Checks an access that involves no leases. Returns the error if it is denied, or null if it is
   * allowed.
   */
  public static @Nullable WireError check(AuthTable auth, Caller caller, Access access) {
    return check(auth, caller, access, (leaseId, test) -> true);
  }

  /**
   * Checks an access. Returns the error if it is denied, or null if it is allowed.
   *
   * @param leaseKeys called for each lease in the access, unless the caller has the root role
   */
  public static @Nullable WireError check(
      AuthTable auth, Caller caller, Access access, AttachedKeys leaseKeys) {
    if (!auth.enabled()) {
      return null;
    }
    return switch (access.privilege()) {
      case NOTHING -> null;
      case USER -> caller.user().isEmpty() ? EtcdError.USER_EMPTY : null;
      case OWN_USER -> caller.user().equals(access.name()) ? null : checkRoot(auth, caller);
      case OWN_ROLE -> auth.hasRole(caller.user(), access.name()) ? null : checkRoot(auth, caller);
      case ROOT -> checkRoot(auth, caller);
      case PERMISSIONS -> checkKeys(auth, caller, access, leaseKeys);
    };
  }

  /**
   * Returns a token that identifies a caller's permissions, for caching the result of a check.
   * Changing users or roles, or restoring the machine, creates new tokens.
   *
   * @return null if the caller's credentials are outdated
   */
  public static @Nullable Object permissionsToken(AuthTable auth, Caller caller) {
    return isOutdated(auth, caller) ? null : auth.permissionsToken(caller.user());
  }

  /** Returns all keys that a caller may read, as sorted, non-adjacent ranges. */
  public static List<KeyRange> readable(AuthTable auth, Caller caller) {
    return !auth.enabled() || isRoot(auth, caller)
        ? List.of(KeyRange.ofPrefix(ByteString.EMPTY))
        : auth.readable(caller.user()).ranges();
  }

  /** Returns the ranges that a user's roles may write, sorted and disjoint. */
  public static List<KeyRange> writable(AuthTable auth, String user) {
    return auth.user(user) == null ? List.of() : auth.writable(user).ranges();
  }

  /**
   * Returns the start of a caller's first readable range after a key that it may not read, or null
   * if there is none. This only lets a scan skip keys, and is no substitute for {@link #check}.
   */
  public static byte @Nullable [] nextReadable(AuthTable auth, Caller caller, byte[] key) {
    return auth.user(caller.user()) == null ? null : auth.readable(caller.user()).startAfter(key);
  }

  /** Returns whether a caller may write at least one key in a range. */
  public static boolean mayWriteAny(AuthTable auth, Caller caller, KeyRange keys) {
    return !auth.enabled()
        || isRoot(auth, caller)
        || auth.writable(caller.user()).ranges().stream().anyMatch(keys::overlaps);
  }

  /**
   * Returns the mask for a user whose reads have been authorized. The name is empty only if the
   * request began while authentication was disabled.
   */
  public static CredentialMask maskFor(AuthTable auth, String user) {
    return !auth.enabled() || user.isEmpty() || auth.isRoot(user)
        ? CredentialMask.NONE
        : key -> !auth.mayWrite(user, new KeyRange(key, null, true));
  }

  /** Returns the names of the users who are allowed an access, sorted. */
  public static List<String> usersWith(AuthTable auth, Access access) {
    return auth.userNames().stream()
        .filter(name -> check(auth, new Caller(name, auth.revision()), access) == null)
        .toList();
  }

  private static @Nullable WireError checkRoot(AuthTable auth, Caller caller) {
    if (caller.user().isEmpty()) {
      return EtcdError.USER_EMPTY;
    }
    if (auth.user(caller.user()) == null) {
      return EtcdError.USER_NOT_FOUND;
    }
    return auth.isRoot(caller.user()) ? null : EtcdError.PERMISSION_DENIED;
  }

  private static @Nullable WireError checkKeys(
      AuthTable auth, Caller caller, Access access, AttachedKeys leaseKeys) {
    String user = caller.user();
    if (user.isEmpty()) {
      return EtcdError.USER_EMPTY;
    }
    KeyCheck keys = new KeyCheck(auth, user);
    boolean allowed = auth.isRoot(user) || keys.permits(access, leaseKeys);
    if (access.reads().isEmpty() && access.writes().isEmpty() && !keys.foundAttachedKey) {
      return null; // the access covers only leases that have no keys
    }
    if (isOutdated(auth, caller)) {
      return EtcdError.OLD_AUTH_REVISION;
    }
    return allowed ? null : EtcdError.PERMISSION_DENIED;
  }

  /**
   * Returns whether a caller was authenticated at an older auth revision, when its permissions may
   * have been different.
   */
  private static boolean isOutdated(AuthTable auth, Caller caller) {
    return Long.compareUnsigned(caller.authRevision(), auth.revision()) < 0;
  }

  /** Checks the keys in an access one at a time, because a lease may have millions. */
  private static final class KeyCheck {
    private final AuthTable auth;
    private final String user;
    private boolean foundAttachedKey;

    KeyCheck(AuthTable auth, String user) {
      this.auth = auth;
      this.user = user;
    }

    boolean permits(Access access, AttachedKeys leaseKeys) {
      Predicate<KeyRange> mayRead = range -> auth.mayRead(user, range);
      Predicate<KeyRange> mayWrite = range -> auth.mayWrite(user, range);
      return access.reads().stream().allMatch(mayRead)
          && access.writes().stream().allMatch(mayWrite)
          && permits(access.leasesRead(), leaseKeys, mayRead)
          && permits(access.leasesWritten(), leaseKeys, mayWrite);
    }

    private boolean permits(
        List<Long> leaseIds, AttachedKeys leaseKeys, Predicate<KeyRange> isAllowed) {
      Predicate<byte[]> test =
          key -> {
            foundAttachedKey = true;
            return isAllowed.test(new KeyRange(key, null, true));
          };
      for (long leaseId : leaseIds) {
        if (!leaseKeys.allMatch(leaseId, test)) {
          return false;
        }
      }
      return true;
    }
  }
}
