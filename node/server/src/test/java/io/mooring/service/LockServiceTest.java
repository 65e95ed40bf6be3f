package io.mooring.service;

import static io.mooring.net.http.MemberFixture.await;
import static io.mooring.service.LockClient.get;
import static io.mooring.service.LockClient.refusal;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.mooring.api.authpb.Permission;
import io.mooring.api.error.EtcdError;
import io.mooring.api.etcdserverpb.AuthEnableRequest;
import io.mooring.api.etcdserverpb.AuthEnableResponse;
import io.mooring.api.etcdserverpb.AuthRoleAddRequest;
import io.mooring.api.etcdserverpb.AuthRoleAddResponse;
import io.mooring.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.mooring.api.etcdserverpb.AuthRoleGrantPermissionResponse;
import io.mooring.api.etcdserverpb.AuthUserAddRequest;
import io.mooring.api.etcdserverpb.AuthUserAddResponse;
import io.mooring.api.etcdserverpb.AuthUserChangePasswordRequest;
import io.mooring.api.etcdserverpb.AuthUserGrantRoleRequest;
import io.mooring.api.etcdserverpb.AuthUserGrantRoleResponse;
import io.mooring.api.etcdserverpb.AuthUserRevokeRoleRequest;
import io.mooring.api.etcdserverpb.AuthenticateRequest;
import io.mooring.api.etcdserverpb.AuthenticateResponse;
import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.internalpb.AuthCommand;
import io.mooring.api.internalpb.Command;
import io.mooring.api.mvccpb.KeyValue;
import io.mooring.api.testing.Covers;
import io.mooring.api.v3lockpb.LockResponse;
import io.mooring.machine.lease.Lease;
import io.mooring.net.http.MemberFixture;
import io.mooring.watch.WatchHub;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The Lock service, called by grpc-java. */
class LockServiceTest {

  private static final String EXPIRED = "UNKNOWN mutex: session is expired";

  @TempDir private Path directory;
  private MemberFixture member;
  private LockClient client;

  @BeforeEach
  void start() throws Exception {
    member = new MemberFixture(directory);
    client = new LockClient(member.wire.port());
  }

  @AfterEach
  void stop() throws Exception {
    client.close();
    member.close();
  }

  private String holder(String name) {
    return client.queue(name).get(0).getKey().toStringUtf8();
  }

  /** Waits until this many calls watch the queue; each watches its own key and the one before. */
  private void awaitWaiting(int calls) {
    await(() -> member.hubs.stream().mapToInt(WatchHub::watcherCount).sum() == 2 * calls);
  }

  @Test
  void theKeyIsNamedAfterTheLease() {
    long lease = client.grant();
    LockResponse locked = get(client.lock("a", lease));
    assertThat(locked.getKey().toStringUtf8()).isEqualTo("a/" + Long.toHexString(lease));
    KeyValue key = client.queue("a").get(0);
    assertThat(key.getKey()).isEqualTo(locked.getKey());
    assertThat(key.getLease()).isEqualTo(lease);
    assertThat(key.getValue().isEmpty()).isTrue();
    assertThat(locked.getHeader().getRevision()).isEqualTo(key.getCreateRevision());
    assertThat(locked.getHeader().getMemberId()).isEqualTo(MemberFixture.INFO.memberId());
    assertThat(get(client.lock("b", client.grant(-255))).getKey().toStringUtf8())
        .isEqualTo("b/-ff");
  }

  @Test
  void withoutALeaseTheServerGrantsOneForAMinute() {
    LockResponse locked = get(client.lock("a", 0));
    long lease = client.queue("a").get(0).getLease();
    assertThat(locked.getKey().toStringUtf8()).isEqualTo("a/" + Long.toHexString(lease));
    assertThat(member.consensus.view().leases().get(lease))
        .extracting(Lease::ttlSeconds)
        .isEqualTo(60L);
  }

  @Test
  @SuppressWarnings("CollectionUndefinedEquality") // identity is meant
  void locksAreHeldInTheOrderOfTheCalls() {
    LockResponse first = get(client.lock("a", client.grant()));
    List<Future<LockResponse>> waiting = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      waiting.add(client.lock("a", client.grant()));
      client.awaitQueue("a", i + 2);
    }
    ByteString held = first.getKey();
    for (Future<LockResponse> next : waiting) {
      assertThat(waiting.subList(waiting.indexOf(next), 3)).noneMatch(Future::isDone);
      long unlocked = client.unlock(held).getHeader().getRevision();
      held = get(next).getKey();
      assertThat(get(next).getHeader().getRevision()).isEqualTo(unlocked);
      assertThat(holder("a")).isEqualTo(held.toStringUtf8());
    }
  }

  @Test
  void theSameLeaseGetsTheSameLockAgain() {
    long lease = client.grant();
    LockResponse first = get(client.lock("a", lease));
    KeyValue before = client.queue("a").get(0);
    LockResponse again = get(client.lock("a", lease));
    assertThat(again).isEqualTo(first);
    assertThat(client.queue("a"))
        .singleElement()
        .extracting(KeyValue::getCreateRevision, KeyValue::getLease)
        .containsExactly(before.getCreateRevision(), lease);
  }

  @Test
  void everyErrorHasItsTextAndNoCode() {
    assertThat(refusal(client.lock("a", 4711)))
        .isEqualTo("UNKNOWN etcdserver: requested lease not found");
    assertThat(refusal(client.unlockLater(ByteString.EMPTY)))
        .isEqualTo("UNKNOWN etcdserver: key is not provided");
    assertThat(client.unlock(ByteString.copyFromUtf8("a/none")).getHeader().getRevision())
        .isEqualTo(1);
    member.consensus.fault(EtcdError.TIMEOUT);
    assertThat(refusal(client.lock("a", 4711))).isEqualTo("UNKNOWN etcdserver: request timed out");
    member.consensus.fault(EtcdError.DEADLINE_EXCEEDED);
    assertThat(refusal(client.lock("a", 4711)))
        .isEqualTo("DEADLINE_EXCEEDED context deadline exceeded");
  }

  @Test
  @Covers("P26")
  void aWaitingCallFailsAsSoonAsItsLeaseEnds() {
    get(client.lock("a", client.grant()));
    long lease = client.grant();
    Future<?> waiting = client.lock("a", lease);
    Future<?> behind = client.lock("a", client.grant());
    awaitWaiting(2);
    client.revoke(lease);
    assertThat(refusal(waiting)).isEqualTo(EXPIRED);
    client.unlock(client.queue("a").get(0).getKey());
    get(behind);
  }

  @Test
  @Covers("P26")
  void aKeyThatWasCreatedAgainHasLostItsPlace() {
    get(client.lock("a", client.grant()));
    long lease = client.grant();
    Future<?> waiting = client.lock("a", lease);
    awaitWaiting(1);
    ByteString key = client.queue("a").get(1).getKey();
    long begun = member.stats.proposalsBegun.sum();
    Runnable release = member.consensus.hold();
    Future<?> unlocked = client.unlockLater(key);
    Future<?> again = client.lock("a", lease);
    await(() -> member.stats.proposalsBegun.sum() == begun + 2);
    release.run();
    get(unlocked);
    assertThat(refusal(waiting)).isEqualTo(EXPIRED);
    client.unlock(client.queue("a").get(0).getKey());
    get(again);
  }

  @Test
  void aCallThatEndsRemovesItsKey() {
    get(client.lock("a", client.grant()));
    Future<?> canceled = client.lock("a", client.grant());
    client.awaitQueue("a", 2);
    canceled.cancel(true);
    client.awaitQueue("a", 1);

    CallOptions brief = CallOptions.DEFAULT.withDeadlineAfter(300, TimeUnit.MILLISECONDS);
    assertThat(refusal(client.lock("a", client.grant(), brief))).startsWith("DEADLINE_EXCEEDED");
    client.awaitQueue("a", 1);

    LockClient leaving = new LockClient(member.wire.port());
    Future<?> lost = leaving.lock("a", client.grant());
    Future<?> lostWithoutLease = leaving.lock("a", 0);
    client.awaitQueue("a", 3);
    leaving.close();
    client.awaitQueue("a", 1);
    await(() -> lost.isDone() && lostWithoutLease.isDone());
    awaitWaiting(0);
  }

  @Test
  void aCallThatEndsWhileItsKeyIsWrittenRemovesItAfterwards() {
    for (long lease : new long[] {client.grant(), 0}) {
      long applied = member.consensus.view().appliedIndex();
      long begun = member.stats.proposalsBegun.sum();
      Runnable release = member.consensus.hold();
      Future<?> canceled = client.lock("a", lease);
      await(() -> member.stats.proposalsBegun.sum() == begun + 1);
      canceled.cancel(true);
      assertThat(client.queue("a")).isEmpty(); // the connection delivers the cancellation first
      release.run();
      // The grant or the key, and its removal.
      await(() -> member.consensus.view().appliedIndex() >= applied + 2);
      client.awaitQueue("a", 0);
    }
  }

  @Test
  void aLateRemovalLeavesTheKeyToALaterCallWithTheSameLease() {
    long lease = client.grant();
    long applied = member.consensus.view().appliedIndex();
    long begun = member.stats.proposalsBegun.sum();
    Runnable release = member.consensus.hold();
    Future<?> canceled = client.lock("a", lease);
    await(() -> member.stats.proposalsBegun.sum() == begun + 1);
    canceled.cancel(true);
    assertThat(client.queue("a")).isEmpty();
    try (LockClient other = new LockClient(member.wire.port())) {
      Future<?> repeated = other.lock("a", lease);
      await(() -> member.stats.proposalsBegun.sum() == begun + 2);
      release.run();
      get(repeated);
      // The first attempt, its removal, and the second attempt, which finds the key.
      await(() -> member.consensus.view().appliedIndex() >= applied + 4);
      assertThat(client.queue("a")).hasSize(1);
    }
  }

  /** The abandoned call was sent first, but a slow member has read it after the repeated one. */
  @Test
  @Covers("P26")
  void anAbandonedCallThatWroteLastLeavesTheKeyOfAHolder() {
    ByteString first = get(client.lock("a", client.grant())).getKey();
    long lease = client.grant();
    Future<LockResponse> repeated = client.lock("a", lease);
    awaitWaiting(1);
    Future<?> abandoned = client.lock("a", lease);
    awaitWaiting(2);

    // In this order: the unlock, the reads of both calls, and the removal by the abandoned one.
    long applied = member.consensus.view().appliedIndex();
    Runnable releaseUnlock = member.consensus.hold();
    Future<?> unlocked = client.unlockLater(first);
    client.flush();
    Runnable releaseReads = member.consensus.hold();
    releaseUnlock.run();
    get(unlocked);
    awaitWaiting(0);
    abandoned.cancel(true);
    client.flush();
    releaseReads.run();

    ByteString held = get(repeated).getKey();
    await(() -> member.consensus.view().appliedIndex() == applied + 2);
    assertThat(client.queue("a")).extracting(KeyValue::getKey).containsExactly(held);
  }

  @Test
  @Covers("P26")
  void aRepeatedCallAnswersWithARevisionAtWhichItHoldsTheLock() {
    ByteString first = get(client.lock("a", client.grant())).getKey();
    long lease = client.grant();
    var _ = client.lock("a", lease);
    awaitWaiting(1);

    // In this order: the repeated call finds its key, the unlock, and the call's write of the key.
    long begun = member.stats.proposalsBegun.sum();
    Runnable release = member.consensus.hold();
    Future<LockResponse> repeated = client.lock("a", lease);
    await(() -> member.stats.proposalsBegun.sum() == begun + 1);
    long heldByFirst = member.consensus.view().revision();
    Future<?> unlocked = client.unlockLater(first);
    await(() -> member.stats.proposalsBegun.sum() == begun + 2);
    release.run();

    get(unlocked);
    assertThat(get(repeated).getHeader().getRevision()).isGreaterThan(heldByFirst);
  }

  @Test
  void aRepeatedCallThatEndsWhileItWaitsRemovesTheKey() {
    ByteString held = get(client.lock("a", client.grant())).getKey();
    long lease = client.grant();
    Future<?> abandoned = client.lock("a", lease);
    awaitWaiting(1);
    Future<?> repeated = client.lock("a", lease);
    awaitWaiting(2);

    abandoned.cancel(true);
    repeated.cancel(true);

    client.awaitQueue("a", 1);
    assertThat(holder("a")).isEqualTo(held.toStringUtf8());
  }

  @Test
  void aHolderKeepsItsLockWhenItGivesUpAnotherCallForIt() {
    long lease = client.grant();
    ByteString held = get(client.lock("a", lease)).getKey();

    // The call finds the key with its first transaction, and ends during the second, which writes.
    long applied = member.consensus.view().appliedIndex();
    long begun = member.stats.proposalsBegun.sum();
    Runnable releaseFirst = member.consensus.hold();
    Future<?> again = client.lock("a", lease);
    await(() -> member.stats.proposalsBegun.sum() == begun + 1);
    client.flush();
    Runnable releaseSecond = member.consensus.hold();
    releaseFirst.run();
    await(() -> member.stats.proposalsBegun.sum() == begun + 2);
    again.cancel(true);
    client.flush();
    releaseSecond.run();

    await(() -> member.consensus.view().appliedIndex() == applied + 3);
    assertThat(client.queue("a")).extracting(KeyValue::getKey).containsExactly(held);
  }

  @Test
  void aCompactionDoesNotDisturbWaitingCalls() {
    LockResponse held = get(client.lock("a", client.grant()));
    Future<?> waiting = client.lock("a", client.grant());
    awaitWaiting(1);
    for (int i = 0; i < 3; i++) {
      get(client.lock("other" + i, client.grant()));
      long revision = member.consensus.view().revision();
      member.apply(
          Command.newBuilder().setCompaction(CompactionRequest.newBuilder().setRevision(revision)));
    }
    assertThat(waiting.isDone()).isFalse();
    client.unlock(held.getKey());
    get(waiting);
  }

  @Test
  void aWaitingCallOutlivesTheLossOfTheLeader() {
    LockResponse held = get(client.lock("a", client.grant()));
    Future<?> waiting = client.lock("a", client.grant());
    awaitWaiting(1);
    member.consensus.fault(EtcdError.LEADER_CHANGED);
    member.apply(
        Command.newBuilder().setDeleteRange(DeleteRangeRequest.newBuilder().setKey(held.getKey())));
    awaitWaiting(0);
    assertThat(waiting.isDone()).isFalse();
    member.consensus.fault(null);
    get(waiting);
  }

  @Test
  @Tag("gate")
  void theEndOfAHolderWakesOneCall() {
    int calls = 200;
    ByteString held = get(client.lock("a", client.grant())).getKey();
    List<Future<LockResponse>> waiting = new ArrayList<>();
    for (int i = 0; i < calls; i++) {
      waiting.add(client.lock("a", client.grant()));
      client.awaitQueue("a", i + 2);
    }
    awaitWaiting(calls);
    long reads = member.stats.txns.sum();
    for (Future<LockResponse> next : waiting) {
      client.unlock(held);
      held = get(next).getKey();
    }
    assertThat(member.stats.txns.sum() - reads).isEqualTo(calls);
  }

  @Test
  void locksNeedThePermissionsOfTheirKeys() {
    String password = "secret";
    addUser("root", "root", password);
    addUser("ann", "a", password);
    Permission range =
        Permission.newBuilder()
            .setPermType(Permission.Type.READWRITE)
            .setKey(ByteString.copyFromUtf8("a/"))
            .setRangeEnd(ByteString.copyFromUtf8("a0"))
            .build();
    member.call(
        "Auth/RoleGrantPermission",
        AuthRoleGrantPermissionRequest.newBuilder().setName("a").setPerm(range).build(),
        AuthRoleGrantPermissionResponse.getDefaultInstance());
    member.call(
        "Auth/AuthEnable",
        AuthEnableRequest.getDefaultInstance(),
        AuthEnableResponse.getDefaultInstance());
    assertThat(refusal(client.lock("a", 0))).isEqualTo("UNKNOWN etcdserver: user name is empty");
    try (LockClient ann = login("ann", password);
        LockClient root = login("root", password)) {
      assertThat(refusal(ann.lock("b", 0))).isEqualTo("UNKNOWN etcdserver: permission denied");
      LockResponse held = get(ann.lock("a", 0));
      Future<?> waiting = ann.lock("a", 0);
      awaitWaiting(1); // calls that are sent together may enter the queue in either order
      Future<?> denied = ann.lock("a", 0);
      awaitWaiting(2);
      // The token ends; the user and the permissions stay.
      auth(
          AuthCommand.newBuilder()
              .setUserChangePassword(AuthUserChangePasswordRequest.newBuilder().setName("ann")));
      assertThat(refusal(ann.lock("a", 0))).isEqualTo("UNKNOWN etcdserver: invalid auth token");
      root.unlock(held.getKey());
      get(waiting);
      auth(
          AuthCommand.newBuilder()
              .setUserRevokeRole(
                  AuthUserRevokeRoleRequest.newBuilder().setName("ann").setRole("a")));
      root.unlock(root.queue("a").get(0).getKey());
      assertThat(refusal(denied)).isEqualTo("UNKNOWN etcdserver: permission denied");
      root.awaitQueue("a", 0);
    }
  }

  private void addUser(String user, String role, String password) {
    member.call(
        "Auth/UserAdd",
        AuthUserAddRequest.newBuilder().setName(user).setPassword(password).build(),
        AuthUserAddResponse.getDefaultInstance());
    member.call(
        "Auth/RoleAdd",
        AuthRoleAddRequest.newBuilder().setName(role).build(),
        AuthRoleAddResponse.getDefaultInstance());
    member.call(
        "Auth/UserGrantRole",
        AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(role).build(),
        AuthUserGrantRoleResponse.getDefaultInstance());
  }

  private LockClient login(String user, String password) {
    String token =
        member
            .call(
                "Auth/Authenticate",
                AuthenticateRequest.newBuilder().setName(user).setPassword(password).build(),
                AuthenticateResponse.getDefaultInstance())
            .getToken();
    return new LockClient(member.wire.port(), token);
  }

  private void auth(AuthCommand.Builder command) {
    member.apply(Command.newBuilder().setAuth(command));
  }
}
