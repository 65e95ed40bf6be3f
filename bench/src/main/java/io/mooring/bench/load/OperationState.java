package io.mooring.bench.load;

import org.jspecify.annotations.Nullable;

/** The state of one operation in progress. Each simulated client reuses a single instance. */
final class OperationState {

  /** Drawn for each operation; determines its keys and values. */
  long random;

  /** Number of calls that this operation has completed. Most operations make only one. */
  int step;

  /** Number of correct keys in the responses so far. */
  int foundKeys;

  /** A value carried from one step to the next, such as a revision. */
  long carriedValue;

  /** This client's index among all clients. */
  final int client;

  @Nullable String error;

  OperationState(int client) {
    this.client = client;
  }

  void begin(long newRandom) {
    random = newRandom;
    step = 0;
    foundKeys = 0;
    carriedValue = 0;
    error = null;
  }

  /** Derives a number from 0 to {@code bound - 1} from {@link #random}. */
  int pick(int bound) {
    return (int) ((random >>> 33) % bound);
  }
}
