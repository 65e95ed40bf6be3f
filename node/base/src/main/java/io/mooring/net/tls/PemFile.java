package io.mooring.net.tls;

import io.mooring.api.os.ByteOrderMark;
import io.mooring.base.Check;
import io.mooring.base.IoReason;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1Integer;
import org.bouncycastle.asn1.ASN1OctetString;
import org.bouncycastle.asn1.ASN1Sequence;
import org.bouncycastle.asn1.DERNull;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.pkcs.RSAPrivateKey;
import org.bouncycastle.asn1.sec.ECPrivateKey;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;
import org.bouncycastle.openssl.jcajce.JcaPEMKeyConverter;

/**
 * A PEM file named by a setting. As in etcd, the file may also contain other block types, such as a
 * key after its certificate, and text between blocks.
 *
 * @param flag the setting's name, which prefixes every error message
 */
public record PemFile(String flag, Path path) {

  /** Far larger than any certificate, and enough for large CRLs. */
  private static final int MAX_BYTES = 16 << 20;

  /** Alternative block types that other tools use for certificates. */
  private static final Set<String> OTHER_CERTIFICATE_TYPES =
      Set.of("X509 CERTIFICATE", "TRUSTED CERTIFICATE");

  /** Parses a part of a file. */
  private interface Parser<T> {
    T parse() throws IOException, GeneralSecurityException;
  }

  /**
   * Reads the file with one char per byte, and strips any byte order mark. Blocks.
   *
   * @throws TlsException if the file cannot be read
   */
  String read() {
    try (InputStream in = Files.newInputStream(path)) {
      byte[] bytes = in.readNBytes(MAX_BYTES + 1);
      if (bytes.length > MAX_BYTES) {
        throw reject("must not be larger than " + MAX_BYTES + " bytes");
      }
      return new String(ByteOrderMark.remove(bytes), StandardCharsets.ISO_8859_1);
    } catch (NoSuchFileException e) {
      throw reject("no such file");
    } catch (AccessDeniedException e) {
      throw reject("permission denied" + IoReason.ownerHint(e));
    } catch (IOException e) {
      throw reject("cannot be read: " + IoReason.withoutPath(e));
    }
  }

  /**
   * Returns the certificates in the file, of which there must be at least one.
   *
   * @param contents file contents, including this file's
   * @throws TlsException if there is none, or one is malformed
   */
  List<X509Certificate> parseCertificates(Map<PemFile, String> contents) {
    return parseCertificates(contents, Set.of());
  }

  /** Returns the certificates in a trusted CA file, in which etcd accepts blocks of any type. */
  List<X509Certificate> parseAuthorities(Map<PemFile, String> contents) {
    return parseCertificates(contents, OTHER_CERTIFICATE_TYPES);
  }

  private List<X509Certificate> parseCertificates(
      Map<PemFile, String> contents, Set<String> moreTypes) {
    List<X509Certificate> certificates = new ArrayList<>();
    for (PemBlock block : PemBlock.parse(content(contents))) {
      boolean plain = block.type().equals("CERTIFICATE");
      if (plain || moreTypes.contains(block.type())) {
        ByteArrayInputStream der = new ByteArrayInputStream(parse("certificate", block::der));
        Certificate parsed =
            parse("certificate", () -> CertificateParser.get().generateCertificate(der));
        // Skip a certificate with OpenSSL's trailing trust data, which may mark it as untrusted.
        if (plain || der.available() == 0) {
          certificates.add((X509Certificate) parsed);
        }
      }
    }
    if (certificates.isEmpty()) {
      throw reject("contains no certificate (BEGIN CERTIFICATE block)");
    }
    return certificates;
  }

  /**
   * Returns the first private key in the file, in PKCS #8, PKCS #1 or SEC 1 format.
   *
   * @throws TlsException if there is none, or it is encrypted or malformed
   */
  PrivateKey parsePrivateKey(Map<PemFile, String> contents) {
    for (PemBlock block : PemBlock.parse(content(contents))) {
      if (block.type().endsWith("PRIVATE KEY")) {
        if (block.isEncrypted()) {
          throw reject("its private key is encrypted; decrypt it with openssl pkey");
        }
        return parse("private key", () -> new JcaPEMKeyConverter().getPrivateKey(toPkcs8(block)));
      }
    }
    throw reject("contains no private key (BEGIN PRIVATE KEY block)");
  }

  /**
   * Converts a key to PKCS #8. As in Go, the format is detected from the content, because tools
   * often write the wrong block type.
   */
  private static PrivateKeyInfo toPkcs8(PemBlock block) throws IOException {
    ASN1Sequence key = ASN1Sequence.getInstance(block.der());
    ASN1Encodable afterVersion = key.getObjectAt(1);
    if (afterVersion instanceof ASN1Integer) {
      return new PrivateKeyInfo(
          new AlgorithmIdentifier(PKCSObjectIdentifiers.rsaEncryption, DERNull.INSTANCE),
          RSAPrivateKey.getInstance(key));
    }
    if (afterVersion instanceof ASN1OctetString) {
      ECPrivateKey sec1 = ECPrivateKey.getInstance(key);
      return new PrivateKeyInfo(
          new AlgorithmIdentifier(X9ObjectIdentifiers.id_ecPublicKey, sec1.getParametersObject()),
          sec1);
    }
    return PrivateKeyInfo.getInstance(key);
  }

  /**
   * Returns the certificate revocation lists in the file, which may be PEM or DER.
   *
   * @throws TlsException if there is none, or one is malformed
   */
  List<X509CRL> parseCrls(Map<PemFile, String> contents) {
    List<X509CRL> lists =
        parse(
            "certificate revocation list",
            () ->
                CertificateParser.get()
                    .generateCRLs(
                        new ByteArrayInputStream(
                            content(contents).getBytes(StandardCharsets.ISO_8859_1)))
                    .stream()
                    .map(X509CRL.class::cast)
                    .toList());
    if (lists.isEmpty()) {
      throw reject("contains no certificate revocation list (BEGIN X509 CRL block)");
    }
    return lists;
  }

  TlsException reject(String problem) {
    return new TlsException(flag, path.toString(), problem);
  }

  private <T> T parse(String what, Parser<T> parser) {
    try {
      return parser.parse();
    } catch (TlsException e) {
      throw e;
    } catch (IOException | GeneralSecurityException | RuntimeException e) {
      throw reject(
          "has a malformed " + what + "; check that the file is complete and in PEM format");
    }
  }

  private String content(Map<PemFile, String> contents) {
    return Check.present(contents.get(this), "PEM file was not read before parsing");
  }
}
