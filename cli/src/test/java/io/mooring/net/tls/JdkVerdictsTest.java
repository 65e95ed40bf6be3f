package io.mooring.net.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Volume;
import io.mooring.cli.process.TolerantCertificateFactory;
import io.mooring.fuzz.Fuzzer;
import io.mooring.net.tls.ChainVerifier.Role;
import io.mooring.net.tls.Chains.Chain;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;

/**
 * Compares {@link ChainVerifier} with the JDK's parser and trust manager. Whatever Mooring accepts
 * and the JDK refuses must be a {@link JdkDifference}. Mooring may refuse more, but only with a
 * {@link CertificateException}. {@link Fuzzer} says how to try other seeds.
 */
@Tag("gate")
class JdkVerdictsTest {

  private static final int ROUNDS = Volume.of(300, 2_000);
  private static final List<Role> ROLES = List.of(Role.values());

  private final Set<JdkDifference> seen = EnumSet.noneOf(JdkDifference.class);
  private int acceptedByBoth;
  private int refusedByMooring;

  @BeforeAll
  static void parseLikeTheServer() {
    TolerantCertificateFactory.install();
  }

  @Test
  void chainsForEachRuleShowTheListedDifferencesAndNoOthers() throws Exception {
    List<String> unlisted = new ArrayList<>();
    for (Map.Entry<String, Chain> chain : Chains.generate().entrySet()) {
      for (Role role : ROLES) {
        String refusal = unlistedRefusal(chain.getValue(), role);
        if (refusal != null) {
          unlisted.add("\n" + chain.getKey() + ", as " + role + ": " + refusal);
        }
      }
    }
    assertThat(String.join("", unlisted)).isEmpty();
    assertThat(seen).containsExactly(JdkDifference.values());
  }

  @Test
  void generatedChains(TestReporter reporter) {
    Fuzzer.run(
        reporter,
        "generated chains",
        ROUNDS,
        mutator -> assertListed(RandomChains.generated(mutator), mutator.pick(ROLES)));
    assertBothVerdictsWereFrequent();
  }

  @Test
  void mutatedChains(TestReporter reporter) {
    Fuzzer.run(
        reporter,
        "mutated chains",
        ROUNDS,
        mutator -> assertListed(RandomChains.mutated(mutator), mutator.pick(ROLES)));
    assertBothVerdictsWereFrequent();
  }

  @Test
  void theManualListsEachDifference() throws IOException {
    String manual = Files.readString(Path.of("../docs/internals/testing.md"));
    for (JdkDifference difference : JdkDifference.values()) {
      assertThat(manual.contains("| " + difference.title + " |")).as(difference.title).isTrue();
    }
  }

  private void assertListed(Chain chain, Role role) throws Exception {
    String refusal = unlistedRefusal(chain, role);
    if (refusal != null) {
      StringBuilder report = new StringBuilder("only the JDK refuses a " + role + ": " + refusal);
      for (CertificateDraft certificate : chain.presented().get(0).chain()) {
        report.append('\n').append(certificate.pem());
      }
      throw new AssertionError(report);
    }
  }

  private void assertBothVerdictsWereFrequent() {
    assertThat(acceptedByBoth).as("accepted chains").isGreaterThan(ROUNDS / 5);
    assertThat(refusedByMooring).as("refused chains").isGreaterThan(ROUNDS / 5);
  }

  /**
   * Returns why the JDK refuses a chain that Mooring accepts; null if that is listed, or not so.
   */
  private @Nullable String unlistedRefusal(Chain chain, Role role)
      throws GeneralSecurityException, IOException {
    CertificateFactory tolerant = CertificateFactory.getInstance("X.509");
    List<X509Certificate> trusted;
    List<X509Certificate> presented;
    try {
      trusted = Chains.parse(chain.trusted(), tolerant);
      presented = Chains.parse(chain.presented(), tolerant);
      new ChainVerifier(trusted, presented, role, Instant.now()).verify();
    } catch (CertificateException refused) {
      refusedByMooring++;
      return null;
    }
    String refusal = refusalOfJdk(chain, role);
    if (refusal == null) {
      acceptedByBoth++;
      return null;
    }
    JdkDifference difference =
        JdkDifference.explaining(
            refusal, Stream.concat(presented.stream(), trusted.stream()).toList());
    if (difference == null) {
      return refusal;
    }
    seen.add(difference);
    return null;
  }

  private static @Nullable String refusalOfJdk(Chain chain, Role role)
      throws GeneralSecurityException, IOException {
    CertificateFactory strict = CertificateFactory.getInstance("X.509", "SUN");
    try {
      X509TrustManager jdk = trustManager(Chains.parse(chain.trusted(), strict));
      X509Certificate[] presented =
          Chains.parse(chain.presented(), strict).toArray(X509Certificate[]::new);
      // That is the name of the key exchange in TLS 1.3.
      switch (role) {
        case CLIENT -> jdk.checkClientTrusted(presented, "UNKNOWN");
        case SERVER -> jdk.checkServerTrusted(presented, "UNKNOWN");
      }
      return null;
    } catch (CertificateException | RuntimeException refusal) {
      return refusal.toString();
    }
  }

  private static X509TrustManager trustManager(List<X509Certificate> trusted)
      throws GeneralSecurityException, IOException {
    KeyStore store = KeyStore.getInstance("JKS");
    store.load(null, null);
    for (X509Certificate ca : trusted) {
      store.setCertificateEntry("ca " + store.size(), ca);
    }
    TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
    factory.init(store);
    return (X509TrustManager) factory.getTrustManagers()[0];
  }
}
