package io.mooring.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.net.tls.CertificateAuthority;
import io.mooring.net.tls.CertificateAuthority.Use;
import io.mooring.net.tls.CertifiedKey;
import io.mooring.net.tls.TestAuthority;
import io.mooring.testing.TestNode;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The commands drain, undrain and weight, for a user who logs in with a certificate. */
@Tag("gate")
class CertificateDrainTest {

  private static Path files;
  private static TestNode node;

  private final Terminal root = terminalOf("root");
  private final Terminal ann = terminalOf("ann");

  @BeforeAll
  static void start(@TempDir Path directory) {
    files = directory;
    Instant now = Instant.now();
    Duration day = Duration.ofDays(1);
    CertificateAuthority ca = CertificateAuthority.create("ca", now, day);
    TestAuthority writer = new TestAuthority(files, "unused");
    writer.write("server", ca.issue("server", List.of("127.0.0.1"), Use.SERVER, now, day));
    writer.write("root", ca.issue("root", List.of(), Use.CLIENT, now, day));
    writer.write("ann", ca.issue("ann", List.of(), Use.CLIENT, now, day));
    TestAuthority.write(files.resolve("ca.crt"), CertifiedKey.toPem(ca.key().certificate()));
    node =
        TestNode.start(
            files.resolve("data"),
            "memory",
            "--listen-client-urls=https://127.0.0.1:0",
            "--client-cert-auth",
            "--bcrypt-cost=4",
            "--cert-file=" + files.resolve("server.crt"),
            "--key-file=" + files.resolve("server.key"),
            "--trusted-ca-file=" + files.resolve("ca.crt"));
    Terminal root = terminalOf("root");
    root.output("register pay grpc://10.0.0.7:9000 --id a -n test");
    root.output("register pay grpc://10.0.0.7:9000 --id a");
    root.output("user add root:p");
    root.output("user grant-role root root");
    root.output("user add ann --no-password");
    root.output("auth namespace test --grant ann");
    root.output("auth enable");
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  private static Terminal terminalOf(String user) {
    return new Terminal()
        .environment(
            Map.of(
                "ETCDCTL_ENDPOINTS", "https://127.0.0.1:" + node.clientPort(),
                "ETCDCTL_CACERT", files.resolve("ca.crt").toString(),
                "ETCDCTL_CERT", files.resolve(user + ".crt").toString(),
                "ETCDCTL_KEY", files.resolve(user + ".key").toString()));
  }

  @Test
  void theUserOfACertificateDrainsAndWeightsAnInstance() {
    JsonObject answer = new JsonObject(ann.output("drain pay a -n test --reason disk -w json"));
    assertThat(answer.getJsonObject("control").getMap())
        .containsAllEntriesOf(Map.of("drain", true, "by", "ann", "reason", "disk"));
    assertThat(ann.output("services pay -n test")).contains("DRAINED");

    ann.output("weight pay a 7 -n test");
    root.output("put later write"); // the store's revision is no longer that of the control key
    JsonObject byKeys = new JsonObject(ann.output("weight pay a 7 -n test -w json"));
    JsonObject byApi = new JsonObject(root.output("weight pay a 7 -n test -w json --user root:p"));
    assertThat(byKeys.fieldNames()).isEqualTo(byApi.fieldNames());
    assertThat(byKeys.getJsonObject("control")).isEqualTo(byApi.getJsonObject("control"));

    assertThat(ann.output("undrain pay a -n test")).isEqualTo("pay a is UP\n");
    assertThat(ann.output("services pay -n test -w json")).contains("\"weight\":7");
    assertThat(ann.output("weight pay a reset -n test -w json")).contains("\"control\":null");
  }

  @Test
  void theUserHasOnlyItsOwnPermissions() {
    assertThatThrownBy(() -> ann.run("drain pay a")).hasMessageContaining("permission");
    assertThat(root.output("services pay")).contains("UP");
  }

  @Test
  void aMistypedNameChangesNothingAndNamesTheNearest() {
    assertThat(ann.run("drain pya a -n test")).isEqualTo(3);
    assertThat(ann.run("undrain pay b -n test")).isEqualTo(3);
    assertThat(ann.err())
        .contains("did you mean pay?", "pay has no instance b", "default prefixes");
  }

  @Test
  void aDrainEndsAfterItsInstanceHasLeft() {
    root.output("put /microservices/cart/b", "{\"endpoints\":[\"grpc://10.0.0.1:9000\"]}");
    assertThat(root.output("drain cart b")).isEqualTo("cart b is DRAINED\n");
    assertThat(root.err()).contains("still send it traffic");
    root.output("del /microservices/cart/b");
    assertThat(root.output("undrain cart b")).isEqualTo("cart b is not currently registered\n");
    assertThat(root.run("undrain cart b")).isEqualTo(3);
  }
}
