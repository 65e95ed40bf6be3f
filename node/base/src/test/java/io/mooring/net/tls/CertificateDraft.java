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
import java.util.EnumMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1Integer;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.DERBitString;
import org.bouncycastle.asn1.DEROctetString;
import org.bouncycastle.asn1.DERTaggedObject;
import org.bouncycastle.asn1.x500.RDN;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.Extensions;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.Time;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.operator.ContentSigner;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.util.Arrays;
import org.jspecify.annotations.Nullable;

/** A certificate for tests, which may be as irregular as no library would make it. */
final class CertificateDraft {

  private static final BouncyCastleProvider SIGNING = new BouncyCastleProvider();

  /** A key for each depth in a chain, since generating one for each certificate is slow. */
  private static final Map<Integer, KeyPair> KEYS = new ConcurrentHashMap<>();

  /** The fields of a certificate that can be replaced by any bytes. */
  enum Field {
    VERSION,
    SERIAL,
    ALGORITHM,
    ISSUER,
    VALIDITY,
    SUBJECT,
    KEY,
    EXTENSIONS
  }

  private final Map<ASN1ObjectIdentifier, Extension> extensions = new LinkedHashMap<>();
  private final Map<Field, byte[]> replaced = new EnumMap<>(Field.class);
  private final @Nullable CertificateDraft issuer;
  private X500Name subject;
  private KeyPair key;
  private UnaryOperator<byte[]> editing = UnaryOperator.identity();
  private @Nullable UnaryOperator<byte[]> signing;
  private @Nullable KeyPair signingKey;
  private @Nullable String signature;
  private Instant end = Instant.now().plus(Duration.ofDays(1));
  private byte @Nullable [] der;

  private CertificateDraft(String name, @Nullable CertificateDraft issuer) {
    this.subject = new X500Name("CN=" + name);
    this.issuer = issuer;
    key = KEYS.computeIfAbsent(chain().size(), depth -> generate("EC"));
  }

  static CertificateDraft root(String name) {
    return new CertificateDraft(name, null)
        .critical(Extension.basicConstraints, new BasicConstraints(true));
  }

  CertificateDraft intermediate() {
    return new CertificateDraft("intermediate " + chain().size(), this)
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

  /** Adds an extension with any bytes as its value. */
  CertificateDraft raw(ASN1ObjectIdentifier id, boolean critical, String hex) {
    extensions.put(id, new Extension(id, critical, HexFormat.of().parseHex(hex)));
    return this;
  }

  CertificateDraft raw(Field field, String hex) {
    replaced.put(field, HexFormat.of().parseHex(hex));
    return this;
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
    return key(generate(algorithm));
  }

  CertificateDraft key(KeyPair pair) {
    key = pair;
    return this;
  }

  KeyPair key() {
    return key;
  }

  /** Changes the bytes that are to be signed with a function. */
  CertificateDraft edited(UnaryOperator<byte[]> function) {
    editing = function;
    return this;
  }

  /** Makes the signature from the signed bytes with a function. */
  CertificateDraft signedBy(UnaryOperator<byte[]> function) {
    signing = function;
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

  /** This certificate, and all above it. */
  List<CertificateDraft> chain() {
    return Stream.iterate(this, Objects::nonNull, draft -> draft.issuer).toList();
  }

  /** What its owner presents: this certificate, and those between it and the top. */
  List<CertificateDraft> presented() {
    return chain().subList(0, Math.max(1, chain().size() - 1));
  }

  /** Writes {@code NAME.key}, and {@code NAME.crt} with the chain below its top. */
  void write(Path directory, String name) throws IOException {
    StringBuilder chain = new StringBuilder();
    for (CertificateDraft certificate : presented()) {
      chain.append(certificate.pem());
    }
    Files.writeString(directory.resolve(name + ".crt"), chain);
    Files.writeString(
        directory.resolve(name + ".key"),
        CertifiedKey.toPem("PRIVATE KEY", key.getPrivate().getEncoded()));
  }

  String pem() throws IOException {
    return CertifiedKey.toPem("CERTIFICATE", der());
  }

  byte[] der() throws IOException {
    if (der == null) {
      der = sign(issuer == null ? this : issuer);
    }
    return der.clone();
  }

  private byte[] sign(CertificateDraft by) throws IOException {
    ContentSigner signer = signer(signingKey == null ? by.key : signingKey);
    Map<Field, byte[]> fields = new EnumMap<>(Field.class);
    if (!extensions.isEmpty()) {
      Extensions all = new Extensions(extensions.values().toArray(Extension[]::new));
      fields.put(Field.VERSION, new DERTaggedObject(0, new ASN1Integer(2)).getEncoded());
      fields.put(Field.EXTENSIONS, new DERTaggedObject(3, all).getEncoded());
    }
    fields.put(Field.SERIAL, new ASN1Integer(BigInteger.TEN).getEncoded());
    fields.put(Field.ALGORITHM, signer.getAlgorithmIdentifier().getEncoded());
    fields.put(Field.ISSUER, by.replaced.getOrDefault(Field.SUBJECT, by.subject.getEncoded()));
    fields.put(Field.VALIDITY, sequence(time(end.minus(Duration.ofDays(2))), time(end)));
    fields.put(Field.SUBJECT, subject.getEncoded());
    fields.put(Field.KEY, key.getPublic().getEncoded());
    fields.putAll(replaced);
    byte[] signed = editing.apply(sequence(fields.values().toArray(byte[][]::new)));
    signer.getOutputStream().write(signed);
    byte[] value = signing == null ? signer.getSignature() : signing.apply(signed);
    return sequence(signed, fields.get(Field.ALGORITHM), new DERBitString(value).getEncoded());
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

  private static byte[] time(Instant instant) throws IOException {
    return new Time(Date.from(instant)).getEncoded();
  }

  private static byte[] sequence(byte[]... parts) throws IOException {
    return element(0x30, Arrays.concatenate(parts));
  }

  /** Puts a tag and a length before any bytes. */
  static byte[] element(int tag, byte[] content) throws IOException {
    byte[] element = new DEROctetString(content).getEncoded();
    element[0] = (byte) tag;
    return element;
  }

  static KeyPair generate(String algorithm) {
    try {
      boolean namesCurve = algorithm.startsWith("P-");
      KeyPairGenerator generator = KeyPairGenerator.getInstance(namesCurve ? "EC" : algorithm);
      if (namesCurve) {
        generator.initialize(Integer.parseInt(algorithm.substring(2)));
      } else if (!algorithm.equals("Ed25519")) {
        generator.initialize(algorithm.equals("RSA") ? 1024 : 256); // quick to generate
      }
      return generator.generateKeyPair();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }
}
