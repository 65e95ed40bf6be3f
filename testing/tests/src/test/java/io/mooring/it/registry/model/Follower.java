package io.mooring.it.registry.model;

/** A client that keeps a copy of the list, and follows its changes. */
interface Follower extends AutoCloseable {

  /** Takes the answers that have come, and throws a {@link Breach} unless the copy is right. */
  void check(Listing truth);

  /** Goes on at another member, as after a broken connection behind a load balancer. */
  void move();

  @Override
  void close();

  static void compare(Object follower, Listing copy, Listing expected) {
    if (!copy.equals(expected)) {
      throw Breach.ifLasting("G4", "%s has%n  %s, and not%n  %s", follower, copy, expected);
    }
  }
}
