package io.mooring.it.client;

import static io.mooring.client.BlockingClient.await;
import static io.mooring.it.client.Waits.assertFails;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.client.Auth;
import io.mooring.client.ClientBuilder;
import io.mooring.client.Codec;
import io.mooring.client.Hold;
import io.mooring.client.KeyRange;
import io.mooring.client.MooringClient;
import io.mooring.client.MooringException;
import io.mooring.client.MooringException.Reason;
import io.mooring.client.Permission;
import io.mooring.client.Session;
import io.mooring.client.Tls;
import io.mooring.client.Watch;
import io.mooring.client.internal.Internals;
import io.mooring.testing.MetricsPage;
import io.mooring.testing.TestNode;
import io.mooring.testkit.ClientCertificates;
import io.mooring.testkit.ClusterMember;
import io.mooring.testkit.MooringCluster;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How the client connects and proves itself. */
@SuppressWarnings("try") // a member is only kept open
@Tag("gate")
class ClientSecurityIT {

  @Test
  void logsInAgainWhenItsTokenIsInvalid() {
    try (MooringCluster cluster = MooringCluster.builder().user("root", "secret").start();
        MooringClient root = Clients.builder(cluster).user("root", "secret").build();
        MooringClient app = Clients.builder(cluster).user("app", "pw").build();
        MooringClient anonymous = Clients.builder(cluster).build()) {
      assertFails(app.get("/app/a"), Reason.UNAUTHENTICATED);
      assertFails(anonymous.get("/app/a"), Reason.UNAUTHENTICATED);
      Auth auth = root.auth();
      Permission own = Permission.of(Permission.Access.READ_WRITE, KeyRange.prefix("/app/"));
      await(auth.addUser("app", "pw"));
      await(auth.addRole("apps"));
      await(auth.grantPermission("apps", own));
      await(auth.grantRole("app", "apps"));
      assertFails(auth.addRole("apps"), Reason.ALREADY_EXISTS);
      assertThat(await(auth.isEnabled())).isTrue();
      assertThat(await(auth.users())).containsExactly("app", "root");
      assertThat(await(auth.rolesOf("app"))).containsExactly("apps");
      assertThat(await(auth.permissionsOf("apps"))).containsExactly(own);

      Recorder first = new Recorder();
      Recorder second = new Recorder();
      Recorder denied = new Recorder();
      await(app.watch(Watch.prefix("/app/"), first).ready());
      await(auth.changePassword("app", "pw")); // invalidates the token
      await(app.watch(Watch.prefix("/app/"), second).ready());
      await(auth.changePassword("app", "pw"));
      await(app.put("/app/a", "1"));
      app.watch(Watch.key("/other"), denied);
      assertFails(denied.end, Reason.PERMISSION_DENIED);
      assertThatThrownBy(() -> await(denied.end))
          .hasMessageEndingWith("etcdserver: permission denied for user \"app\" on key \"/other\"");
      assertFails(app.put("/other", ""), Reason.PERMISSION_DENIED);
      await(app.put("/app/a", "2"));
      assertThat(first.await(2)).containsExactly("/app/a=1", "/app/a=2").isEqualTo(second.await(2));

      await(auth.revokePermission("apps", own.keys()));
      await(auth.revokeRole("app", "apps"));
      await(auth.deleteRole("apps"));
      await(auth.deleteUser("app"));
      assertThat(await(auth.roles())).doesNotContain("apps");
      await(auth.disable());
      assertThat(await(app.get("/app/a"))).isPresent();
      await(auth.enable());
      assertThat(await(root.get("/app/a"))).isPresent();
    }
  }

  @Test
  void aDueRenewalFindsOutAloneThatARestartedMemberLacksTheToken() {
    try (MooringCluster cluster = MooringCluster.builder().user("root", "secret").start();
        MooringClient client = Clients.builder(cluster).user("root", "secret").build()) {
      ClusterMember member = cluster.members().get(0);
      Session session = await(client.openSession(Duration.ofSeconds(18)));
      await(client.put("a", "1"));
      member.stop();
      Waits.until(() -> session.state() == Session.State.SUSPENDED);
      var read = client.get("a");
      member.restart();

      assertThat(await(read)).isPresent();
      assertThat(MetricsPage.get(member.clientUrl().getPort(), "/metrics").lines())
          .filteredOn(line -> line.contains("Unauthenticated") && !line.endsWith(" 0.0"))
          .singleElement()
          .asString()
          .contains("LeaseKeepAlive");
    }
  }

  @Test
  void aLockOutlastsTheFailureOfItsWatch() {
    try (MooringCluster cluster =
            MooringCluster.builder().user("root", "secret").user("app", "pw", "/app/").start();
        MooringClient root = Clients.builder(cluster).user("root", "secret").build();
        MooringClient app = Clients.builder(cluster).user("app", "pw").build()) {
      Hold hold = await(app.lock("/app/lock").acquire());
      Recorder witness = new Recorder();
      await(app.watch(Watch.prefix("/app/"), witness).ready());
      String role = await(root.auth().rolesOf("app")).get(0);

      await(root.auth().revokeRole("app", role));
      assertFails(witness.end, Reason.PERMISSION_DENIED);
      await(root.auth().grantRole("app", role));

      assertThat(await(app.get(hold.key()))).isPresent();
      assertThat(hold.isHeld()).isTrue();
      await(root.delete(hold.key()));
      await(hold.ended());
    }
  }

  @Test
  void reloadsCertificatesAndVerifiesTheMember(@TempDir Path directory) throws Exception {
    try (MooringCluster cluster =
        MooringCluster.builder().mutualTls().user("a", "-", "/a").user("b", "-", "/b").start()) {
      ClientCertificates a = cluster.certificates("a");
      ClientCertificates b = cluster.certificates("b");
      Path cert = Files.copy(a.certificateFile(), directory.resolve("cert.pem"));
      Path key = Files.copy(a.keyFile(), directory.resolve("key.pem"));
      Tls files = Tls.trusting(a.caFile()).withCertificate(cert, key);
      try (MooringClient client = Clients.builder(cluster).tls(files).build()) {
        assertFails(client.get("/b"), Reason.PERMISSION_DENIED);
        Files.writeString(key, "half written");
        cluster.dropConnections();
        assertThat(await(client.get("/a"))).isEmpty();
        assertThatThrownBy(() -> Clients.builder(cluster).tls(files).build())
            .isInstanceOf(IllegalArgumentException.class)
            .hasMessageContaining(key.toString());

        Files.copy(b.certificateFile(), cert, StandardCopyOption.REPLACE_EXISTING);
        Files.copy(b.keyFile(), key, StandardCopyOption.REPLACE_EXISTING);
        cluster.dropConnections();
        assertThat(await(client.get("/b"))).isEmpty();
      }

      String url = cluster.clientUrls().get(0).toString();
      int port = cluster.clientUrls().get(0).getPort();
      Tls context = Tls.of(a.sslContext());
      assertThat(failure(url, context)).isEmpty();
      assertThat(failure(url, Tls.systemTrust())).contains("TLS failed");
      assertThat(failure(url, Tls.trusting(a.caFile()))).contains(url);
      assertThat(failure("other.test:" + port, context)).contains("TLS failed", "other.test");
      assertThat(failure("under_score:" + port, context)).contains("not valid for under_score");
      assertThat(failure("other.test:" + port, context.withoutHostnameVerification())).isEmpty();
      assertThat(failure("absent.test:" + port, context)).contains("cannot resolve absent.test");
    }
  }

  /** Returns why a read fails, or nothing. Every name but one is this machine. */
  private static String failure(String endpoint, Tls tls) {
    ClientBuilder builder =
        MooringClient.builder()
            .endpoints(endpoint)
            .tls(tls)
            .discoverMembers(false)
            .timeout(Waits.LIMIT);
    Internals.settings(builder).failFast = true;
    Internals.settings(builder).resolver =
        name -> {
          if (name.startsWith("absent")) {
            throw new UnknownHostException(name);
          }
          return List.of(InetAddress.getLoopbackAddress());
        };
    try (MooringClient client = builder.build()) {
      client.blocking().get("/a");
      return "";
    } catch (MooringException e) {
      return e.getMessage();
    }
  }

  @Test
  void connectsToAUnixSocket(@TempDir Path directory) {
    String url = "unix://" + directory.resolve("s");
    try (TestNode _ =
            TestNode.start(directory.resolve("data"), "memory", "--listen-client-urls=" + url);
        MooringClient client =
            MooringClient.builder().endpoints(url).timeout(Waits.LIMIT).build()) {
      client.blocking().put("/a", "1");
      assertThat(client.blocking().get("/a", Codec.STRING)).contains("1");
    }
  }
}
