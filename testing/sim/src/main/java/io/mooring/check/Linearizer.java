package io.mooring.check;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Searches for an order of one object's operations that satisfies the model and respects real time.
 * This is Wing and Gong's algorithm with Lowe's memoization: the search remembers each
 * configuration (a set of placed operations and the resulting state) and explores it only once.
 *
 * <p>An operation may come next if no other unplaced operation returned before it was called. The
 * search is depth-first and tries the candidate with the lowest revision first. For a correct store
 * that is nearly always the right choice, so the search rarely backtracks.
 *
 * <p>Open operations are those without a response. They are optional and rarely needed, so the
 * search tries them last. They must all have the same effect (they are deletes), so those that have
 * already been called are interchangeable. The search therefore tries only the earliest one, and
 * only where it changes the state.
 *
 * @param <S> the model's state
 */
final class Linearizer<S> {

  enum Verdict {
    LINEARIZABLE,
    NOT_LINEARIZABLE,
    /** The search reached its memory limit. This counts as a failure, never as a pass. */
    UNDECIDED
  }

  /**
   * A verdict and, unless it is {@code LINEARIZABLE}, an explanation: the longest order that was
   * found, or the limit that was reached.
   *
   * @param states the number of configurations explored
   */
  record Result(Verdict verdict, String explanation, long states) {}

  /**
   * A set of placed operations and the resulting state. The bit set's words before {@code
   * firstWord} are omitted, because all of their operations are placed.
   */
  private record Configuration(int firstWord, long[] words, Object state) {
    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof Configuration that
          && that.firstWord == firstWord
          && Arrays.equals(that.words, words)
          && that.state.equals(state);
    }

    @Override
    public int hashCode() {
      return 31 * (31 * firstWord + Arrays.hashCode(words)) + state.hashCode();
    }
  }

  /** A position in the order: its candidates, how many have been tried, and the preceding state. */
  private static final class Frame<S> {
    final int[] candidates;
    final S before;
    int tried;
    int chosen = -1;

    Frame(int[] candidates, S before) {
      this.candidates = candidates;
      this.before = before;
    }
  }

  private final ObjectModel<S> model;
  private final List<Operation> operations;
  private final int knownCount;
  private final int maxStates;
  private final BitSet placed = new BitSet();
  private final Set<Configuration> seen = new HashSet<>();
  private int knownPlaced;
  private int maxPlaced = -1;
  private String longestOrder = "";

  /**
   * Creates a search.
   *
   * @param known operations that must all be placed
   * @param open operations that may be placed at any time after their call; all must have the same
   *     effect
   * @param maxStates the maximum number of configurations to keep in memory
   */
  Linearizer(ObjectModel<S> model, List<Operation> known, List<Operation> open, int maxStates) {
    this.model = model;
    this.maxStates = maxStates;
    this.knownCount = known.size();
    this.operations = new ArrayList<>(known);
    operations.sort(Comparator.comparingLong(Operation::callNs));
    operations.addAll(open.stream().sorted(Comparator.comparingLong(Operation::callNs)).toList());
  }

  /** Runs the search. May be called only once. */
  Result run() {
    Deque<Frame<S>> order = new ArrayDeque<>();
    order.push(new Frame<>(candidates(), model.initial()));
    while (knownPlaced < knownCount) {
      Frame<S> frame = order.element();
      if (frame.chosen >= 0) {
        unplace(frame.chosen);
        frame.chosen = -1;
      }
      S after = tryNext(frame);
      if (seen.size() > maxStates) {
        return new Result(Verdict.UNDECIDED, "gave up after " + maxStates + " states", maxStates);
      }
      if (after != null) {
        order.push(new Frame<>(candidates(), after));
      } else {
        recordLongestOrder(frame);
        order.pop();
        if (order.isEmpty()) {
          return new Result(Verdict.NOT_LINEARIZABLE, longestOrder, seen.size());
        }
      }
    }
    return new Result(Verdict.LINEARIZABLE, "", seen.size());
  }

  /**
   * Places the next candidate that is valid at this position.
   *
   * @return the resulting state, or null if no candidate is left
   */
  private @Nullable S tryNext(Frame<S> frame) {
    while (frame.tried < frame.candidates.length) {
      int candidate = frame.candidates[frame.tried++];
      S after = model.step(frame.before, operations.get(candidate));
      boolean hasNoEffect = candidate >= knownCount && frame.before.equals(after);
      if (after == null || hasNoEffect) {
        continue;
      }
      placed.set(candidate);
      if (seen.add(configuration(after))) {
        frame.chosen = candidate;
        knownPlaced += candidate < knownCount ? 1 : 0;
        return after;
      }
      placed.clear(candidate);
    }
    return null;
  }

  private void unplace(int operation) {
    placed.clear(operation);
    knownPlaced -= operation < knownCount ? 1 : 0;
  }

  /**
   * Returns the operations that may come next, the most likely first. These are the unplaced
   * operations that were called before any unplaced operation returned.
   */
  private int[] candidates() {
    long firstReturnNs = Operation.NEVER;
    List<Integer> indexes = new ArrayList<>();
    for (int i = placed.nextClearBit(0); i < knownCount; i = placed.nextClearBit(i + 1)) {
      Operation operation = operations.get(i);
      if (operation.callNs() > firstReturnNs) {
        break;
      }
      indexes.add(i);
      firstReturnNs = Math.min(firstReturnNs, operation.returnNs());
    }
    long limitNs = firstReturnNs;
    indexes.removeIf(i -> operations.get(i).callNs() > limitNs);
    indexes.sort(Comparator.comparingLong(i -> rank(operations.get(i))));
    int open = placed.nextClearBit(knownCount);
    if (open < operations.size() && operations.get(open).callNs() <= limitNs) {
      indexes.add(open);
    }
    return indexes.stream().mapToInt(Integer::intValue).toArray();
  }

  /** Returns a sort key: by revision, with a write before the reads at its revision. */
  private static long rank(Operation operation) {
    return 2 * operation.revision() + (operation.changedStore() ? 0 : 1);
  }

  private Configuration configuration(S state) {
    int firstWord = placed.nextClearBit(0) / Long.SIZE;
    long[] words = placed.toLongArray();
    return new Configuration(
        firstWord,
        firstWord >= words.length
            ? new long[0]
            : Arrays.copyOfRange(words, firstWord, words.length),
        state);
  }

  private void recordLongestOrder(Frame<S> frame) {
    if (knownPlaced <= maxPlaced) {
      return;
    }
    maxPlaced = knownPlaced;
    StringBuilder text = new StringBuilder();
    text.append(knownPlaced).append(" of ").append(knownCount).append(" placed; state ");
    text.append(frame.before).append("; none of these fits next:");
    long originNs = operations.get(0).callNs();
    for (int candidate : frame.candidates) {
      text.append("\n  ").append(operations.get(candidate).describe(originNs));
    }
    longestOrder = text.toString();
  }
}
