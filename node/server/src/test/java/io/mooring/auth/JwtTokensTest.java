package io.mooring.auth;

import static io.mooring.auth.Accounts.NO_DEADLINE;
import static io.mooring.auth.Accounts.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.error.EtcdError;
import io.mooring.api.testing.Covers;
import io.mooring.api.testing.Seed;
import io.mooring.base.MemoryAccount;
import io.mooring.base.MemoryLedger;
import io.mooring.base.MemoryUse;
import io.mooring.base.Resources;
import io.mooring.config.NodeConfig;
import io.mooring.machine.View;
import io.mooring.machine.auth.Caller;
import io.mooring.net.tls.CertifiedKey;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.auth.JWTOptions;
import io.vertx.ext.auth.PubSecKeyOptions;
import io.vertx.ext.auth.jwt.JWTAuth;
import io.vertx.ext.auth.jwt.JWTAuthOptions;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPairGenerator;
import java.util.Base64;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvFileSource;
import org.junit.jupiter.params.provider.ValueSource;

class JwtTokensTest {

  /** About ten tokens fit. */
  private static final int CACHE_BYTES = 4_000;

  private static final long TTL_SECONDS = 300;
  private static final long NOW_SECONDS = 1_800_000_000L;

  @TempDir Path directory;

  private final AtomicLong nowMs = new AtomicLong(NOW_SECONDS * 1000);
  private final AtomicInteger signatureChecks = new AtomicInteger();
  private final LoginPool pool =
      new LoginPool(1, new MemoryAccount(100_000L * LoginPool.CALLER_BYTES), Accounts::fatal);
  private Accounts accounts;
  private KeyFiles files;

  @BeforeEach
  void start() throws Exception {
    accounts = new Accounts(directory.resolve("data"));
    files = new KeyFiles(directory);
  }

  @AfterEach
  void close() {
    pool.close();
    accounts.close();
  }

  private JwtTokens tokens(String algorithm, @Nullable Path publicKey, @Nullable Path privateKey) {
    return new JwtTokens(
        JwtKeys.read(algorithm, publicKey, privateKey),
        TimeUnit.SECONDS.toNanos(TTL_SECONDS),
        pool,
        task -> {
          signatureChecks.incrementAndGet();
          task.run();
          return true;
        },
        nowMs::get,
        new MemoryAccount(CACHE_BYTES));
  }

  private JwtTokens hmac() throws Exception {
    return tokens("HS256", null, files.secret("a key for tests"));
  }

  private String issue(JwtTokens tokens) {
    return await(tokens.issue(accounts.loop, NO_DEADLINE, "alice", accounts.view()));
  }

  private @Nullable Caller verify(JwtTokens tokens, String token) {
    View view = accounts.view();
    Caller known = tokens.verify(token, view);
    return known != null ? known : await(tokens.verifyNew(accounts.loop, NO_DEADLINE, token, view));
  }

  private static JsonObject part(String token, int index) {
    byte[] json = Base64.getUrlDecoder().decode(token.split("\\.")[index]);
    return new JsonObject(new String(json, StandardCharsets.UTF_8));
  }

  /** Signs any claims, also impossible ones, with the key of {@link #hmac}. */
  private static String sign(String algorithm, JsonObject claims) {
    return JWTAuth.create(
            null,
            new JWTAuthOptions()
                .addPubSecKey(
                    new PubSecKeyOptions().setAlgorithm(algorithm).setBuffer("a key for tests")))
        .generateToken(claims, new JWTOptions().setAlgorithm(algorithm).setNoTimestamp(true));
  }

  private static JsonObject claims() {
    return new JsonObject()
        .put("username", "alice")
        .put("revision", 1_000)
        .put("exp", NOW_SECONDS + 10);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512", "HS256",
        "HS384", "HS512", "EdDSA"
      })
  @Tag("gate")
  void everyAlgorithmOfEtcdSignsAndChecks(String algorithm) throws Exception {
    Path privateKey = files.privateKey(algorithm);
    JwtTokens tokens = tokens(algorithm, null, privateKey);
    String token = issue(tokens);
    assertThat(part(token, 0)).isEqualTo(new JsonObject().put("alg", algorithm).put("typ", "JWT"));
    assertThat(part(token, 1))
        .isEqualTo(
            new JsonObject()
                .put("username", "alice")
                .put("revision", (int) accounts.view().auth().revision())
                .put("exp", (int) (NOW_SECONDS + TTL_SECONDS)));
    assertThat(verify(tokens, token))
        .isEqualTo(new Caller("alice", accounts.view().auth().revision()));
    assertThat(verify(tokens, changed(token))).isNull();
    if (!algorithm.startsWith("HS")) {
      JwtTokens onlyChecks = tokens(algorithm, files.publicKey(algorithm), null);
      assertThat(verify(onlyChecks, token)).isNotNull();
      assertThatThrownBy(() -> issue(onlyChecks)).hasMessage(EtcdError.VERIFY_ONLY.text());
    }
  }

  @ParameterizedTest(name = "{1} of {0}")
  @CsvFileSource(resources = "issued-tokens.tsv", delimiter = '\t')
  @Tag("gate")
  void tokensOfEarlierReleasesAndOfEtcdStayValid(
      String issuer, String algorithm, String key, String token) throws Exception {
    Path file = directory.resolve(issuer + ".key");
    byte[] bytes = Base64.getDecoder().decode(key);
    JwtTokens tokens =
        algorithm.startsWith("HS")
            ? tokens(algorithm, null, Files.write(file, bytes))
            : tokens(
                algorithm, Files.writeString(file, CertifiedKey.toPem("PUBLIC KEY", bytes)), null);
    JsonObject claims = part(token, 1);
    nowMs.set(claims.getLong("exp") * 1000 - 1);
    assertThat(verify(tokens, token)).isEqualTo(new Caller("carol", claims.getLong("revision")));
    assertThat(verify(tokens, changed(token))).isNull();
    nowMs.incrementAndGet();
    assertThat(verify(tokens, token)).as("when it has expired").isNull();
  }

  /** Returns a token with another letter in the middle of its signature. */
  private static String changed(String token) {
    int at = token.lastIndexOf('.') + (token.length() - token.lastIndexOf('.')) / 2;
    char other = token.charAt(at) == 'A' ? 'B' : 'A';
    return token.substring(0, at) + other + token.substring(at + 1);
  }

  @Test
  void aTokenIsSignedWhileWrongPasswordsFillTheirQueue() throws Exception {
    NodeConfig.Jwt jwt =
        new NodeConfig.Jwt(
            "HS256", null, files.secret("a key"), TimeUnit.SECONDS.toNanos(TTL_SECONDS));
    NodeConfig.Auth settings = new NodeConfig.Auth(4, 0, jwt);
    Resources resources = new Resources(64L << 20, 1);
    MemoryLedger ledger = new MemoryLedger(resources.heapBytes());
    MemoryAccount queue = ledger.account(MemoryUse.WAITING_LOGINS);
    queue.acquire(queue.capacityBytes());
    Logins.Clocks clocks = new Logins.Clocks(() -> 0, nowMs::get);
    try (Logins logins =
        Logins.start(
            settings,
            Logins.readKeys(settings),
            resources,
            ledger,
            accounts.consensus,
            task -> false,
            clocks,
            Accounts::fatal)) {
      assertThat(logins.passwords().hash(accounts.loop, NO_DEADLINE, "bob", "x").failed()).isTrue();
      assertThat(issue((JwtTokens) logins.tokens())).isNotEmpty();
    }
  }

  @Test
  void aSignatureIsCheckedOnce() throws Exception {
    JwtTokens tokens = hmac();
    String token = issue(tokens);
    for (int i = 0; i < 10; i++) {
      assertThat(verify(tokens, token)).isNotNull();
    }
    assertThat(signatureChecks).hasValue(1);

    for (int i = 0; i < 100; i++) {
      assertThat(verify(tokens, sign("HS256", claims().put("exp", NOW_SECONDS + i + 1))))
          .isNotNull();
      assertThat(tokens.verify(token, accounts.view())).as("after %s others", i).isNotNull();
    }
    assertThat(signatureChecks).hasValue(1 + 100);
    String evicted = sign("HS256", claims().put("exp", NOW_SECONDS + 1));
    assertThat(tokens.verify(evicted, accounts.view())).as("the least recently used").isNull();
  }

  @Test
  @Covers({"X11", "X13", "B58"})
  void tokensExpire() throws Exception {
    JwtTokens tokens = hmac();
    String token = issue(tokens);
    nowMs.addAndGet(TTL_SECONDS * 1000 - 1);
    assertThat(verify(tokens, token)).isNotNull();
    nowMs.incrementAndGet();
    assertThat(verify(tokens, token)).isNull();
    assertThat(verify(hmac(), token)).isNull();
  }

  @Test
  @Covers({"X13", "B58"})
  void claimsMustBeComplete() throws Exception {
    JwtTokens tokens = hmac();
    assertThat(verify(tokens, sign("HS256", claims()))).isEqualTo(new Caller("alice", 1_000));
    for (String name : new String[] {"username", "revision", "exp"}) {
      JsonObject without = claims();
      without.remove(name);
      assertThat(verify(tokens, sign("HS256", without))).as("without %s", name).isNull();
      JsonObject ofOtherType = claims().put(name, new JsonObject());
      assertThat(verify(tokens, sign("HS256", ofOtherType))).as("object as %s", name).isNull();
    }
    assertThat(verify(tokens, sign("HS256", claims().put("exp", "never")))).isNull();
    assertThat(verify(tokens, sign("HS256", claims().put("exp", 0)))).isNull();
    assertThat(verify(tokens, sign("HS256", claims().put("nbf", NOW_SECONDS + 5)))).isNull();
    assertThat(verify(tokens, sign("HS256", claims().put("nbf", NOW_SECONDS)))).isNotNull();
  }

  @Test
  @Covers({"X13", "B58"})
  @Tag("gate")
  void onlyTheConfiguredAlgorithmCounts() throws Exception {
    JwtTokens tokens = hmac();
    String good = sign("HS256", claims());
    assertThat(verify(tokens, sign("HS512", claims()))).isNull();
    String body = good.split("\\.")[1];
    for (String name : new String[] {"none", "None", "HS512", "RS256", ""}) {
      String header = encode(new JsonObject().put("alg", name).put("typ", "JWT"));
      assertThat(verify(tokens, header + "." + body + ".")).as(name).isNull();
      assertThat(verify(tokens, header + "." + body)).as(name).isNull();
      assertThat(verify(tokens, header + "." + body + "." + good.split("\\.")[2])).isNull();
    }

    // The classic attack: the public key, which is no secret, used as the secret of an HMAC.
    Path publicKey = files.publicKey("RS256");
    String forged =
        JWTAuth.create(
                null,
                new JWTAuthOptions()
                    .addPubSecKey(
                        new PubSecKeyOptions()
                            .setAlgorithm("HS256")
                            .setBuffer(Files.readString(publicKey))))
            .generateToken(claims(), new JWTOptions().setAlgorithm("HS256"));
    assertThat(verify(tokens("RS256", publicKey, null), forged)).isNull();
  }

  private static String encode(JsonObject json) {
    return Base64.getUrlEncoder()
        .withoutPadding()
        .encodeToString(json.encode().getBytes(StandardCharsets.UTF_8));
  }

  @ParameterizedTest
  @ValueSource(strings = {"HS256", "EdDSA"})
  @Covers("B58")
  void cutForeignAndRandomTokensAreInvalid(String algorithm) throws Exception {
    JwtTokens tokens = tokens(algorithm, null, files.privateKey(algorithm));
    String token = issue(tokens);
    JwtTokens foreign =
        algorithm.equals("HS256")
            ? tokens(algorithm, null, files.secret("another key"))
            : tokens(algorithm, files.otherPublicKey(algorithm), null);
    assertThat(verify(foreign, token)).isNull();
    for (int length = 0; length < token.length(); length++) {
      assertThat(verify(tokens, token.substring(0, length))).as("cut after %s", length).isNull();
    }
    String deep =
        Base64.getUrlEncoder()
            .encodeToString("{\"a\":[".repeat(1_500).getBytes(StandardCharsets.UTF_8));
    for (String other :
        new String[] {
          token + ".",
          token + "..",
          token + ".a",
          token + "=",
          "." + token,
          "..",
          "...",
          "a".repeat(1 << 20),
          deep + "." + deep + "." + deep
        }) {
      assertThat(verify(tokens, other))
          .as(other.substring(0, Math.min(80, other.length())))
          .isNull();
    }
    long seed = Seed.of("seed");
    Random random = new Random(seed);
    for (int i = 0; i < 5_000; i++) {
      StringBuilder text = new StringBuilder(random.nextInt(4) == 0 ? "" : token);
      for (int change = random.nextInt(5); change >= 0; change--) {
        text.insert(random.nextInt(text.length() + 1), (char) random.nextInt(256));
      }
      assertThat(verify(tokens, text.toString())).as("seed %s, %s", seed, text).isNull();
    }
  }

  @Test
  @Covers("X11")
  void aTokenIsTooOldOnceItsUserHasAnotherPassword() throws Exception {
    JwtTokens tokens = hmac();
    String token = issue(tokens);
    accounts.add("bob", "");
    assertThat(verify(tokens, token)).as("after another change").isNotNull();
    accounts.changePassword("alice", "$2a$05$");
    assertThatThrownBy(() -> verify(tokens, token)).hasMessage(EtcdError.OLD_AUTH_REVISION.text());
    assertThat(verify(tokens, issue(tokens))).isNotNull();
  }

  @Test
  @Tag("gate")
  void keysMayHaveEveryFormThatEtcdReads() throws Exception {
    for (Path form : files.privateForms()) {
      String algorithm = form.getFileName().toString().split("-")[0];
      JwtTokens tokens = tokens(algorithm, files.publicKey(algorithm), form);
      assertThat(verify(tokens, issue(tokens))).as(form.toString()).isNotNull();
    }
    String token = issue(tokens("RS256", null, files.privateKey("RS256")));
    for (Path form : files.publicForms()) {
      assertThat(verify(tokens("RS256", form, null), token)).as(form.toString()).isNotNull();
    }
  }

  @Test
  @Tag("gate")
  void keysThatDoNotFitAreRefusedWithTheRule() throws Exception {
    Path rsa = files.privateKey("RS256");
    Path text = Files.writeString(directory.resolve("text"), "no key\n");
    Path empty = Files.createFile(directory.resolve("empty"));
    Path absent = directory.resolve("absent");
    assertRefused("RS256", null, null, "priv-key or pub-key must be set");
    assertRefused("HS256", null, null, "priv-key is required");
    assertRefused("HS256", null, empty, "must not be empty");
    assertRefused("HS256", null, absent, "no such file");
    assertThatThrownBy(() -> JwtKeys.read("HS256", null, Path.of("Sesame")))
        .hasMessageNotContaining("Sesame");
    assertThatThrownBy(() -> JwtKeys.read("RS256", null, Path.of("-----BEGIN Sesame")))
        .hasMessageNotContaining("Sesame");
    assertRefused("RS256", null, absent, "no such file");
    assertRefused("RS256", null, text, "private key in PEM format");
    assertRefused("RS256", text, null, "must contain a public key or a certificate");
    assertRefused("RS256", rsa, null, "must contain a public key or a certificate");
    assertRefused("ES256", null, rsa, "must contain an EC key on the curve P-256 for ES256");
    assertRefused("ES256", null, files.privateKey("ES384"), "on the curve P-256");
    assertRefused("EdDSA", null, rsa, "must contain an Ed25519 key");
    assertRefused("PS256", files.publicKey("ES256"), null, "must contain an RSA key");
    assertRefused("ES256", files.otherPublicKey("ES256"), files.privateKey("ES256"), "is not the");
    assertRefused("RS256", null, files.encrypted(), "unencrypted");
    assertRefused("RS256", null, files.unknownKind(), "unsupported");
  }

  @Test
  void anRsaKeyThatIsTooShortIsRejectedWithItsSize() throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
    generator.initialize(1024);
    String pem =
        CertifiedKey.toPem("PRIVATE KEY", generator.generateKeyPair().getPrivate().getEncoded());
    Path key = Files.writeString(directory.resolve("short.pem"), pem);
    assertRefused("PS512", null, key, "the key is too short (1024 bits); use at least 2048");
  }

  private static void assertRefused(
      String algorithm, @Nullable Path publicKey, @Nullable Path privateKey, String rule) {
    assertThatThrownBy(() -> JwtKeys.read(algorithm, publicKey, privateKey))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(rule);
  }
}
