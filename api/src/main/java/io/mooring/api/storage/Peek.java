package io.mooring.api.storage;

import org.jspecify.annotations.Nullable;

/**
 * The result of a cache lookup, which reads only heap memory.
 *
 * @param known whether the heap had the result; if not, read the key from a snapshot
 * @param version the version at the requested revision, or null if the key did not exist then or
 *     the result is not known
 */
public record Peek(boolean known, @Nullable Version version) {

  /** A cache miss: the result is not on the heap. */
  public static final Peek UNKNOWN = new Peek(false, null);

  /** The key did not exist at that revision. */
  public static final Peek ABSENT = new Peek(true, null);
}
