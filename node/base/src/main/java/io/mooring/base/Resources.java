package io.mooring.base;

/**
 * The memory and the processors from which a member derives its limits and the number of its
 * threads. The server has those of its process; a member inside another program has a share.
 *
 * @param heapBytes the heap that the member regards as its own; {@link MemoryLedger} divides it
 * @param processors number of event loops for clients; the thread pools follow it
 */
public record Resources(long heapBytes, int processors) {

  /** The whole heap, and all processors unless their event loops would take too many files. */
  public static final Resources PROCESS =
      new Resources(
          Runtime.getRuntime().maxMemory(),
          Math.min(Runtime.getRuntime().availableProcessors(), OpenFiles.MAX_EVENT_LOOPS));

  /** Validates the sizes. */
  public Resources {
    Check.that(heapBytes > 0, "heapBytes", heapBytes);
    Check.that(processors > 0, "processors", processors);
  }

  /** Returns a part of the heap in bytes. */
  public long ofHeap(int heapPart) {
    return heapBytes / heapPart;
  }

  /** Returns how many things of a size fit into a part of the heap. */
  public int countInHeap(int heapPart, int bytesOfEach) {
    return (int) Math.min(Integer.MAX_VALUE, ofHeap(heapPart) / bytesOfEach);
  }

  /** Returns a limit that has both a size and a part of the heap. */
  public long smaller(long bytes, int heapPart) {
    return Math.min(bytes, ofHeap(heapPart));
  }

  /**
   * Returns what a client may send of a request before the server has capacity for it: 64 KiB as in
   * etcd, and less if the heap is smaller than 1 GiB.
   */
  public int streamWindowBytes() {
    return (int) Math.max(16 << 10, Math.min(65_535, ofHeap(1 << 14)));
  }
}
