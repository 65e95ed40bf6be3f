package io.mooring.api.storage.heap;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * An immutable list of consecutive changes in revision order. Windows share their memory: a commit
 * appends after the end of the newest window, and older windows never read that far.
 *
 * <pre>
 *   blocks     [ block 0 | block 1 | ... | block k ]     each 1,024 changes
 *                     ▲ first                ▲ end       from here on: newer windows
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

  /** The window without changes. */
  @SuppressWarnings("unchecked") // it holds no change of any type
  public static <R extends HeapRow> ChangeWindow<R> empty() {
    return (ChangeWindow<R>) EMPTY;
  }

  /** Number of changes. */
  public int size() {
    return end - first;
  }

  /** The change at a position; the oldest is at 0. */
  @SuppressWarnings("unchecked") // an appender adds only rows of the window's type
  public R at(int position) {
    int slot = first + position;
    return (R) blocks[slot >>> BLOCK_BITS][slot & BLOCK_MASK];
  }

  /** Main revision of the oldest change; {@link Long#MAX_VALUE} when the window is empty. */
  public long firstMain() {
    return first == end ? Long.MAX_VALUE : at(0).main;
  }

  /** Position of the first change at or above a revision; {@link #size()} when all are below. */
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

  /** The change at exactly this revision, or null. */
  public @Nullable R find(long main, int sub) {
    int position = lowerBound(main, sub);
    if (position == size()) {
      return null;
    }
    R row = at(position);
    return row.compareRevision(main, sub) == 0 ? row : null;
  }

  /**
   * This window without the changes before a position. Up to 1,023 of them stay in memory, because
   * the first block is still shared.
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
   * {@link #from} with a first block of its own, so that every dropped change can be collected. For
   * rows that hold payloads: 1,023 payloads of 1 MiB would otherwise stay on the heap.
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
   * Adds changes after the end of a window. Only the apply thread uses it, one appender at a time,
   * and always on the newest window: no reader uses the slots after its end.
   */
  public static final class Appender<R extends HeapRow> {
    private final ChangeWindow<R> start;
    private ChangeWindow<R> window;
    private HeapRow[][] blocks;
    private int end;

    /** An appender that continues the newest window. */
    public Appender(ChangeWindow<R> start) {
      this.start = start;
      window = start;
      blocks = start.blocks;
      end = start.end;
    }

    /** Adds a change; its revision must be above all earlier ones. */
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

    /** The window that the appender continued, with everything added so far. */
    public ChangeWindow<R> window() {
      if (window.end != end) {
        window = new ChangeWindow<>(blocks, start.first, end);
      }
      return window;
    }

    /** Forgets what was added and never published, so that it can be collected. */
    public void discard() {
      while (end > start.end) {
        end--;
        blocks[end >>> BLOCK_BITS][end & BLOCK_MASK] = null;
      }
    }
  }
}
