package io.mooring.bench;

import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A load whose measurement is one turn of each target in every round. */
abstract class RoundsWorkload extends Workload {

  /** What the progress calls a round; the name of the load unless it is set. */
  @Nullable String roundName;

  RoundsWorkload(Setup setup, Scope scope) {
    super(setup, scope);
  }

  @Override
  void measure(List<Subject> subjects) throws IOException {
    subjects.forEach(Subject::compactionWarnings); // those of a warm-up do not count
    turns.take(
        roundName == null ? name() : roundName,
        subjects,
        subject -> {
          turn(subject, subjects);
          warnings.addAll(subject.compactionWarnings());
        });
  }
}
