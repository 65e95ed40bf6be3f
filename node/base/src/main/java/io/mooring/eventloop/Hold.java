package io.mooring.eventloop;

/** Something that a {@link Holder} keeps until it closes it, or until it must give way. */
public interface Hold {

  /** Releases it. This has no effect after an eviction, or for a second time. Any thread. */
  void close();

  /** Lets it go after all else that its address holds, because leases depend on it. */
  default void spare() {}
}
