package io.mooring.cli.process;

import io.mooring.net.tls.TlsSupport;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.security.Provider;
import java.security.Security;
import java.security.cert.CRL;
import java.security.cert.CRLException;
import java.security.cert.CertPath;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.CertificateFactorySpi;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import org.bouncycastle.asn1.ASN1Encoding;
import org.bouncycastle.asn1.ASN1Primitive;
import org.bouncycastle.util.Properties;
import org.jspecify.annotations.Nullable;

/**
 * Parses certificates that Go accepts but the JDK rejects, such as those with an empty issuer or
 * subject. It tries the JDK's parser first, and falls back to Bouncy Castle.
 *
 * <p>A TLS handshake parses certificates with the process's first security provider and offers no
 * other hook, so {@link #install} registers this factory in that position. The factory determines
 * only which certificates are well-formed, not which are trusted.
 */
public final class TolerantCertificateFactory extends CertificateFactorySpi {

  private static final String X509 = "X.509";

  private static final String PROVIDER = "MooringX509";

  private static final String MAX_HANDSHAKE_MESSAGE = "jdk.tls.maxHandshakeMessageSize";

  private final CertificateFactory strict;

  private TolerantCertificateFactory(CertificateFactory strict) {
    this.strict = strict;
  }

  /**
   * Installs this factory process-wide. Must be called before the first handshake, on any thread.
   */
  public static void install() {
    if (Security.getProvider(PROVIDER) != null) {
      return;
    }
    if (System.getProperty(MAX_HANDSHAKE_MESSAGE) == null) {
      System.setProperty(MAX_HANDSHAKE_MESSAGE, Integer.toString(TlsSupport.MAX_CHAIN_BYTES));
    }
    System.setProperty(Properties.X509_ALLOW_EMPTY_ISSUER_CERT, "true");
    // The TLS handshake recognizes Ed25519 keys only by the JDK's algorithm name.
    System.setProperty(Properties.EMULATE_ORACLE, "true");
    try {
      // If threads race here, only the first one adds its provider.
      Security.insertProviderAt(new FactoryProvider(CertificateFactory.getInstance(X509)), 1);
    } catch (CertificateException e) {
      throw new AssertionError("every Java platform has X.509", e);
    }
  }

  private static final class FactoryProvider extends Provider {

    private static final long serialVersionUID = 1L;

    FactoryProvider(CertificateFactory strict) {
      super(PROVIDER, "1", "X.509 certificates as Go parses them");
      String name = TolerantCertificateFactory.class.getName();
      putService(
          new Service(this, "CertificateFactory", X509, name, List.of(), null) {
            @Override
            public Object newInstance(@Nullable Object parameter) {
              return new TolerantCertificateFactory(strict);
            }
          });
    }
  }

  /**
   * Creates the fallback parser on demand, because loading Bouncy Castle's provider takes half a
   * second.
   */
  private static CertificateFactorySpi newTolerantFactory() {
    return new org.bouncycastle.jcajce.provider.asymmetric.x509.CertificateFactory();
  }

  @Override
  public Certificate engineGenerateCertificate(InputStream in) throws CertificateException {
    if (!(in instanceof ByteArrayInputStream bytes)) {
      return parseStrictly(in);
    }
    bytes.mark(0);
    try {
      return parseStrictly(bytes);
    } catch (CertificateException rejection) {
      bytes.reset();
      X509Certificate parsed = parseTolerantly(bytes.readAllBytes());
      if (parsed == null) {
        throw rejection;
      }
      return parsed;
    }
  }

  /**
   * Parses with the JDK, and wraps the unchecked exceptions that it throws for some malformed
   * fields, such as an empty key.
   */
  private Certificate parseStrictly(InputStream in) throws CertificateException {
    try {
      return strict.generateCertificate(in);
    } catch (RuntimeException malformed) {
      throw new CertificateParsingException("malformed certificate: " + malformed, malformed);
    }
  }

  /**
   * Parses with Bouncy Castle. Returns null for certificates that Go also rejects, such as those
   * with a non-DER encoding or a negative serial number.
   */
  private static @Nullable X509Certificate parseTolerantly(byte[] der) {
    try {
      if (Arrays.equals(ASN1Primitive.fromByteArray(der).getEncoded(ASN1Encoding.DER), der)
          && newTolerantFactory().engineGenerateCertificate(new ByteArrayInputStream(der))
              instanceof X509Certificate parsed
          && parsed.getSerialNumber().signum() >= 0
          && parsed.getPublicKey() != null) {
        return parsed;
      }
      return null;
    } catch (IOException | CertificateException | RuntimeException malformed) {
      return null;
    }
  }

  @Override
  public Collection<? extends CRL> engineGenerateCRLs(InputStream in) throws CRLException {
    return strict.generateCRLs(in);
  }

  @Override
  public Collection<? extends Certificate> engineGenerateCertificates(InputStream in)
      throws CertificateException {
    return strict.generateCertificates(in);
  }

  @Override
  public CRL engineGenerateCRL(InputStream in) throws CRLException {
    return strict.generateCRL(in);
  }

  @Override
  public CertPath engineGenerateCertPath(InputStream in) throws CertificateException {
    return strict.generateCertPath(in);
  }

  @Override
  public CertPath engineGenerateCertPath(InputStream in, String encoding)
      throws CertificateException {
    return strict.generateCertPath(in, encoding);
  }

  @Override
  public CertPath engineGenerateCertPath(List<? extends Certificate> certificates)
      throws CertificateException {
    return strict.generateCertPath(certificates);
  }

  @Override
  public Iterator<String> engineGetCertPathEncodings() {
    return strict.getCertPathEncodings();
  }
}
