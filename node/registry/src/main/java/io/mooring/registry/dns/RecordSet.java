package io.mooring.registry.dns;

import io.mooring.registry.dns.ResponseWriter.Section;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import java.util.random.RandomGenerator;

/** The records of one name and type, encoded and packed into a few arrays. One thread. */
final class RecordSet {

  private final int type;
  private final byte[] data;

  /** Record i has the data from {@code offsets[i]} to {@code offsets[i + 1]}. */
  private final int[] offsets;

  /** For each record, the sum of the weights up to and including its own. */
  private final long[] weightSums;

  /** A permutation of the records, which {@link #draw} goes on shuffling. */
  private final int[] order;

  /**
   * Packs records, in the order of the map.
   *
   * @param weights by the data of each record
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

  /** Estimates its heap. */
  long sizeBytes() {
    return 128 + data.length + (long) (2 * Integer.BYTES + Long.BYTES) * order.length;
  }

  int size() {
    return order.length;
  }

  /**
   * Returns the record for a place in a response; to be called for the places 0, 1 and so on. Most
   * clients take the first address, so that is drawn by weight, and the others evenly.
   */
  int draw(int place, RandomGenerator random) {
    int from = place == 0 ? placeOf(byWeight(random)) : place + below(order.length - place, random);
    int record = order[from];
    order[from] = order[place];
    order[place] = record;
    return record;
  }

  /** Multiplies where {@code nextInt(bound)} divides; the bias is too small to matter here. */
  private static int below(int bound, RandomGenerator random) {
    return (int) ((Integer.toUnsignedLong(random.nextInt()) * bound) >>> 32);
  }

  private int byWeight(RandomGenerator random) {
    long total = weightSums[weightSums.length - 1];
    if (total == 0) {
      return random.nextInt(weightSums.length);
    }
    int found = Arrays.binarySearch(weightSums, 1 + random.nextLong(total));
    int record = found < 0 ? -found - 1 : found;
    while (record > 0 && weightSums[record - 1] == weightSums[record]) {
      record--; // has the weight 0
    }
    return record;
  }

  private int placeOf(int record) {
    int place = 0;
    while (order[place] != record) {
      place++;
    }
    return place;
  }

  /** Writes one record, and returns whether it fits. */
  boolean write(int record, Section section, int nameOffset, ResponseWriter out) {
    int from = offsets[record];
    return out.add(section, nameOffset, type, data, from, offsets[record + 1] - from);
  }

  /** Answers the question with all of these addresses, or as many as fit, in a new order. */
  void answer(ResponseWriter out, RandomGenerator random) {
    if (size() == 0) {
      return;
    }
    int length = offsets[1];
    int whole = out.wholeAnswer(size());
    int count = Math.min(whole, out.capacityFor(length));
    for (int place = 0; place < count; place++) {
      draw(place, random);
    }
    out.answer(type, data, length, order, count);
    if (count < whole) {
      out.truncate();
    }
  }
}
