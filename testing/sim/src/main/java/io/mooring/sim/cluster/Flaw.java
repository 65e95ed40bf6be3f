package io.mooring.sim.cluster;

/**
 * The kind of corruption that the simulator has injected into a store. The member has to detect it
 * on its own.
 */
enum Flaw {
  NONE,
  /** The store is intact, but the writes that it applied may differ from the committed log. */
  DIVERGED,
  /** The store may have lost data, and may diverge as a result. */
  LOST_DATA
}
