package io.mooring.damage;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.internalpb.CompareResponse;
import io.mooring.api.testing.Covers;
import io.mooring.damage.ComparisonDecision.Cluster;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Covers("P24")
class ComparisonDecisionTest {

  /**
   * The first member decides. A letter is a hash, in upper case if its member is verified; a star
   * marks an inherited store, brackets a learner, a dash silence, ! a mark, and ~ the need of a
   * snapshot.
   */
  @ParameterizedTest
  @CsvSource({
    "a, CONFIRMED",
    "a a -, CONFIRMED",
    "a a B, CONFIRMED",
    "a* a* a*, CONFIRMED",
    "a* a a, CONFIRMED",
    "a - -, UNOPPOSED",
    "a* a -, UNOPPOSED",
    "A [B] [B] - -, UNOPPOSED",
    "a B B, DISPUTED",
    "A B b, DISPUTED",
    "A B -, DISPUTED",
    "A B c, DISPUTED",
    "A B B - -, DISPUTED",
    "A B - [B], DISPUTED",
    "A B b*, DISPUTED",
    "[A] B B* B*, DISPUTED",
    "A B B, OUTVOTED",
    "A* B B, OUTVOTED",
    "[A] B, OUTVOTED",
    "A A B B B, OUTVOTED",
    "A B B B -, OUTVOTED",
    "A b !, DISPUTED",
    "A B ! - -, DISPUTED",
    "A B, NO_MAJORITY",
    "A B !, NO_MAJORITY",
    "A B ~, NO_MAJORITY",
    "A A B ! !, NO_MAJORITY",
    "A B C, NO_MAJORITY",
    "A B B*, NO_MAJORITY",
    "A A* B, NO_MAJORITY",
    "A A B B, NO_MAJORITY"
  })
  void decides(String members, ComparisonDecision.Verdict expected) {
    List<Long> voters = new ArrayList<>();
    Map<Long, CompareResponse> hashes = new HashMap<>();
    Cluster cluster = new Cluster(voters, new HashSet<>(), new HashSet<>(), false);
    long id = 0;
    for (String member : members.split(" ")) {
      id++;
      boolean learner = member.startsWith("[");
      char hash = member.charAt(learner ? 1 : 0);
      if (!learner) {
        voters.add(id);
      }
      if (hash == '!') {
        cluster.markedCorrupt().add(id);
      } else if (hash == '~') {
        cluster.lagging().add(id);
      } else if (hash != '-') {
        hashes.put(
            id,
            CompareResponse.newBuilder()
                .setHash(Character.toLowerCase(hash))
                .setVerified(Character.isUpperCase(hash))
                .setInherited(member.contains("*"))
                .build());
      }
    }

    assertThat(ComparisonDecision.conclude(1, cluster, HashMismatch.NONE, 1, hashes).verdict())
        .isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({"1024, DISPUTED", "2048, CONFIRMED"})
  void onlyAgreementFromItsCheckpointOnEndsADispute(
      long index, ComparisonDecision.Verdict expected) {
    Cluster cluster = new Cluster(List.of(1L, 2L), Set.of(), Set.of(), false);
    CompareResponse same = CompareResponse.getDefaultInstance();
    HashMismatch before = new HashMismatch(2048, Map.of(2L, false));

    assertThat(
            ComparisonDecision.conclude(1, cluster, before, index, Map.of(1L, same, 2L, same))
                .verdict())
        .isEqualTo(expected);
  }
}
