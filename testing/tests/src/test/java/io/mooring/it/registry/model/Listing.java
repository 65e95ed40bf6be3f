package io.mooring.it.registry.model;

import java.math.BigInteger;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.function.UnaryOperator;

/** The instances that a door shows, in the order of their ports. */
record Listing(List<Entry> entries) {

  enum Status {
    UP,
    STARTING,
    DOWN,
    DRAINED,
    ABSENT
  }

  /**
   * One instance.
   *
   * @param weight 0 where it does not count
   */
  record Entry(String service, int port, Status status, int weight) {

    Entry with(Status other) {
      return new Entry(service, port, other, weight);
    }

    Entry withWeight(int other) {
      return new Entry(service, port, status, other);
    }

    @Override
    public String toString() {
      return service + ":" + port + " " + status + (weight == 0 ? "" : " x" + weight);
    }
  }

  static Listing of(Collection<Entry> entries) {
    return new Listing(entries.stream().sorted(Comparator.comparingInt(Entry::port)).toList());
  }

  /** Returns the entry of an instance, which may have the status {@code ABSENT}. */
  Entry find(Instance instance) {
    return entries.stream()
        .filter(entry -> entry.port == instance.port())
        .findAny()
        .orElse(new Entry(instance.service(), instance.port(), Status.ABSENT, 0));
  }

  Listing map(UnaryOperator<Entry> change) {
    return new Listing(entries.stream().map(change).toList());
  }

  Listing onlyUp() {
    return new Listing(entries.stream().filter(entry -> entry.status == Status.UP).toList());
  }

  Listing only(String service) {
    return new Listing(entries.stream().filter(entry -> entry.service.equals(service)).toList());
  }

  Listing withoutWeights() {
    return map(entry -> entry.withWeight(0));
  }

  /** Reduces the weights to the shares of traffic in each service: 100 and 10 become 10 and 1. */
  Listing withRelativeWeights() {
    return map(entry ->
        entry.withWeight(
            entry.status == Status.UP ? entry.weight / commonDivisor(entry.service) : 0));
  }

  private int commonDivisor(String service) {
    return only(service).onlyUp().entries.stream()
        .map(entry -> BigInteger.valueOf(entry.weight))
        .reduce(BigInteger.ZERO, BigInteger::gcd)
        .max(BigInteger.ONE)
        .intValue();
  }

  @Override
  public String toString() {
    return entries.toString();
  }
}
