package io.mooring.watch;

/** Who is at the other end of a watch stream, for operators. Asked on the hub's loop. */
public interface WatchClient {

  /** Returns its IP address; empty if that is not known. */
  String address();

  /** Returns the name of its user; empty without one. */
  String user();
}
