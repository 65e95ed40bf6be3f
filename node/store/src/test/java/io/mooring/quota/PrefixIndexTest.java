package io.mooring.quota;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.machine.mvcc.KeyRange;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class PrefixIndexTest {

  private final Random random = new Random(1);

  @Test
  void agreesWithALinearSearch() {
    for (int count = 0; count < 40; count++) {
      List<QuotaAccount> accounts =
          Stream.generate(this::word)
              .distinct()
              .limit(count)
              .map(prefix -> new QuotaAccount(new QuotaScope(false, prefix), 0))
              .toList();
      PrefixIndex index = new PrefixIndex(accounts);
      assertThat(index.ranges().stream().map(KeyRange::from).toList())
          .isSortedAccordingTo(Arrays::compareUnsigned);

      for (String key : Stream.generate(this::word).limit(100).toList()) {
        List<QuotaAccount> expected =
            accounts.stream()
                .filter(account -> key.startsWith(account.scope().prefix()))
                .sorted(Comparator.comparingInt(account -> -account.scope().prefix().length()))
                .toList();
        assertThat(index.matches(key.getBytes(UTF_8))).as(key).isEqualTo(expected);
        assertThat(index.ranges())
            .as(key)
            .filteredOn(range -> range.contains(key.getBytes(UTF_8)))
            .hasSize(expected.isEmpty() ? 0 : 1);
      }
    }
  }

  /** A small alphabet makes nested prefixes common, and its last letter has negative bytes. */
  private String word() {
    return random
        .ints(1 + random.nextInt(5), 0, 3)
        .mapToObj(List.of("a", "b", "é")::get)
        .collect(Collectors.joining());
  }
}
