package io.mooring.service;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.AuthUserAddRequest;
import io.mooring.api.etcdserverpb.AuthUserAddResponse;
import io.mooring.api.etcdserverpb.LeaseGrantRequest;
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
import java.util.function.Supplier;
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
      assertThat(ask.get().status().getDescription()).isEqualTo(ReplyBuffer.REFUSAL.text());
      MemberFixture.await(() -> member.budget.usedBytes() == 0);
    }
  }
}
