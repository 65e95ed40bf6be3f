package io.mooring.bench;

import io.mooring.bench.report.Report;
import io.mooring.bench.report.Section;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import picocli.CommandLine.Command;

/**
 * One load of the command line, which becomes one section of the report.
 *
 * <p>picocli's annotations on the class declare its name, its help and its options: its own as
 * fields, and groups of the {@link Setup} as mixins. They are filled after the constructor has run.
 * Its methods belong to the main thread.
 */
interface Workload {

  /** The targets that a load can measure. */
  enum Scope {
    /** Also running servers. */
    ANY_SERVER,
    /** It needs the processes or the files of a server, and skips a running one. */
    STARTED_SERVERS,
    /** It kills servers or destroys their data, so the run must not have a running one. */
    DISPOSABLE_SERVERS,
    /** It starts members of Mooring with flags of its own, for each engine. */
    OWN_MEMBERS,
    /** It starts members of Mooring with flags of its own, for the first engine only. */
    OWN_MEMBERS_OF_ONE_ENGINE;

    boolean startsOwnMembers() {
      return this == OWN_MEMBERS || this == OWN_MEMBERS_OF_ONE_ENGINE;
    }
  }

  /** Returns the word that chooses it. */
  default String name() {
    return getClass().getAnnotation(Command.class).name();
  }

  Scope scope();

  /** Whether its clients use TLS, and log in again after a member has restarted. */
  default boolean suitsProduction() {
    return !scope().startsOwnMembers();
  }

  /** Returns the size of the clusters unless another is asked for. */
  default int usualMembers() {
    return 1;
  }

  /** Returns those of its declared options on which its results do not depend. */
  default Set<String> unusedOptions() {
    return Set.of();
  }

  /**
   * Checks its options together, before anything is started.
   *
   * @throws IllegalArgumentException names what is wrong
   */
  default void check() {}

  /** Whether it loads the keys itself, so that targets need not have them before. */
  default boolean loadsKeys() {
    return false;
  }

  /** Returns about how long it takes for one target. */
  double expectedSeconds();

  /** Returns how many steps of progress it shows for one target. */
  int progressSteps();

  /** Prepares one target; for the first load, this follows directly after the target's start. */
  default void warmUp(Subject subject) throws IOException {}

  /** Measures all targets in turn. */
  void measure(List<Subject> subjects) throws IOException;

  /** Gives a target its keys back, if the load has lost them and another one follows. */
  default void restore(Subject subject) throws IOException {}

  /**
   * Returns what has been measured so far, without side effects. It is also called at each step of
   * {@link #measure}, so that an interrupted run keeps its results.
   */
  Section report();

  /** Returns the servers beside the targets that {@link #measure} has started itself. */
  default List<Report.TargetFacts> peers() {
    return List.of();
  }
}
