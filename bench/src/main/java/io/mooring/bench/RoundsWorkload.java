package io.mooring.bench;

import java.io.IOException;
import java.util.List;

/** A load whose measurement is one turn of each target in every round. */
abstract class RoundsWorkload extends Workload {

  RoundsWorkload(Setup setup, Scope scope) {
    super(setup, scope);
  }

  /** Returns what the progress calls a round. */
  String roundName() {
    return name();
  }

  /** Measures one of the targets once. */
  abstract void turn(Subject subject, List<Subject> all) throws IOException;

  @Override
  final void measure(List<Subject> subjects) throws IOException {
    subjects.forEach(Subject::compactionWarnings); // those of a warm-up do not count
    turns.take(
        roundName(),
        subjects,
        subject -> {
          turn(subject, subjects);
          warnings.addAll(subject.compactionWarnings());
        });
  }
}
