package io.mooring.registry.dns;

import io.mooring.registry.dns.ResponseWriter.Section;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import java.util.random.RandomGenerator;

/**
 * The encoded records for one name and type, packed into a few arrays. Confined to the DNS thread.
 */
final class RecordSet {

  private final int type;
  private final byte[] data;

  /** The data of record {@code i} runs from {@code offsets[i]} to {@code offsets[i + 1]}. */
  private final int[] offsets;

  /** The cumulative weight up to and including each record. */
  private final long[] weightSums;

  /** A permutation of the records, which {@link #draw} shuffles incrementally. */
  private final int[] order;

  /**
   * Packs the records in the map's iteration order.
   *
   * @param weights maps each record's data to its weight
   */
  RecordSet(int type, Map<ByteBuffer, Long> weights) {
    this.type = type;
    this.data = new byte[weights.keySet().stream().mapToInt(ByteBuffer::remaining).sum()];
    this.offsets = new int[weights.size() + 1];
    this.weightSums = new long[weights.size()];
    this.order = new int[weights.size()];
    int i = 0;
    long sum = 0;
    for (Map.Entry<ByteBuffer, Long> record : weights.entrySet()) {
      int length = record.getKey().remaining();
      record.getKey().get(0, data, offsets[i], length);
      offsets[i + 1] = offsets[i] + length;
      sum += record.getValue();
      weightSums[i] = sum;
      order[i] = i;
      i++;
    }
  }

  /** Estimates the heap size. */
  long sizeBytes() {
    return 128 + data.length + (long) (2 * Integer.BYTES + Long.BYTES) * order.length;
  }

  int size() {
    return order.length;
  }

  /**
   * Picks the record for a position in a response. Must be called for positions 0, 1 and so on, in
   * order. Most clients use the first address, so that one is chosen by weight, and the rest
   * uniformly.
   */
  int draw(int position, RandomGenerator random) {
    int from =
        position == 0
            ? positionOf(pickByWeight(random))
            : position + nextIntBelow(order.length - position, random);
    int record = order[from];
    order[from] = order[position];
    order[position] = record;
    return record;
  }

  /**
   * Like {@code nextInt(bound)}, but multiplies instead of dividing. The resulting bias is
   * negligible here.
   */
  private static int nextIntBelow(int bound, RandomGenerator random) {
    return (int) ((Integer.toUnsignedLong(random.nextInt()) * bound) >>> 32);
  }

  private int pickByWeight(RandomGenerator random) {
    long total = weightSums[weightSums.length - 1];
    if (total == 0) {
      return random.nextInt(weightSums.length);
    }
    int found = Arrays.binarySearch(weightSums, 1 + random.nextLong(total));
    int record = found < 0 ? -found - 1 : found;
    while (record > 0 && weightSums[record - 1] == weightSums[record]) {
      record--; // skip records with weight 0
    }
    return record;
  }

  private int positionOf(int record) {
    int position = 0;
    while (order[position] != record) {
      position++;
    }
    return position;
  }

  /** Writes one record, and returns whether it fit. */
  boolean write(int record, Section section, int nameOffset, ResponseWriter out) {
    int from = offsets[record];
    return out.add(section, nameOffset, type, data, from, offsets[record + 1] - from);
  }

  /** Writes as many of these addresses as fit to the answer section, in a new random order. */
  void writeAnswers(ResponseWriter out, RandomGenerator random) {
    if (size() == 0) {
      return;
    }
    int length = offsets[1];
    int completeCount = out.completeAnswerCount(size());
    int count = Math.min(completeCount, out.capacityFor(length));
    for (int position = 0; position < count; position++) {
      draw(position, random);
    }
    out.addAddresses(type, data, length, order, count);
    if (count < completeCount) {
      out.truncate();
    }
  }
}
