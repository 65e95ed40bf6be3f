package io.mooring.damage;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.internalpb.CompareResponse;
import io.mooring.api.testing.Covers;
import io.mooring.api.testing.Volume;
import io.mooring.damage.ComparisonDecision.Cluster;
import io.mooring.damage.ComparisonDecision.Conclusion;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs the rules of comparison from every state of a cluster, with every single event in one of the
 * first rounds. Then the silent members return. No member may give a store while a dissent stands
 * against it, none may wait without the alarm, and a sound majority is never harmed.
 */
@Covers("P24")
class DisputeStatesTest {

  private static final int EVENT_ROUNDS = 3;
  private static final int LAST_ROUNDS = 6;

  private enum Presence {
    RUNNING,
    SILENT,
    MARKED,
    /** It needs a snapshot of the leader. */
    LAGGING
  }

  private enum Event {
    NONE,
    RESTART,
    SILENCE,
    DAMAGE
  }

  /**
   * The first state of a member.
   *
   * @param flawed whether its store fails a verification
   */
  private record Start(Presence presence, char hash, boolean inherited, boolean flawed) {}

  private static final List<Start> STARTS =
      List.of(
          new Start(Presence.RUNNING, 'x', false, false),
          new Start(Presence.RUNNING, 'y', false, false),
          new Start(Presence.RUNNING, 'z', false, false),
          new Start(Presence.RUNNING, 'x', true, false),
          new Start(Presence.RUNNING, 'y', true, false),
          new Start(Presence.RUNNING, 'x', false, true),
          new Start(Presence.RUNNING, 'w', false, true),
          new Start(Presence.SILENT, 'x', false, false),
          new Start(Presence.SILENT, 'y', false, false),
          new Start(Presence.SILENT, 'x', true, false),
          new Start(Presence.MARKED, '-', false, false),
          new Start(Presence.LAGGING, '-', false, false));

  private int alarms;
  private int agreements;

  @Test
  void threeMembersInEveryOrder() {
    enumerate(new ArrayList<>(), 3, true, this::runWithEachEvent);
    assertThat(List.of(alarms, agreements)).allMatch(count -> count > 1_000);
  }

  @Test
  @Tag("gate")
  void fiveMembers() {
    List<List<Start>> clusters = new ArrayList<>();
    enumerate(new ArrayList<>(), 5, false, starts -> clusters.add(List.copyOf(starts)));
    for (int i = 0; i < clusters.size(); i += Volume.of(7, 1)) {
      runWithEachEvent(clusters.get(i));
    }
    assertThat(List.of(alarms, agreements)).allMatch(count -> count > 1_000);
  }

  private static void enumerate(
      List<Start> chosen, int size, boolean everyOrder, Consumer<List<Start>> each) {
    if (chosen.size() == size) {
      each.accept(chosen);
      return;
    }
    int first = everyOrder || chosen.isEmpty() ? 0 : STARTS.indexOf(chosen.get(chosen.size() - 1));
    for (Start next : STARTS.subList(first, STARTS.size())) {
      chosen.add(next);
      enumerate(chosen, size, everyOrder, each);
      chosen.remove(chosen.size() - 1);
    }
  }

  private void runWithEachEvent(List<Start> starts) {
    new Run(starts).run(Event.NONE, 0, 0);
    for (Event event : List.of(Event.RESTART, Event.SILENCE, Event.DAMAGE)) {
      for (int victim = 0; victim < starts.size(); victim++) {
        boolean runs = starts.get(victim).presence != Presence.SILENT;
        boolean likeThePrevious = victim > 0 && starts.get(victim).equals(starts.get(victim - 1));
        for (int round = 1; runs && !likeThePrevious && round < EVENT_ROUNDS; round++) {
          try {
            new Run(starts).run(event, victim, round);
          } catch (AssertionError e) {
            throw new AssertionError(
                "%s: %s, %s of member %s before round %s"
                    .formatted(e.getMessage(), starts, event, victim, round),
                e);
          }
        }
      }
    }
  }

  private static final class Member {
    final long id;
    Presence presence;
    char hash;
    boolean inherited;
    boolean flawed;
    boolean verified;
    boolean replaced;
    HashMismatch dispute = HashMismatch.NONE;
    final Set<Long> refused = new HashSet<>();

    /** Those that it has seen dissent after their verification, kept apart from the rules. */
    final Set<Member> opponents = new HashSet<>();

    Member(long id, Start start) {
      this.id = id;
      presence = start.presence;
      hash = start.hash;
      inherited = start.inherited;
      flawed = start.flawed;
    }

    CompareResponse vote() {
      return CompareResponse.newBuilder()
          .setHash(hash)
          .setVerified(verified)
          .setInherited(inherited)
          .build();
    }
  }

  private final class Run {
    private final List<Member> members = new ArrayList<>();
    private final List<Long> voters = new ArrayList<>();
    private boolean alarmed;
    private long index;

    Run(List<Start> starts) {
      for (Start start : starts) {
        voters.add((long) members.size());
        members.add(new Member(members.size(), start));
      }
    }

    void run(Event event, int victim, int eventRound) {
      List<Member> sound =
          members.stream()
              .filter(it -> it.hash == 'x' && !it.inherited && !it.flawed)
              .filter(it -> event != Event.DAMAGE || it.id != victim)
              .toList();
      for (int round = 0; round < EVENT_ROUNDS + 2; round++) {
        if (round == eventRound) {
          strike(members.get(victim), event);
        }
        round();
      }
      those(Presence.SILENT).forEach(member -> member.presence = Presence.RUNNING);
      for (int round = 0; round < LAST_ROUNDS && !allAgree(); round++) {
        round();
      }
      if (isMajority(sound.size())) {
        require(!alarmed, "an alarm beside a sound majority");
        require(sound.stream().allMatch(it -> !it.replaced), "a sound member was replaced");
      }
      checkEnd();
    }

    /** Without a quorum the alarm cannot be written; the verdict then stands for the danger. */
    private void checkEnd() {
      if (alarmed) {
        alarms++;
      } else if (!those(Presence.RUNNING).isEmpty()) {
        require(allAgree(), "a member waits without the alarm");
        agreements++;
      }
    }

    private boolean allAgree() {
      char hash = members.get(0).hash;
      return those(Presence.RUNNING).size() == members.size()
          && members.stream().allMatch(it -> it.hash == hash && !it.dispute.isUnresolved());
    }

    private void strike(Member victim, Event event) {
      if (victim.presence == Presence.RUNNING && event != Event.NONE) {
        victim.verified = false;
        victim.refused.clear();
        victim.presence =
            switch (event) {
              case SILENCE -> Presence.SILENT;
              case DAMAGE -> Presence.MARKED;
              default -> Presence.RUNNING;
            };
      }
    }

    private void round() {
      index++;
      those(Presence.RUNNING).forEach(this::compare);
      List<Member> helpers = those(Presence.RUNNING);
      for (Member helper : helpers) {
        those(Presence.MARKED).forEach(receiver -> offer(helper, receiver));
      }
      if (!helpers.isEmpty()) {
        those(Presence.LAGGING).forEach(receiver -> offer(helpers.get(0), receiver));
      }
    }

    private void compare(Member member) {
      List<Member> running = those(Presence.RUNNING);
      Map<Long, CompareResponse> hashes = new HashMap<>();
      running.forEach(other -> hashes.put(other.id, other.vote()));
      Set<Long> marked =
          those(Presence.MARKED).stream().map(it -> it.id).collect(Collectors.toSet());
      member.refused.removeAll(hashes.keySet());
      Cluster cluster = new Cluster(voters, marked, member.refused, alarmed);
      noteOpponents(member, running);
      Conclusion conclusion =
          ComparisonDecision.conclude(member.id, cluster, member.dispute, index, hashes);
      member.dispute = conclusion.hashMismatch();
      switch (conclusion.verdict()) {
        case CONFIRMED -> member.inherited = false;
        case OUTVOTED -> member.presence = Presence.MARKED;
        case NO_MAJORITY -> alarmed = true;
        case UNOPPOSED, DISPUTED -> {}
      }
      if (member.dispute.isUnresolved()
          || running.stream().anyMatch(it -> it.hash != member.hash)) {
        member.verified = !member.flawed;
        member.presence = member.flawed ? Presence.MARKED : member.presence;
      }
    }

    private void noteOpponents(Member member, List<Member> running) {
      List<Member> agreeing = running.stream().filter(it -> it.hash == member.hash).toList();
      running.stream().filter(it -> it.verified).forEach(member.opponents::add);
      agreeing.forEach(member.opponents::remove);
      member.opponents.removeIf(it -> alarmed && it.presence == Presence.MARKED);
      if (isMajority(agreeing.stream().filter(it -> !it.inherited).count())) {
        member.opponents.clear();
      }
    }

    private void offer(Member helper, Member receiver) {
      if (helper.dispute.isUnresolved()) {
        if (receiver.presence == Presence.LAGGING) {
          helper.refused.add(receiver.id);
        }
      } else if (helper.flawed) {
        helper.presence = Presence.MARKED; // the receiver refuses it, and it verifies itself
      } else {
        require(helper.opponents.isEmpty(), "a disputed store is given away");
        receiver.presence = Presence.RUNNING;
        receiver.hash = helper.hash;
        receiver.inherited = true;
        receiver.replaced = true;
        receiver.flawed = false;
        receiver.verified = false;
        receiver.dispute = HashMismatch.NONE;
        receiver.opponents.clear();
      }
    }

    private boolean isMajority(long count) {
      return 2 * count > members.size();
    }

    private List<Member> those(Presence presence) {
      List<Member> found = new ArrayList<>(members);
      found.removeIf(member -> member.presence != presence);
      return found;
    }

    private void require(boolean fact, String otherwise) {
      if (!fact) {
        throw new AssertionError(otherwise);
      }
    }
  }
}
