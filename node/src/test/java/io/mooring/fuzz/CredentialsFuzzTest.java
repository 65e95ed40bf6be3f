package io.mooring.fuzz;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.netty.GrpcSslContexts;
import io.mooring.api.testing.Covers;
import io.mooring.auth.KeyFiles;
import io.mooring.net.tls.CertificateAuthority;
import io.mooring.net.tls.CertificateAuthority.Use;
import io.mooring.net.tls.CertifiedKey;
import io.mooring.testing.RawClient;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import java.util.Random;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.DERBMPString;
import org.bouncycastle.asn1.DERIA5String;
import org.bouncycastle.asn1.DEROctetString;
import org.bouncycastle.asn1.DERUTF8String;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.X500NameBuilder;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Damaged proofs of identity: tokens, handshakes and the certificates of clients. */
@Tag("gate")
class CredentialsFuzzTest {

  private static final int LIMIT_MS = 20_000;

  @TempDir Path directory;

  /** No damaged token lets anyone in. */
  @ParameterizedTest
  @ValueSource(strings = {"simple", "jwt"})
  @Covers({"X22", "B58"})
  void tokens(String kind, TestReporter reporter) throws Exception {
    String jwt = "jwt,sign-method=HS256,ttl=10h,priv-key=" + new KeyFiles(directory).secret("key");
    String flag = "--auth-token=" + (kind.equals("jwt") ? jwt : kind);
    try (FuzzedMember member = new FuzzedMember(directory.resolve("data"), flag)) {
      String token = member.enableUsers();
      assertThat(statusWith(member, token)).isEqualTo(200);
      List<byte[]> parts =
          Arrays.stream(token.split("(?=\\.)")).map(part -> part.getBytes(US_ASCII)).toList();
      Fuzzer.run(
          reporter,
          kind + " tokens",
          200,
          mutator -> {
            // Others would end the header field.
            String damaged =
                new String(mutator.damageParts(parts), ISO_8859_1).replaceAll("[\\x00-\\x20]", "a");
            if (damaged.length() < 20_000 && !isSame(damaged, token)) {
              assertThat(statusWith(member, damaged)).as(damaged).isIn(400, 401, 431);
            }
          },
          member::assertUnharmed);
    }
  }

  /** Whether a token differs at most in bits that Base64 does not use. */
  private static boolean isSame(String damaged, String token) {
    int dot = token.lastIndexOf('.') + 1;
    if (damaged.equals(token) || !damaged.startsWith(token.substring(0, dot))) {
      return damaged.equals(token);
    }
    try {
      Base64.Decoder decoder = Base64.getUrlDecoder();
      return Arrays.equals(
          decoder.decode(damaged.substring(dot)), decoder.decode(token.substring(dot)));
    } catch (IllegalArgumentException notBase64) {
      return false;
    }
  }

  /** Returns the HTTP status of a read with a token. */
  private static int statusWith(FuzzedMember member, String token) throws IOException {
    try (Socket socket = new Socket("127.0.0.1", member.clientPort())) {
      socket.setSoTimeout(LIMIT_MS);
      String request =
          "POST /v3/kv/range HTTP/1.1\r\nHost: a\r\nConnection: close\r\nContent-Length: 14\r\n"
              + "Authorization: "
              + token
              + "\r\n\r\n{\"key\":\"YQ==\"}";
      socket.getOutputStream().write(request.getBytes(ISO_8859_1));
      String answer = new String(socket.getInputStream().readAllBytes(), ISO_8859_1);
      return Integer.parseInt(answer.split(" ", 3)[1]);
    }
  }

  private final CertificateAuthority authority =
      CertificateAuthority.create("clients", Instant.now(), Duration.ofDays(1));

  /** Starts a member that serves only clients with a certificate for the name "ordinary". */
  private FuzzedMember startWithTls() throws IOException {
    CertifiedKey server = issue("server", Use.SERVER);
    server.write(directory.resolve("a.crt"), directory.resolve("a.key"));
    Path trusted = directory.resolve("ca.crt");
    CertifiedKey.write(trusted, CertifiedKey.toPem(authority.key().certificate()));
    CertifiedKey client = issue("ordinary", Use.CLIENT);
    SslContext tls =
        GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK)
            .trustManager(trusted.toFile())
            .keyManager(client.key(), client.certificate())
            .build();
    return new FuzzedMember(
        directory.resolve("data"),
        port -> RawClient.secure(port, tls),
        "--listen-client-urls=https://127.0.0.1:0",
        "--cert-file=" + directory.resolve("a.crt"),
        "--key-file=" + directory.resolve("a.key"),
        "--trusted-ca-file=" + trusted,
        "--client-cert-allowed-cn=ordinary",
        "--client-cert-auth");
  }

  private CertifiedKey issue(String name, Use use) {
    return authority.issue(name, List.of("127.0.0.1"), use, Instant.now(), Duration.ofDays(1));
  }

  @Test
  @Covers("X22")
  void handshakes(TestReporter reporter) throws Exception {
    SSLEngine client = SSLContext.getDefault().createSSLEngine();
    client.setUseClientMode(true);
    ByteBuffer hello = ByteBuffer.allocate(client.getSession().getPacketBufferSize());
    client.wrap(ByteBuffer.allocate(0), hello);
    List<byte[]> records =
        List.of(
            Arrays.copyOf(hello.array(), hello.position()),
            new byte[] {20, 3, 3, 0, 1, 1}, // change of the cipher
            new byte[] {22, 3, 3, 0, 4, 11, 0, 0, 0}, // no certificate
            new byte[] {23, 3, 3, 0, 5, 1, 2, 3, 4, 5}, // data
            new byte[] {21, 3, 3, 0, 2, 1, 0}); // farewell
    try (FuzzedMember member = startWithTls()) {
      Fuzzer.run(
          reporter,
          "TLS handshakes",
          15,
          mutator -> FuzzedMember.exchange(member.clientPort(), mutator.damageParts(records), 0),
          member::assertUnharmed);
    }
  }

  @Test
  @Covers("X22")
  void certificatesOfClients(TestReporter reporter) throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
    generator.initialize(256);
    KeyPair keys = generator.generateKeyPair();
    try (FuzzedMember member = startWithTls()) {
      Fuzzer.run(
          reporter,
          "certificates of clients",
          20,
          mutator -> {
            byte[] certificate = certificate(mutator.random(), keys);
            if (mutator.random().nextInt(4) == 0) {
              certificate = mutator.damage(certificate, List.of());
            }
            connect(member.clientPort(), keys, certificate);
          },
          member::assertUnharmed);
    }
  }

  /** Makes a valid certificate with strange names. */
  private byte[] certificate(Random random, KeyPair keys) throws Exception {
    X500NameBuilder subject = new X500NameBuilder(BCStyle.INSTANCE);
    ASN1ObjectIdentifier[] kinds = {BCStyle.CN, BCStyle.O, BCStyle.SERIALNUMBER};
    for (int i = random.nextInt(4); i > 0; i--) {
      subject.addRDN(kinds[random.nextInt(kinds.length)], value(random));
    }
    X509v3CertificateBuilder certificate =
        new JcaX509v3CertificateBuilder(
            X500Name.getInstance(
                authority.key().certificate().getSubjectX500Principal().getEncoded()),
            BigInteger.valueOf(random.nextLong()),
            Date.from(Instant.now().minusSeconds(60)),
            Date.from(Instant.now().plusSeconds(3600)),
            subject.build(),
            keys.getPublic());
    if (random.nextBoolean()) {
      int kind = random.nextBoolean() ? GeneralName.dNSName : GeneralName.uniformResourceIdentifier;
      certificate.addExtension(
          Extension.subjectAlternativeName,
          random.nextBoolean(),
          new GeneralNames(new GeneralName(kind, new DERIA5String(text(random)))));
    }
    return certificate
        .build(new JcaContentSignerBuilder("SHA256withECDSA").build(authority.key().key()))
        .getEncoded();
  }

  private static String text(Random random) {
    String text = "root\n2026-01-01 \u001b[31m\u0000,=+\"\\#; ";
    int from = random.nextInt(text.length());
    return text.substring(from, from + random.nextInt(text.length() - from + 1));
  }

  private static ASN1Encodable value(Random random) {
    String text = text(random);
    return switch (random.nextInt(4)) {
      case 0 -> new DERBMPString(text + "\u2028");
      case 1 -> new DEROctetString(text.getBytes(US_ASCII));
      case 2 -> new DERIA5String(text);
      default -> new DERUTF8String(text);
    };
  }

  /** Connects with a certificate, if Java lets a client use it, and waits for an answer. */
  private static void connect(int port, KeyPair keys, byte[] encoded) throws Exception {
    Certificate certificate;
    try {
      certificate =
          CertificateFactory.getInstance("X.509")
              .generateCertificate(new ByteArrayInputStream(encoded));
    } catch (CertificateException unusable) {
      return;
    }
    // Faster than PKCS12, whose keys are encrypted with much work.
    KeyStore store = KeyStore.getInstance("JKS");
    store.load(null, null);
    char[] password = {'a'};
    store.setKeyEntry("a", keys.getPrivate(), password, new Certificate[] {certificate});
    KeyManagerFactory managers = KeyManagerFactory.getInstance("SunX509");
    managers.init(store, password);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(
        managers.getKeyManagers(), InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
    try (Socket socket = context.getSocketFactory().createSocket("127.0.0.1", port)) {
      socket.setSoTimeout(LIMIT_MS);
      socket.getOutputStream().write("GET /version HTTP/1.1\r\nHost: a\r\n\r\n".getBytes(US_ASCII));
      assertThat(socket.getInputStream().read()).as("only one name is allowed").isEqualTo(-1);
    } catch (SocketException | javax.net.ssl.SSLException refused) {
      // As it should be.
    }
  }
}
