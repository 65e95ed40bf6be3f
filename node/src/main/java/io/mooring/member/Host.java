package io.mooring.member;

import io.mooring.base.Resources;
import io.mooring.eventloop.FatalHandler;
import io.mooring.log.LogConfig;
import java.util.function.BooleanSupplier;

/**
 * What a member gets from the program that it runs in.
 *
 * @param resources its share of the process
 * @param threadPrefix begins the names of its threads; empty for the server
 * @param logSegmentBytes size of the files that its log allocates in advance
 * @param fatal called when the member has failed and cannot go on; it must still be closed
 * @param removed called once, on an event loop, when the cluster has removed the member; it is then
 *     of no use and should be closed
 * @param closing whether the host no longer wants a member that is waiting for its discovery
 */
record Host(
    Resources resources,
    String threadPrefix,
    long logSegmentBytes,
    FatalHandler fatal,
    Runnable removed,
    BooleanSupplier closing,
    Hooks hooks) {

  /** Returns the host of a member that has the process to itself. */
  static Host process(FatalHandler fatal, Runnable removed, Hooks hooks) {
    return new Host(
        Resources.PROCESS, "", LogConfig.SEGMENT_BYTES, fatal, removed, () -> false, hooks);
  }
}
