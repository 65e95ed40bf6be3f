package io.mooring.outage;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class GuardedPrefixTest {

  @Test
  void readsPrefixesAndTheirShares() {
    assertThat(GuardedPrefix.parse("/a=b/*=5"))
        .isEqualTo(new GuardedPrefix(copyFromUtf8("/a=b/"), true, 5));
    assertThat(List.of("/a/", "=5", "*=5", "/a/=0", "/a/=100", "/a/=5%", "/*/a/=5"))
        .allMatch(text -> GuardedPrefix.parse(text) == null);
  }

  @Test
  void eachWildcardStandsForOneDirectory() {
    GuardedPrefix nested = Objects.requireNonNull(GuardedPrefix.parse("/teams/*/services/*=50"));
    assertThat(nested.text()).isEqualTo("/teams/*/services/*=50");
    assertThat(nested.groupOf(copyFromUtf8("/teams/a/services/pay/1")))
        .isEqualTo(copyFromUtf8("/teams/a/services/pay/"));
    assertThat(List.of("/teams/a/b/services/pay/1", "/teams/a/services/pay", "/teams/a"))
        .allMatch(key -> nested.groupOf(copyFromUtf8(key)) == null);
    assertThat(List.of("/a/**=5", "/a/*b/*=5")).allMatch(text -> GuardedPrefix.parse(text) == null);
  }

  @Test
  void aKeyCountsWithTheDirectoryBelowThePrefix() {
    GuardedPrefix directories = new GuardedPrefix(copyFromUtf8("/a/"), true, 5);
    assertThat(directories.groupOf(copyFromUtf8("/a/b/c/d"))).isEqualTo(copyFromUtf8("/a/b/"));
    assertThat(directories.groupOf(copyFromUtf8("/a/b"))).isNull();
    assertThat(directories.groupOf(copyFromUtf8("/x/b/c"))).isNull();
  }
}
