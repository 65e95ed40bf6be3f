package io.mooring.quota;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.mooring.machine.mvcc.KeyRange;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the accounts whose prefixes a key starts with. Every put searches it, so it is a hash table
 * that is probed once for each distinct prefix length, without copying the key. Immutable.
 */
final class PrefixIndex {

  /** A prefix with its own account, followed by those of the shorter prefixes that cover it. */
  private record Entry(int hash, byte[] prefix, List<QuotaAccount> accounts) {}

  /** Open addressing with linear probing. At most a quarter of the slots are used. */
  private final @Nullable Entry[] slots;

  /** In increasing order. */
  private final int[] lengths;

  private final List<KeyRange> ranges = new ArrayList<>();

  PrefixIndex(List<QuotaAccount> accounts) {
    slots = new Entry[Integer.highestOneBit(accounts.size() + 1) * 8];
    lengths = accounts.stream().mapToInt(it -> prefixOf(it).length).distinct().sorted().toArray();
    List<QuotaAccount> sorted = new ArrayList<>(accounts);
    sorted.sort(Comparator.comparing(PrefixIndex::prefixOf, Arrays::compareUnsigned));
    for (QuotaAccount account : sorted) {
      byte[] prefix = prefixOf(account);
      List<QuotaAccount> outer = matches(prefix); // they sort first, so they were already added
      if (outer.isEmpty()) {
        ranges.add(KeyRange.ofPrefix(ByteString.copyFrom(prefix)));
      }
      int hash = extend(0, prefix, 0, prefix.length);
      slots[slotOf(hash, prefix, prefix.length)] = new Entry(hash, prefix, concat(account, outer));
    }
  }

  /** A list of one or two elements has no separate array, which saves each put a cache miss. */
  private static List<QuotaAccount> concat(QuotaAccount first, List<QuotaAccount> rest) {
    return List.of(Stream.concat(Stream.of(first), rest.stream()).toArray(QuotaAccount[]::new));
  }

  private static byte[] prefixOf(QuotaAccount account) {
    return account.scope().prefix().getBytes(UTF_8);
  }

  /** Returns the accounts that cover a key, longest prefix first. */
  List<QuotaAccount> matches(byte[] key) {
    List<QuotaAccount> longest = List.of();
    int hash = 0;
    for (int i = 0; i < lengths.length && lengths[i] <= key.length; i++) {
      hash = extend(hash, key, i == 0 ? 0 : lengths[i - 1], lengths[i]);
      Entry entry = slots[slotOf(hash, key, lengths[i])];
      longest = entry == null ? longest : entry.accounts;
    }
    return longest;
  }

  private static int extend(int hash, byte[] key, int from, int to) {
    for (int i = from; i < to; i++) {
      hash = 31 * hash + key[i];
    }
    return hash;
  }

  /** Returns the slot of a key's first bytes, or the empty slot where they belong. */
  private int slotOf(int hash, byte[] key, int length) {
    int mask = slots.length - 1;
    // Fibonacci hashing separates similar prefixes, which would otherwise fill adjacent slots.
    for (int slot = ((hash * 0x9E3779B9) >>> 16) & mask; ; slot = (slot + 1) & mask) {
      Entry entry = slots[slot];
      if (entry == null
          || (entry.hash == hash
              && Arrays.equals(entry.prefix, 0, entry.prefix.length, key, 0, length))) {
        return slot;
      }
    }
  }

  /** Returns disjoint ranges, in key order, that cover all prefixes. */
  List<KeyRange> ranges() {
    return ranges;
  }
}
