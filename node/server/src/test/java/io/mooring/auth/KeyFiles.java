package io.mooring.auth;

import java.io.IOException;
import java.io.StringWriter;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.spec.ECGenParameterSpec;
import java.time.Instant;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.DEROctetString;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.pkcs.RSAPublicKey;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.openssl.jcajce.JcaPKCS8Generator;
import org.bouncycastle.openssl.jcajce.JceOpenSSLPKCS8EncryptorBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.util.io.pem.PemObject;

/** Writes keys for tokens into files, in the forms that OpenSSL and Go write. */
public final class KeyFiles {

  private final Path directory;
  private final Map<String, KeyPair> pairs = new HashMap<>();

  public KeyFiles(Path directory) {
    this.directory = directory;
  }

  private KeyPair pair(String algorithm) throws Exception {
    String kind = algorithm.matches("[RP]S.*") ? "RSA" : algorithm;
    KeyPair known = pairs.get(kind);
    if (known == null) {
      known = generate(kind);
      pairs.put(kind, known);
    }
    return known;
  }

  private static KeyPair generate(String kind) throws Exception {
    KeyPairGenerator generator;
    switch (kind) {
      case "RSA" -> {
        generator = KeyPairGenerator.getInstance("RSA");
        generator.initialize(2048);
      }
      case "EdDSA" -> generator = KeyPairGenerator.getInstance("Ed25519");
      default -> {
        generator = KeyPairGenerator.getInstance("EC");
        String curve =
            Map.of("ES256", "secp256r1", "ES384", "secp384r1", "ES512", "secp521r1").get(kind);
        generator.initialize(new ECGenParameterSpec(curve));
      }
    }
    return generator.generateKeyPair();
  }

  /** Writes the secret of an HMAC. */
  public Path secret(String text) throws IOException {
    return Files.writeString(directory.resolve("secret-" + text.hashCode()), text);
  }

  /** Writes a private key as PKCS #8, or a secret for an HMAC. The key of an algorithm is fixed. */
  public Path privateKey(String algorithm) throws Exception {
    return algorithm.startsWith("HS")
        ? secret("secret\n" + algorithm)
        : write(algorithm + "-pkcs8", "PRIVATE KEY", pair(algorithm).getPrivate().getEncoded());
  }

  /** Writes the public key that belongs to {@link #privateKey}. */
  public Path publicKey(String algorithm) throws Exception {
    return write(algorithm + "-public", "PUBLIC KEY", pair(algorithm).getPublic().getEncoded());
  }

  Path otherPublicKey(String algorithm) throws Exception {
    return write("other", "PUBLIC KEY", generate(algorithm).getPublic().getEncoded());
  }

  /** Writes private keys in their older forms; the names of the files begin with an algorithm. */
  public List<Path> privateForms() throws Exception {
    PrivateKeyInfo rsa = PrivateKeyInfo.getInstance(pair("RS256").getPrivate().getEncoded());
    PrivateKeyInfo ec = PrivateKeyInfo.getInstance(pair("ES256").getPrivate().getEncoded());
    String sec1 = text("EC PRIVATE KEY", withCurve(ec));
    byte[] curve = ec.getPrivateKeyAlgorithm().getParameters().toASN1Primitive().getEncoded();
    return List.of(
        privateKey("RS256"),
        privateKey("ES256"),
        privateKey("EdDSA"),
        write(
            "RS256-pkcs1", "RSA PRIVATE KEY", rsa.parsePrivateKey().toASN1Primitive().getEncoded()),
        Files.writeString(directory.resolve("ES256-sec1"), sec1),
        Files.writeString(directory.resolve("ES256-openssl"), text("EC PARAMETERS", curve) + sec1),
        Files.writeString(
            directory.resolve("ES256-comment"),
            "A key for tests\r\n" + sec1.replace("\n", "\r\n")));
  }

  /** Returns a key in the form of SEC 1, in which it names its curve. */
  private static byte[] withCurve(PrivateKeyInfo ec) throws IOException {
    org.bouncycastle.asn1.sec.ECPrivateKey key =
        org.bouncycastle.asn1.sec.ECPrivateKey.getInstance(ec.parsePrivateKey());
    return new org.bouncycastle.asn1.sec.ECPrivateKey(
            256, key.getKey(), ec.getPrivateKeyAlgorithm().getParameters())
        .getEncoded();
  }

  /** Writes the public key of RS256 in all forms. */
  public List<Path> publicForms() throws Exception {
    KeyPair pair = pair("RS256");
    SubjectPublicKeyInfo info = SubjectPublicKeyInfo.getInstance(pair.getPublic().getEncoded());
    X500Name name = new X500Name("CN=test");
    byte[] certificate =
        new JcaX509v3CertificateBuilder(
                name,
                BigInteger.ONE,
                Date.from(Instant.EPOCH),
                Date.from(Instant.EPOCH.plusSeconds(1)),
                name,
                pair.getPublic())
            .build(new JcaContentSignerBuilder("SHA256withRSA").build(pair.getPrivate()))
            .getEncoded();
    return List.of(
        publicKey("RS256"),
        write(
            "RS256-pkcs1-public",
            "RSA PUBLIC KEY",
            RSAPublicKey.getInstance(info.parsePublicKey()).getEncoded()),
        write("RS256-certificate", "CERTIFICATE", certificate));
  }

  /** Writes a private key for an algorithm that does not exist. */
  Path unknownKind() throws IOException {
    AlgorithmIdentifier algorithm = new AlgorithmIdentifier(new ASN1ObjectIdentifier("1.2.3"));
    return write(
        "unknown",
        "PRIVATE KEY",
        new PrivateKeyInfo(algorithm, new DEROctetString(new byte[9])).getEncoded());
  }

  /** Writes a private key that is encrypted with a password. */
  public Path encrypted() throws Exception {
    StringWriter text = new StringWriter();
    try (JcaPEMWriter writer = new JcaPEMWriter(text)) {
      writer.writeObject(
          new JcaPKCS8Generator(
              pair("RS256").getPrivate(),
              new JceOpenSSLPKCS8EncryptorBuilder(JcaPKCS8Generator.AES_128_CBC)
                  .setProvider(new BouncyCastleProvider())
                  .setPassword("secret".toCharArray())
                  .build()));
    }
    return Files.writeString(directory.resolve("encrypted"), text.toString());
  }

  private Path write(String name, String kind, byte[] der) throws IOException {
    return Files.writeString(directory.resolve(name), text(kind, der));
  }

  private static String text(String kind, byte[] der) throws IOException {
    StringWriter text = new StringWriter();
    try (JcaPEMWriter writer = new JcaPEMWriter(text)) {
      writer.writeObject(new PemObject(kind, der));
    }
    return text.toString();
  }
}
