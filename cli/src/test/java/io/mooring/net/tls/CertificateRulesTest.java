package io.mooring.net.tls;

import static io.mooring.net.tls.CertificateDraft.dns;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.bouncycastle.asn1.x509.Extension.basicConstraints;
import static org.bouncycastle.asn1.x509.Extension.extendedKeyUsage;
import static org.bouncycastle.asn1.x509.Extension.keyUsage;
import static org.bouncycastle.asn1.x509.Extension.nameConstraints;
import static org.bouncycastle.asn1.x509.Extension.policyConstraints;
import static org.bouncycastle.asn1.x509.Extension.subjectAlternativeName;

import io.mooring.cli.process.TolerantCertificateFactory;
import io.mooring.net.tls.TlsConfig.KeyFiles;
import io.mooring.net.tls.TlsConfig.Protocols;
import io.mooring.net.tls.TlsConfig.Trust;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.SocketAddress;
import java.io.ByteArrayInputStream;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.DERNull;
import org.bouncycastle.asn1.misc.MiscObjectIdentifiers;
import org.bouncycastle.asn1.misc.NetscapeCertType;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralSubtree;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.PolicyConstraints;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Which certificates a member accepts of a client and of a server, in real handshakes. The verdicts
 * are those of Go 1.26. {@link GoVerdictsTest} has many more chains, without handshakes.
 */
class CertificateRulesTest {

  private static final Vertx VERTX = Vertx.vertx();
  private static final CertificateDraft REGULAR = CertificateDraft.root("regular").leaf();
  private static final KeyUsage ENCIPHERS =
      new KeyUsage(KeyUsage.keyEncipherment | KeyUsage.dataEncipherment);

  @TempDir Path directory;

  record Row(String name, boolean asClient, boolean asServer, CertificateDraft certificate) {
    @Override
    public String toString() {
      return name;
    }
  }

  @AfterAll
  static void stop() throws Exception {
    await(VERTX.close());
  }

  static Stream<Row> leaves() {
    NetscapeCertType mail = new NetscapeCertType(NetscapeCertType.smime);
    GeneralName withoutScheme = new GeneralName(GeneralName.uniformResourceIdentifier, "member");
    return Stream.of(
        accepted("no digitalSignature", ca().leaf().critical(keyUsage, ENCIPHERS)),
        accepted(
            "no digitalSignature, RSA with PSS",
            ca().key("RSA").leaf().signedWith("SHA256withRSAandMGF1").with(keyUsage, ENCIPHERS)),
        accepted(
            "no digitalSignature, Ed25519",
            ca().key("Ed25519").leaf().key("Ed25519").with(keyUsage, ENCIPHERS)),
        accepted("Netscape's type", ca().leaf().with(MiscObjectIdentifiers.netscapeCertType, mail)),
        accepted("P-384", ca().leaf().key("P-384")),
        accepted("P-521", ca().leaf().key("P-521")),
        accepted("empty subject", ca().leaf().subject("")),
        accepted("empty issuer", ca().subject("").leaf()),
        accepted("empty names, RSA", ca().subject("").key("RSA").leaf().subject("").key("RSA")),
        accepted("empty names, Ed25519", ca().subject("").key("Ed25519").leaf().key("Ed25519")),
        accepted("a URI without scheme", ca().leaf().names(withoutScheme, dns("localhost"))),
        accepted("any purpose", purpose(ca().leaf(), KeyPurposeId.anyExtendedKeyUsage)),
        accepted("trusted itself", ca().without(basicConstraints).names(dns("LocalHost"))),
        new Row("for clients", true, false, purpose(ca().leaf(), KeyPurposeId.id_kp_clientAuth)),
        new Row("for servers", false, true, purpose(ca().leaf(), KeyPurposeId.id_kp_serverAuth)),
        new Row("another host", true, false, ca().leaf().subject("CN=localhost").names(dns("x"))),
        new Row("a bare wildcard", true, false, ca().leaf().names(dns("*"))),
        refused("expired", ca().leaf().expired()),
        refused("forged", ca().leaf().forged()),
        refused("forged, empty issuer", ca().subject("").leaf().forged()),
        refused(
            "unknown critical extension",
            ca().leaf().critical(new ASN1ObjectIdentifier("1.2.3.4"), DERNull.INSTANCE)),
        refused("MD5", ca().key("RSA").leaf().signedWith("MD5withRSA")),
        refused("SHA-1", ca().leaf().signedWith("SHA1withECDSA")),
        new Row(
            "the host as common name",
            true,
            false,
            ca().leaf().subject("CN=localhost").without(subjectAlternativeName)));
  }

  static Stream<Row> cas() {
    GeneralName network = new GeneralName(GeneralName.iPAddress, "10.0.0.0/8");
    GeneralName inside = new GeneralName(GeneralName.iPAddress, "10.1.2.3");
    GeneralName outside = new GeneralName(GeneralName.iPAddress, "11.1.2.3");
    GeneralName local = dns("localhost");
    GeneralName mail = new GeneralName(GeneralName.rfc822Name, "example.com");
    GeneralName address = new GeneralName(GeneralName.rfc822Name, "a@example.org");
    BasicConstraints last = new BasicConstraints(0);
    PolicyConstraints policy = new PolicyConstraints(BigInteger.ZERO, null);
    return Stream.of(
        accepted("an intermediate", ca().intermediate().with(basicConstraints, last).leaf()),
        accepted("a root of version 1", ca().without(basicConstraints).leaf()),
        accepted("permitted names", limited(ca(), local, null).leaf().names(local, outside)),
        accepted("a permitted network", limited(ca(), network, null).leaf().names(local, inside)),
        new Row(
            "a CA for servers",
            false,
            true,
            purpose(ca().intermediate(), KeyPurposeId.id_kp_serverAuth).leaf()),
        refused("issued by a leaf", ca().leaf().subject("CN=other").leaf()),
        refused(
            "an intermediate of version 1", ca().intermediate().without(basicConstraints).leaf()),
        refused("a trusted leaf issues", ca().without(basicConstraints).names(local).leaf()),
        refused("no keyCertSign", ca().with(keyUsage, ENCIPHERS).leaf()),
        refused("a forged intermediate", ca().intermediate().forged().leaf()),
        refused("an expired root", ca().expired().leaf()),
        refused("an expired intermediate", ca().intermediate().expired().leaf()),
        refused("too long a path", ca().with(basicConstraints, last).intermediate().leaf()),
        refused("a name that only ends alike", limited(ca(), dns("host"), null).leaf()),
        refused("an excluded name", limited(ca().intermediate(), null, local).leaf()),
        refused(
            "a wildcard over an excluded name",
            limited(ca(), null, dns("a.b.test")).leaf().names(local, dns("*.b.test"))),
        refused("another network", limited(ca(), network, null).leaf().names(local, outside)),
        refused("another mail domain", limited(ca(), mail, null).leaf().names(local, address)),
        refused("a missing policy", ca().intermediate().with(policyConstraints, policy).leaf()));
  }

  @ParameterizedTest
  @MethodSource({"leaves", "cas"})
  @Tag("gate")
  void verdicts(Row row) throws Exception {
    REGULAR.write(directory, "regular");
    row.certificate.write(directory, "tried");
    Files.writeString(
        directory.resolve("ca.crt"), REGULAR.top().pem() + row.certificate.top().pem());
    for (TlsProvider provider : List.of(TlsProvider.AUTO, TlsProvider.BORINGSSL)) {
      assertThat(connects("regular", "tried", provider))
          .as("as server, %s", provider)
          .isEqualTo(row.asServer);
    }
    assertThat(connects("tried", "regular", TlsProvider.AUTO))
        .as("as client")
        .isEqualTo(row.asClient);
    // These are why the default leaves listeners that demand certificates to the JDK.
    boolean needsJdk = row.name.matches(".*(no digitalSignature|Ed25519|P-521).*");
    assertThat(connects("tried", "regular", TlsProvider.BORINGSSL))
        .as("as client of BoringSSL")
        .isEqualTo(row.asClient && !needsJdk);
  }

  @BeforeAll
  static void parseLikeTheServer() {
    TolerantCertificateFactory.install();
  }

  @Test
  void aDeeplyNestedCertificateIsMalformed() throws Exception {
    int depth = 20_000;
    ByteBuffer nested = ByteBuffer.allocate(5 * depth);
    for (int i = depth - 1; i >= 0; i--) {
      nested.put((byte) 0x30).putInt(0x83 << 24 | 5 * i);
    }

    CertificateFactory factory = CertificateFactory.getInstance("X.509");
    assertThatThrownBy(() -> factory.generateCertificate(new ByteArrayInputStream(nested.array())))
        .isInstanceOf(CertificateException.class);
  }

  private boolean connects(String client, String server, TlsProvider provider) throws Exception {
    HttpServer listener =
        await(
            VERTX
                .createHttpServer(tls(server, provider).enableTls(new HttpServerOptions()))
                .exceptionHandler(refused -> {})
                .requestHandler(request -> request.response().end())
                .listen(0, "127.0.0.1"));
    HttpClient caller =
        VERTX.createHttpClient(tls(client, provider).enableTls(new HttpClientOptions()));
    try {
      RequestOptions request =
          new RequestOptions()
              .setMethod(HttpMethod.GET)
              .setServer(SocketAddress.inetSocketAddress(listener.actualPort(), "127.0.0.1"))
              .setHost("localhost")
              .setPort(listener.actualPort());
      return await(
          caller.request(request).compose(HttpClientRequest::send).map(true).otherwise(false));
    } finally {
      await(caller.close());
      await(listener.close());
    }
  }

  private TlsSupport tls(String name, TlsProvider provider) {
    Protocols protocols = new Protocols(Protocols.VERSIONS, Protocols.CIPHER_SUITES, provider);
    KeyFiles own = new KeyFiles(file(name + ".crt"), file(name + ".key"));
    Trust trust = new Trust(file("ca.crt"), null, List.of(), List.of(), false);
    return new TlsSupport(new TlsConfig(own, null, null, trust, protocols), Instant::now);
  }

  private PemFile file(String name) {
    return new PemFile(name, directory.resolve(name));
  }

  private static CertificateDraft ca() {
    return CertificateDraft.root("ca");
  }

  private static CertificateDraft purpose(CertificateDraft certificate, KeyPurposeId purpose) {
    return certificate.with(extendedKeyUsage, new ExtendedKeyUsage(purpose));
  }

  private static CertificateDraft limited(
      CertificateDraft ca, @Nullable GeneralName permitted, @Nullable GeneralName excluded) {
    return ca.critical(
        nameConstraints,
        new org.bouncycastle.asn1.x509.NameConstraints(subtrees(permitted), subtrees(excluded)));
  }

  private static GeneralSubtree @Nullable [] subtrees(@Nullable GeneralName base) {
    return base == null ? null : new GeneralSubtree[] {new GeneralSubtree(base)};
  }

  private static Row accepted(String name, CertificateDraft certificate) {
    return new Row(name, true, true, certificate);
  }

  private static Row refused(String name, CertificateDraft certificate) {
    return new Row(name, false, false, certificate);
  }

  private static <T> T await(Future<T> future) throws Exception {
    return future.toCompletionStage().toCompletableFuture().get(60, TimeUnit.SECONDS);
  }
}
