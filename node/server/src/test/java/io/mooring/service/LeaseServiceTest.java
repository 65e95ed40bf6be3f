package io.mooring.service;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.AuthUserAddRequest;
import io.mooring.api.etcdserverpb.AuthUserAddResponse;
import io.mooring.api.etcdserverpb.LeaseGrantRequest;
import io.mooring.api.etcdserverpb.LeaseLeasesRequest;
import io.mooring.api.etcdserverpb.LeaseLeasesResponse;
import io.mooring.api.etcdserverpb.LeaseStatus;
import io.mooring.api.etcdserverpb.LeaseTimeToLiveRequest;
import io.mooring.api.etcdserverpb.LeaseTimeToLiveResponse;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.internalpb.Command;
import io.mooring.api.testing.Covers;
import io.mooring.machine.Commands;
import io.mooring.net.http.MemberFixture;
import io.mooring.read.ReplyBuffer;
import io.mooring.testing.RawClient;
import io.mooring.testing.Users;
import io.vertx.core.Future;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LeaseServiceTest {

  /** As in etcd: 5 heartbeats fit into 5000 ms, and one and a half times that is 7 heartbeats. */
  @ParameterizedTest
  @CsvSource({"100, 1000, 2", "900, 5000, 7", "300, 1500, 3", "500, 5000, 8", "10, 100, 1"})
  void theMinimumTtlCountsWholeHeartbeats(long heartbeatMs, long electionMs, long seconds) {
    assertThat(LeaseService.minTtlSeconds(heartbeatMs, electionMs)).isEqualTo(seconds);
  }

  @Test
  void listingLeasesCountsAsAReplyButOneListAlwaysFits(@TempDir Path directory) throws Exception {
    int budgetBytes = 8 << 10; // less than one list needs
    try (MemberFixture member = new MemberFixture(directory, 0, budgetBytes);
        LockClient grants = new LockClient(member.wire.port());
        RawClient client = new RawClient(member.wire.port())) {
      List<Long> ids = LongStream.rangeClosed(-100, 100).filter(id -> id != 0).boxed().toList();
      List<LongSupplier> granted = ids.stream().map(id -> propose(grants, id)).toList();
      assertThat(granted).map(LongSupplier::getAsLong).hasSameSizeAs(ids);
      Supplier<RawClient.Reply<LeaseLeasesResponse>> list =
          () ->
              client.call(
                  "etcdserverpb.Lease/LeaseLeases",
                  LeaseLeasesRequest.getDefaultInstance(),
                  LeaseLeasesResponse.getDefaultInstance());

      member.budget.acquire(budgetBytes);
      assertThat(list.get().status().getDescription()).contains("too many bytes of replies");
      member.budget.release(budgetBytes);
      assertThat(list.get().value().getLeasesList())
          .map(LeaseStatus::getID)
          .containsExactlyInAnyOrderElementsOf(ids);
    }
  }

  /** Two connections are on two loops, which choose their ids before either grant is applied. */
  @Test
  void twoLoopsChooseDifferentIds(@TempDir Path directory) throws Exception {
    try (MemberFixture member = new MemberFixture(directory)) {
      assertThat(grantOnBothLoops(member)).doesNotHaveDuplicates();
      assertThat(member.consensus.view().appliedIndex()).as("no grant was repeated").isEqualTo(2);
    }
  }

  @Test
  void aGrantWhoseIdIsTakenMeanwhileGetsAnother(@TempDir Path directory) throws Exception {
    List<Long> firstChoices; // the same in each fixture
    try (MemberFixture member = new MemberFixture(directory.resolve("earlier"))) {
      firstChoices = grantOnBothLoops(member);
    }
    try (MemberFixture member = new MemberFixture(directory.resolve("later"));
        LockClient client = new LockClient(member.wire.port())) {
      Runnable release = member.consensus.hold();
      firstChoices.forEach(id -> propose(client, id));
      LongSupplier withoutId = propose(client, 0);
      release.run();

      assertThat(withoutId.getAsLong()).isNotIn(firstChoices);
      assertThat(member.consensus.view().appliedIndex()).as("one grant was repeated").isEqualTo(4);
    }
  }

  private static List<Long> grantOnBothLoops(MemberFixture member) {
    try (LockClient first = new LockClient(member.wire.port());
        LockClient second = new LockClient(member.wire.port())) {
      Runnable release = member.consensus.hold();
      LongSupplier firstId = propose(first, 0);
      LongSupplier secondId = propose(second, 0);
      release.run();
      return List.of(firstId.getAsLong(), secondId.getAsLong());
    }
  }

  /** Has the member propose a grant, and returns what waits for the id of the lease. */
  private static LongSupplier propose(LockClient client, long leaseId) {
    var reply = client.grantLater(leaseId);
    client.flush();
    return () -> LockClient.get(reply).getID();
  }

  /** The lease gets a secret key while this member asks the leader for the remaining time. */
  @Test
  @Covers("X5")
  void permissionsAreCheckedForTheKeysInTheReply(@TempDir Path directory) throws Exception {
    try (MemberFixture member = new MemberFixture(directory);
        RawClient client = new RawClient(member.wire.port())) {
      LeaseGrantRequest.Builder grant = LeaseGrantRequest.newBuilder().setID(7).setTTL(60);
      member.apply(Command.newBuilder().setLeaseGrant(grant));
      client.call(
          "etcdserverpb.Auth/UserAdd",
          AuthUserAddRequest.newBuilder().setName("ann").setPassword("pass").build(),
          AuthUserAddResponse.getDefaultInstance());
      Users.enable(client, "pass");
      member.consensus.leader(0x20);
      member.peers.remainingNs =
          () -> {
            ByteString secret = ByteString.copyFromUtf8("secret");
            member.apply(
                Command.newBuilder().setPut(PutRequest.newBuilder().setKey(secret).setLease(7)));
            return Future.succeededFuture(TimeUnit.SECONDS.toNanos(9));
          };
      LeaseTimeToLiveRequest request =
          LeaseTimeToLiveRequest.newBuilder().setID(7).setKeys(true).build();
      RawClient.Reply<LeaseTimeToLiveResponse> reply =
          client
              .as(Users.logIn(client, "ann", "pass"))
              .call(
                  "etcdserverpb.Lease/LeaseTimeToLive",
                  request,
                  LeaseTimeToLiveResponse.getDefaultInstance());
      assertThat(reply.status().getDescription()).isEqualTo("etcdserver: permission denied");
    }
  }

  @Test
  void theKeysOfALeaseCountTowardsTheReplyBudget(@TempDir Path directory) throws Exception {
    try (MemberFixture member = new MemberFixture(directory, 0, 100_000);
        RawClient client = new RawClient(member.wire.port())) {
      member.apply(Commands.grant(7, 60).toBuilder());
      member.consensus.leader(0x20);
      member.peers.remainingNs = () -> Future.succeededFuture(TimeUnit.SECONDS.toNanos(9));
      LeaseTimeToLiveRequest request =
          LeaseTimeToLiveRequest.newBuilder().setID(7).setKeys(true).build();
      Supplier<RawClient.Reply<LeaseTimeToLiveResponse>> ask =
          () ->
              client.call(
                  "etcdserverpb.Lease/LeaseTimeToLive",
                  request,
                  LeaseTimeToLiveResponse.getDefaultInstance());
      List<String> keys = List.of("a".repeat(40_000), "b".repeat(40_000));
      keys.forEach(key -> member.apply(Commands.put(key, new byte[0], 7).toBuilder()));
      LeaseTimeToLiveResponse response = ask.get().value();
      assertThat(response.getKeysList()).map(ByteString::toStringUtf8).isEqualTo(keys);
      assertThat(response.getGrantedTTL()).isEqualTo(60);
      member.apply(Commands.put("c".repeat(40_000), new byte[0], 7).toBuilder());
      assertThat(ask.get().status().getDescription())
          .isEqualTo(ReplyBuffer.TOO_MANY_REPLY_BYTES.text());
      MemberFixture.await(() -> member.budget.usedBytes() == 0);
    }
  }
}
