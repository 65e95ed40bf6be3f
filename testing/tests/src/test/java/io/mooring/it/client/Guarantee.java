package io.mooring.it.client;

import io.mooring.client.MooringClient;
import java.util.List;

/** One guarantee of the client: the work that strains it under faults, and the check afterwards. */
interface Guarantee {

  /** Returns the loops, each for a thread of its own, which repeats its step until the run ends. */
  List<Runnable> steps(List<MooringClient> clients);

  /** A number that rises while the work gets on. */
  long progress();

  /** Checks the guarantee after all faults and loops have ended. */
  void check(MooringClient judge);
}
