package io.mooring.api.storage.heap;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * An immutable list of consecutive changes in revision order. Windows share their backing blocks: a
 * commit appends past the end of the newest window, and older windows never read that far.
 *
 * <pre>
 *   blocks     [ block 0 | block 1 | ... | block k ]     1,024 changes each
 *                     ▲ first                ▲ end       later slots belong to newer windows
 * </pre>
 *
 * <p>Readers may use any window that the apply thread has published through a volatile write.
 */
public final class ChangeWindow<R extends HeapRow> {
  private static final int BLOCK_BITS = 10;
  private static final int BLOCK_ROWS = 1 << BLOCK_BITS;
  private static final int BLOCK_MASK = BLOCK_ROWS - 1;
  private static final ChangeWindow<HeapRow> EMPTY = new ChangeWindow<>(new HeapRow[0][], 0, 0);

  private final HeapRow[][] blocks;
  private final int first;
  private final int end;

  private ChangeWindow(HeapRow[][] blocks, int first, int end) {
    this.blocks = blocks;
    this.first = first;
    this.end = end;
  }

  /** Returns the empty window. */
  @SuppressWarnings("unchecked") // the empty window contains no rows
  public static <R extends HeapRow> ChangeWindow<R> empty() {
    return (ChangeWindow<R>) EMPTY;
  }

  public int size() {
    return end - first;
  }

  /** Returns the change at a position, where 0 is the oldest. */
  @SuppressWarnings("unchecked") // an appender adds only rows of the window's type
  public R at(int position) {
    int slot = first + position;
    return (R) blocks[slot >>> BLOCK_BITS][slot & BLOCK_MASK];
  }

  /**
   * Returns the main revision of the oldest change, or {@link Long#MAX_VALUE} if the window is
   * empty.
   */
  public long firstMain() {
    return first == end ? Long.MAX_VALUE : at(0).main;
  }

  /**
   * Returns the position of the first change at or above a revision, or {@link #size()} if there is
   * none.
   */
  public int lowerBound(long main, int sub) {
    int low = 0;
    int high = size();
    while (low < high) {
      int mid = (low + high) >>> 1;
      if (at(mid).compareRevision(main, sub) < 0) {
        low = mid + 1;
      } else {
        high = mid;
      }
    }
    return low;
  }

  /** Returns the change at exactly this revision, or null. */
  public @Nullable R find(long main, int sub) {
    int position = lowerBound(main, sub);
    if (position == size()) {
      return null;
    }
    R row = at(position);
    return row.compareRevision(main, sub) == 0 ? row : null;
  }

  /**
   * Returns this window without the changes before a position. Up to 1,023 of the dropped changes
   * stay in memory, because the first block is still shared.
   */
  public ChangeWindow<R> from(int position) {
    if (position == 0) {
      return this;
    }
    if (position == size()) {
      return empty();
    }
    int newFirst = first + position;
    int droppedBlocks = newFirst >>> BLOCK_BITS;
    HeapRow[][] kept =
        droppedBlocks == 0 ? blocks : Arrays.copyOfRange(blocks, droppedBlocks, blocks.length);
    return new ChangeWindow<>(kept, newFirst & BLOCK_MASK, end - (droppedBlocks << BLOCK_BITS));
  }

  /**
   * Like {@link #from}, but copies the first block so that every dropped change can be garbage
   * collected. Use this for rows that hold payloads, since 1,023 payloads of 1 MiB could otherwise
   * stay on the heap.
   */
  public ChangeWindow<R> copyFrom(int position) {
    ChangeWindow<R> rest = from(position);
    if (rest == this || rest.size() == 0) {
      return rest;
    }
    HeapRow[] firstBlock = new HeapRow[BLOCK_ROWS];
    int copiedEnd = Math.min(BLOCK_ROWS, rest.end);
    System.arraycopy(rest.blocks[0], rest.first, firstBlock, rest.first, copiedEnd - rest.first);
    HeapRow[][] own = rest.blocks.clone();
    own[0] = firstBlock;
    return new ChangeWindow<>(own, rest.first, rest.end);
  }

  /**
   * Appends changes to a window. The apply thread uses one appender at a time, and always on the
   * newest window, so no reader accesses the slots being written.
   */
  public static final class Appender<R extends HeapRow> {
    private final ChangeWindow<R> start;
    private ChangeWindow<R> window;
    private HeapRow[][] blocks;
    private int end;

    /** Creates an appender for the given window, which must be the newest one. */
    public Appender(ChangeWindow<R> start) {
      this.start = start;
      window = start;
      blocks = start.blocks;
      end = start.end;
    }

    /** Appends a change, whose revision must be higher than all earlier ones. */
    public void add(R row) {
      int block = end >>> BLOCK_BITS;
      if (block == blocks.length) {
        blocks = Arrays.copyOf(blocks, block + 1 + block / 2);
      }
      HeapRow @Nullable [] rows = blocks[block];
      if (rows == null) {
        rows = new HeapRow[BLOCK_ROWS];
        blocks[block] = rows;
      }
      rows[end & BLOCK_MASK] = row;
      end++;
    }

    /** Returns the initial window plus everything appended so far. */
    public ChangeWindow<R> window() {
      if (window.end != end) {
        window = new ChangeWindow<>(blocks, start.first, end);
      }
      return window;
    }

    /**
     * Discards the appended changes, which were never published, so that they can be garbage
     * collected.
     */
    public void discard() {
      while (end > start.end) {
        end--;
        blocks[end >>> BLOCK_BITS][end & BLOCK_MASK] = null;
      }
    }
  }
}
