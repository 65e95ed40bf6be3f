package io.mooring.sim.cluster;

/** What the simulator has done to a store. Its member has to find that out by itself. */
enum Flaw {
  NONE,
  /** It holds what was written, but that may differ from the committed log. */
  DIVERGED,
  /** It may have lost data, and may diverge as a result. */
  LOST_DATA
}
