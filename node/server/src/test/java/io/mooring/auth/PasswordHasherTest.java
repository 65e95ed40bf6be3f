package io.mooring.auth;

import static io.mooring.auth.Accounts.NO_DEADLINE;
import static io.mooring.auth.Accounts.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import at.favre.lib.crypto.bcrypt.BCrypt;
import io.mooring.api.error.EtcdError;
import io.mooring.api.testing.Covers;
import io.mooring.base.MemoryAccount;
import io.mooring.eventloop.ThreadLoop;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PasswordHasherTest {

  private static final PasswordHasher.VerifiedPasswords NONE_KNOWN =
      new PasswordHasher.VerifiedPasswords() {
        @Override
        public boolean contains(byte[] password) {
          return false;
        }

        @Override
        public void add(byte[] password) {}
      };

  /** A hash that etcd 3.7.1 has written, without its version. */
  private static final String GO_HASH = "05$qDM8XPNX0Grw1mQxJNQjouLO6ikOw0LU29eEgROjvlyTtTd646WUi";

  private static final String GO_PASSWORD = "Pässword 1";

  private final ThreadLoop loop = new ThreadLoop("caller", Accounts::fatal);
  private final LoginPool pool =
      new LoginPool(1, new MemoryAccount(100L * LoginPool.CALLER_BYTES), Accounts::fatal);
  private final PasswordHasher hasher = new PasswordHasher(pool, 4);

  @AfterEach
  void close() {
    pool.close();
    loop.close();
  }

  private String hash(String password) {
    return await(hasher.hash(loop, NO_DEADLINE, "alice", password));
  }

  private boolean verify(String password, @Nullable String hash) {
    return await(hasher.verify(loop, NO_DEADLINE, "alice", password, hash, NONE_KNOWN));
  }

  @Test
  @Covers("X12")
  void hashesHaveAnOwnSaltAndTheFormOfEtcd() {
    String hash = hash("secret");
    assertThat(hash).startsWith("$2a$04$").hasSize(60).isNotEqualTo(hash("secret"));
    assertThat(verify("secret", hash)).isTrue();
    assertThat(verify("Secret", hash)).isFalse();
    assertThat(verify("", hash)).isFalse();
    assertThat(verify("", hash(""))).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"$2a$", "$2b$", "$2y$"})
  void hashesOfOthersAreAccepted(String version) {
    String hash = version + GO_HASH;
    assertThat(verify(GO_PASSWORD, hash)).isTrue();
    assertThat(verify(GO_PASSWORD + "x", hash)).isFalse();
  }

  @Test
  void passwordsHaveAtMost72Bytes() {
    String longest = "é".repeat(36);
    String hash = hash(longest);
    assertThat(verify(longest, hash)).isTrue();
    assertThat(verify("é".repeat(35) + "e", hash)).isFalse();
    for (String tooLong : new String[] {longest + "x", "é".repeat(37), "x".repeat(1_000_000)}) {
      assertThatThrownBy(() -> hash(tooLong)).hasMessage(EtcdError.PASSWORD_TOO_LONG.text());
    }
    // Versions of etcd before 3.6 have accepted longer ones, and have cut them.
    assertThat(verify(longest + "x", hash)).isTrue();
    String pairs = "x" + "\ud83d\ude00".repeat(20);
    byte[] cut = Arrays.copyOf(pairs.getBytes(StandardCharsets.UTF_8), 72);
    String ofCut = new String(BCrypt.withDefaults().hash(4, cut), StandardCharsets.US_ASCII);
    assertThat(verify(pairs, ofCut)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "x",
        "$2a$04$",
        "$2a$99$abcdefghijklmnopqrstuuabcdefghijklmnopqrstuvwxyz012345",
        "$1$04$abcdefghijklmnopqrstuuabcdefghijklmnopqrstuvwxyz01234",
        "$2a$04$abcdefghijklmnopqrstuuabcdefghijklmnopqrstuvwxyz     "
      })
  void noPasswordFitsATextThatIsNoHash(String text) {
    assertThat(verify("secret", text)).isFalse();
  }

  /** The shortest of several CPU times, which is hardly disturbed by other work of the machine. */
  @Test
  @Covers("B53")
  @Tag("gate")
  void unknownUsersTakeAsLongAsOthers() {
    PasswordHasher slow = new PasswordHasher(pool, 9);
    String hash = await(slow.hash(loop, NO_DEADLINE, "alice", "secret"));
    double known = shortestNs(slow, hash);
    assertThat(shortestNs(slow, null) / known).isBetween(0.7, 1.4);
    assertThat(shortestNs(slow, "") / known).isBetween(0.7, 1.4);
  }

  private double shortestNs(PasswordHasher slow, @Nullable String hash) {
    long shortest = Long.MAX_VALUE;
    for (int i = 0; i < 8; i++) {
      long began = loginCpuNs();
      assertThat(await(slow.verify(loop, NO_DEADLINE, "bob", "wrong " + i, hash, NONE_KNOWN)))
          .isFalse();
      shortest = Math.min(shortest, loginCpuNs() - began);
    }
    return shortest;
  }

  private static long loginCpuNs() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> thread.getName().contains("login-"))
        .mapToLong(
            thread -> ManagementFactory.getThreadMXBean().getThreadCpuTime(thread.threadId()))
        .sum();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 3, 32, Integer.MAX_VALUE})
  void anInvalidCostIsReplacedByTheDefault(int cost) {
    PasswordHasher other = new PasswordHasher(pool, cost);
    assertThat(await(other.hash(loop, NO_DEADLINE, "alice", "secret"))).startsWith("$2a$10$");
  }
}
