package io.mooring.watch;

/** Identifies the client of a watch stream, for operators. Called on the hub's event loop. */
public interface WatchClient {

  /** Returns the client's IP address, or an empty string if it is unknown. */
  String address();

  /** Returns the client's user name, or an empty string if it has none. */
  String user();
}
