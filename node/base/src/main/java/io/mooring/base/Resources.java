package io.mooring.base;

/**
 * The memory and processors from which a member derives its limits and thread counts. A standalone
 * server uses those of the whole process, and an embedded member uses a share.
 *
 * @param heapBytes the heap available to the member, which {@link MemoryLedger} divides
 * @param processors the number of client event loops, which also determines the thread pool sizes
 */
public record Resources(long heapBytes, int processors) {

  /**
   * The whole heap and all processors. The processor count is reduced if that many event loops
   * would need too many file descriptors.
   */
  public static final Resources PROCESS =
      new Resources(
          Runtime.getRuntime().maxMemory(),
          Math.min(Runtime.getRuntime().availableProcessors(), OpenFiles.MAX_EVENT_LOOPS));

  public Resources {
    Check.that(heapBytes > 0, "heapBytes", heapBytes);
    Check.that(processors > 0, "processors", processors);
  }

  /** Returns the heap size divided by {@code heapDivisor}, in bytes. */
  public long heapFractionBytes(int heapDivisor) {
    return heapBytes / heapDivisor;
  }

  /** Returns how many items of the given size fit in 1/{@code heapDivisor} of the heap. */
  public int countInHeap(int heapDivisor, int itemBytes) {
    return (int) Math.min(Integer.MAX_VALUE, heapFractionBytes(heapDivisor) / itemBytes);
  }

  /** Returns the smaller of {@code bytes} and 1/{@code heapDivisor} of the heap. */
  public long capToHeapFraction(long bytes, int heapDivisor) {
    return Math.min(bytes, heapFractionBytes(heapDivisor));
  }

  /**
   * Returns how much of a request a client may send before the server has capacity for it: 64 KiB
   * as in etcd, or less if the heap is under 1 GiB.
   */
  public int streamWindowBytes() {
    return Math.clamp(heapFractionBytes(1 << 14), 16 << 10, 65_535);
  }
}
