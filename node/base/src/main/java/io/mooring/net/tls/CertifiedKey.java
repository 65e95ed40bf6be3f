package io.mooring.net.tls;

import io.mooring.api.os.FileModes;
import io.mooring.net.tls.TlsConfig.KeyFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SeekableByteChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.CertificateEncodingException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A private key and its certificate chain.
 *
 * @param chain the leaf certificate, followed by any intermediate CA certificates
 */
public record CertifiedKey(PrivateKey key, List<X509Certificate> chain) {

  /** The signature algorithm for each key type. */
  private static final Map<String, String> SIGNATURES =
      Map.of(
          "RSA", "SHA256withRSA",
          "EC", "SHA256withECDSA",
          "EdDSA", "EdDSA",
          "Ed25519", "Ed25519");

  /**
   * Parses a certificate and its key.
   *
   * @param contents the file contents
   * @throws TlsException if they are malformed, have an unsupported type, or do not match
   */
  static CertifiedKey parse(KeyFiles files, Map<PemFile, String> contents) {
    PemFile certificateFile = files.certificate();
    CertifiedKey pair =
        new CertifiedKey(
            files.key().parsePrivateKey(contents), certificateFile.parseCertificates(contents));
    if (!Algorithms.isAccepted(pair.certificate().getPublicKey())) {
      throw certificateFile.reject(
          "has an unsupported key type; use " + Algorithms.ACCEPTED_KEY_TYPES);
    }
    if (!pair.keyMatchesCertificate()) {
      throw files.key().reject("does not match the certificate " + certificateFile.path());
    }
    return pair;
  }

  /** Returns why a certificate is not valid at the given time, or null if it is valid. */
  static @Nullable String validityError(X509Certificate certificate, Instant now) {
    Instant begin = certificate.getNotBefore().toInstant();
    Instant end = certificate.getNotAfter().toInstant();
    if (now.isAfter(end)) {
      return "expired at " + end;
    }
    return now.isBefore(begin) ? "is not valid before " + begin : null;
  }

  /**
   * Throws if the certificate is not valid at the given time.
   *
   * @param file the file to name in the exception
   */
  void checkValid(PemFile file, Instant now) {
    String invalid = validityError(certificate(), now);
    if (invalid != null) {
      throw file.reject(invalid);
    }
  }

  /**
   * Reads a certificate and its key from files. Blocks.
   *
   * @throws TlsException if they are missing or not currently usable
   */
  public static CertifiedKey read(Path certificateFile, Path keyFile, Instant now) {
    PemFile certificate = new PemFile("certificate", certificateFile);
    PemFile key = new PemFile("key", keyFile);
    CertifiedKey pair =
        parse(
            new KeyFiles(certificate, key),
            Map.of(certificate, certificate.read(), key, key.read()));
    pair.checkValid(certificate, now);
    return pair;
  }

  /**
   * Reads the first certificate in a file, without checking its validity. Blocks.
   *
   * @throws TlsException if there is none
   */
  public static X509Certificate readCertificate(Path path) {
    PemFile file = new PemFile("certificate", path);
    return file.parseCertificates(Map.of(file, file.read())).get(0);
  }

  /** Returns the leaf certificate. */
  public X509Certificate certificate() {
    return chain.get(0);
  }

  /** Returns whether the certificate matches the private key, by verifying a test signature. */
  private boolean keyMatchesCertificate() {
    String algorithm = SIGNATURES.get(key.getAlgorithm());
    if (algorithm == null) {
      return false;
    }
    try {
      byte[] text = "mooring".getBytes(StandardCharsets.US_ASCII);
      Signature signing = Signature.getInstance(algorithm);
      signing.initSign(key);
      signing.update(text);
      Signature verifying = Signature.getInstance(algorithm);
      verifying.initVerify(certificate().getPublicKey());
      verifying.update(text);
      return verifying.verify(signing.sign());
    } catch (GeneralSecurityException e) {
      return false;
    }
  }

  /**
   * Writes the certificate and key to new files that only their owner can read.
   *
   * @throws IOException if writing fails, or either file already exists
   */
  public void write(Path certificateFile, Path keyFile) throws IOException {
    StringBuilder certificates = new StringBuilder();
    for (X509Certificate each : chain) {
      certificates.append(toPem(each));
    }
    write(keyFile, toPem("PRIVATE KEY", key.getEncoded()));
    write(certificateFile, certificates.toString());
  }

  /** Encodes a certificate as PEM. */
  public static String toPem(X509Certificate certificate) {
    try {
      return toPem("CERTIFICATE", certificate.getEncoded());
    } catch (CertificateEncodingException e) {
      throw new IllegalStateException("cannot encode the certificate", e);
    }
  }

  /** Writes a new file that only its owner can read. */
  public static void write(Path file, String text) throws IOException {
    try (SeekableByteChannel out =
        Files.newByteChannel(
            file,
            Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
            FileModes.privateFile())) {
      ByteBuffer bytes = StandardCharsets.US_ASCII.encode(text);
      while (bytes.hasRemaining()) {
        out.write(bytes);
      }
    }
  }

  /** Encodes a PEM block of the given type, such as {@code PUBLIC KEY}. */
  public static String toPem(String type, byte[] der) {
    String text = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der);
    return "-----BEGIN " + type + "-----\n" + text + "\n-----END " + type + "-----\n";
  }
}
