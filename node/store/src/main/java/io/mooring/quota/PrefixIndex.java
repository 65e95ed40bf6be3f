package io.mooring.quota;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.mooring.machine.mvcc.KeyRange;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Finds the accounts whose prefixes a key starts with. Every put searches it, so the prefixes are
 * packed into one array, which stays in the CPU cache. Immutable.
 */
final class PrefixIndex {

  private static final int NONE = -1;

  /** In the order of their prefixes. */
  private final QuotaAccount[] accounts;

  private final byte[] packed;

  /** The offset of each prefix in {@link #packed}, followed by that array's length. */
  private final int[] starts;

  /** For each prefix, the position of the longest other prefix that it starts with. */
  private final int[] parents;

  /** For each prefix, its own account followed by those of its ancestors. */
  private final List<List<QuotaAccount>> chains = new ArrayList<>();

  PrefixIndex(List<QuotaAccount> unsorted) {
    accounts =
        unsorted.stream()
            .sorted(Comparator.comparing(PrefixIndex::prefixOf, Arrays::compareUnsigned))
            .toArray(QuotaAccount[]::new);
    starts = new int[accounts.length + 1];
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    for (int i = 0; i < accounts.length; i++) {
      all.writeBytes(prefixOf(accounts[i]));
      starts[i + 1] = all.size();
    }
    packed = all.toByteArray();
    parents = new int[accounts.length];
    for (int i = 0; i < accounts.length; i++) {
      parents[i] = matchFrom(i - 1, prefixOf(accounts[i]));
      chains.add(Stream.concat(Stream.of(accounts[i]), chainAt(parents[i]).stream()).toList());
    }
  }

  private static byte[] prefixOf(QuotaAccount account) {
    return account.scope().prefix().getBytes(UTF_8);
  }

  /** Returns the accounts that cover a key, longest prefix first. */
  List<QuotaAccount> matches(byte[] key) {
    return chainAt(matchFrom(floor(key), key));
  }

  private List<QuotaAccount> chainAt(int at) {
    return at == NONE ? List.of() : chains.get(at);
  }

  /** Returns the position of the last prefix that does not sort after a key. */
  private int floor(byte[] key) {
    int low = 0;
    int high = accounts.length;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (Arrays.compareUnsigned(packed, starts[middle], starts[middle + 1], key, 0, key.length)
          <= 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low - 1;
  }

  /** Every prefix of a key is the key's floor or one of the floor's ancestors. */
  private int matchFrom(int floor, byte[] key) {
    int at = floor;
    while (at != NONE && !isPrefixOf(at, key)) {
      at = parents[at];
    }
    return at;
  }

  private boolean isPrefixOf(int at, byte[] key) {
    int length = Math.min(key.length, starts[at + 1] - starts[at]);
    return Arrays.equals(packed, starts[at], starts[at + 1], key, 0, length);
  }

  /** Returns disjoint ranges, in key order, that cover all prefixes. */
  List<KeyRange> ranges() {
    return IntStream.range(0, accounts.length)
        .filter(at -> parents[at] == NONE)
        .mapToObj(at -> KeyRange.ofPrefix(ByteString.copyFrom(prefixOf(accounts[at]))))
        .toList();
  }
}
