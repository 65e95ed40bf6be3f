package io.mooring.net.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.testing.Covers;
import io.mooring.api.testing.Volume;
import io.mooring.cli.process.TolerantCertificateFactory;
import io.mooring.fuzz.Fuzzer;
import io.mooring.fuzz.Mutator;
import io.mooring.net.tls.ChainVerifier.Role;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import org.bouncycastle.asn1.ASN1BitString;
import org.bouncycastle.asn1.ASN1Boolean;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1Encoding;
import org.bouncycastle.asn1.ASN1Integer;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.ASN1Primitive;
import org.bouncycastle.asn1.ASN1Sequence;
import org.bouncycastle.asn1.DERSequence;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x509.Certificate;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;

/**
 * A stranger's certificate is parsed before anything about it is known. So {@link Der} and the
 * parsers over it must take nothing but DER, and refuse all else with their one exception.
 */
@Tag("gate")
class DerFuzzTest {

  private static final int ROUNDS = Volume.of(200, 2_000);

  /** Bytes at which the rules for numbers, bits and booleans change. */
  private static final List<Integer> EDGES = List.of(0, 0, 1, 7, 8, 0x7f, 0x80, 0xfe, 0xff, 0xff);

  /**
   * DER has one encoding for each value, so anything that is read must encode to the same bytes.
   */
  @Test
  @Covers("X22")
  void elementsAreReadOnlyInTheirOneEncoding(TestReporter reporter) {
    Fuzzer.run(
        reporter,
        "elements of DER",
        ROUNDS,
        mutator -> {
          byte[] valid = anyCertificate(mutator);
          assertThat(encodeAgain(new Der(valid))).isEqualTo(valid);
          for (int i = 0; i < 20; i++) {
            byte[] damaged = damage(valid, mutator);
            byte[] read = unlessMalformed(() -> encodeAgain(new Der(damaged)));
            if (read != null) {
              assertThat(read).isEqualTo(damaged);
            }
          }
        });
  }

  private static byte[] encodeAgain(Der list) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    while (list.hasNext()) {
      Der element = list.next();
      boolean hasElements = element.tag() == Der.SEQUENCE || element.tag() >= Der.CONSTRUCTED;
      byte[] content = hasElements ? encodeAgain(element) : element.content();
      out.writeBytes(DerMutator.encode(element.tag(), content));
    }
    return out.toByteArray();
  }

  @Test
  @Covers("X22")
  void valuesAreReadAsBouncyCastleReadsDer(TestReporter reporter) {
    Fuzzer.run(
        reporter,
        "values of DER",
        10 * ROUNDS,
        mutator -> {
          byte[] content = new byte[mutator.random().nextInt(mutator.pick(List.of(3, 11)))];
          for (int i = 0; i < content.length; i++) {
            content[i] = mutator.pick(EDGES).byteValue();
          }
          byte[] number = DerMutator.encode(Der.INTEGER, content);
          assertSame(
              () -> new Der(number).next().asInteger(),
              () -> ((ASN1Integer) strictly(number)).getValue());
          assertSame(
              () -> new Der(number).next().asLong(),
              () -> ((ASN1Integer) strictly(number)).getValue().longValueExact());
          byte[] bits = DerMutator.encode(Der.BITS, content);
          assertSame(
              () -> new Der(bits).next().asBits(),
              () -> ((ASN1BitString) strictly(bits)).getBytes());
          assertSame(
              () -> new Der(bits).next().asBytes(),
              () -> ((ASN1BitString) strictly(bits)).getOctets());
          byte[] flag = DerMutator.encode(Der.BOOLEAN, content);
          assertSame(() -> new Der(flag).nextFlag(), () -> ((ASN1Boolean) strictly(flag)).isTrue());
        });
  }

  /** Bouncy Castle also reads BER, which then has another encoding in DER. */
  private static ASN1Primitive strictly(byte[] encoding) throws IOException {
    ASN1Primitive value = ASN1Primitive.fromByteArray(encoding);
    if (!Arrays.equals(value.getEncoded(ASN1Encoding.DER), encoding)) {
      throw new IOException("not DER");
    }
    return value;
  }

  /** Asserts that both read the same value, or both refuse it. */
  private static void assertSame(Supplier<Object> ours, Callable<Object> theirs) {
    Object expected;
    try {
      expected = theirs.call();
    } catch (Exception refused) {
      expected = null;
    }
    assertThat(unlessMalformed(ours)).isEqualTo(expected);
  }

  /** In a handshake the JDK parses first, and would keep most of this damage from them. */
  @Test
  @Covers("X22")
  void theParsersOfKeysAndExtensionsRefuseWithTheirException(TestReporter reporter) {
    Fuzzer.run(
        reporter,
        "keys and extensions",
        ROUNDS,
        mutator -> {
          List<CertificateDraft> chain = RandomChains.complete(mutator).chain();
          Certificate leaf = Certificate.getInstance(chain.get(0).der());
          byte[] key = leaf.getSubjectPublicKeyInfo().getEncoded();
          byte[] ofLeaf = extensionsOf(leaf);
          byte[] ofCa = extensionsOf(Certificate.getInstance(chain.get(1).der()));
          assertThat(new Algorithms.Key(new Der(key).next()).isAccepted).isTrue();
          assertThat(violation(ofCa, ofLeaf)).isNull();
          for (int i = 0; i < 10; i++) {
            unlessMalformed(() -> new Algorithms.Key(new Der(damage(key, mutator)).next()));
            unlessMalformed(() -> violation(damage(ofCa, mutator), ofLeaf));
            unlessMalformed(() -> violation(ofCa, damage(ofLeaf, mutator)));
          }
        });
  }

  private static byte[] extensionsOf(Certificate certificate) throws IOException {
    return certificate.getTBSCertificate().getExtensions().getEncoded();
  }

  /** Reads the extensions of both. Names are parsed further when they meet constraints. */
  private static @Nullable String violation(byte[] ofCa, byte[] ofLeaf) {
    NameConstraints constraints = readExtensions(ofCa).constraints;
    AlternativeNames names = readExtensions(ofLeaf).names;
    return constraints == null ? null : constraints.findViolation(names);
  }

  private static CertificateExtensions readExtensions(byte[] list) {
    CertificateExtensions extensions = new CertificateExtensions();
    extensions.read(new Der(list).next());
    return extensions;
  }

  @Test
  @Covers("X22")
  void aCertificateThatIsDamagedAfterItsSigningIsRefused(TestReporter reporter) {
    TolerantCertificateFactory.install();
    Fuzzer.run(
        reporter,
        "signed certificates",
        ROUNDS / 5,
        mutator -> {
          CertificateFactory factory = CertificateFactory.getInstance("X.509");
          List<X509Certificate> chain =
              Chains.parse(RandomChains.complete(mutator).chain(), factory);
          byte[] valid = chain.get(0).getEncoded();
          assertThat(acceptedLeaf(valid, chain)).isEqualTo(valid);
          for (int i = 0; i < 10; i++) {
            // The JDK's parser converts some BER to DER, and leaves what follows a certificate.
            byte[] accepted = acceptedLeaf(damage(valid, mutator), chain);
            if (accepted != null) {
              assertThat(accepted).isEqualTo(valid);
            }
          }
        });
  }

  /** The parser of some JDKs fails on it with an index out of bounds. */
  @Test
  void aCertificateWithAnEmptyKeyIsRefused(TestReporter reporter) {
    TolerantCertificateFactory.install();
    Fuzzer.run(
        reporter,
        "empty keys",
        1,
        mutator -> {
          byte[] der = withEmptyEd25519Key(Certificate.getInstance(anyCertificate(mutator)));
          CertificateFactory factory = CertificateFactory.getInstance("X.509");
          assertThatThrownBy(() -> factory.generateCertificate(new ByteArrayInputStream(der)))
              .isInstanceOf(CertificateException.class);
        });
  }

  private static byte[] withEmptyEd25519Key(Certificate valid) throws IOException {
    ASN1Encodable[] fields = ASN1Sequence.getInstance(valid.getTBSCertificate()).toArray();
    fields[List.of(fields).indexOf(valid.getSubjectPublicKeyInfo().toASN1Primitive())] =
        new SubjectPublicKeyInfo(
            new AlgorithmIdentifier(new ASN1ObjectIdentifier("1.3.101.112")), new byte[0]);
    ASN1Encodable[] parts = {
      new DERSequence(fields), valid.getSignatureAlgorithm(), valid.getSignature()
    };
    return new DERSequence(parts).getEncoded();
  }

  /** Puts another leaf into a chain, and returns it as it was parsed; null if it is refused. */
  private static byte @Nullable [] acceptedLeaf(byte[] der, List<X509Certificate> chain) {
    try {
      X509Certificate leaf =
          (X509Certificate)
              CertificateFactory.getInstance("X.509")
                  .generateCertificate(new ByteArrayInputStream(der));
      new ChainVerifier(
              List.of(chain.get(2)), List.of(leaf, chain.get(1)), Role.CLIENT, Instant.now())
          .verify();
      return leaf.getEncoded();
    } catch (CertificateException refused) {
      return null;
    }
  }

  private static byte[] anyCertificate(Mutator mutator) throws IOException {
    return mutator.pick(RandomChains.complete(mutator).chain()).der();
  }

  private static byte[] damage(byte[] valid, Mutator mutator) {
    return mutator.random().nextInt(4) == 0
        ? mutator.damage(valid, List.of())
        : DerMutator.damage(valid, mutator);
  }

  /** Returns null for malformed input. Any other exception fails the test. */
  private static <T> @Nullable T unlessMalformed(Supplier<T> parser) {
    try {
      return parser.get();
    } catch (IllegalArgumentException malformed) {
      return null;
    }
  }
}
