package io.mooring.net.tls;

import static io.mooring.net.tls.Der.require;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.OffsetDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.Arrays;
import java.util.Locale;
import org.bouncycastle.asn1.BERTags;

/** A certificate that is well-formed by Go's rules, with the fields needed for verification. */
final class ParsedCertificate {

  /** The encoded value of version 3. */
  private static final int VERSION_3 = 2;

  private static final DateTimeFormatter SECONDS_FORMAT = timeFormat("uuuuMMddHHmmssXX");
  private static final DateTimeFormatter MINUTES_FORMAT = timeFormat("uuuuMMddHHmmXX");

  final X509Certificate x509;
  final CertificateExtensions extensions = new CertificateExtensions();
  final Algorithms.Key key;
  final byte[] signatureAlgorithm;

  private final long version;
  private final byte[] issuer;
  private final byte[] subject;

  /**
   * Parses a certificate.
   *
   * @throws CertificateException with the reason, if it is malformed
   */
  static ParsedCertificate of(X509Certificate certificate) throws CertificateException {
    try {
      return new ParsedCertificate(certificate);
    } catch (IllegalArgumentException | DateTimeParseException e) {
      throw ChainVerifier.reject(certificate, "is malformed: " + e.getMessage());
    }
  }

  private ParsedCertificate(X509Certificate certificate) throws CertificateException {
    x509 = certificate;
    Der outer = new Der(certificate.getEncoded()).next(Der.SEQUENCE);
    Der fields = outer.next(Der.SEQUENCE);
    signatureAlgorithm = outer.next(Der.SEQUENCE).content();
    outer.next(Der.BITS).asBytes();

    Der versionField = fields.nextOptional(Der.CONSTRUCTED);
    version = versionField == null ? 0 : versionField.next(Der.INTEGER).asLong();
    require(versionField == null || !versionField.hasNext(), "trailing data after its version");
    require(version >= 0 && version <= VERSION_3, "its version is unknown");
    require(fields.next(Der.INTEGER).asInteger().signum() >= 0, "its serial number is negative");
    require(
        Arrays.equals(fields.next(Der.SEQUENCE).content(), signatureAlgorithm),
        "its signature algorithms do not match");
    issuer = readName(fields.next(Der.SEQUENCE));
    Der validity = fields.next(Der.SEQUENCE);
    checkTime(validity.next());
    checkTime(validity.next());
    subject = readName(fields.next(Der.SEQUENCE));
    key = new Algorithms.Key(fields.next(Der.SEQUENCE));
    fields.nextOptional(Der.PRIMITIVE + 1); // the issuer and subject unique IDs
    fields.nextOptional(Der.PRIMITIVE + 2);
    Der list = fields.nextOptional(Der.CONSTRUCTED + 3);
    require(!fields.hasNext(), "it has an unknown field");
    if (list != null) {
      require(version == VERSION_3, "it has extensions before version 3");
      extensions.read(list.next(Der.SEQUENCE));
    }
  }

  /**
   * Returns whether the certificate's version predates extensions, so that it cannot be marked as a
   * CA.
   */
  boolean predatesExtensions() {
    return version < VERSION_3;
  }

  /** Compares the issuer with the CA's subject byte for byte. Does not check the signature. */
  boolean isIssuedBy(ParsedCertificate ca) {
    return Arrays.equals(issuer, ca.subject);
  }

  /** Returns whether both have the same subject, alternative names and key. */
  boolean hasIdentityOf(ParsedCertificate other) {
    return Arrays.equals(subject, other.subject)
        && Arrays.equals(extensions.encodedNames, other.extensions.encodedNames)
        && Arrays.equals(key.encoded, other.key.encoded);
  }

  CertificateException reject(String problem) {
    return ChainVerifier.reject(x509, problem);
  }

  private static byte[] readName(Der name) {
    for (Der part : name.readAll(Der.SET)) {
      for (Der attribute : part.readAll(Der.SEQUENCE)) {
        attribute.nextOid();
        require(isText(attribute.next()), "its subject or issuer has a value that is not a string");
      }
    }
    return name.content();
  }

  private static boolean isText(Der value) {
    byte[] bytes = value.content();
    return switch (value.tag()) {
      case BERTags.T61_STRING -> true;
      case BERTags.PRINTABLE_STRING -> value.asLatin1().matches("[A-Za-z0-9 &-/:=?]*");
      case BERTags.NUMERIC_STRING -> value.asLatin1().matches("[0-9 ]*");
      case BERTags.IA5_STRING -> value.asLatin1().matches("\\p{ASCII}*");
      case BERTags.UTF8_STRING -> Arrays.equals(new String(bytes, UTF_8).getBytes(UTF_8), bytes);
      case BERTags.BMP_STRING -> {
        String text = new String(bytes, UTF_16BE);
        yield Arrays.equals(text.getBytes(UTF_16BE), bytes)
            && text.matches("[\\x{0}-\\x{fdcf}\\x{fdf0}-\\x{fffd}]*");
      }
      default -> false;
    };
  }

  private static void checkTime(Der time) {
    boolean shortYear = time.tag() == BERTags.UTC_TIME;
    require(shortYear || time.tag() == BERTags.GENERALIZED_TIME, "a time has the wrong type");
    String text = (shortYear ? "20" : "") + time.asLatin1();
    DateTimeFormatter format =
        shortYear && text.matches("\\d{12}\\D.*") ? MINUTES_FORMAT : SECONDS_FORMAT;
    require(format.format(OffsetDateTime.parse(text, format)).equals(text), "a time is invalid");
  }

  private static DateTimeFormatter timeFormat(String pattern) {
    return DateTimeFormatter.ofPattern(pattern, Locale.ROOT);
  }
}
