package io.mooring.member;

import io.mooring.base.Resources;
import io.mooring.eventloop.FatalHandler;
import io.mooring.log.LogConfig;
import java.util.function.BooleanSupplier;

/**
 * What the hosting server or application provides to a member.
 *
 * @param resources the member's share of the process's heap and processors
 * @param threadPrefix the prefix for thread names; empty for the standalone server
 * @param logSegmentBytes the size of the preallocated Raft log segments
 * @param fatal called when the member has failed and cannot continue; it must still be closed
 * @param removed called once, on an event loop, when the member is removed from the cluster; it is
 *     then unusable and should be closed
 * @param closing whether the host wants to abort a startup that is still waiting, such as for
 *     discovery
 */
record Host(
    Resources resources,
    String threadPrefix,
    long logSegmentBytes,
    FatalHandler fatal,
    Runnable removed,
    BooleanSupplier closing,
    Hooks hooks) {

  /** Returns the host for a member that has the whole process to itself. */
  static Host forProcess(FatalHandler fatal, Runnable removed, Hooks hooks) {
    return new Host(
        Resources.PROCESS, "", LogConfig.SEGMENT_BYTES, fatal, removed, () -> false, hooks);
  }
}
