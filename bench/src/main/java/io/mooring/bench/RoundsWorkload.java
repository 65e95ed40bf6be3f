package io.mooring.bench;

import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A workload that measures each target once per round. */
abstract class RoundsWorkload extends Workload {

  /** The name of a round in progress messages; null to use the workload's name. */
  @Nullable String roundName;

  RoundsWorkload(WorkloadContext context, Scope scope) {
    super(context, scope);
  }

  @Override
  void measure(List<ConnectedTarget> targets) throws IOException {
    targets.forEach(ConnectedTarget::takeCompactionWarnings); // discard warm-up warnings
    roundRunner.runAll(
        roundName == null ? name() : roundName,
        targets,
        connectedTarget -> {
          measureTarget(connectedTarget, targets);
          warnings.addAll(connectedTarget.takeCompactionWarnings());
        });
  }
}
