package io.mooring.admission;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.mooring.admission.ClusterCapacity.ClusterLimits;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.MooringError;
import io.mooring.api.error.WireError;
import io.mooring.api.etcdserverpb.AlarmRequest.AlarmAction;
import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.internalpb.AuthCommand;
import io.mooring.api.internalpb.Command;
import io.mooring.base.Budget;
import io.mooring.base.Budget.Priority;
import io.mooring.base.LimitWarnings;
import io.mooring.base.Limits;
import io.mooring.eventloop.Loop;
import io.mooring.machine.View;
import io.mooring.machine.auth.AuthTable;
import io.mooring.machine.auth.Authorizer;
import io.mooring.machine.auth.Caller;
import io.mooring.machine.cluster.MemberTable;
import io.mooring.machine.lease.LeaseTable;
import io.mooring.read.StoreStats;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Limits the replicated tables that every engine keeps on the heap: leases, users and roles, alarms
 * and members. A member must apply whatever is committed, so the limits follow the smallest heap in
 * the cluster and are checked before a command is proposed. Commands that add nothing always pass,
 * which lets a store that is over a limit keep serving and shrink.
 *
 * <p>The tables use up to 1/32 of the heap without affecting anything else. Beyond that they {@link
 * #borrowedBytes borrow} the memory that is reserved for one revision, as clients do, so the
 * largest delete gets smaller. With both leases and users at their limits, more than 1/8 of that
 * memory is left.
 *
 * <p>Each limit on leases is a {@link Budget} whose holders are users, so that one who leaks leases
 * is stopped first (G9). Without authentication, all clients are one user.
 *
 * <p>Lease owners are not stored, so a member forgets them when it restarts or installs a Raft
 * snapshot. Such leases count toward the limit but not against any user. A leak therefore resumes,
 * but takes only 1/9 of the remaining room before it is the largest holder again.
 *
 * <p>The check uses this member's view, so commands in flight can exceed a limit. They are bounded
 * by the memory for calls and for the Raft log. One instance per member; any thread.
 */
public final class TableLimits {

  /**
   * Heap per lease: its table entry, its cached permission check, and the leader's deadline and
   * expiry guard state.
   */
  static final long LEASE_BYTES = 256;

  private static final int URL_OVERHEAD_BYTES = 48;

  // The limits are in units of 1/96 of the heap. Members report their heap limit for one revision,
  // which is 32 such units.
  private static final int REVISION_UNITS = 32;
  private static final int LEASE_UNITS = 24;
  private static final int AUTH_UNITS = 6;
  private static final int FREE_UNITS = 3;

  /**
   * Leases may not borrow the last 1/8 of the memory for a revision, which deletes need. One of
   * these units is the room for users who hold few leases.
   */
  private static final int DELETE_UNITS = 4;

  /** The minimum for each limit, even if the revision limit is tiny. */
  private static final long MIN_LIMIT_BYTES = 1 << 20;

  /** Users who hold few leases may exceed the lease limit by 1/32. The reserve is as large. */
  private static final int LEASE_ROOM_DIVISOR = 32;

  /** A heap-resident store that is full of leases keeps 1/8 for other users. */
  private static final int STORE_ROOM_DIVISOR = 8;

  /**
   * The largest holder is assumed to have at least 1/256 of all leases. Otherwise, while the owners
   * are unknown, every user would be the largest holder after a single grant.
   */
  private static final int ASSUMED_LARGEST_DIVISOR = 256;

  /** The resolution at which the free fraction of a store is compared. */
  private static final long STORE_PARTS = 1L << 30;

  /**
   * A new password hash up to this size doesn't count as growth, because it replaces one of about
   * the same size. bcrypt needs 80 bytes.
   */
  private static final int PASSWORD_HASH_BYTES = 256;

  private final LimitWarnings warnings;
  private final long memberId;
  private final ClusterCapacity capacity;

  TableLimits(long memberId, ClusterCapacity capacity, LimitWarnings warnings) {
    this.warnings = warnings;
    this.memberId = memberId;
    this.capacity = capacity;
  }

  /**
   * Returns how much of the memory for a revision the tables use. Cheap; never blocks.
   *
   * @param maxRevisionHeapBytes this member's heap limit for one revision
   */
  public static long borrowedBytes(View view, long maxRevisionHeapBytes) {
    // A heap-resident engine counts leases as part of its store.
    long leaseBytes = view.engine().base().heapResident() ? 0 : view.leases().size() * LEASE_BYTES;
    return Math.max(
        0, leaseBytes + view.auth().heapBytes() - unitsToBytes(maxRevisionHeapBytes, FREE_UNITS));
  }

  private static long unitsToBytes(long maxRevisionHeapBytes, int units) {
    return Math.max(MIN_LIMIT_BYTES, maxRevisionHeapBytes / REVISION_UNITS * units);
  }

  /** Returns the error for a command that would grow a table beyond its limit, or null. */
  @Nullable EtcdException check(
      Command command, Priority priority, View view, ClusterLimits limits, Loop loop) {
    String details =
        switch (command.getBodyCase()) {
          case LEASE_GRANT -> checkLeases(command.getUser(), priority, view, limits);
          case AUTH -> checkAuth(command.getAuth(), view.auth(), limits);
          case ALARM -> checkAlarms(command, view);
          case ADD_MEMBER ->
              checkMembers(view.members(), 0, command.getAddMember().getPeerUrlsList());
          case UPDATE_MEMBER ->
              checkMembers(
                  view.members(),
                  command.getUpdateMember().getId(),
                  command.getUpdateMember().getPeerUrlsList());
          default -> null;
        };
    if (details == null) {
      return null;
    }
    WireError error = MooringError.TOO_LITTLE_SPACE.error("the heap for " + details);
    warnings.record(
        LimitWarnings.Kind.SHARE, "user " + command.getUser(), error.text(), loop.nowNs());
    return error.exception();
  }

  private @Nullable String checkLeases(
      String user, Priority priority, View view, ClusterLimits limits) {
    LeaseTable leases = view.leases();
    long count = leases.size();
    long maxRevisionHeapBytes = limits.diskEngineMaxRevisionBytes();
    long limit = unitsToBytes(maxRevisionHeapBytes, LEASE_UNITS) / LEASE_BYTES;
    long room = limit / LEASE_ROOM_DIVISOR;
    boolean ordinary = priority == Priority.ORDINARY;
    boolean overLimit =
        ordinary
            ? isExhaustedFor(user, leases, limit - count, room)
            : !Budget.of(limit + room).withReserve(room).admits(count, 0, 1, priority);
    if (overLimit) {
      return "leases: the limit is "
          + limit
          + describeHolding(user, leases)
          + "; revoke unused leases, attach several keys to one lease, or raise -Xmx on all members"
          + new AdmissionErrors(memberId, limits).limitedBySuffix(limits.diskEngineMemberId());
    }
    if (!ordinary) {
      return null;
    }
    boolean borrows = count * LEASE_BYTES >= unitsToBytes(maxRevisionHeapBytes, FREE_UNITS);
    long deleteBytes = unitsToBytes(limits.maxRevisionHeapBytes(), DELETE_UNITS);
    long spareBytes = limits.maxDeleteHeapBytes() - deleteBytes;
    if (borrows && isExhaustedFor(user, leases, spareBytes, deleteBytes / DELETE_UNITS)) {
      return "leases: clients and "
          + count
          + " leases are using it"
          + describeHolding(user, leases)
          + "; revoke unused leases, close unused watchers and connections, or"
          + " raise -Xmx on all members"
          + new AdmissionErrors(memberId, limits).limitedBySuffix(limits.deleteMemberId());
    }
    if (crowdsHeapResidentStore(user, view, limits)) {
      return "leases: the rest of the memory engine's heap is reserved for other users"
          + describeHolding(user, leases)
          + "; revoke unused leases, or raise -Xmx on all members";
    }
    return null;
  }

  /**
   * Returns whether a user must stop granting leases.
   *
   * @param spare how much of a resource is left below its limit; negative above it
   * @param room how much lies above the limit for users who hold few leases
   */
  private static boolean isExhaustedFor(String user, LeaseTable leases, long spare, long room) {
    long largest = Math.max(leases.largestCount(), leases.size() / ASSUMED_LARGEST_DIVISOR + 1);
    long held = user.isEmpty() ? largest : leases.countOf(user);
    return !Budget.of(spare).sharedAbove(room, largest).admits(0, held, 1, Priority.ORDINARY);
  }

  /**
   * A heap-resident engine has no separate limit for leases, and a full store stops all users. Its
   * room therefore lies within the store, and exists only if there is another user to keep it for.
   */
  private boolean crowdsHeapResidentStore(String user, View view, ClusterLimits limits) {
    long leaseBytes = view.leases().size() * LEASE_BYTES;
    long heapBytes = limits.maxRevisionHeapBytes();
    if (user.isEmpty() || leaseBytes < unitsToBytes(heapBytes, FREE_UNITS)) {
      return false;
    }
    long room =
        (long) (STORE_PARTS * Math.min(1, (double) leaseBytes / heapBytes) / STORE_ROOM_DIVISOR);
    AuthTable auth = view.auth();
    return isExhaustedFor(
            user, view.leases(), (long) (STORE_PARTS * freeStoreFraction(view)) - room, room)
        && auth.userNames().stream()
            .anyMatch(other ->
                !other.equals(user) && !Authorizer.isRoot(auth, Caller.neverOutdated(other)));
  }

  /** Returns the free fraction of the fullest heap-resident store, or 1 if there is none. */
  private double freeStoreFraction(View view) {
    long storeBytes = StoreStats.logicalBytes(view);
    StoreLimit reported = capacity.storeLimit(0);
    long freeBytes =
        reported.kind() == StoreLimit.Kind.HEAP ? reported.bytes() - storeBytes : Long.MAX_VALUE;
    if (view.engine().base().heapResident()) {
      freeBytes = Math.min(freeBytes, capacity.ownHeadroomBytes()); // more recent than a report
    }
    // This reverses the conversion from heap to keys and values in SpaceQuota.limitBytes.
    return Math.max(0, freeBytes)
        / (SpaceQuota.SMOOTHING_BYTES + storeBytes + Math.max(0, freeBytes));
  }

  private static String describeHolding(String user, LeaseTable leases) {
    return user.isEmpty()
        ? ""
        : ", and user \""
            + TextFormat.escapeBytes(ByteString.copyFromUtf8(user))
            + "\" holds at least "
            + leases.countOf(user);
  }

  private @Nullable String checkAuth(AuthCommand command, AuthTable auth, ClusterLimits limits) {
    boolean grows =
        switch (command.getBodyCase()) {
          case USER_ADD, USER_GRANT_ROLE, ROLE_ADD, ROLE_GRANT_PERMISSION -> true;
          case USER_CHANGE_PASSWORD ->
              command.getUserChangePassword().getHashedPassword().length() > PASSWORD_HASH_BYTES;
          default -> false;
        };
    long limitBytes = unitsToBytes(limits.maxRevisionHeapBytes(), AUTH_UNITS);
    if (!grows || auth.heapBytes() + command.getSerializedSize() <= limitBytes) {
      return null;
    }
    return "users and roles: the limit is "
        + (limitBytes >> 10)
        + " KiB; delete unused users, roles or permissions, or raise -Xmx on all members"
        + new AdmissionErrors(memberId, limits).limitedBySuffix(limits.heapMemberId());
  }

  private static @Nullable String checkAlarms(Command command, View view) {
    boolean grows =
        command.getAlarm().getAction() == AlarmAction.ACTIVATE && !command.getByMember();
    return grows && view.alarms().size() >= Limits.ALARMS
        ? "alarms: the limit is " + Limits.ALARMS + "; disarm some first"
        : null;
  }

  /** Checks a member's peer URLs. {@code id} is 0 for a new member. */
  private static @Nullable String checkMembers(MemberTable members, long id, List<String> urls) {
    Member old = members.get(id);
    long addedBytes = urlBytes(urls) - (old == null ? 0 : urlBytes(old.getPeerURLsList()));
    long usedBytes = members.list().stream().mapToLong(m -> urlBytes(m.getPeerURLsList())).sum();
    return addedBytes > 0 && usedBytes + addedBytes > Limits.PEER_URL_BYTES
        ? "peer URLs: the limit is "
            + (Limits.PEER_URL_BYTES >> 10)
            + " KiB for all members; use fewer or shorter URLs"
        : null;
  }

  private static long urlBytes(List<String> urls) {
    return urls.stream().mapToLong(url -> URL_OVERHEAD_BYTES + url.length()).sum();
  }
}
