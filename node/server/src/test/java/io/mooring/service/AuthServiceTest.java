package io.mooring.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.CallOptions;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.stub.ClientCalls;
import io.mooring.api.etcdserverpb.AuthEnableRequest;
import io.mooring.api.etcdserverpb.AuthEnableResponse;
import io.mooring.api.etcdserverpb.AuthRoleAddRequest;
import io.mooring.api.etcdserverpb.AuthRoleAddResponse;
import io.mooring.api.etcdserverpb.AuthUserAddRequest;
import io.mooring.api.etcdserverpb.AuthUserAddResponse;
import io.mooring.api.etcdserverpb.AuthUserGrantRoleRequest;
import io.mooring.api.etcdserverpb.AuthUserGrantRoleResponse;
import io.mooring.api.etcdserverpb.LeaseRevokeRequest;
import io.mooring.api.etcdserverpb.LeaseRevokeResponse;
import io.mooring.api.etcdserverpb.SnapshotRequest;
import io.mooring.api.etcdserverpb.SnapshotResponse;
import io.mooring.base.Limits;
import io.mooring.net.http.MemberFixture;
import io.mooring.net.http.WireFixture;
import io.mooring.testing.RawClient;
import io.mooring.testing.Users;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AuthServiceTest {

  /** Names are keys in the file of a snapshot, whose format limits their length. */
  @Test
  void everyNameFitsIntoASnapshot(@TempDir Path directory) throws Exception {
    try (MemberFixture member = new MemberFixture(directory)) {
      String longest = "n".repeat(Limits.USER_NAME_BYTES);
      addUser(member, longest);
      addRole(member, longest);
      assertThatThrownBy(() -> addUser(member, longest + "n"))
          .hasMessageContaining("user or role name is too long (max 32768 bytes)");
      assertThatThrownBy(() -> addRole(member, longest + "n"))
          .hasMessageContaining("user or role name is too long (max 32768 bytes)");
      SnapshotRequest request = SnapshotRequest.getDefaultInstance();
      assertThat(
              ClientCalls.blockingServerStreamingCall(
                  member.wire.channel(),
                  WireFixture.method(
                      MethodType.SERVER_STREAMING,
                      "/etcdserverpb.Maintenance/Snapshot",
                      request,
                      SnapshotResponse.getDefaultInstance()),
                  CallOptions.DEFAULT,
                  request))
          .toIterable()
          .isNotEmpty();
    }
  }

  /** Consensus has a higher limit on the backlog for commands that free space. */
  @Test
  void authenticationAddsNoLimitOnTheBacklog(@TempDir Path directory) throws Exception {
    try (MemberFixture member = new MemberFixture(directory)) {
      addUser(member, "root");
      member.call(
          "Auth/UserGrantRole",
          AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build(),
          AuthUserGrantRoleResponse.getDefaultInstance());
      member.call(
          "Auth/AuthEnable",
          AuthEnableRequest.getDefaultInstance(),
          AuthEnableResponse.getDefaultInstance());
      member.consensus.backlogged(true);
      long index = member.consensus.view().appliedIndex();
      assertThatThrownBy(() ->
              member.call(
                  "Lease/LeaseRevoke",
                  LeaseRevokeRequest.newBuilder().setID(1).build(),
                  LeaseRevokeResponse.getDefaultInstance()))
          .hasMessageContaining("user name is empty");
      assertThat(member.consensus.view().appliedIndex())
          .as("the revocation was proposed")
          .isGreaterThan(index);
    }
  }

  @Test
  void aLoginWithACachedPasswordNeedsNoLinearizableRead(@TempDir Path directory) throws Exception {
    try (MemberFixture member = new MemberFixture(directory);
        RawClient client = new RawClient(member.wire.port())) {
      Users.enable(client, "secret");
      AtomicInteger reads = new AtomicInteger();
      member.consensus.gate((command, proceed) -> {
        reads.addAndGet(command == null ? 1 : 0);
        proceed.run();
      });

      Users.logIn(client, "root", "secret");
      assertThat(reads).hasValue(1);
      Users.logIn(client, "root", "secret");
      assertThat(reads).hasValue(1);
      assertThat(Users.authenticate(client, "root", "wrong").ok()).isFalse();
      assertThat(reads).hasValue(2);
    }
  }

  private static void addUser(MemberFixture member, String name) {
    member.call(
        "Auth/UserAdd",
        AuthUserAddRequest.newBuilder().setName(name).setPassword("p").build(),
        AuthUserAddResponse.getDefaultInstance());
  }

  private static void addRole(MemberFixture member, String name) {
    member.call(
        "Auth/RoleAdd",
        AuthRoleAddRequest.newBuilder().setName(name).build(),
        AuthRoleAddResponse.getDefaultInstance());
  }
}
