package io.mooring.net.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.mooring.api.testing.Covers;
import io.mooring.base.Check;
import io.mooring.net.tls.CertificateAuthority.Use;
import io.mooring.net.tls.TlsConfig.KeyFiles;
import io.mooring.net.tls.TlsConfig.Protocols;
import io.mooring.net.tls.TlsConfig.SelfSigned;
import io.mooring.net.tls.TlsConfig.Trust;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.SslHandler;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerOptions;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.StringWriter;
import java.math.BigInteger;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.interfaces.ECPrivateKey;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLSocket;
import org.awaitility.Awaitility;
import org.bouncycastle.asn1.sec.SECObjectIdentifiers;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cert.X509v2CRLBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.openssl.PKCS8Generator;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.openssl.jcajce.JcaPKCS8Generator;
import org.bouncycastle.openssl.jcajce.JceOpenSSLPKCS8EncryptorBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.util.io.pem.PemObject;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Real handshakes between Java's TLS client and a listener of Vert.x. */
@ParameterizedClass
@EnumSource(
    names = {"JDK", "BORINGSSL"},
    value = TlsProvider.class)
class TlsSupportTest {

  private static final int LIMIT_MS = 20_000;
  private static final Trust ANYBODY = new Trust(null, null, List.of(), List.of(), false);

  @Parameter TlsProvider provider;
  @TempDir Path directory;

  private final Vertx vertx = Vertx.vertx();
  private Instant now = Instant.now();

  @AfterEach
  void stop() throws Exception {
    await(vertx.close());
  }

  private static <T> T await(Future<T> future) throws Exception {
    return future.toCompletionStage().toCompletableFuture().get(LIMIT_MS, TimeUnit.MILLISECONDS);
  }

  private PemFile file(String flag, String name) {
    return new PemFile(flag, directory.resolve(name));
  }

  private TlsSupport tls(Trust trust, Protocols protocols) {
    KeyFiles listener = new KeyFiles(file("cert-file", "a.crt"), file("key-file", "a.key"));
    return new TlsSupport(new TlsConfig(listener, null, null, trust, protocols), () -> now);
  }

  private TlsSupport tls(Trust trust) {
    return tls(trust, protocols(provider));
  }

  private static Protocols protocols(TlsProvider provider) {
    return new Protocols(Protocols.VERSIONS, Protocols.CIPHER_SUITES, provider);
  }

  /** A listener for clients with certificates of the authority in {@code ca.crt}. */
  private Trust clients(List<String> names, List<String> hosts, boolean userNames) {
    return new Trust(file("trusted-ca-file", "ca.crt"), null, names, hosts, userNames);
  }

  /** Starts a listener that answers with the user of the connection. */
  private int listen(TlsSupport tls) throws Exception {
    return await(
            vertx
                .createHttpServer(tls.enableTls(new HttpServerOptions()))
                .connectionHandler(tls::onAccepted)
                .requestHandler(request ->
                    request
                        .response()
                        .end("user " + CertificateUser.of(request.connection()) + ";"))
                .listen(0, "127.0.0.1"))
        .actualPort();
  }

  private static SSLSocket connect(SSLContext client, int port, String... protocols)
      throws IOException {
    SSLSocket socket = (SSLSocket) client.getSocketFactory().createSocket("127.0.0.1", port);
    socket.setSoTimeout(LIMIT_MS);
    if (protocols.length > 0) {
      socket.setEnabledProtocols(protocols);
    }
    return socket;
  }

  /** Sends a request and returns the user that the server has seen. */
  private static String ask(Socket socket) throws IOException {
    socket
        .getOutputStream()
        .write("GET / HTTP/1.1\r\nHost: a\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
    StringBuilder answer = new StringBuilder();
    InputStream in = socket.getInputStream();
    while (answer.indexOf(";") < 0) {
      int next = in.read();
      if (next < 0) {
        throw new IOException("closed after: " + answer);
      }
      answer.append((char) next);
    }
    return answer.substring(answer.indexOf("user ") + 5, answer.indexOf(";"));
  }

  private static String ask(SSLContext client, int port, String... protocols) throws IOException {
    try (SSLSocket socket = connect(client, port, protocols)) {
      return ask(socket);
    }
  }

  private static void assertRefused(SSLContext client, int port, String... protocols) {
    assertThatThrownBy(() -> ask(client, port, protocols)).isInstanceOf(IOException.class);
  }

  @Test
  void boringSslServesOnlyWhereNoClientWouldNotice() {
    TestAuthority authority = new TestAuthority(directory, "one");
    authority.write("ca.crt");
    authority.write("a", authority.issue("server", Use.SERVER));
    Trust certified = clients(List.of(), List.of(), false);
    assertThat(tls(certified).describeProvider())
        .isEqualTo(
            provider == TlsProvider.JDK ? "the JDK, since tls-provider is jdk" : "BoringSSL");
    assertThat(tls(ANYBODY, protocols(TlsProvider.AUTO)).describeProvider()).isEqualTo("BoringSSL");
    assertThat(tls(certified, protocols(TlsProvider.AUTO)).describeProvider())
        .startsWith("the JDK, since client certificates are required");
    List<String> weak =
        Protocols.concat(
            Protocols.CIPHER_SUITES, List.of("TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256"));
    assertThat(
            tls(ANYBODY, new Protocols(Protocols.VERSIONS, weak, TlsProvider.AUTO))
                .describeProvider())
        .startsWith("the JDK, since cipher-suites");
  }

  @Test
  void aKeyThatSignsSlowlyIsKeptOffTheEventLoop() throws Exception {
    CertificateDraft root = CertificateDraft.root("one");
    KeyPairGenerator rsa = KeyPairGenerator.getInstance("RSA");
    rsa.initialize(3072);
    for (CertificateDraft leaf :
        List.of(
            root.leaf().key(rsa.generateKeyPair()),
            root.leaf().key("P-384"),
            root.leaf().key("P-521"))) {
      leaf.write(directory, "a");
      assertThat(tls(ANYBODY, protocols(TlsProvider.BORINGSSL)).describeProvider())
          .startsWith("the JDK, since BoringSSL is used only with");
    }
    rsa.initialize(2048);
    root.leaf().key(rsa.generateKeyPair()).write(directory, "a");
    assertThat(tls(ANYBODY, protocols(TlsProvider.AUTO)).describeProvider()).isEqualTo("BoringSSL");
  }

  @Test
  void aNewKeyMayBeOfAnyKind() throws Exception {
    CertificateDraft root = CertificateDraft.root("one");
    Path ca = Files.writeString(directory.resolve("ca.crt"), root.pem());
    root.leaf().write(directory, "a");
    TlsSupport tls = tls(ANYBODY);
    int port = listen(tls);
    for (String kind : List.of("Ed25519", "RSA", "P-521", "P-384", "P-256")) {
      root.leaf().subject("CN=" + kind).key(kind).write(directory, "a");
      tls.files.refresh();
      SSLContext client = ClientTls.read(Map.of("cacert", ca.toString()), Instant::now).context();
      assertThat(subject(client, port)).isEqualTo("CN=" + kind);
      assertThat(ask(client, port, "TLSv1.2")).isEqualTo("null");
    }
  }

  @Test
  void anUnsupportedKeyIsRejectedAndNeverReplacesAWorkingOne() throws Exception {
    CertificateDraft root = CertificateDraft.root("one");
    Path ca = Files.writeString(directory.resolve("ca.crt"), root.pem());
    root.leaf().subject("CN=good").write(directory, "a");
    TlsSupport tls = tls(ANYBODY);
    int port = listen(tls);
    root.leaf().key(KeyPairGenerator.getInstance("Ed448").generateKeyPair()).write(directory, "a");
    tls.files.refresh();
    SSLContext client = ClientTls.read(Map.of("cacert", ca.toString()), Instant::now).context();
    assertThat(subject(client, port)).isEqualTo("CN=good");
    assertThatThrownBy(() -> tls(ANYBODY)).hasMessageContaining("unsupported key type");
  }

  @Test
  void theFallbackFromBoringSslNamesTheRootCause() {
    Throwable failure = new IllegalArgumentException("Failed to load any of the given libraries");
    Throwable mapping = new UnsatisfiedLinkError("failed to map segment");
    failure.addSuppressed(new UnsatisfiedLinkError("could not load").initCause(mapping));
    failure.addSuppressed(new UnsatisfiedLinkError("b").initCause(new FileNotFoundException("b")));
    assertThat(BoringSsl.rootCause(failure)).endsWith("failed to map segment");
  }

  @Test
  void bothProvidersGiveTheSameReasons() throws Exception {
    TestAuthority authority = new TestAuthority(directory, "one");
    TestAuthority other = new TestAuthority(directory, "two");
    authority.write("ca.crt");
    authority.write("a", authority.issue("server", Use.SERVER));
    TlsSupport tls = tls(clients(List.of("m1"), List.of(), false));
    assertThat(refusal(tls, authority.client())).endsWith("Empty client certificate chain");
    assertThat(refusal(tls, authority.client(authority.issue("m2", Use.CLIENT))))
        .isEqualTo("common name m2 is not allowed");
    assertThat(refusal(tls, authority.client(other.issue("m1", Use.CLIENT))))
        .isEqualTo(ChainVerifier.UNKNOWN_CA);
    assertThat(refusal(tls, other.client())).startsWith("remote error: tls: bad certificate");
  }

  /**
   * Returns what a listener logs about a client. No socket is used, whose reset could come first.
   */
  private static String refusal(TlsSupport tls, SSLContext context) {
    SSLEngine engine = context.createSSLEngine();
    engine.setUseClientMode(true);
    engine.setEnabledProtocols(new String[] {"TLSv1.2"});
    SslHandler handler = new SslHandler(tls.newHandler(ByteBufAllocator.DEFAULT).engine());
    EmbeddedChannel server = new EmbeddedChannel(handler);
    EmbeddedChannel client = new EmbeddedChannel(new SslHandler(engine));
    for (int flight = 0; flight < 3; flight++) {
      deliver(client, server);
      deliver(server, client);
    }
    Throwable failure = handler.handshakeFuture().cause();
    assertThat(TlsFailures.isTlsError(failure)).isTrue();
    return TlsFailures.reason(failure);
  }

  private static void deliver(EmbeddedChannel from, EmbeddedChannel to) {
    for (Object sent = from.readOutbound(); sent != null; sent = from.readOutbound()) {
      to.pipeline().fireChannelRead(sent).fireChannelReadComplete();
    }
  }

  @Test
  void handshakesThatWaitOnOneSideDelayNoneOnTheOther() throws Exception {
    TestAuthority authority = new TestAuthority(directory, "one");
    authority.write("a", authority.issue("server", Use.SERVER));
    CompletableFuture<Void> crowdIsServed = new CompletableFuture<>();
    try (TlsSupport clients = tls(ANYBODY);
        TlsSupport peers = tls(ANYBODY)) {
      int clientPort = listen(clients);
      ThreadPoolExecutor pool = (ThreadPoolExecutor) clients.handshakeExecutor();
      for (int i = 0; i < TlsSupport.HANDSHAKE_THREADS; i++) {
        pool.execute(crowdIsServed::join);
      }
      FutureTask<String> last = new FutureTask<>(() -> ask(authority.client(), clientPort));
      new Thread(last).start();
      Awaitility.await()
          .atMost(LIMIT_MS, TimeUnit.MILLISECONDS)
          .until(() -> !pool.getQueue().isEmpty());

      assertThat(ask(authority.client(), listen(peers))).isEqualTo("null");

      assertThat(last.isDone()).isFalse();
      crowdIsServed.complete(null);
      assertThat(last.get()).isEqualTo("null");
    }
  }

  @Test
  @Covers({"X8", "X9"})
  void onlyCertificatesOfTheTrustedAuthorityAreAccepted() throws Exception {
    TestAuthority authority = new TestAuthority(directory, "one");
    TestAuthority other = new TestAuthority(directory, "two");
    authority.write("ca.crt");
    authority.write("a", authority.issue("server", Use.SERVER));
    int port = listen(tls(clients(List.of(), List.of(), false)));
    assertThat(ask(authority.client(authority.issue("root", Use.CLIENT)), port)).isEqualTo("null");
    assertRefused(authority.client(), port);
    assertRefused(authority.client(other.issue("root", Use.CLIENT)), port);
    assertRefused(authority.client(authority.issue("root", Use.SERVER)), port);
    assertRefused(other.client(authority.issue("root", Use.CLIENT)), port);
  }

  @Test
  @Covers("X8")
  void aSingleCommonNameIsTheUserIfCertificatesLogIn() throws Exception {
    TestAuthority authority = new TestAuthority(directory, "one");
    authority.write("ca.crt");
    authority.write("a", authority.issue("server", Use.SERVER));
    int port = listen(tls(clients(List.of(), List.of(), true)));
    assertThat(ask(authority.client(authority.issue("ro, ot", Use.CLIENT)), port))
        .isEqualTo("ro, ot");
    assertThat(ask(authority.client(authority.issue("", Use.CLIENT)), port)).isEqualTo("null");
  }

  @Test
  @Covers("X8")
  void severalCommonNamesAreNoUser() throws Exception {
    KeyPair pair = KeyPairGenerator.getInstance("EC").generateKeyPair();
    X509CertificateHolder certificate =
        new JcaX509v3CertificateBuilder(
                new X500Name("CN=one"),
                BigInteger.ONE,
                Date.from(now),
                Date.from(now),
                new X500Name("CN=root,O=x,CN=alice"),
                pair.getPublic())
            .build(new JcaContentSignerBuilder("SHA256withECDSA").build(pair.getPrivate()));
    assertThat(
            SubjectNames.commonName(new JcaX509CertificateConverter().getCertificate(certificate)))
        .isNull();
  }

  @Test
  @Covers("X9")
  void allowedNamesAndHostsAreChecked() throws Exception {
    TestAuthority authority = new TestAuthority(directory, "one");
    authority.write("ca.crt");
    authority.write("a", authority.issue("server", Use.SERVER));
    SSLContext peer = authority.client(authority.issue("m1", Use.PEER));
    assertThat(ask(peer, listen(tls(clients(List.of("m0", "m1"), List.of(), false)))))
        .isEqualTo("null");
    assertRefused(peer, listen(tls(clients(List.of("m2"), List.of(), false))));
    assertThat(ask(peer, listen(tls(clients(List.of(), List.of("x", "127.0.0.1"), false)))))
        .isEqualTo("null");
    assertRefused(peer, listen(tls(clients(List.of(), List.of("m1", "10.0.0.1"), false))));
  }

  @Test
  void hostNamesAreComparedLikeThoseOfServers() {
    CertificateAuthority authority = CertificateAuthority.create("one", now, Duration.ofDays(1));
    CertifiedKey key =
        authority.issue(
            "cn", List.of("*.example.com", "a.test", "::1"), Use.PEER, now, Duration.ofDays(1));
    assertThat(List.of("b.example.com", "B.Example.COM", "a.test", "0:0:0:0:0:0:0:1"))
        .allMatch(host -> SubjectNames.matchesHost(key.certificate(), host));
    assertThat(List.of("example.com", "b.c.example.com", "cn", "b.test", "::2", ".example.com"))
        .noneMatch(host -> SubjectNames.matchesHost(key.certificate(), host));
  }

  @Test
  @Covers("X10")
  void thereAreOnlyStrongSuitesAndNoPlainText() throws Exception {
    TestAuthority authority = new TestAuthority(directory, "one");
    authority.write("a", authority.issue("server", Use.SERVER));
    TlsSupport tls = tls(ANYBODY);
    assertThat(tls.enableTls(new HttpServerOptions()).getSslHandshakeTimeout()).isEqualTo(10);
    int port = listen(tls);
    SSLContext client = authority.client();
    try (SSLSocket weak = connect(client, port, "TLSv1.2")) {
      weak.setEnabledCipherSuites(new String[] {"TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256"});
      assertThatThrownBy(() -> ask(weak)).isInstanceOf(IOException.class);
    }
    try (Socket plain = new Socket("127.0.0.1", port)) {
      plain.setSoTimeout(LIMIT_MS);
      assertThatThrownBy(() -> ask(plain)).isInstanceOf(IOException.class);
    }
    assertThat(ask(client, port, "TLSv1.2")).isEqualTo("null");
    try (SSLSocket strong = connect(client, port)) {
      assertThat(ask(strong)).isEqualTo("null");
      // In TLS 1.3, BoringSSL chooses by the client's order and by the processor.
      assertThat(strong.getSession().getCipherSuite())
          .isIn(
              provider == TlsProvider.JDK
                  ? List.of("TLS_AES_128_GCM_SHA256")
                  : Protocols.TLS13_SUITES);
    }
    Protocols newest = new Protocols(List.of("TLSv1.3"), Protocols.CIPHER_SUITES, provider);
    int strict = listen(tls(ANYBODY, newest));
    assertRefused(client, strict, "TLSv1.2");
    assertThat(ask(client, strict)).isEqualTo("null");
  }

  @Test
  void newCertificatesAreTakenUpOnceTheyFitTogether() throws Exception {
    TestAuthority authority = new TestAuthority(directory, "one");
    authority.write("a", authority.issue("old", Use.SERVER));
    TlsSupport tls = tls(ANYBODY);
    int port = listen(tls);
    SSLContext client = authority.client();
    try (SSLSocket open = connect(client, port)) {
      assertThat(ask(open)).isEqualTo("null");
      assertThat(subject(client, port)).isEqualTo("CN=old");

      CertifiedKey next = authority.issue("new", Use.SERVER);
      TestAuthority.write(directory.resolve("a.crt"), CertifiedKey.toPem(next.certificate()));
      tls.files.refresh();
      tls.files.refresh();
      assertThat(subject(client, port)).isEqualTo("CN=old");

      authority.write("a", next);
      tls.files.refresh();
      assertThat(subject(client, port)).isEqualTo("CN=new");
      assertThat(ask(open)).as("an open connection").isEqualTo("null");
    }
    Files.delete(directory.resolve("a.key"));
    tls.files.refresh();
    assertThat(subject(client, port)).isEqualTo("CN=new");
  }

  /** Uses a new session, since a resumed one shows the certificate with which it began. */
  private static String subject(SSLContext client, int port) throws IOException {
    client.getClientSessionContext().setSessionCacheSize(1);
    try (SSLSocket socket = connect(client, port)) {
      ask(socket);
      socket.getSession().invalidate();
      return socket.getSession().getPeerPrincipal().toString();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
  @Covers("X8")
  void aNewAuthorityAndRevocationsCountForResumedSessions(String protocol) throws Exception {
    TestAuthority old = new TestAuthority(directory, "old");
    TestAuthority next = new TestAuthority(directory, "new");
    old.write("a", old.issue("server", Use.SERVER));
    old.write("ca.crt");
    CertifiedKey revoked = old.issue("revoked", Use.CLIENT);
    writeRevocations(List.of());
    Trust trust =
        new Trust(
            file("trusted-ca-file", "ca.crt"),
            file("client-crl-file", "crl.pem"),
            List.of(),
            List.of(),
            true);
    TlsSupport tls = tls(trust);
    int port = listen(tls);
    SSLContext first = old.client(old.issue("first", Use.CLIENT));
    SSLContext second = old.client(revoked);
    for (int i = 0; i < 2; i++) {
      assertThat(ask(first, port, protocol)).isEqualTo("first");
      assertThat(ask(second, port, protocol)).isEqualTo("revoked");
    }

    writeRevocations(List.of(revoked.certificate().getSerialNumber()));
    tls.files.refresh();
    assertRefused(second, port, protocol);
    assertThat(ask(first, port, protocol)).isEqualTo("first");

    next.write("ca.crt");
    tls.files.refresh();
    assertRefused(first, port, protocol);
    assertThat(ask(old.client(next.issue("third", Use.CLIENT)), port, protocol)).isEqualTo("third");
  }

  /** Writes a list of the authority "old". */
  private void writeRevocations(List<BigInteger> serialNumbers) throws Exception {
    X509v2CRLBuilder list = new X509v2CRLBuilder(new X500Name("CN=old"), Date.from(now));
    serialNumbers.forEach(number -> list.addCRLEntry(number, Date.from(now), 0));
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
    PrivateKey any = generator.generateKeyPair().getPrivate();
    TestAuthority.write(
        directory.resolve("crl.pem"),
        pem(list.build(new JcaContentSignerBuilder("SHA256withECDSA").build(any))));
  }

  private static String pem(Object object) throws IOException {
    StringWriter text = new StringWriter();
    try (JcaPEMWriter writer = new JcaPEMWriter(text)) {
      writer.writeObject(object);
    }
    return text.toString();
  }

  @Test
  @Tag("gate")
  void keysAreReadInTheFormsOfOpenssl() throws Exception {
    PrivateKey rsa = generateKey("RSA", 2048);
    assertThat(key("RSA PRIVATE KEY", pem(rsa))).isEqualTo(rsa);
    PrivateKey ec = generateKey("EC", 256);
    assertThat(key("PRIVATE KEY", pem(new JcaPKCS8Generator(ec, null)))).isEqualTo(ec);
    BigInteger secret = ((ECPrivateKey) ec).getS();
    byte[] sec1 =
        new org.bouncycastle.asn1.sec.ECPrivateKey(256, secret, SECObjectIdentifiers.secp256r1)
            .getEncoded();
    PrivateKey read = key("EC PRIVATE KEY", pem(new PemObject("EC PRIVATE KEY", sec1)));
    assertThat(((ECPrivateKey) read).getS()).isEqualTo(secret);
  }

  @Test
  void theFirstKeyCountsWhateverIsAroundItAndWhateverItsTypeSays() throws Exception {
    PrivateKey rsa = CertificateDraft.generate("RSA").getPrivate();
    String others =
        CertifiedKey.toPem("DH PARAMETERS", new byte[] {1})
            + CertifiedKey.toPem("CERTIFICATE", new byte[] {2})
            + "-----BEGIN NOTE-----\nnot * Base64\n-----END NOTE-----\n"
            + "-----BEGIN CUT-----\n";
    assertThat(key("RSA PRIVATE KEY", (others + pem(rsa)).replace("\n", " \r\n"))).isEqualTo(rsa);
    assertThat(key("PRIVATE KEY", pem(rsa).replace("RSA PRIVATE", "PRIVATE"))).isEqualTo(rsa);
    for (String algorithm : List.of("RSA", "EC", "Ed25519")) {
      PrivateKey key = CertificateDraft.generate(algorithm).getPrivate();
      String type = algorithm.toUpperCase(Locale.ROOT) + " PRIVATE KEY";
      assertThat(key(type, CertifiedKey.toPem(type, key.getEncoded()))).isEqualTo(key);
    }
  }

  /** The default sizes differ between releases of Java. */
  private static PrivateKey generateKey(String algorithm, int bits) throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm);
    generator.initialize(bits);
    return generator.generateKeyPair().getPrivate();
  }

  private PrivateKey key(String type, String text) {
    assertThat(text).contains("BEGIN " + type + "-");
    PemFile file =
        new PemFile("key-file", TestAuthority.write(directory.resolve("key"), "A key:\n" + text));
    return file.parsePrivateKey(Map.of(file, file.read()));
  }

  @Test
  @Covers("B70")
  void filesThatCannotBeUsedAreRefusedWithSettingAndRule() throws Exception {
    TestAuthority authority = new TestAuthority(directory, "one");
    CertifiedKey good = authority.issue("server", Use.SERVER);
    authority.write("a", good);
    authority.write("ca.crt");
    writeRevocations(List.of());
    tls(everything());
    Path certificate = directory.resolve("a.crt");
    Path key = directory.resolve("a.key");

    for (String file : List.of("a.crt", "a.key", "ca.crt", "crl.pem")) {
      Path away = Files.move(directory.resolve(file), directory.resolve("away"));
      assertRefused(file, "no such file");
      Files.createDirectory(directory.resolve(file));
      assertRefused(file, "cannot be read");
      Files.delete(directory.resolve(file));
      TestAuthority.write(directory.resolve(file), "nothing");
      assertRefused(file, file.equals("crl.pem") ? "revocation list" : "contains no ");
      Files.move(away, directory.resolve(file), StandardCopyOption.REPLACE_EXISTING);
    }
    String text = Files.readString(certificate);
    TestAuthority.write(certificate, text.replace("MII", "MIJ"));
    assertRefused("a.crt", "has a malformed certificate");

    authority.write("a", authority.issue("server", Use.SERVER));
    TestAuthority.write(certificate, text);
    assertRefused("a.key", "does not match the certificate " + certificate);
    JceOpenSSLPKCS8EncryptorBuilder password =
        new JceOpenSSLPKCS8EncryptorBuilder(PKCS8Generator.AES_256_CBC)
            .setProvider(new BouncyCastleProvider())
            .setPassword("secret".toCharArray());
    TestAuthority.write(key, pem(new JcaPKCS8Generator(good.key(), password.build())));
    assertRefused("a.key", "is encrypted");
  }

  @Test
  @Covers("B70")
  void certificatesThatAreNotValidAreWarnedOfAndNeverReplaceValidOnes() throws Exception {
    TestAuthority authority = new TestAuthority(directory, "one");
    authority.write("ca.crt");
    authority.write("a", authority.issue("server", Use.SERVER, now.minus(Duration.ofDays(31))));
    TlsSupport tls = tls(clients(List.of(), List.of(), false));
    assertThat(tls.files.validityWarnings())
        .singleElement()
        .asString()
        .startsWith("cert-file: " + directory.resolve("a.crt") + " expired at ");
    int port = listen(tls);
    SSLContext client = authority.client(authority.issue("root", Use.CLIENT));
    assertThatThrownBy(() -> ask(client, port)).hasMessageContaining("expired at ");

    authority.write("a", authority.issue("valid", Use.SERVER));
    tls.files.refresh();
    assertThat(tls.files.validityWarnings()).isEmpty();
    authority.write("a", authority.issue("early", Use.SERVER, now.plus(Duration.ofDays(1))));
    tls.files.refresh();
    assertThat(subject(client, port)).isEqualTo("CN=valid");
    assertThat(tls(ANYBODY).files.validityWarnings().toString()).contains("is not valid before ");

    now = now.plus(Duration.ofDays(31));
    assertThat(tls.files.validityWarnings()).anyMatch(line -> line.startsWith("trusted-ca-file: "));
  }

  private static final Map<String, String> FLAGS =
      Map.of(
          "a.crt", "cert-file",
          "a.key", "key-file",
          "ca.crt", "trusted-ca-file",
          "crl.pem", "client-crl-file");

  private Trust everything() {
    return new Trust(
        file("trusted-ca-file", "ca.crt"),
        file("client-crl-file", "crl.pem"),
        List.of(),
        List.of(),
        false);
  }

  private void assertRefused(String file, String rule) {
    TlsException refusal = catchThrowableOfType(TlsException.class, () -> tls(everything()));
    assertThat(refusal).as(rule).isNotNull();
    assertThat(refusal.setting()).isEqualTo(FLAGS.get(file));
    assertThat(refusal.value()).isEqualTo(directory.resolve(file).toString());
    assertThat(refusal.problem()).contains(rule).doesNotContain("\n");
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs file modes")
  void aSelfSignedCertificateIsKeptUntilItExpires() throws Exception {
    Path fixtures = directory.resolve("fixtures/client");
    TlsConfig config =
        new TlsConfig(
            null,
            new SelfSigned(fixtures, List.of("127.0.0.1", "m1"), 1),
            null,
            ANYBODY,
            TlsConfig.NONE.protocols());
    Instant firstEnd = startAndExpiry(config);
    assertThat(firstEnd).isBetween(now.plus(Duration.ofDays(364)), now.plus(Duration.ofDays(366)));
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(fixtures)))
        .isEqualTo("rwx------");
    now = now.plus(Duration.ofDays(300));
    assertThat(startAndExpiry(config)).isEqualTo(firstEnd);
    now = now.plus(Duration.ofDays(100));
    assertThat(startAndExpiry(config)).isAfter(now);
  }

  private Instant startAndExpiry(TlsConfig config) throws IOException {
    try (TlsSupport tls = new TlsSupport(config, () -> now)) {
      tls.start((where, cause) -> {});
      return Check.present(tls.expiry(), "no certificate");
    }
  }

  @Test
  void theReasonOfAFailedHandshakeIsTheInnermostOne() {
    SSLException alert = new SSLHandshakeException("Received fatal alert: certificate_unknown");
    SSLException wrapper = new SSLHandshakeException("Failed to create SSL connection");
    wrapper.initCause(alert);
    assertThat(TlsFailures.reason(wrapper)).startsWith("remote error: tls: bad certificate");
    SSLException other = new SSLHandshakeException("Failed to create SSL connection");
    other.initCause(new SSLException("no cipher suites in common"));
    assertThat(TlsFailures.reason(other)).isEqualTo("no cipher suites in common");
  }

  @Test
  void theTrustStoreOfTheJdkIsReadWhenACertificateIsChecked() throws Exception {
    TestAuthority authority = new TestAuthority(directory, "one");
    CertifiedKey trusted = authority.write("a", authority.issue("server", Use.SERVER));
    Path store = Files.writeString(directory.resolve("cacerts"), "no trust store");
    Properties before = (Properties) System.getProperties().clone();
    System.setProperty("javax.net.ssl.trustStore", store.toString());
    System.clearProperty("javax.net.ssl.trustStorePassword");
    System.clearProperty("javax.net.ssl.trustStoreType");
    try {
      TlsSupport withoutFiles = new TlsSupport(TlsConfig.NONE, () -> now);
      HttpClient client = vertx.createHttpClient(withoutFiles.enableTls(new HttpClientOptions()));
      int port = listen(tls(ANYBODY));
      assertThat(handshake(client, port)).startsWith("cannot read the JDK's trust store");

      KeyStore mended = KeyStore.getInstance("JKS");
      mended.load(null, null);
      mended.setCertificateEntry("server", trusted.certificate());
      try (OutputStream out = Files.newOutputStream(store)) {
        mended.store(out, new char[0]);
      }
      assertThat(handshake(client, port)).isEqualTo("accepted");

      authority.write("a", new TestAuthority(directory, "two").issue("server", Use.SERVER));
      assertThat(handshake(client, listen(tls(ANYBODY)))).isEqualTo(ChainVerifier.UNKNOWN_CA);
    } finally {
      System.setProperties(before);
    }
  }

  private static String handshake(HttpClient client, int port) throws Exception {
    return await(
        client
            .request(HttpMethod.GET, port, "127.0.0.1", "/")
            .map("accepted")
            .otherwise(TlsFailures::reason));
  }
}
