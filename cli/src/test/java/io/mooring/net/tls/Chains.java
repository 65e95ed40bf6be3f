package io.mooring.net.tls;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.bouncycastle.asn1.x509.Extension.authorityKeyIdentifier;
import static org.bouncycastle.asn1.x509.Extension.basicConstraints;
import static org.bouncycastle.asn1.x509.Extension.certificatePolicies;
import static org.bouncycastle.asn1.x509.Extension.inhibitAnyPolicy;
import static org.bouncycastle.asn1.x509.Extension.nameConstraints;
import static org.bouncycastle.asn1.x509.Extension.policyConstraints;
import static org.bouncycastle.asn1.x509.Extension.policyMappings;
import static org.bouncycastle.asn1.x509.Extension.subjectAlternativeName;
import static org.bouncycastle.asn1.x509.Extension.subjectKeyIdentifier;

import io.mooring.net.tls.CertificateDraft.Field;
import io.netty.util.NetUtil;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Signature;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.AlgorithmParameterSpec;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.RSAKeyGenParameterSpec;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.crypto.Digest;
import org.bouncycastle.crypto.digests.SHA256Digest;
import org.bouncycastle.jce.provider.BouncyCastleProvider;

/**
 * Generates chains of certificates, regular and irregular, each under a name that describes it. A
 * leaf is for {@code localhost}, unless the name says otherwise. Strings of hex digits are DER.
 */
final class Chains {

  /** The first presented certificate is that of the party. */
  record Chain(List<CertificateDraft> trusted, List<CertificateDraft> presented) {}

  private static final HexFormat HEX = HexFormat.of();
  private static final int EMAIL = 0x81;
  private static final int DNS = 0x82;
  private static final int URI = 0x86;
  private static final int IP = 0x87;
  private static final String LOCALHOST = text(DNS, "localhost");
  private static final String COMMON_NAME = "0603550403";
  private static final String TENANT = der(0xa4, name("060355040a", text(0x0c, "tenant")));

  /** Values for each extension: regular ones, and then malformed ones. */
  private static final String EXTENSIONS =
      """
      unknown 1.2.3.4 0500 ff
      subjectKeyId 2.5.29.14 040101 0500
      keyUsage 2.5.29.15 03020204 03020780 030100 03020000 0303060040 03020284 03020205 0500
      privateKeyUsagePeriod 2.5.29.16 3000
      issuerAltName 2.5.29.18 3003820161
      basicConstraints 2.5.29.19 3000 30030101ff 3003010100 30060101ff020100 30060101ff020101 \
      3003020100 30060101ff0201ff 3003010101 30070101ff02020001 300a0101ff02050100000000 \
      300e0101ff0209010000000000000000 3081030101ff 30030101ff00 30800101ff0000 0500
      nameConstraints 2.5.29.30 3000 3002a000 3006a00430028200 3006a0043002820000 3004a0023000 \
      3009a00730058200800101 300ca10430028100a00430028100 0500
      crlDistributionPoints 2.5.29.31 3000 30093007a005a003860161 30063004a002a100 30020500 0500
      certificatePolicies 2.5.29.32 3000 3005300306012a 300a300306012a300306012a 300306012a \
      3006300406028001 300b300906072affffffffff7f 0500
      policyMappings 2.5.29.33 3000 3008300606012a06012b 3005300306012a 0500
      authorityKeyId 2.5.29.35 3003800101 3000 30028001 0500
      policyConstraints 2.5.29.36 3000 3003800100 3003800101 3003800102 30038001ff 3003810100 \
      30028000 0500
      extendedKeyUsage 2.5.29.37 3000 300a06082b06010505070301 300a06082b06010505070302 \
      30060604551d2500 300306012a 300b06096086480186f8420401 30020500 \
      300f0604551d250006072affffffffff7f 0500
      inhibitAnyPolicy 2.5.29.54 020100 0201ff 0500
      authorityInfoAccess 1.3.6.1.5.5.7.1.1 3000 3008300606012a860161 300430020500 0500
      netscapeCertType 2.16.840.1.113730.1.1 03020520
      ocspNoCheck 1.3.6.1.5.5.7.48.1.5 0500
      hugeArc 1.2.99999999999 0500
      """;

  private static final List<String> DOMAINS =
      List.of("", "a.test", ".a.test", "A.Test", "x.a.test", "test", "a.test.", "*.a.test");

  private static final List<String> URIS =
      List.of(
          "s://a.test/p",
          "s://x.a.test",
          "s://X.A.TEST:80/",
          "s://xa.test",
          "s://u:p@a.test",
          "s://a.test@b.test",
          "s://b.test/a.test",
          "s://b.test#@a.test",
          "s://b.test?@a.test",
          "//a.test",
          "s://*.a.test",
          "s://a.test.:80",
          "s://a.test:",
          "s://:80",
          "s://10.0.0.1",
          "s://[::1]:80",
          "s://a.test:1:2",
          "urn:a.test",
          "a.test",
          "s:///a.test");

  private static final List<String> ODD_URIS =
      List.of(
          "",
          "*",
          ":a",
          "1:a",
          "a/b:c",
          "s://a.test.",
          "s://a..test",
          "s://.a.test",
          "s://a test",
          "s://a.test:x",
          "http://a.test:1:2",
          "HTTPS://a.test:1:2",
          "s://a.test/%",
          "s://a/%zz",
          "s://a/%20 b",
          "s://a?%",
          "s://a#%",
          "s:%",
          "s://a%25b",
          "s://a%41",
          "s://a%c3%a9",
          "s://u%@a",
          "s://u^@a",
          "s://u@u@a",
          "s://a\\b",
          "s://a_b<>",
          "s://a/\t",
          "s://a#\t",
          "s://[::1",
          "s://[1.2.3.4]",
          "s://[a]",
          "s://a[::1]",
          "s://[::1]x",
          "s://[::1%25e]",
          "s://[::ffff:1.2.3.4]",
          "s://[::ffff:01.2.3.4]",
          "s://[1::2::3]",
          "s://a]",
          "///a b",
          "s://a/\u00e9");

  private final Map<String, Chain> all = new LinkedHashMap<>();

  private Chains() {}

  static Map<String, Chain> generate() throws GeneralSecurityException {
    Chains chains = new Chains();
    chains.extensions();
    chains.nameConstraints();
    chains.baseDistances();
    chains.alternativeNames();
    chains.fields();
    chains.signatures();
    chains.paths();
    chains.policies();
    return chains.all;
  }

  static List<X509Certificate> parse(List<CertificateDraft> drafts, CertificateFactory factory)
      throws IOException, CertificateException {
    List<X509Certificate> parsed = new ArrayList<>();
    for (CertificateDraft draft : drafts) {
      parsed.add(
          (X509Certificate) factory.generateCertificate(new ByteArrayInputStream(draft.der())));
    }
    return parsed;
  }

  private void extensions() {
    for (String line : EXTENSIONS.lines().toList()) {
      List<String> words = List.of(line.split(" ", -1));
      ASN1ObjectIdentifier id = new ASN1ObjectIdentifier(words.get(1));
      for (String value : words.subList(2, words.size())) {
        atEachLevel(words.get(0) + " " + value, it -> it.raw(id, false, value));
      }
      atEachLevel(
          "critical " + words.get(0) + " " + words.get(2), it -> it.raw(id, true, words.get(2)));
    }
  }

  private void nameConstraints() {
    constrain(
        "DNS",
        DNS,
        DOMAINS,
        List.of(
            "a.test",
            "X.a.TEST",
            "y.x.a.test",
            "xa.test",
            "*.a.test",
            "*x.a.test",
            "*.test",
            "a.test.",
            "x..a.test",
            ".a.test",
            "x y.a.test",
            ""));
    constrain(
        "email",
        EMAIL,
        List.of("", "a.test", ".a.test", "u@A.test", "\"u\"@a.test", "@a.test", "x.a.test"),
        List.of(
            "u@a.test",
            "U@a.test",
            "u@A.TEST",
            "u@x.a.test",
            "u@xa.test",
            "\"u\"@a.test",
            "\\u@a.test",
            "\"u@b\"@a.test",
            "u@b@a.test",
            "u..v@a.test",
            "u v@a.test",
            "u@*.a.test",
            "a.test",
            "u@"));
    constrain("URI", URI, List.of("", "a.test", ".a.test", "x.a.test"), URIS);
    constrain("URI", URI, List.of("10.0.0.1", "::1", "a..test", "s://a.test"), URIS.subList(0, 1));
    constrain(
        "IP",
        IP,
        List.of(
            "10.0.0.0/255.0.0.0",
            "10.9.9.9/255.0.0.0",
            "0.0.0.0/0.0.0.0",
            "::/::",
            "fd00::/ff00::",
            "::ffff:a00:0/ff00::",
            "10.0.0.0/255.0.255.0",
            "10.0.0.0",
            "10.0.0.0/255.255.255.0 10.9.9.9/255.0.0.0",
            "11.0.0.0/255.0.0.0 10.9.9.9/255.0.0.0"),
        List.of("10.1.2.3", "11.1.2.3", "::1", "fd00::1", "::ffff:a01:203"));

    Map<String, String> otherKinds = new LinkedHashMap<>();
    otherKinds.put("directory name", TENANT);
    otherKinds.put("other name", "a00706012aa0020500");
    otherKinds.put("registered id", "88012a");
    otherKinds.put("EDI party", "a505a1030c0161");
    otherKinds.put("X.400 address", "a3023000");
    otherKinds.forEach((kind, base) -> {
      for (int list : new int[] {0xa0, 0xa1}) {
        String value = der(0x30, der(list, der(0x30, base)));
        String name = (list == 0xa0 ? "permitted " : "excluded ") + kind;
        atEachLevel(name, it -> it.raw(nameConstraints, false, value));
        atEachLevel("critical " + name, it -> it.raw(nameConstraints, true, value));
      }
    });
    String excluded = der(0x30, der(0xa1, der(0x30, LOCALHOST)));
    atEachLevel("localhost excluded", it -> it.raw(nameConstraints, true, excluded));
    String permitted = der(0x30, der(0xa0, der(0x30, LOCALHOST)));
    for (String name : List.of(text(DNS, "a.test"), text(URI, "urn:a"), text(EMAIL, "a"), TENANT)) {
      CertificateDraft ca = root().raw(nameConstraints, true, permitted);
      add("only localhost permitted, leaf also " + name, withNames(ca.leaf(), LOCALHOST, name));
      add("only localhost permitted, CA named " + name, withNames(ca.intermediate(), name).leaf());
      add(
          "only localhost permitted, root named " + name,
          withNames(root().raw(nameConstraints, true, permitted), name).leaf());
    }
  }

  /** RFC 5280 allows only the minimum 0, and no maximum. */
  private void baseDistances() {
    for (String distance : List.of("800100", "800101", "810100", "810101", "800101810102")) {
      for (String base : List.of("localhost", "a.test")) {
        for (int list : new int[] {0xa0, 0xa1}) {
          String value = der(0x30, der(list, der(0x30, text(DNS, base), distance)));
          atEachLevel(
              "%s %s at the distance %s"
                  .formatted(base, list == 0xa0 ? "permitted" : "excluded", distance),
              it -> it.raw(nameConstraints, true, value));
        }
      }
    }
  }

  /**
   * Each constraint, permitted and excluded, with each name; on roots and intermediates in turn.
   */
  private void constrain(String kind, int tag, List<String> constraints, List<String> names) {
    int turn = 0;
    for (String constraint : constraints) {
      String subtrees =
          Stream.of(constraint.split(" ", -1))
              .map(base -> der(0x30, generalName(tag, base)))
              .collect(Collectors.joining());
      for (String name : names) {
        boolean onRoot = turn++ % 2 == 0;
        for (boolean permits : new boolean[] {true, false}) {
          CertificateDraft ca = onRoot ? root() : root().intermediate();
          String list = permits ? der(0xa0, subtrees, der(0x30, LOCALHOST)) : der(0xa1, subtrees);
          ca.raw(nameConstraints, turn % 3 != 0, der(0x30, list));
          add(
              "%s %s %s '%s': '%s'"
                  .formatted(
                      onRoot ? "root" : "CA",
                      permits ? "permits" : "excludes",
                      kind,
                      constraint,
                      name),
              withNames(ca.leaf(), LOCALHOST, generalName(tag, name)));
        }
      }
    }
  }

  private void alternativeNames() {
    Stream.concat(URIS.stream(), ODD_URIS.stream())
        .forEach(uri -> add("URI '" + uri + "'", withNames(leaf(), LOCALHOST, text(URI, uri))));
    for (String name :
        List.of(
            "8201e9",
            "8101e9",
            "8200",
            "810161",
            "8700",
            "8703010203",
            "87080a000000ff000000",
            "8900",
            "0500",
            "a000",
            "9f2000",
            "8205",
            TENANT)) {
      add("localhost and the name " + name, withNames(leaf(), LOCALHOST, name));
    }
    for (String host :
        List.of("LOCALHOST", "localhost.", "*", "*.localhost", "local*", "localhost\0.a", "")) {
      add("only for the host '" + host + "'", withNames(leaf(), text(DNS, host)));
    }
    add("localhost as a constructed name", withNames(leaf(), der(0xa2, text(0x04, "localhost"))));
    add("localhost as common name", leaf().subject("CN=localhost").without(subjectAlternativeName));
    for (String names : List.of("3000", der(0x30, TENANT), der(0x30, LOCALHOST), "0500")) {
      atEachLevel("names " + names, it -> it.raw(subjectAlternativeName, false, names));
      atEachLevel("critical names " + names, it -> it.raw(subjectAlternativeName, true, names));
    }
  }

  private void fields() {
    for (String value :
        List.of(
            "130161",
            "13022a26",
            "13015f",
            "130140",
            "0c02c3a9",
            "0c01e9",
            "0c03eda080",
            "0c0100",
            "160140",
            "1601e9",
            "1401e9",
            "120131",
            "120161",
            "1e020061",
            "1e0161",
            "1e02ffff",
            "1e04d83dde00",
            "1c0400000061",
            "1a0161",
            "03020061",
            "020101")) {
      atEachLevel("common name " + value, it -> it.raw(Field.SUBJECT, name(COMMON_NAME, value)));
    }
    atEachLevel("empty subject", it -> it.subject(""));
    for (String issuer : List.of("13026361", "0c024341", "0c03636120")) {
      add("issuer spelled " + issuer, leaf().raw(Field.ISSUER, name(COMMON_NAME, issuer)));
    }
    for (String serial : List.of("020100", "0201ff", "02020001", der(0x02, "7f".repeat(30)))) {
      atEachLevel("serial " + serial, it -> it.raw(Field.SERIAL, serial));
    }
    for (String version : List.of("", "a003020101", "a003020103")) {
      atEachLevel("extensions in version '" + version + "'", it -> it.raw(Field.VERSION, version));
    }
    atEachLevel("a value after the version", it -> it.raw(Field.VERSION, "a0050201020500"));
    atEachLevel(
        "no extensions", it -> it.without(basicConstraints).without(subjectAlternativeName));
    String unknown = "300706012a04020500";
    for (String more :
        List.of(unknown + unknown, "300a06012a01010004020500", "300a06012a01010104020500")) {
      String names = der(0x30, "0603551d11", der(0x04, der(0x30, LOCALHOST)));
      add("extensions " + more, leaf().raw(Field.EXTENSIONS, der(0xa3, der(0x30, names, more))));
    }
    String end = text(0x18, "99991231235959Z");
    for (String start :
        List.of(
            "200101000000Z",
            "2001010000Z",
            "200101000000+0100",
            "200101000000+0000",
            "200230000000Z",
            "200101000060Z",
            "200101240000Z",
            "500101000000Z",
            "20200101000000Z",
            "20200101000000.5Z",
            "20200101000000",
            "90000101000000Z")) {
      String time = text(start.matches("\\d{14}.*") ? 0x18 : 0x17, start);
      atEachLevel("valid from " + start, it -> it.raw(Field.VALIDITY, der(0x30, time, end)));
    }
    atEachLevel("expired", CertificateDraft::expired);
  }

  private void signatures() throws GeneralSecurityException {
    atEachLevel("forged", CertificateDraft::forged);
    KeyPair rsa = rsa(2048, RSAKeyGenParameterSpec.F4);
    for (String digest :
        List.of("MD5", "SHA1", "SHA224", "SHA256", "SHA384", "SHA512", "SHA3-256")) {
      for (String scheme : List.of("RSA", "RSAandMGF1", "ECDSA")) {
        if (!digest.equals("MD5") || scheme.equals("RSA")) {
          String algorithm = digest + "with" + scheme;
          KeyPair key = scheme.equals("ECDSA") ? root().key() : rsa;
          add("leaf " + algorithm, root().key(key).leaf().signedWith(algorithm));
          add("CA " + algorithm, root().key(key).intermediate().signedWith(algorithm).leaf());
          add("root " + algorithm, root().key(key).signedWith(algorithm).leaf());
        }
      }
    }
    Map<String, KeyPair> keys = new LinkedHashMap<>();
    keys.put("RSA 768", rsa(768, RSAKeyGenParameterSpec.F4));
    keys.put("RSA 1024", rsa(1024, RSAKeyGenParameterSpec.F4));
    keys.put("RSA with exponent 3", rsa(1024, RSAKeyGenParameterSpec.F0));
    keys.put("RSA with exponent 2^32+1", rsa(1024, BigInteger.valueOf((1L << 32) + 1)));
    keys.put("Ed25519", CertificateDraft.generate("Ed25519"));
    for (String curve : List.of("secp384r1", "secp521r1")) {
      keys.put(curve, key(KeyPairGenerator.getInstance("EC"), new ECGenParameterSpec(curve)));
    }
    keys.forEach((name, key) -> atEachLevel("key " + name, it -> it.key(key)));
    for (String curve : List.of("secp224r1", "secp256k1", "brainpoolP256r1")) {
      KeyPairGenerator generator = KeyPairGenerator.getInstance("EC", new BouncyCastleProvider());
      CertificateDraft ca = root().key(key(generator, new ECGenParameterSpec(curve)));
      add(
          "root key " + curve,
          ca.signedWith("SHA256withECDSA").leaf().signedWith("SHA256withECDSA"));
    }
    CertificateDraft ed448 = root().key(KeyPairGenerator.getInstance("Ed448").generateKeyPair());
    add("root key Ed448", ed448.signedWith("Ed448").leaf().signedWith("Ed448"));
    String rsaKey = HEX.formatHex(rsa.getPublic().getEncoded());
    String withoutNull = der(0x30, "300b06092a864886f70d010101", rsaKey.substring(38));
    atEachLevel("RSA key without parameters", it -> it.key(rsa).raw(Field.KEY, withoutNull));
    String sha256 = "0609608648016503040201";
    for (String digest : List.of(der(0x30, sha256, "0500"), der(0x30, sha256))) {
      add("RSA digest " + digest, root().key(rsa).leaf().signedBy(it -> signRsa(rsa, digest, it)));
    }
    Map<String, UnaryOperator<String>> encodings = new LinkedHashMap<>();
    encodings.put("in DER", hex -> hex);
    encodings.put("with a byte after it", hex -> hex + "00");
    encodings.put("with a long length", hex -> "3081" + hex.substring(2));
    encodings.put("with a third number", hex -> der(0x30, hex.substring(4), "020101"));
    encodings.forEach((name, encoding) ->
        add(
            "ECDSA signature " + name,
            leaf()
                .signedBy(it ->
                    HEX.parseHex(
                        encoding.apply(
                            HEX.formatHex(sign("SHA256withECDSA", root().key(), it)))))));
    String offCurve = HEX.formatHex(root().key().getPublic().getEncoded(), 0, 27) + "01".repeat(64);
    CertificateDraft leaf = leaf();
    add(
        "unused certificate off its curve",
        List.of(leaf.top()),
        leaf,
        root().subject("CN=x").raw(Field.KEY, offCurve));
    for (int bits : new int[] {8192, 8200}) {
      String numbers = der(0x30, der(0x02, "00" + "ff".repeat(bits / 8)), "0203010001");
      String key = der(0x30, rsaKey.substring(8, 38), der(0x03, "00", numbers));
      CertificateDraft unused = root().subject("CN=x").raw(Field.KEY, key);
      add("unused certificate with RSA " + bits, List.of(leaf.top()), leaf, unused);
    }
    add(
        "unused certificate with Ed448",
        List.of(leaf.top()),
        leaf,
        root().subject("CN=x").key(ed448.key()).signedWith("Ed448"));
  }

  private void paths() {
    for (int depth = 0; depth <= 3; depth++) {
      for (int limited = 0; limited <= depth; limited++) {
        for (int length = 0; length <= 2; length++) {
          CertificateDraft leaf = below(depth).leaf();
          leaf.chain().get(1 + limited).raw(basicConstraints, true, "30060101ff02010" + length);
          add("%s CAs, length %s at %s above the issuer".formatted(depth, length, limited), leaf);
        }
      }
    }
    add("20 CAs", below(20).leaf());
    add("101 CAs", below(101).leaf());
    CertificateDraft root = root();
    CertificateDraft last = root().raw(basicConstraints, true, "30060101ff020100");
    add("self-issued CA", root.intermediate().subject("CN=ca").leaf());
    add("self-issued CA, length 0", last.intermediate().subject("CN=ca").leaf());
    add(
        "CA with the root's name and key",
        root.intermediate().subject("CN=ca").key(root.key()).leaf());
    add("leaf with the root's name and key", root.leaf().subject("CN=ca").key(root.key()));
    add(
        "leaf with all of the root's names and its key",
        withNames(root(), LOCALHOST).leaf().subject("CN=ca").key(root.key()));
    CertificateDraft leaf = below(2).leaf();
    List<CertificateDraft> chain = leaf.chain();
    List<CertificateDraft> top = List.of(leaf.top());
    CertificateDraft stranger = root().subject("CN=x");
    add("CAs in reverse order", top, leaf, chain.get(3), chain.get(2), chain.get(1));
    add("a CA is missing", top, leaf, chain.get(1));
    add("a CA twice", top, leaf, chain.get(1), chain.get(1), chain.get(2));
    add("the issuer is trusted", List.of(chain.get(1)), leaf);
    add("the leaf is trusted", List.of(leaf), leaf);
    add("the root is only presented", List.of(stranger), chain.toArray(CertificateDraft[]::new));
    add("an expired twin of a CA", top, leaf, below(2).expired(), chain.get(1), chain.get(2));
    CertificateDraft direct = root.leaf();
    add("an expired twin of the root", List.of(root().expired(), root), direct);
    add(
        "another key identifier",
        root()
            .raw(subjectKeyIdentifier, false, "040101")
            .leaf()
            .raw(authorityKeyIdentifier, false, "3003800102"));
    add("unused certificate", List.of(root), direct, stranger);
    add(
        "unused malformed certificate",
        List.of(root),
        direct,
        withNames(root().subject("CN=x"), "8201e9"));
    CertificateDraft odd = leaf().raw(new ASN1ObjectIdentifier("1.2.3.4"), true, "0500");
    add("trusted leaf with an unknown critical extension", List.of(odd), odd);
    CertificateDraft weak = leaf().signedWith("SHA1withECDSA");
    add("trusted leaf with SHA-1", List.of(weak), weak);
  }

  /**
   * Random chains, from the root down. A certificate has policies (a, b, or * for any), and may map
   * one (a>b), require an explicit one (r), inhibit mapping (m) or inhibit any policy (i).
   */
  private void policies() {
    Map<Character, String> ids = Map.of('a', "06012a", 'b', "06012b", '*', "0604551d2000");
    Random random = new Random(1);
    for (int count = all.size() + 300; all.size() < count; ) {
      List<String> levels = new ArrayList<>();
      List<CertificateDraft> chain = below(1 + random.nextInt(3)).leaf().chain();
      for (CertificateDraft certificate : chain) {
        String name = pick(random, "", "a", "a", "b", "ab", "ab", "*", "*", "*", "a*");
        if (!name.isEmpty()) {
          Stream<String> each = name.chars().mapToObj(c -> der(0x30, ids.get((char) c)));
          certificate.raw(certificatePolicies, false, der(0x30, each.toArray(String[]::new)));
        }
        String map = random.nextInt(3) > 0 ? "" : pick(random, "a>b", "a>b", "b>a", "a>*", "*>b");
        if (!map.isEmpty()) {
          String pair = der(0x30, ids.get(map.charAt(0)), ids.get(map.charAt(2)));
          certificate.raw(policyMappings, false, der(0x30, pair));
        }
        String require = pick(random, "", "", "r0", "r0", "r1", "r2");
        String mapping = pick(random, "", "", "", "m0", "m1");
        if (!(require + mapping).isEmpty()) {
          String limits = require.replace("r", "80010") + mapping.replace("m", "81010");
          certificate.raw(policyConstraints, true, der(0x30, limits));
        }
        String any = pick(random, "", "", "", "i0", "i1");
        if (!any.isEmpty()) {
          certificate.raw(inhibitAnyPolicy, true, any.replace("i", "02010"));
        }
        String self = pick(random, "", "", "", "self-issued");
        if (!self.isEmpty() && certificate.chain().size() == 2) {
          certificate.subject("CN=ca");
        } else {
          self = "";
        }
        levels.add(0, String.join(" ", name, map, require, mapping, any, self));
      }
      String name = "policies " + String.join(" / ", levels).replaceAll(" +", " ").strip();
      if (!all.containsKey(name)) {
        add(name, chain.get(0));
      }
    }
  }

  private void atEachLevel(String name, Consumer<CertificateDraft> change) {
    List<String> levels = List.of("leaf", "CA", "root");
    for (int level = 0; level < levels.size(); level++) {
      CertificateDraft leaf = below(1).leaf();
      change.accept(leaf.chain().get(level));
      add(levels.get(level) + " with " + name, leaf);
    }
  }

  private void add(String name, CertificateDraft leaf) {
    add(name, List.of(leaf.top()), leaf.presented().toArray(CertificateDraft[]::new));
  }

  private void add(String name, List<CertificateDraft> trusted, CertificateDraft... presented) {
    String printable = name.replace("\t", "\\t").replace("\0", "\\0");
    if (all.put(printable, new Chain(trusted, List.of(presented))) != null) {
      throw new IllegalStateException("two chains are named " + printable);
    }
  }

  private static CertificateDraft root() {
    return CertificateDraft.root("ca");
  }

  private static CertificateDraft leaf() {
    return root().leaf();
  }

  private static CertificateDraft below(int intermediates) {
    return intermediates == 0 ? root() : below(intermediates - 1).intermediate();
  }

  private static CertificateDraft withNames(CertificateDraft certificate, String... names) {
    return certificate.raw(subjectAlternativeName, false, der(0x30, names));
  }

  private static String pick(Random random, String... choices) {
    return choices[random.nextInt(choices.length)];
  }

  private static KeyPair rsa(int bits, BigInteger exponent) throws GeneralSecurityException {
    return key(KeyPairGenerator.getInstance("RSA"), new RSAKeyGenParameterSpec(bits, exponent));
  }

  private static KeyPair key(KeyPairGenerator generator, AlgorithmParameterSpec kind)
      throws GeneralSecurityException {
    generator.initialize(kind);
    return generator.generateKeyPair();
  }

  /** Signs with RSA and SHA-256, and names that digest as given. */
  private static byte[] signRsa(KeyPair key, String digest, byte[] signed) {
    Digest sha256 = SHA256Digest.newInstance();
    byte[] hash = new byte[sha256.getDigestSize()];
    sha256.update(signed, 0, signed.length);
    sha256.doFinal(hash, 0);
    return sign(
        "NONEwithRSA", key, HEX.parseHex(der(0x30, digest, der(0x04, HEX.formatHex(hash)))));
  }

  private static byte[] sign(String algorithm, KeyPair key, byte[] signed) {
    try {
      Signature signature = Signature.getInstance(algorithm);
      signature.initSign(key.getPrivate());
      signature.update(signed);
      return signature.sign();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }

  private static String generalName(int tag, String name) {
    if (tag != IP) {
      return text(tag, name);
    }
    return der(
        IP,
        Stream.of(name.split("/", -1))
            .map(address -> HEX.formatHex(NetUtil.createByteArrayFromIpAddressString(address)))
            .toArray(String[]::new));
  }

  private static String name(String type, String value) {
    return der(0x30, der(0x31, der(0x30, type, value)));
  }

  private static String text(int tag, String text) {
    return der(tag, HEX.formatHex(text.getBytes(ISO_8859_1)));
  }

  private static String der(int tag, String... content) {
    try {
      return HEX.formatHex(CertificateDraft.element(tag, HEX.parseHex(String.join("", content))));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
