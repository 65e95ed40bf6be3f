package io.mooring.net.tls;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.LinkedHashMap;
import java.util.Map;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1EncodableVector;
import org.bouncycastle.asn1.ASN1Integer;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.DERBitString;
import org.bouncycastle.asn1.DERSequence;
import org.bouncycastle.asn1.DERTaggedObject;
import org.bouncycastle.asn1.x500.RDN;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.Extensions;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.asn1.x509.Time;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.operator.ContentSigner;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.jspecify.annotations.Nullable;

/** A certificate for tests, which may be as irregular as no library would make it. */
final class CertificateDraft {

  private static final BouncyCastleProvider SIGNING = new BouncyCastleProvider();

  private final Map<ASN1ObjectIdentifier, Extension> extensions = new LinkedHashMap<>();
  private final @Nullable CertificateDraft issuer;
  private X500Name subject;
  private KeyPair key = generate("EC");
  private @Nullable KeyPair signingKey;
  private @Nullable String signature;
  private Instant end = Instant.now().plus(Duration.ofDays(1));
  private @Nullable String pem;

  private CertificateDraft(String name, @Nullable CertificateDraft issuer) {
    this.subject = new X500Name("CN=" + name);
    this.issuer = issuer;
  }

  static CertificateDraft root(String name) {
    return new CertificateDraft(name, null)
        .critical(Extension.basicConstraints, new BasicConstraints(true));
  }

  CertificateDraft intermediate() {
    return new CertificateDraft("intermediate", this)
        .critical(Extension.basicConstraints, new BasicConstraints(true));
  }

  /** Returns a certificate for {@code localhost}. */
  CertificateDraft leaf() {
    return new CertificateDraft("leaf", this).names(dns("localhost"));
  }

  static GeneralName dns(String name) {
    return new GeneralName(GeneralName.dNSName, name);
  }

  CertificateDraft names(GeneralName... names) {
    return with(Extension.subjectAlternativeName, new GeneralNames(names));
  }

  CertificateDraft with(ASN1ObjectIdentifier id, ASN1Encodable value) {
    return put(id, false, value);
  }

  CertificateDraft critical(ASN1ObjectIdentifier id, ASN1Encodable value) {
    return put(id, true, value);
  }

  private CertificateDraft put(ASN1ObjectIdentifier id, boolean critical, ASN1Encodable value) {
    try {
      extensions.put(id, Extension.create(id, critical, value));
      return this;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Without any extension, the certificate has version 1. */
  CertificateDraft without(ASN1ObjectIdentifier id) {
    extensions.remove(id);
    return this;
  }

  CertificateDraft subject(String name) {
    subject = name.isEmpty() ? new X500Name(new RDN[0]) : new X500Name(name);
    return this;
  }

  CertificateDraft key(String algorithm) {
    key = generate(algorithm);
    return this;
  }

  CertificateDraft signedWith(String algorithm) {
    signature = algorithm;
    return this;
  }

  /** Signs with another key than that of the issuer. */
  CertificateDraft forged() {
    signingKey = generate("EC");
    return this;
  }

  CertificateDraft expired() {
    end = Instant.now().minus(Duration.ofHours(1));
    return this;
  }

  /** The certificate at the top of the chain. */
  CertificateDraft top() {
    return issuer == null ? this : issuer.top();
  }

  /** Writes {@code NAME.key}, and {@code NAME.crt} with the chain below its top. */
  void write(Path directory, String name) throws IOException {
    StringBuilder chain = new StringBuilder(pem());
    for (CertificateDraft ca = issuer; ca != null && ca.issuer != null; ca = ca.issuer) {
      chain.append(ca.pem());
    }
    Files.writeString(directory.resolve(name + ".crt"), chain);
    Files.writeString(
        directory.resolve(name + ".key"),
        CertifiedKey.pem("PRIVATE KEY", key.getPrivate().getEncoded()));
  }

  String pem() throws IOException {
    if (pem == null) {
      pem = CertifiedKey.pem("CERTIFICATE", sign(issuer == null ? this : issuer));
    }
    return pem;
  }

  private byte[] sign(CertificateDraft by) throws IOException {
    ContentSigner signer = signer(signingKey == null ? by.key : signingKey);
    ASN1EncodableVector fields = new ASN1EncodableVector();
    if (!extensions.isEmpty()) {
      fields.add(new DERTaggedObject(0, new ASN1Integer(2)));
    }
    fields.add(new ASN1Integer(BigInteger.TEN));
    fields.add(signer.getAlgorithmIdentifier());
    fields.add(by.subject);
    fields.add(sequence(time(end.minus(Duration.ofDays(2))), time(end)));
    fields.add(subject);
    fields.add(SubjectPublicKeyInfo.getInstance(key.getPublic().getEncoded()));
    if (!extensions.isEmpty()) {
      fields.add(
          new DERTaggedObject(3, new Extensions(extensions.values().toArray(Extension[]::new))));
    }
    DERSequence signed = new DERSequence(fields);
    signer.getOutputStream().write(signed.getEncoded());
    return sequence(
            signed, signer.getAlgorithmIdentifier(), new DERBitString(signer.getSignature()))
        .getEncoded();
  }

  private ContentSigner signer(KeyPair pair) {
    String usual =
        switch (pair.getPrivate().getAlgorithm()) {
          case "EC" -> "SHA256withECDSA";
          case "RSA" -> "SHA256withRSA";
          default -> "Ed25519";
        };
    try {
      JcaContentSignerBuilder builder =
          new JcaContentSignerBuilder(signature == null ? usual : signature);
      return (signature == null ? builder : builder.setProvider(SIGNING)).build(pair.getPrivate());
    } catch (OperatorCreationException e) {
      throw new IllegalStateException(e);
    }
  }

  private static Time time(Instant instant) {
    return new Time(Date.from(instant));
  }

  private static DERSequence sequence(ASN1Encodable... parts) {
    return new DERSequence(parts);
  }

  static KeyPair generate(String algorithm) {
    try {
      KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm);
      if (!algorithm.equals("Ed25519")) {
        generator.initialize(algorithm.equals("RSA") ? 1024 : 256); // quick to generate
      }
      return generator.generateKeyPair();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }
}
