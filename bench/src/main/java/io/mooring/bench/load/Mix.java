package io.mooring.bench.load;

import io.mooring.api.etcdserverpb.TxnRequest;
import java.util.ArrayList;
import java.util.List;

/**
 * A weighted mix of operations, written as {@code put=1,get=9}. A single name means only that
 * operation.
 */
public final class Mix {

  private static final int WEIGHT_LIMIT = 1_000_000;

  private final List<String> names = new ArrayList<>();
  private final List<Operation> operations = new ArrayList<>();
  private final List<Integer> cumulativeWeights = new ArrayList<>();
  private int totalWeight;

  private Mix() {}

  /**
   * Parses a mix.
   *
   * @throws IllegalArgumentException if an operation or weight is invalid
   */
  public static Mix parse(String text, KeySpace space) {
    Mix mix = new Mix();
    for (String part : text.split(",", -1)) {
      int equals = part.indexOf('=');
      String name = equals < 0 ? part : part.substring(0, equals);
      int weight = equals < 0 ? 1 : parseWeight(part.substring(equals + 1));
      mix.add(name, Operation.parse(name, space), weight);
    }
    return mix;
  }

  /** Returns a mix that repeatedly sends the same transaction. */
  public static Mix repeating(TxnRequest txn) {
    Mix mix = new Mix();
    mix.add("txn", new Writes.SameTxn(txn.toByteString()), 1);
    return mix;
  }

  private void add(String name, Operation operation, int weight) {
    totalWeight += weight;
    names.add(name);
    operations.add(operation);
    cumulativeWeights.add(totalWeight);
  }

  private static int parseWeight(String digits) {
    if (!digits.matches("[1-9][0-9]{0,5}")) {
      throw new IllegalArgumentException(
          "the weight of an operation must be an integer from 1 to " + (WEIGHT_LIMIT - 1));
    }
    return Integer.parseInt(digits);
  }

  /** Returns the names of the operations, in index order. */
  public List<String> names() {
    return List.copyOf(names);
  }

  /** Whether any operation writes. */
  public boolean writes() {
    return operations.stream().anyMatch(Operation::writes);
  }

  /** Describes each operation's share, as in {@code 40% renew, 60% get}. */
  public String describe() {
    if (names.size() == 1) {
      return names.get(0);
    }
    List<String> parts = new ArrayList<>();
    for (int i = 0; i < names.size(); i++) {
      int weight = cumulativeWeights.get(i) - (i == 0 ? 0 : cumulativeWeights.get(i - 1));
      parts.add(Math.round(100.0 * weight / totalWeight) + "% " + names.get(i));
    }
    return String.join(", ", parts);
  }

  int choose(long random) {
    int point = (int) ((random & Integer.MAX_VALUE) % totalWeight);
    int index = 0;
    while (point >= cumulativeWeights.get(index)) {
      index++;
    }
    return index;
  }

  Operation operation(int index) {
    return operations.get(index);
  }
}
