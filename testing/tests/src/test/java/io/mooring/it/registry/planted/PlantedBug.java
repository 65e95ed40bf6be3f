package io.mooring.it.registry.planted;

import io.mooring.sim.mutant.SourceChange;

/** A bug for each guarantee of the registry, with the one test that must find it. */
enum PlantedBug {

  /** Consul's readers get the weights as they were sent, so 10 is more than the default of 1. */
  G1_WEIGHTS_OF_TWO_SCALES(
      "it.registry.model.RegistryModelIT#everyDoorDoesWhatItSaysToEveryKindOfInstance",
      "G1: CONSUL",
      "dialect.consul.catalog.ListedInstance",
      "if (!sameScale) {",
      "if (listed.isEmpty()) {"),

  /** The grace after an outage passes over Eureka's instances. */
  G2_NO_GRACE_FOR_EUREKA(
      "it.registry.model.RegistryModelIT#theClientsOfAHungMemberStayAndTheDeadLeaveAfterTheGrace",
      "G2: pay/eureka-\\d+ is ABSENT",
      "catalogue.Dependents",
      "List.of(\"\", \"api\")",
      "List.of(\"\", \"api\", \"eureka\")"),

  /** A probe that a cut blocks counts, because the leader has not noticed the cut yet. */
  G2_PROBE_FAILS_BEFORE_THE_CUT_IS_NOTICED(
      "it.registry.RegionCutIT#aLostRegionKeepsItsInstancesUntilARecovery",
      "proxied DOWN",
      "health.HealthChecker",
      "!task.isCritical() && task.nextFailureReachesThreshold(probe);",
      "false;"),

  /** A probed instance that states no region is taken to be near the leader. */
  G2_PROBE_WITHOUT_A_REGION_COUNTS(
      "it.registry.RegionCutIT#aLostRegionKeepsItsInstancesUntilARecovery",
      "unlabeled DOWN",
      "health.PartitionedChecks",
      "regions.isEmpty() && mayGuess;",
      "false;"),

  /** An instance behind a lost read replica is removed. */
  G2_REMOVAL_BEHIND_A_LOST_REPLICA(
      "it.registry.RegionCutIT#withoutRegionsALostReplicaPreventsOnlyTheRemoval",
      "far DOWN",
      "health.HealthChecker",
      "|| partitioned.protectsFromRemoval(task)",
      ""),

  /** A lost region's probe keeps a Consul session alive. */
  G3_LOST_REGION_KEEPS_A_SESSION(
      "it.registry.RegionCutIT#aLostRegionKeepsItsInstancesUntilARecovery",
      "that a session depends on",
      "health.HealthChecker",
      "if (kind == DeferralPolicy.Kind.LOCK) {",
      "if (kind == null) {"),

  /** A recovered cluster waits for the regions of its predecessor. */
  G3_REGIONS_SURVIVE_A_RECOVERY(
      "it.registry.RegionCutIT#aLostRegionKeepsItsInstancesUntilARecovery",
      "after a recovery",
      "member.RegionFile",
      "&& stored.getHistory() == history();",
      ";"),

  /** Marking an instance down counts as an ordinary write, which a full store refuses. */
  G3_REMOVAL_WITHOUT_RESERVE(
      "it.registry.model.RegistryModelIT#theDeadLeaveAFullStore",
      "G3: .* is UP",
      "catalogue.control.InstanceKeys",
      "return Priority.REMOVAL;",
      "return Priority.ORDINARY;"),

  /** A client that has been away for longer than the window gets an ordinary delta. */
  G4_DELTA_AFTER_AN_ABSENCE(
      "it.registry.model.RegistryModelIT#aFollowerOfDeltasLearnsWhatWasReplacedDuringALongOutage",
      "G4: the follower of deltas",
      "dialect.eureka.DeltaCoverage",
      "historyCoversWindow && keptUp &&",
      "historyCoversWindow &&"),

  /** One namespace beyond its share makes DNS fail in all. */
  G5_ONE_FLAG_FOR_ALL_NAMESPACES(
      "it.registry.model.RegistryModelIT#aNamespaceThatFillsTheCatalogueTakesNoListFromAnother",
      "G5: .* SERVFAIL",
      "registry.dns.Zone",
      "!view.isIncomplete(namespace)",
      "!view.hasIncompleteNamespace()"),

  /** A blocking query goes on waiting when its member has lost the leader. */
  G6_QUERY_OUTLASTS_THE_LEADER(
      "it.registry.model.RegistryModelIT#aHolderWhoseMemberIsCutOffIsToldBeforeAnotherHasTheLock",
      "G6: the holder",
      "raft.Availability",
      "return leaderlessForReadsNs(member) >= LEADERLESS_THRESHOLD_NS;",
      "return false;"),

  /** A large request is counted, but never refused. */
  G7_LARGE_REQUESTS_ALWAYS_FIT(
      "registry.web.HttpMemoryTest#largeRequestsLeaveMemoryForSmallOnes",
      "Assertion",
      "registry.web.HttpMemory",
      "} else if (large.tryAcquire(bytes)) {",
      "} else if (large.acquire(bytes) > 0) {"),

  /** The sweep keeps marking the control key of an instance that has gone, and never deletes it. */
  G8_ORPHANED_DRAINS_STAY(
      "it.registry.year.RegistryYearIT#finishedWorkLeavesNoKeyAndNoLease",
      "(?s)G8: keys.*/mooring/registry/control/",
      "catalogue.control.OrphanedOverrideSweeper",
      "if (since == null) {",
      "if (since == null || since.isBefore(now)) {"),

  /** A namespace may take all of the catalogue's reserve. */
  G9_NO_SHARES(
      "catalogue.CatalogueIndexTest#aNamespaceThatRunsAwayLeavesTheOthersTheirInstancesAndCapacity",
      "Assertion",
      "catalogue.NamespaceShares",
      "Budget.of(freeBytes).sharedWithin(maxBorrowedPerFreeByte);",
      "Budget.of(freeBytes);"),

  /** A plain listener beside client certificates is taken for harmless. */
  G10_PLAIN_LISTENER_IN_SILENCE(
      "it.registry.DangersIT#aPlainDialectBesideClientCertificatesIsReported",
      "health warning plain-listener",
      "member.MemberTls",
      "} else if (!MemberUrl.isSecure(dialect.listen())) {",
      "} else if (MemberUrl.isSecure(dialect.listen())) {");

  private final String test;
  private final String symptom;
  private final String className;
  private final String correct;
  private final String wrong;

  /** Both classes are named without {@code io.mooring}. */
  PlantedBug(String test, String symptom, String className, String correct, String wrong) {
    this.test = test;
    this.symptom = symptom;
    this.className = className;
    this.correct = correct;
    this.wrong = wrong;
  }

  /** Returns the test as {@code CLASS#METHOD}. */
  String test() {
    return "io.mooring." + test;
  }

  /**
   * Returns a pattern in the test's failure, so that a failure for another cause does not count.
   */
  String symptom() {
    return symptom;
  }

  SourceChange change() {
    return new SourceChange(className, correct, wrong);
  }
}
