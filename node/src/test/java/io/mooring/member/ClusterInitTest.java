package io.mooring.member;

import static io.mooring.member.Machines.serve;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.testing.Covers;
import io.mooring.member.Machines.Machine;
import io.mooring.net.tls.CertificateAuthority.Use;
import io.mooring.net.tls.TestAuthority;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Real members with {@code --initial-cluster-state join}, and {@code mooring init}. */
@Tag("gate")
@Covers("R31")
@SuppressWarnings("NullAway.Init") // set by prepare
class ClusterInitTest {

  private static final Duration PATIENT = Duration.ofSeconds(60);
  private static final Duration ONE_ATTEMPT = Duration.ofNanos(1);
  private static final Map<String, String> OTHER_TOKEN = Map.of("initial-cluster-token", "other");

  @TempDir Path directory;

  private Machines machines;
  private Machine a;
  private Machine b;
  private Machine c;

  private void prepare(String peerScheme) {
    machines = new Machines(directory, peerScheme).flag("initial-cluster-state", "join");
    machines.flag("heartbeat-interval", "30").flag("election-timeout", "300");
    a = machines.add("a");
    b = machines.add("b");
    c = machines.add("c");
    machines.list(a, b, c);
  }

  @AfterEach
  void stop() {
    machines.close();
  }

  private static void awaitWaitingForInit(Machine... founders) {
    for (Machine founder : founders) {
      founder.awaitNotReady(
          "all initial members are up and have no data; waiting for mooring init");
    }
  }

  @Test
  void onlyInitFoundsAndOnlyOnce() {
    prepare("http");
    assertThatThrownBy(() -> machines.init(ONE_ATTEMPT, Map.of()))
        .hasMessageContaining("timed out: waiting for initial member a (" + a.peerUrl);
    a.start();
    b.start();
    a.awaitNotReady("waiting for initial members c .*requires mooring init");
    assertThatThrownBy(() -> machines.init(ONE_ATTEMPT, Map.of()))
        .hasMessageContaining("timed out: waiting for initial members");
    c.start();
    awaitWaitingForInit(a, b, c); // the request has lapsed
    assertThatThrownBy(() -> machines.init(PATIENT, OTHER_TOKEN))
        .hasMessageContaining(
            "rejected by initial member a: it has a different initial-cluster-token");

    long clusterId = machines.init(PATIENT, Map.of());
    List.of(a, b, c).forEach(Machine::awaitServing);
    assertThat(c.clusterId()).isEqualTo(clusterId);
    a.put("paid");
    assertThatThrownBy(() -> machines.init(PATIENT, Map.of()))
        .hasMessageContaining("already belongs to cluster %x", clusterId);

    a.loseDisk();
    serve(a);
    assertThat(a.keys()).containsExactly("paid");

    List.of(a, b, c).forEach(Machine::kill);
    List.of(a, b, c).forEach(Machine::loseDisk);
    List.of(a, b, c).forEach(Machine::start);
    awaitWaitingForInit(a, b, c);
  }

  @Test
  void initRefusesOnceAFounderHasMetTheCluster() {
    prepare("http");
    machines.list(a);
    a.start();
    long clusterId = machines.init(PATIENT, Map.of());
    serve(b);
    a.loseDisk();
    a.start();
    a.awaitNotReady("to have a leader");
    b.kill();
    a.kill();
    a.start();
    assertThatThrownBy(() -> machines.init(PATIENT, Map.of()))
        .hasMessageContaining("rejected")
        .hasMessageContaining("cluster %x", clusterId);
  }

  @Test
  void aFounderWithAutoFoundsNothingWithOneThatWaitsForInit() {
    prepare("http");
    a.flags.put("initial-cluster-state", "auto");
    b.flags.put("initial-cluster-state", "auto");
    List.of(a, b, c).forEach(Machine::start);
    a.awaitNotReady("waiting for initial members c .*initial-cluster-state does not match");
  }

  @Test
  void aPeerCertificateTakesThePlaceOfTheToken() {
    prepare("https");
    TestAuthority authority = new TestAuthority(directory, "members");
    authority.write("peer", authority.issue("member", Use.PEER));
    machines
        .flag("peer-cert-file", directory.resolve("peer.crt").toString())
        .flag("peer-key-file", directory.resolve("peer.key").toString())
        .flag("peer-trusted-ca-file", authority.write("ca.crt").toString())
        .flag("election-timeout", "1000");
    List.of(a, b, c).forEach(Machine::start);
    awaitWaitingForInit(a);
    Map<String, String> noCertificate = Map.of("peer-cert-file", "", "peer-key-file", "");
    assertThatThrownBy(() -> machines.init(ONE_ATTEMPT, noCertificate))
        .hasMessageContaining("waiting for initial member a");

    long clusterId = machines.init(PATIENT, OTHER_TOKEN);
    a.awaitServing();
    assertThat(a.clusterId()).isEqualTo(clusterId);
  }
}
