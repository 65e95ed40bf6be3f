package io.mooring.member;

import static io.mooring.member.Machines.serve;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.etcdserverpb.AuthEnableRequest;
import io.mooring.api.etcdserverpb.AuthEnableResponse;
import io.mooring.api.etcdserverpb.AuthRoleAddRequest;
import io.mooring.api.etcdserverpb.AuthRoleAddResponse;
import io.mooring.api.etcdserverpb.AuthUserAddRequest;
import io.mooring.api.etcdserverpb.AuthUserAddResponse;
import io.mooring.api.etcdserverpb.AuthUserGrantRoleRequest;
import io.mooring.api.etcdserverpb.AuthUserGrantRoleResponse;
import io.mooring.member.Machines.Machine;
import io.mooring.net.tls.CertificateAuthority.Use;
import io.mooring.net.tls.TestAuthority;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A newcomer gets all data, so a cluster with users must know who it is. */
@Tag("gate")
class AutoClusterTlsTest {

  @Test
  void withUsersANewcomerJoinsWithACertificateForItsHost(@TempDir Path directory) {
    TestAuthority authority = new TestAuthority(directory, "members");
    authority.write("peer", authority.issue("member", Use.PEER));
    try (Machines machines = new Machines(directory, "https")) {
      machines
          .flag("initial-cluster-state", "auto")
          .flag("peer-cert-file", directory.resolve("peer.crt").toString())
          .flag("peer-key-file", directory.resolve("peer.key").toString())
          .flag("peer-trusted-ca-file", authority.write("ca.crt").toString())
          .flag("peer-client-cert-auth", "true");
      Machine a = machines.add("a");
      Machine b = machines.add("b");
      Machine c = machines.add("c");
      machines.list(a, b, c);
      serve(a, b, c);
      enableUsers(a);

      Machine d = machines.add("d");
      serve(d);
      assertThat(d.members()).hasSize(4).noneMatch(member -> member.getIsLearner());
    }
  }

  @Test
  void withUsersAndWithoutTlsANewcomerWaits(@TempDir Path directory) {
    try (Machines machines = new Machines(directory).flag("initial-cluster-state", "auto")) {
      Machine a = machines.add("a");
      Machine b = machines.add("b");
      Machine c = machines.add("c");
      machines.list(a, b, c);
      serve(a, b, c);
      enableUsers(a);

      Machine d = machines.add("d");
      d.start();
      d.awaitNotReady("authentication is enabled, so a joining member needs");
      assertThat(a.members()).hasSize(3);
    }
  }

  private static void enableUsers(Machine through) {
    through.call(
        "Auth/UserAdd",
        AuthUserAddRequest.newBuilder().setName("root").setPassword("secret").build(),
        AuthUserAddResponse.getDefaultInstance());
    through.call(
        "Auth/RoleAdd",
        AuthRoleAddRequest.newBuilder().setName("root").build(),
        AuthRoleAddResponse.getDefaultInstance());
    through.call(
        "Auth/UserGrantRole",
        AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build(),
        AuthUserGrantRoleResponse.getDefaultInstance());
    through.call(
        "Auth/AuthEnable",
        AuthEnableRequest.getDefaultInstance(),
        AuthEnableResponse.getDefaultInstance());
  }
}
