package io.mooring.auth;

import static io.mooring.auth.Accounts.NO_DEADLINE;
import static io.mooring.auth.Accounts.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.error.EtcdError;
import io.mooring.api.testing.Covers;
import io.mooring.api.testing.Seed;
import io.mooring.base.MemoryAccount;
import io.mooring.machine.View;
import io.mooring.machine.auth.Caller;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Locale;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SimpleTokensTest {

  private static final long TTL_NS = TimeUnit.SECONDS.toNanos(300);
  private static final int MAX_SESSIONS = 50;

  @TempDir Path directory;

  private final AtomicLong nowNs = new AtomicLong();
  private Accounts accounts;
  private SimpleTokens tokens;

  @BeforeEach
  void start() throws Exception {
    accounts = new Accounts(directory);
    tokens =
        new SimpleTokens(
            new MemoryAccount((long) MAX_SESSIONS * SimpleTokens.SESSION_BYTES),
            accounts.consensus,
            TTL_NS,
            nowNs::get);
    accounts.consensus.sendTokensTo(tokens::onIssued);
  }

  @AfterEach
  void close() {
    accounts.close();
  }

  private String issue(String user) {
    return await(tokens.issue(accounts.loop, NO_DEADLINE, user, accounts.view()));
  }

  private @Nullable Caller verify(String token) {
    View view = accounts.view();
    Caller caller = tokens.verify(token, view);
    return caller != null
        ? caller
        : await(tokens.verifyNew(accounts.loop, NO_DEADLINE, token, view));
  }

  @Test
  void aChangeOfLeaderDoesNotFailANewToken() {
    View before = accounts.view();
    String token = await(tokens.issue(accounts.loop, NO_DEADLINE, "alice", before));
    accounts.consensus.changeLeaderInNextRead();
    assertThat(await(tokens.verifyNew(accounts.loop, NO_DEADLINE, token, before))).isNotNull();
  }

  @Test
  void aTokenHasTheFormOfEtcdAndTheCurrentRevision() {
    String token = issue("alice");
    assertThat(token).matches("[A-Za-z]{24}\\.[1-9][0-9]*");
    assertThat(verify(token)).isEqualTo(new Caller("alice", accounts.view().auth().revision()));
    accounts.add("bob", "");
    assertThat(verify(token)).isEqualTo(new Caller("alice", accounts.view().auth().revision()));
  }

  @Test
  @Covers("X11")
  void tokensAreRandom() {
    Set<String> secrets = new HashSet<>();
    Set<Character> letters = new HashSet<>();
    for (int i = 0; i < 200; i++) {
      String secret = issue("alice").substring(0, 24);
      secret.chars().forEach(letter -> letters.add((char) letter));
      secrets.add(secret);
    }
    assertThat(secrets).hasSize(200);
    assertThat(letters).hasSize(52);
  }

  @Test
  @Covers({"X11", "B58"})
  void aTokenExpiresWhenItIsNotUsed() {
    String used = issue("alice");
    String unused = issue("alice");
    for (int i = 0; i < 5; i++) {
      nowNs.addAndGet(TTL_NS / 2);
      assertThat(verify(used)).isNotNull();
    }
    assertThat(verify(unused)).isNull();
    nowNs.addAndGet(TTL_NS + 1);
    assertThat(verify(used)).isNull();
  }

  @Test
  @Covers("X11")
  void aTokenEndsWithItsPasswordItsUserAndAuthentication() {
    String ofAlice = issue("alice");
    String ofRoot = issue("root");
    accounts.changePassword("alice", "$2a$05$");
    assertThat(verify(ofAlice)).isNull();
    assertThat(verify(ofRoot)).isNotNull();

    String second = issue("alice");
    accounts.delete("alice");
    assertThat(verify(second)).isNull();
    accounts.add("alice", "$2a$04$");
    assertThat(verify(second)).isNull();

    accounts.disable();
    accounts.enable();
    assertThat(verify(ofRoot)).isNull();
  }

  @Test
  @Covers("X11")
  void aStreamsVerifierSeesExpiryRevocationAndTheCurrentRevision() {
    Tokens.Verifier ofAlice = tokens.verifier(issue("alice"));
    Tokens.Verifier ofRoot = tokens.verifier(issue("root"));
    for (int i = 0; i < 3; i++) {
      nowNs.addAndGet(TTL_NS / 2);
      accounts.add("user" + i, "");
      View view = accounts.view();
      assertThat(ofAlice.verify(view)).isEqualTo(new Caller("alice", view.auth().revision()));
      assertThat(ofRoot.verify(view)).isNotNull();
    }

    accounts.changePassword("alice", "$2a$05$");
    assertThat(ofAlice.verify(accounts.view())).isNull();
    nowNs.addAndGet(TTL_NS + 1);
    assertThat(ofRoot.verify(accounts.view())).isNull();
  }

  @Test
  void aTokenIsNotIssuedForAPasswordThatWasChangedMeanwhile() {
    View checked = accounts.view();
    accounts.changePassword("alice", "$2a$05$");
    assertThatThrownBy(() -> await(tokens.issue(accounts.loop, NO_DEADLINE, "alice", checked)))
        .hasMessage(EtcdError.OLD_AUTH_REVISION.text());
    accounts.delete("alice");
    assertThatThrownBy(() -> issue("alice")).hasMessage(EtcdError.AUTH_FAILED.text());
  }

  @Test
  @Covers("B58")
  void cutForeignAndRandomTokensAreInvalid() {
    String token = issue("alice");
    for (int length = 0; length < token.length(); length++) {
      assertThat(verify(token.substring(0, length))).as("cut after %s", length).isNull();
    }
    String index = token.substring(25);
    for (String other :
        new String[] {
          token + "0",
          token + ".1",
          " " + token,
          token.substring(0, 25) + "0" + index,
          token.substring(0, 25) + "9".repeat(18),
          token.substring(0, 25) + "9".repeat(100),
          token.toUpperCase(Locale.ROOT),
          "abcdefghijklmnopqrstuvwx." + index,
          "a".repeat(1 << 20)
        }) {
      assertThat(verify(other)).as(other.substring(0, Math.min(80, other.length()))).isNull();
    }
    long seed = Seed.of("seed");
    Random random = new Random(seed);
    for (int i = 0; i < 5_000; i++) {
      StringBuilder text = new StringBuilder(random.nextInt(4) == 0 ? token : "");
      for (int change = random.nextInt(30); change >= 0; change--) {
        text.insert(random.nextInt(text.length() + 1), (char) random.nextInt(256));
      }
      assertThat(verify(text.toString())).as("seed %s, %s", seed, text).isNull();
    }
    assertThat(verify(token)).isNotNull();
  }

  /** The second member has not applied the command yet. */
  @Test
  void aTokenIsKnownToAllMembersOnceTheyHaveAppliedIt() {
    View before = accounts.view();
    String token = issue("alice");
    assertThat(await(tokens.verifyNew(accounts.loop, NO_DEADLINE, token, before))).isNotNull();

    SimpleTokens restarted =
        new SimpleTokens(
            new MemoryAccount((long) MAX_SESSIONS * SimpleTokens.SESSION_BYTES),
            accounts.consensus,
            TTL_NS,
            nowNs::get);
    assertThat(restarted.verify(token, accounts.view())).isNull();
  }

  @Test
  void expiredTokensMakeRoom() {
    for (int i = 0; i < MAX_SESSIONS; i++) {
      issue("alice");
    }
    nowNs.addAndGet(TTL_NS + 1);
    for (int i = 0; i < MAX_SESSIONS / 4; i++) {
      issue("alice");
    }
    assertThat(tokens.size()).isLessThanOrEqualTo(MAX_SESSIONS / 4 + 1);
  }

  @Test
  void tooManyTokensPushOutTheOnesThatAreNotUsed() {
    String used = issue("alice");
    for (int i = 0; i < 10 * MAX_SESSIONS; i++) {
      nowNs.incrementAndGet();
      issue("alice");
      assertThat(verify(used)).as("after %s more", i).isNotNull();
      assertThat(tokens.size()).isLessThanOrEqualTo(MAX_SESSIONS);
    }
  }
}
