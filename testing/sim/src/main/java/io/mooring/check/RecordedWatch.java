package io.mooring.check;

import java.util.List;

/**
 * The responses that one watcher received, across all of its resumed streams.
 *
 * @param name the watcher's name in reports
 * @param prefix the watched prefix
 * @param startRevision the first revision that the watcher requested
 * @param responses the responses in arrival order
 */
public record RecordedWatch(
    String name, String prefix, long startRevision, List<Response> responses) {

  /**
   * A watch response. One without changes is a progress notification.
   *
   * @param seenNs the arrival time, on the same clock as the operations
   * @param headerRevision the store's revision when it sent the response
   * @param changes the changes in order
   */
  public record Response(long seenNs, long headerRevision, List<Change> changes) {}
}
