package io.mooring.membership;

import static io.mooring.membership.CopyDecision.isCopy;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.membership.CopyDecision.Location;
import java.util.List;
import org.junit.jupiter.api.Test;

class CopyDecisionTest {

  private static final Location A = at("a", "http://one:2380");
  private static final Location CLONE = at("d", "http://four:2380");

  private static Location at(String name, String... urls) {
    return new Location(name, List.of(urls));
  }

  @Test
  void aMemberMayChangeItsNameOrItsAddressButNotBoth() {
    assertThat(isCopy(A, false, A, "")).isFalse();
    assertThat(isCopy(A, false, at("a", "http://four:2380"), "")).isFalse();
    assertThat(isCopy(A, false, at("d", "http://one:2380"), "")).isFalse();
    assertThat(isCopy(A, false, CLONE, "")).isTrue();
    assertThat(isCopy(A, false, at("d", "http://one:2381"), "")).isTrue();
  }

  @Test
  void anAddressIsAHostAndAPort() {
    assertThat(isCopy(A, false, at("d", "https://ONE:2380", "http://four:2380"), "")).isFalse();
    Location socket = at("a", "unix:///run/a.sock");
    assertThat(isCopy(socket, false, at("d", "unix:///run/a.sock"), "")).isFalse();
    assertThat(isCopy(socket, false, at("d", "unix:///run/d.sock"), "")).isTrue();
  }

  @Test
  void thePermissionToMoveEndsWithTheMove() {
    assertThat(isCopy(A, false, CLONE, "b")).isTrue();
    assertThat(isCopy(A, false, CLONE, "a")).isFalse();
    assertThat(isCopy(CLONE, false, at("e", "http://five:2380"), "a")).isTrue();
  }

  @Test
  void aDirectoryThatWasRefusedStaysOutUntilTheOperatorLetsItIn() {
    assertThat(isCopy(A, true, A, "")).isTrue();
    assertThat(isCopy(A, true, A, "a")).isFalse();
  }
}
