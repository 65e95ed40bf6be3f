package io.mooring.cli.cert;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.cli.Terminal;
import io.mooring.net.tls.CertifiedKey;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class CertCommandTest {

  @TempDir Path temp;

  private Instant now = Instant.parse("2030-01-01T00:00:00Z");

  private String cert(String directory, String... words) {
    List<String> all = new ArrayList<>(List.of(words));
    all.add("--dir=" + temp.resolve(directory));
    return new Terminal().at(now).output("cert", all);
  }

  private X509Certificate read(String file) {
    return CertifiedKey.readCertificate(temp.resolve(file));
  }

  @Test
  void aClientGetsANewCaOnlyOnRequest() {
    assertThat(cert("certs", "member", "a=10.0.0.1")).contains("created a new CA");
    assertThat(cert("certs", "client", "ann")).doesNotContain("new CA");
    assertThatThrownBy(() -> cert("elsewhere", "client", "bob"))
        .hasMessageContainingAll("no CA found in " + temp.resolve("elsewhere"), "--ca-dir");
    assertThat(temp.resolve("elsewhere")).doesNotExist();
    assertThat(cert("elsewhere", "client", "bob", "--new-ca")).contains("created a new CA");
    cert("elsewhere", "member", "b=10.0.0.2");
    assertThat(read("elsewhere/b/client-ca.crt"))
        .isEqualTo(read("elsewhere/clients/bob/client-ca.crt"));
  }

  @Test
  void aRequestForANewCaBesideAnOldOneIsNamed() {
    Terminal terminal = new Terminal();
    terminal.output("cert client ann --new-ca", "--dir=" + temp.resolve("certs"));
    assertThat(terminal.err()).isEmpty();
    terminal.output("cert client bob --new-ca", "--dir=" + temp.resolve("certs"));
    assertThat(terminal.ignoredOptions()).containsExactly("--new-ca");
  }

  @Test
  void aWildcardStandsForAllMembers() throws Exception {
    cert("certs", "member", "all=*.mooring-members");
    assertThat(List.copyOf(read("certs/all/peer.crt").getSubjectAlternativeNames()))
        .isEqualTo(List.of(List.of(2, "*.mooring-members")));
  }

  @Test
  void theCasMayBeKeptElsewhereAndAreNeverMadeTwice() throws Exception {
    cert("certs", "member", "a=10.0.0.1");
    Path safe = Files.move(temp.resolve("certs/authority"), temp.resolve("safe"));
    assertThatThrownBy(() -> cert("certs", "member", "b=10.0.0.2"))
        .hasMessageContaining("authority is missing");
    cert("certs", "client", "ann", "--ca-dir=" + safe);
    read("certs/clients/ann/client.crt").verify(read("certs/a/client-ca.crt").getPublicKey());

    Files.delete(safe.resolve("peer-ca.crt"));
    Files.delete(safe.resolve("peer-ca.key"));
    assertThatThrownBy(() -> cert("certs", "member", "b=10.0.0.2", "--ca-dir=" + safe))
        .hasMessageContaining("peer-ca.key is missing");
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs file modes")
  void renewalKeepsKeysNamesAndModes() throws Exception {
    cert("certs", "member", "a=10.0.0.1,a.test");
    cert("certs", "client", "ann");
    Path file = temp.resolve("certs/a/peer.crt");
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r-----"));
    X509Certificate old = read("certs/a/peer.crt");
    X509Certificate client = read("certs/clients/ann/client.crt");
    now = now.plus(Duration.ofDays(400));

    assertThat(cert("certs", "renew", "a", "--days=30").lines())
        .filteredOn(line -> line.startsWith("renewed "))
        .hasSize(2);
    X509Certificate renewed =
        CertifiedKey.read(file, temp.resolve("certs/a/peer.key"), now).certificate();
    renewed.verify(read("certs/a/peer-ca.crt").getPublicKey());
    assertThat(renewed.getNotAfter().toInstant()).isEqualTo(now.plus(Duration.ofDays(30)));
    assertThat(renewed.getSerialNumber()).isNotEqualTo(old.getSerialNumber());
    assertThat(renewed.getSubjectX500Principal()).isEqualTo(old.getSubjectX500Principal());
    assertThat(List.copyOf(renewed.getSubjectAlternativeNames()))
        .isEqualTo(List.copyOf(old.getSubjectAlternativeNames()));
    assertThat(renewed.getExtendedKeyUsage()).isEqualTo(old.getExtendedKeyUsage());
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-r-----");
    assertThat(read("certs/clients/ann/client.crt")).isEqualTo(client);
  }

  @Test
  void aCaThatWouldExpireFirstIsRenewedWithItsCopies() throws Exception {
    cert("certs", "member", "a=10.0.0.1");
    cert("certs", "client", "ann");
    X509Certificate old = read("certs/clients/ann/client.crt");
    now = now.plus(Duration.ofDays(3_700));
    assertThatThrownBy(() -> cert("certs", "client", "bob")).hasMessageContaining("cert renew");

    cert("certs", "renew");
    X509Certificate ca = read("certs/authority/client-ca.crt");
    assertThat(ca.getNotAfter()).isAfter(read("certs/clients/ann/client.crt").getNotAfter());
    assertThat(List.of(read("certs/a/client-ca.crt"), read("certs/clients/ann/client-ca.crt")))
        .containsOnly(ca);
    old.verify(ca.getPublicKey());
  }

  @Test
  void aRenewalThatIsRefusedChangesNothing() {
    cert("certs", "member", "a=10.0.0.1");
    cert("other", "member", "a=10.0.0.1");
    X509Certificate old = read("certs/a/peer.crt");
    assertThatThrownBy(() -> cert("certs", "renew", "a", "b"))
        .hasMessageContaining("no member or client b");
    assertThatThrownBy(() -> cert("certs", "renew", "--ca-dir=" + temp.resolve("other/authority")))
        .hasMessageContaining("was not signed by");
    assertThat(read("certs/a/peer.crt")).isEqualTo(old);
  }
}
