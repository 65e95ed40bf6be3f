package io.mooring.it.registry.table;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mooring.it.registry.table.Sample.Effect;
import io.mooring.testkit.MooringCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs all samples under one condition at a time. Each call must succeed unless the condition
 * excuses it, the state must be what its answers said, and at the end nothing may be left.
 *
 * <p>The samples call every JSON, Eureka and Consul route and the Java client. The conditions are
 * changing users, a full store, sixteen contending callers, a lagging member, a leader change, and
 * another namespace abusing its limits.
 */
@Tag("gate")
class EveryRouteIT {

  /** Members finish some work after the answer, such as applying a drain. */
  private static final Duration SETTLING = Duration.ofSeconds(15);

  /**
   * Delete marks are collected in the background, possibly after a throttled scan of all sessions.
   * That scan takes 40 s for a namespace at its session limit.
   */
  private static final Duration COLLECTING = Duration.ofSeconds(90);

  private static final String DELETE_MARKS = "/mooring/consul/deleted/";

  /** Consul's indexes are the revisions of these keys, so they stay. */
  private static final Pattern MARK =
      Pattern.compile("/mooring/consul/(last-write|last-session|anchor)$");

  private final List<String> faults = new ArrayList<>();

  @Test
  void whileUsersChange() throws Exception {
    run(1, Condition.ChangingUsers::new);
  }

  @Test
  void inAFullStore() throws Exception {
    run(1, Condition.FullStore::new);
  }

  @Test
  void whenSixteenCallersContend() throws Exception {
    run(3, Condition.Contention::new);
  }

  @Test
  void atAMemberThatLags() throws Exception {
    run(3, Condition.LaggingMember::new);
  }

  @Test
  void whileTheLeaderChanges() throws Exception {
    run(3, Condition.ChangingLeader::new);
  }

  @Test
  void besideANamespaceThatAbusesItsLimits() throws Exception {
    // The engine memory would be full first, since no quota lifts the limit of its small heap.
    run(1, MooringCluster.builder().engine("lmdb"), Condition.NoisyNeighbour::new);
  }

  private void run(int memberCount, Function<Site, Condition> conditionOf) throws Exception {
    run(memberCount, MooringCluster.builder(), conditionOf);
  }

  private void run(
      int memberCount, MooringCluster.Builder cluster, Function<Site, Condition> conditionOf)
      throws Exception {
    try (Site site = new Site(memberCount, cluster)) {
      Condition condition = conditionOf.apply(site);
      Set<String> before = site.contents();
      List<Trial> trials = new ArrayList<>();
      Stream.concat(HttpSamples.all().stream(), JavaSamples.all().stream())
          .forEach(sample -> trials.add(new Trial(site, sample, "s" + trials.size())));
      trials.forEach(condition::prepare);

      condition.begin();
      boolean answersLost = false;
      for (Trial trial : trials) {
        List<Answer> answers = condition.send(trial);
        judge(condition, trial, answers);
        answersLost |= condition instanceof Condition.ChangingLeader && answers.size() > 1;
      }
      condition.end();

      for (Trial trial : trials) {
        trial.deregister();
      }
      site.closeClients();
      if (answersLost) {
        site.cluster.advance(Duration.ofHours(3)); // ends the leases whose grants were not answered
      }
      checkNothingIsLeft(site, before);
    } catch (AssertionError | RuntimeException e) {
      throw new AssertionError(e + "\nafter these faults:\n" + String.join("\n", faults), e);
    }
    assertThat(String.join("\n", faults)).isEmpty();
  }

  private void judge(Condition condition, Trial trial, List<Answer> answers) {
    Sample sample = trial.sample;
    List<Answer> notDone = answers.stream().filter(answer -> !answer.isDone()).toList();
    if (!notDone.isEmpty() && !condition.excuses(sample, answers)) {
      faults.add(
          "%s%n    %s of %s answers: %s"
              .formatted(sample, notDone.size(), answers.size(), notDone.get(0)));
      return;
    }
    Effect effect = sample.effect();
    if (effect == null) {
      return;
    }
    boolean refused = answers.stream().allMatch(Answer::isFailed);
    Supplier<Answer> state = () -> effect.read().make(trial, trial.site.other, 0);
    trial.site.catchUp(trial.site.other);
    if (!settles(state, found -> effect.holdsFor(found) != refused)) {
      faults.add(
          "%s%n    answered %s, but %s says %s"
              .formatted(sample, answers.get(0), effect.read(), state.get().text().strip()));
    }
  }

  private void checkNothingIsLeft(Site site, Set<String> before) {
    Supplier<List<String>> left =
        () ->
            site.contents().stream()
                .filter(name -> !before.contains(name) && !MARK.matcher(name).find())
                .toList();
    if (!settles(left, names -> names.stream().allMatch(name -> name.startsWith(DELETE_MARKS)))
        || !settles(left, List::isEmpty, COLLECTING)) {
      List<String> names = left.get();
      faults.add(names.size() + " are left: " + names.subList(0, Math.min(20, names.size())));
      return;
    }
    // A timer that is left would probe or write.
    site.cluster.advance(Duration.ofSeconds(1));
    int probeCount = site.probeCount();
    long revision = site.catchUp(site.other);
    site.cluster.advance(Duration.ofDays(30));
    assertThat(site.probeCount()).as("probes").isEqualTo(probeCount);
    assertThat(site.catchUp(site.other)).as("the revision").isEqualTo(revision);
  }

  private static <T> boolean settles(Supplier<T> state, Predicate<T> wanted) {
    return settles(state, wanted, SETTLING);
  }

  private static <T> boolean settles(Supplier<T> state, Predicate<T> wanted, Duration timeout) {
    try {
      await()
          .pollInSameThread()
          .pollDelay(Duration.ZERO)
          .pollInterval(Duration.ofMillis(20))
          .atMost(timeout)
          .until(state::get, wanted);
      return true;
    } catch (ConditionTimeoutException e) {
      return false;
    }
  }
}
