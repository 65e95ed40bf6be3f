package io.mooring.bench;

import io.mooring.bench.options.ClientOptions;
import io.mooring.bench.options.ClusterOptions;
import io.mooring.bench.options.CompactionOptions;
import io.mooring.bench.options.MemberOptions;
import io.mooring.bench.options.StoreOptions;
import io.mooring.bench.report.Doubt;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Report;
import io.mooring.bench.report.Section;
import io.mooring.bench.report.Unit;
import io.mooring.bench.target.LocalServers;
import io.mooring.bench.target.Production;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import picocli.CommandLine.Command;

/**
 * One load of the command line, which becomes one section of the report.
 *
 * <p>picocli's annotations on the class declare its name, its help and its options: its own as
 * fields, and the groups that it {@link #uses}. They are filled after the constructor has run. Its
 * methods belong to the main thread.
 */
abstract class Workload {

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

  final Setup setup;
  final Progress progress;
  final Set<String> warnings = new LinkedHashSet<>();

  // The groups of options. The last two are its own; all loads of the setup share the others.
  final StoreOptions store;
  final ClientOptions clients;
  final ClusterOptions cluster;
  final MemberOptions members;
  final CompactionOptions compaction;
  final Turns turns;
  final WarmUp warmUp;

  /** The servers beside the targets that {@link #measure} has started itself. */
  final List<Report.TargetFacts> peers = new ArrayList<>();

  /** Those of its declared options on which its results do not depend. */
  final Set<String> unusedOptions = new HashSet<>();

  /** The size of the clusters unless another is asked for. */
  int usualMembers = 1;

  /** Whether it loads the keys itself, so that targets need not have them before. */
  boolean loadsKeys;

  /** Whether its clients use TLS, and log in again after a member has restarted. */
  boolean suitsProduction;

  /** Whether the options that {@code --quick} sets make it short. */
  boolean suitsQuick;

  final Scope scope;
  private final List<Object> groups = new ArrayList<>();

  Workload(Setup setup, Scope scope) {
    this.setup = setup;
    this.scope = scope;
    suitsProduction = !scope.startsOwnMembers();
    progress = setup.progress();
    store = setup.store();
    clients = setup.clients();
    cluster = setup.cluster();
    members = cluster.members();
    compaction = setup.compaction();
    turns = new Turns(progress);
    warmUp = new WarmUp(progress);
  }

  /** Declares exactly the groups of options that it takes, since {@link Plan} names all others. */
  final void uses(Object... optionGroups) {
    groups.addAll(List.of(optionGroups));
  }

  /** Returns the objects whose fields are its options. */
  final List<Object> optionHolders() {
    return Stream.concat(groups.stream(), Stream.of(this)).toList();
  }

  /** Returns the word that chooses it. */
  String name() {
    return getClass().getAnnotation(Command.class).name();
  }

  /**
   * Checks its options together, before anything is started.
   *
   * @throws IllegalArgumentException names what is wrong
   */
  void check() {}

  /** Returns about how long it takes for one target; NaN if that depends on the target's speed. */
  double expectedSeconds() {
    return Double.NaN;
  }

  /** Prepares one target; for the first load, this follows directly after the target's start. */
  void warmUp(Subject subject) throws IOException {}

  /** Measures all targets; unless it is overridden, in one turn each. */
  void measure(List<Subject> subjects) throws IOException {
    Turns.once(subjects, subject -> turn(subject, subjects));
  }

  /** Measures one of the targets once. A load that has its own {@link #measure} may not need it. */
  void turn(Subject subject, List<Subject> all) throws IOException {}

  /**
   * Gives a target its members and keys back, if the load has lost them and another one follows.
   */
  void restore(Subject subject) throws IOException {
    if (subject.target instanceof LocalServers servers && servers.processes().isEmpty()) {
      subject.startEmpty();
    }
    if (!subject.filled) {
      subject.fill();
    }
  }

  /**
   * Returns what has been measured so far, without side effects. It is also called at each step of
   * {@link #measure}, so that an interrupted run keeps its results.
   */
  abstract Section report();

  /** Returns those of its warnings so far that can void an answer. */
  Map<Doubt, String> doubts() {
    return Map.of();
  }

  /** Begins a report, with the warnings so far and the settings that every load must name. */
  final Section section(String description, List<Metric> metrics) {
    String settings =
        (groups.contains(compaction) ? compaction.describe() : "")
            + (setup.run().isProduction() ? Production.DESCRIPTION : "");
    if (setup.run().peerDelayNs() > 0) {
      settings +=
          " Traffic between members is delayed by %s in each direction."
              .formatted(Unit.MICROSECONDS.format(setup.run().peerDelayNs() / 1e3));
    }
    return Section.of(name(), description + settings, metrics)
        .withWarnings(doubts().values())
        .withWarnings(warnings)
        .withWarnings(warmUp.warnings());
  }
}
