package io.mooring.bench;

import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A workload that measures each target once per round. */
abstract class RoundsWorkload extends Workload {

  /** The name of a round in progress messages; null to use the workload's name. */
  @Nullable String roundName;

  RoundsWorkload(WorkloadContext setup, Scope scope) {
    super(setup, scope);
  }

  @Override
  void measure(List<ConnectedTarget> subjects) throws IOException {
    subjects.forEach(ConnectedTarget::takeCompactionWarnings); // discard warm-up warnings
    turns.runAll(
        roundName == null ? name() : roundName,
        subjects,
        subject -> {
          turn(subject, subjects);
          warnings.addAll(subject.takeCompactionWarnings());
        });
  }
}
