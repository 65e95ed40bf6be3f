package io.mooring.check;

import java.util.List;

/**
 * The responses that one watcher received, across all streams on which it resumed.
 *
 * @param name the name of the watcher in reports
 * @param prefix the prefix of the watched keys
 * @param startRevision the first revision that the watcher requested
 * @param responses the responses in the order of their arrival
 */
public record WatchTape(String name, String prefix, long startRevision, List<Response> responses) {

  /**
   * One response with its changes. A response without changes is a progress notification.
   *
   * @param seenNs the time of its arrival, on the clock of the operations
   * @param headerRevision the revision of the store when it sent the response
   * @param changes the changes in order
   */
  public record Response(long seenNs, long headerRevision, List<Change> changes) {}
}
