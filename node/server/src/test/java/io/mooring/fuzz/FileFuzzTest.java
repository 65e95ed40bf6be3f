package io.mooring.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import io.mooring.auth.JwtKeys;
import io.mooring.auth.KeyFiles;
import io.mooring.config.ConfigException;
import io.mooring.config.NodeConfig;
import io.mooring.config.Settings;
import io.mooring.net.tls.CertificateAuthority.Use;
import io.mooring.net.tls.PemFile;
import io.mooring.net.tls.TestAuthority;
import io.mooring.net.tls.TlsConfig;
import io.mooring.net.tls.TlsConfig.Trust;
import io.mooring.net.tls.TlsException;
import io.mooring.net.tls.TlsSupport;
import java.io.IOException;
import java.io.StringWriter;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPairGenerator;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.cert.X509v2CRLBuilder;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.io.TempDir;

/** A damaged file is usable, or refused in one line. */
class FileFuzzTest {

  private static final List<String> ALGORITHMS = List.of("RS256", "PS384", "ES256", "EdDSA");

  private static final List<byte[]> CONFIG_LINES =
      """
      name: m1
      data-dir: /tmp/m1.mooring
      "listen-client-urls": "http://127.0.0.1:2379,https://[::1]:2379"
      advertise-client-urls: http://localhost:2379
      initial-cluster: m1=https://localhost:2380
      initial-cluster-state: 'new'
      heartbeat-interval: 50
      election-timeout: 1000
      auto-compaction-mode: periodic
      auto-compaction-retention: 1h30m
      watch-progress-notify-interval: 600000000000
      auth-token: jwt,sign-method=HS256,priv-key=/k,ttl=5m
      log-outputs: [stderr, /tmp/x.log]
      feature-gates: AllAlpha=true
      experimental-peer: &a {b: *a}
      peer-transport-security:
        auto-tls: true
        trusted-ca-file: /a
        allowed-cn: [a, b]
      client-transport-security: {cert-file: /c, key-file: /k, trusted-ca-file: /a}
      cors: "*"
      max-txn-ops: !!int 0x80
      --- # {"name": null}
      """
          .lines()
          .map(line -> (line + "\n").getBytes(StandardCharsets.UTF_8))
          .toList();

  @TempDir Path directory;

  @Test
  @Covers("X22")
  void configurations(TestReporter reporter) {
    Path file = directory.resolve("config.yml");
    Map<String, String> flags = Map.of("config-file", file.toString());
    Fuzzer.run(
        reporter,
        "configurations",
        15,
        mutator -> {
          Files.write(file, mutator.damageParts(CONFIG_LINES));
          try {
            NodeConfig.read(Settings.resolve(flags, Map.of()), Set.of("lmdb"));
          } catch (ConfigException refusal) {
            assertOneLine(refusal);
          }
        });
  }

  private static void assertOneLine(Exception refusal) {
    assertThat(refusal.getMessage()).isNotBlank().doesNotContainPattern("\\p{Cc}");
  }

  private PemFile pem(String name) {
    return new PemFile(name, directory.resolve(name));
  }

  @Test
  @Covers("X22")
  void certificatesAndTheirKeys(TestReporter reporter) throws Exception {
    TestAuthority authority = new TestAuthority(directory, "clients");
    authority.write("a", authority.issue("server", Use.SERVER));
    authority.write("ca.crt");
    writeRevocations(directory.resolve("crl.pem"));
    TlsConfig config =
        new TlsConfig(
            new TlsConfig.KeyFiles(pem("a.crt"), pem("a.key")),
            null,
            null,
            new Trust(pem("ca.crt"), pem("crl.pem"), List.of(), List.of(), true),
            TlsConfig.NONE.protocols());
    new TlsSupport(config, Instant::now).close();
    List<Path> files =
        List.of("a.crt", "a.key", "ca.crt", "crl.pem").stream().map(directory::resolve).toList();
    List<byte[]> valid = read(files);
    Fuzzer.run(
        reporter,
        "certificates and their keys",
        50,
        mutator -> {
          int at = mutator.random().nextInt(files.size());
          Files.write(files.get(at), mutator.damage(valid.get(at), valid));
          try {
            new TlsSupport(config, Instant::now).close();
          } catch (TlsException refusal) {
            assertOneLine(refusal);
          }
          Files.write(files.get(at), valid.get(at));
        });
  }

  private static List<byte[]> read(List<Path> files) throws IOException {
    List<byte[]> contents = new ArrayList<>();
    for (Path file : files) {
      contents.add(Files.readAllBytes(file));
    }
    return contents;
  }

  @SuppressWarnings("JavaUtilDate") // Bouncy Castle's API
  private static void writeRevocations(Path file) throws Exception {
    X509v2CRLBuilder list = new X509v2CRLBuilder(new X500Name("CN=clients"), new Date());
    list.addCRLEntry(BigInteger.TEN, new Date(), 0);
    StringWriter text = new StringWriter();
    try (JcaPEMWriter writer = new JcaPEMWriter(text)) {
      writer.writeObject(
          list.build(
              new JcaContentSignerBuilder("SHA256withECDSA")
                  .build(KeyPairGenerator.getInstance("EC").generateKeyPair().getPrivate())));
    }
    Files.writeString(file, text.toString());
  }

  @Test
  @Covers("X22")
  @Tag("gate")
  void keysForTokens(TestReporter reporter) throws Exception {
    KeyFiles keys = new KeyFiles(directory);
    List<byte[]> privateKeys = read(keys.privateForms());
    privateKeys.addAll(read(List.of(keys.encrypted())));
    List<byte[]> publicKeys = read(keys.publicForms());
    Path file = directory.resolve("key");
    Fuzzer.run(
        reporter,
        "keys for tokens",
        50,
        mutator -> {
          boolean signs = mutator.random().nextBoolean();
          List<byte[]> valid = signs ? privateKeys : publicKeys;
          Files.write(file, mutator.damage(mutator.pick(valid), valid));
          try {
            JwtKeys.read(mutator.pick(ALGORITHMS), signs ? null : file, signs ? file : null);
          } catch (IllegalArgumentException refusal) {
            assertOneLine(refusal);
          }
        });
  }
}
