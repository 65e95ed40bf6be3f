package io.mooring.net.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.mooring.cli.process.TolerantCertificateFactory;
import io.mooring.net.tls.Chains.Chain;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Compares the verdicts on the {@link Chains} with those of Go's TLS, which etcd uses. A verdict
 * says as what a chain is accepted: {@code client}, {@code server}, {@code both} or {@code none}.
 *
 * <p>After a change of the chains, or for another Go, record its verdicts again. Run this test with
 * {@code -Dchains=/tmp/chains}, and then in the directory of {@code go-verdicts.tsv}:
 *
 * <pre>go run verdicts.go &lt; /tmp/chains &gt; go-verdicts.tsv</pre>
 */
@Tag("gate")
class GoVerdictsTest {

  /** What Go accepts and Mooring refuses, as docs/reference/differences.md lists it. */
  private static final List<String> STRICTER =
      List.of(
          "root excludes IP '10.0.0.0/255.0.0.0': '::ffff:a01:203'",
          "CA excludes IP '10.9.9.9/255.0.0.0': '::ffff:a01:203'",
          "root excludes IP '0.0.0.0/0.0.0.0': '::ffff:a01:203'",
          "CA excludes IP '::/::': '::ffff:a01:203'",
          "root excludes IP 'fd00::/ff00::': '::ffff:a01:203'",
          "CA excludes IP '::ffff:a00:0/ff00::': '::1'",
          "CA permits IP '::ffff:a00:0/ff00::': '::ffff:a01:203'",
          "root excludes IP '10.0.0.0/255.255.255.0 10.9.9.9/255.0.0.0': '10.1.2.3'",
          "root excludes IP '10.0.0.0/255.255.255.0 10.9.9.9/255.0.0.0': '::ffff:a01:203'",
          "CA excludes IP '11.0.0.0/255.0.0.0 10.9.9.9/255.0.0.0': '::ffff:a01:203'",
          "leaf with extensions in version ''",
          "root with extensions in version ''",
          "leaf with extensions in version 'a003020101'",
          "root with extensions in version 'a003020101'",
          "root key secp224r1",
          "unused certificate with Ed448");

  @Test
  void chainsAreJudgedAsInGo() throws Exception {
    TolerantCertificateFactory.install();
    Map<String, Chain> chains = Chains.generate();
    String export = System.getProperty("chains");
    if (export != null) {
      export(chains, Path.of(export));
    }
    assumeTrue(export == null, "the chains were only written");
    Map<String, String> ofGo = recorded();
    assertThat(chains.keySet()).as("the recorded chains").isEqualTo(ofGo.keySet());

    List<String> differences = new ArrayList<>();
    for (Map.Entry<String, Chain> chain : chains.entrySet()) {
      String name = chain.getKey();
      String verdict = verdict(chain.getValue());
      if (STRICTER.contains(name)) {
        assertThat(List.of(verdict, ofGo.get(name)))
            .as(name)
            .startsWith("none")
            .doesNotHaveDuplicates();
      } else if (!verdict.equals(ofGo.get(name))) {
        differences.add("\n" + name + ": " + verdict + ", in Go " + ofGo.get(name));
      }
    }
    assertThat(String.join("", differences)).isEmpty();
  }

  private static String verdict(Chain chain) throws IOException {
    List<X509Certificate> trusted;
    List<X509Certificate> presented;
    try {
      CertificateFactory factory = CertificateFactory.getInstance("X.509");
      trusted = Chains.parse(chain.trusted(), factory);
      presented = Chains.parse(chain.presented(), factory);
    } catch (CertificateException malformed) {
      return "none";
    }
    boolean client = accepts(trusted, presented, ChainVerifier.Role.CLIENT);
    boolean server =
        accepts(trusted, presented, ChainVerifier.Role.SERVER)
            && SubjectNames.matchesHost(presented.get(0), "localhost");
    if (client) {
      return server ? "both" : "client";
    }
    return server ? "server" : "none";
  }

  private static boolean accepts(
      List<X509Certificate> trusted, List<X509Certificate> presented, ChainVerifier.Role role) {
    try {
      new ChainVerifier(trusted, presented, role, Instant.now()).verify();
      return true;
    } catch (CertificateException refused) {
      return false;
    }
  }

  private static Map<String, String> recorded() throws IOException {
    Map<String, String> verdicts = new LinkedHashMap<>();
    try (InputStream in = GoVerdictsTest.class.getResourceAsStream("go-verdicts.tsv")) {
      new String(Objects.requireNonNull(in).readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .filter(line -> !line.startsWith("#"))
          .map(line -> line.split("\t", 2))
          .forEach(row -> verdicts.put(row[1], row[0]));
    }
    return verdicts;
  }

  private static void export(Map<String, Chain> chains, Path file) throws IOException {
    List<String> lines = new ArrayList<>();
    for (Map.Entry<String, Chain> each : chains.entrySet()) {
      Chain chain = each.getValue();
      byte[] key = chain.presented().get(0).key().getPrivate().getEncoded();
      lines.add(
          String.join(
              "\t",
              each.getKey(),
              base64(chain.trusted()),
              base64(chain.presented()),
              Base64.getEncoder().encodeToString(key)));
    }
    Files.write(file, lines);
  }

  private static String base64(List<CertificateDraft> drafts) throws IOException {
    List<String> encoded = new ArrayList<>();
    for (CertificateDraft draft : drafts) {
      encoded.add(Base64.getEncoder().encodeToString(draft.der()));
    }
    return String.join(" ", encoded);
  }
}
