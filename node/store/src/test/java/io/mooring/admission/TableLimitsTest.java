package io.mooring.admission;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.authpb.Permission;
import io.mooring.api.authpb.UserAddOptions;
import io.mooring.api.etcdserverpb.AlarmRequest;
import io.mooring.api.etcdserverpb.AlarmRequest.AlarmAction;
import io.mooring.api.etcdserverpb.AuthRoleAddRequest;
import io.mooring.api.etcdserverpb.AuthRoleDeleteRequest;
import io.mooring.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.mooring.api.etcdserverpb.AuthUserAddRequest;
import io.mooring.api.etcdserverpb.AuthUserChangePasswordRequest;
import io.mooring.api.etcdserverpb.AuthUserDeleteRequest;
import io.mooring.api.etcdserverpb.LeaseRevokeRequest;
import io.mooring.api.internalpb.AuthCommand;
import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.MemberCapacity;
import io.mooring.api.internalpb.UpdateMember;
import io.mooring.api.testing.Covers;
import io.mooring.base.Budget.Priority;
import io.mooring.machine.Commands;
import io.mooring.machine.Machine;
import io.mooring.machine.Outcome;
import io.vertx.core.Future;
import java.util.function.IntFunction;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The limits on leases, users, roles, alarms and peer URLs, on a member with a 24 MiB heap. */
class TableLimitsTest extends AdmissionFixture {

  private static final long MIB = 1 << 20;
  private static final long REVISION_BYTES = 8 * MIB;
  private static final int LEASE_LIMIT = 24_576;

  @BeforeEach
  void begin() {
    open(heapEngine(), REVISION_BYTES);
  }

  /** Sends commands numbered from 1 until one is rejected, and returns how many were accepted. */
  private int fill(int maxCount, IntFunction<Command> commands, String error) {
    for (int i = 1; i <= maxCount; i++) {
      Future<Outcome> outcome = send(commands.apply(i));
      if (outcome.failed()) {
        assertThat(outcome.cause())
            .hasMessageContaining("mooring: too little space in the heap for ")
            .hasMessageContaining(error);
        return i - 1;
      }
      assertThat(outcome.result().rejection()).isNull();
    }
    throw new AssertionError("no command was rejected");
  }

  private void assertAccepted(Command command) {
    Future<Outcome> outcome = send(command);
    assertThat(outcome.cause()).isNull();
    assertThat(outcome.result().rejection()).isNull();
  }

  private static Command grant(int id) {
    return Commands.grant(id, 60);
  }

  private static Command revoke(int id) {
    return Command.newBuilder().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(id)).build();
  }

  private static Command auth(AuthCommand.Builder command) {
    return Command.newBuilder().setAuth(command).build();
  }

  @Test
  void grantsStopAtTheLimitAndEverythingElseContinues() {
    assertThat(fill(30_000, TableLimitsTest::grant, "leases: the limit is 24576"))
        .isEqualTo(LEASE_LIMIT);
    capacity.measureHeap();

    assertAccepted(Commands.put("a", new byte[1], 1));
    assertAccepted(Commands.put("b", new byte[1], 1));
    assertAccepted(Commands.deletePrefix("a"));
    assertAccepted(addUser(1));
    assertAccepted(revoke(1));
    assertAccepted(grant(1));
    assertThat(send(grant(-1)).failed()).isTrue();
    assertThat(admission.propose(loop, grant(-1), Long.MAX_VALUE, null, Priority.REMOVAL).cause())
        .as("a lease that takes an instance out of service")
        .isNull();
  }

  /** Returns grants by one user, with IDs above {@code firstId}. */
  private static IntFunction<Command> grantsBy(String user, int firstId) {
    return i -> grant(firstId + i).toBuilder().setUser(user).build();
  }

  @Test
  @Covers("G9")
  void theUserWithTheMostLeasesIsStoppedFirst() {
    assertThat(fill(30_000, grantsBy("leaky", 0), "user \"leaky\" holds at least 24576"))
        .as("one user has the whole capacity")
        .isEqualTo(LEASE_LIMIT);
    assertThat(fill(1_000, grantsBy("second", 100_000), "user \"second\""))
        .isBetween(700, LEASE_LIMIT / 32);
    assertAccepted(grantsBy("third", 200_000).apply(1));

    assertAccepted(revoke(1));
    assertThat(view().leases().countOf("leaky")).isEqualTo(LEASE_LIMIT - 1);
    assertThat(send(grantsBy("leaky", 0).apply(1)).failed()).isTrue();
    assertThat(send(grant(-1)).failed()).as("without authentication").isTrue();
  }

  @Test
  @Covers("G9")
  void aLeakThatResumesAfterRestartsLeavesLeasesToOthers() {
    fill(30_000, grantsBy("leaky", 0), "leases");
    for (int restart = 1; restart <= 10; restart++) {
      machine = Machine.restore(view().engine());
      assertThat(view().leases().countOf("leaky")).isZero();
      fill(LEASE_LIMIT / 32 / 8, grantsBy("leaky", restart * 100_000), "user \"leaky\"");
    }
    assertAccepted(revoke(1));
    assertThat(fill(1_000, grantsBy("other", 2_000_000), "leases")).isGreaterThan(20);
  }

  @Test
  @Covers("G9")
  void aUserWithFewLeasesCanGrantWhileClientsHaveBorrowedTheHeap() {
    capacity.recordReport(OTHER_MEMBER, reportOfHalfTheHeap().setRevisionBytes(MIB - 1).build());
    assertThat(fill(30_000, grantsBy("leaky", 0), "clients and 4096 leases")).isEqualTo(4096);
    assertAccepted(grantsBy("other", 100_000).apply(1));
  }

  @Test
  void theSmallestHeapSetsTheLimitEvenIfItsMemberIsDown() {
    capacity.recordReport(OTHER_MEMBER, reportOfHalfTheHeap().build());
    outliveReports();
    assertThat(fill(30_000, TableLimitsTest::grant, "limited by member 2"))
        .isEqualTo(LEASE_LIMIT / 2);
  }

  @Test
  void aStoreOnTheHeapCountsLeasesAgainstItsOwnLimit() {
    capacity.recordReport(OTHER_MEMBER, reportOfHalfTheHeap().setIdleHeapResident(true).build());
    assertThat(fill(30_000, TableLimitsTest::grant, "leases")).isEqualTo(LEASE_LIMIT);
  }

  private static MemberCapacity.Builder reportOfHalfTheHeap() {
    return MemberCapacity.newBuilder()
        .setRevisionBytes(REVISION_BYTES / 2)
        .setRevisionLimitBytes(REVISION_BYTES / 2)
        .setDiskBytes(ClusterCapacity.UNLIMITED);
  }

  @Test
  void manyLeasesReduceTheMemoryForDeletes() {
    for (int id = 1; id <= 4096; id++) {
      apply(grant(id));
    }
    capacity.measureHeap();
    assertThat(capacity.ownCapacity().getRevisionBytes()).isEqualTo(REVISION_BYTES);
    for (int id = 4097; id <= 8192; id++) {
      apply(grant(id));
    }
    capacity.measureHeap();
    assertThat(capacity.ownCapacity().getRevisionBytes()).isEqualTo(REVISION_BYTES - MIB);
  }

  @Test
  void clientsThatHaveBorrowedTheHeapLeaveAMinimumForLeases() {
    capacity.recordReport(OTHER_MEMBER, reportOfHalfTheHeap().setRevisionBytes(MIB / 2).build());
    assertThat(fill(30_000, TableLimitsTest::grant, "clients and 4096 leases")).isEqualTo(4096);
  }

  @Test
  void aStoreOverTheLimitCanShrink() {
    for (int id = 1; id <= 2 * LEASE_LIMIT; id++) {
      apply(grant(id));
    }
    capacity.measureHeap();
    assertThat(send(grant(-1)).failed()).isTrue();
    assertAccepted(Commands.put("a", new byte[1], 1));
    for (int id = 1; id <= LEASE_LIMIT + 1; id++) {
      assertAccepted(revoke(id));
    }
    assertAccepted(grant(-1));
  }

  private static Command addUser(int number) {
    return auth(
        AuthCommand.newBuilder()
            .setUserAdd(
                AuthUserAddRequest.newBuilder()
                    .setName("user-" + number)
                    .setOptions(UserAddOptions.getDefaultInstance())
                    .setHashedPassword("A".repeat(80))));
  }

  private static Command changePassword(int hashChars) {
    return auth(
        AuthCommand.newBuilder()
            .setUserChangePassword(
                AuthUserChangePasswordRequest.newBuilder()
                    .setName("user-1")
                    .setHashedPassword("B".repeat(hashChars))));
  }

  @Test
  void usersStopAtTheLimitButPasswordsCanStillChange() {
    int users = fill(2_000, TableLimitsTest::addUser, "users and roles: the limit is 1536 KiB");
    assertThat(users).isBetween(1_000, 2_000);
    assertThat(Machine.restore(view().engine()).view(view().engine()).auth().heapBytes())
        .as("after a restart")
        .isEqualTo(view().auth().heapBytes());

    assertAccepted(grant(1));
    assertAccepted(changePassword(80));
    assertThat(send(changePassword(100_000)).failed()).isTrue();
    for (int i = 1; i <= users; i++) {
      AuthUserDeleteRequest.Builder user = AuthUserDeleteRequest.newBuilder().setName("user-" + i);
      assertAccepted(auth(AuthCommand.newBuilder().setUserDelete(user)));
    }
    assertThat(view().auth().heapBytes()).isZero();
  }

  private static Command grantPermission(int number) {
    ByteString key = ByteString.copyFromUtf8(number + "k".repeat(100_000));
    return auth(
        AuthCommand.newBuilder()
            .setRoleGrantPermission(
                AuthRoleGrantPermissionRequest.newBuilder()
                    .setName("role")
                    .setPerm(Permission.newBuilder().setKey(key))));
  }

  @Test
  void permissionsCountWithTheirKeys() {
    AuthRoleAddRequest.Builder add = AuthRoleAddRequest.newBuilder().setName("role");
    assertAccepted(auth(AuthCommand.newBuilder().setRoleAdd(add)));
    assertThat(fill(20, TableLimitsTest::grantPermission, "users and roles")).isEqualTo(15);

    AuthRoleDeleteRequest.Builder delete = AuthRoleDeleteRequest.newBuilder().setRole("role");
    assertAccepted(auth(AuthCommand.newBuilder().setRoleDelete(delete)));
    assertThat(view().auth().heapBytes()).isZero();
  }

  private static Command operatorAlarm(int memberId, AlarmAction action) {
    AlarmRequest request = SpaceAlarms.command(memberId, action).getAlarm();
    return Command.newBuilder().setAlarm(request).build();
  }

  @Test
  void clientsCannotRaiseAlarmsWithoutLimit() {
    assertThat(fill(1_100, i -> operatorAlarm(100 + i, AlarmAction.ACTIVATE), "alarms"))
        .isEqualTo(1024);
    assertAccepted(SpaceAlarms.command(MEMBER, AlarmAction.ACTIVATE));
    assertAccepted(operatorAlarm(101, AlarmAction.DEACTIVATE));
  }

  private static Command setPeerUrl(long memberId, int length) {
    UpdateMember.Builder update =
        UpdateMember.newBuilder().setId(memberId).addPeerUrls("u".repeat(length));
    return Command.newBuilder().setUpdateMember(update).build();
  }

  @Test
  void peerUrlsAreLimitedButCanBeShortened() {
    assertThat(send(setPeerUrl(MEMBER, 300_000)).cause()).hasMessageContaining("peer URLs");
    apply(setPeerUrl(MEMBER, 400_000));
    assertAccepted(setPeerUrl(MEMBER, 300_000));
  }
}
