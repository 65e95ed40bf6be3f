package io.mooring.damage;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.internalpb.CompareAnswer;
import io.mooring.api.testing.Covers;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Covers("P24")
class ComparisonDecisionTest {

  /**
   * The first member decides. A letter is a hash, in upper case if its member is verified; a star
   * marks an inherited store, brackets a learner, and a dash silence.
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
    "A B, NO_MAJORITY",
    "A B C, NO_MAJORITY",
    "A B B*, NO_MAJORITY",
    "A A* B, NO_MAJORITY",
    "A A B B, NO_MAJORITY"
  })
  void decides(String members, ComparisonDecision.Verdict expected) {
    List<Long> voters = new ArrayList<>();
    Map<Long, CompareAnswer> hashes = new HashMap<>();
    long id = 0;
    for (String member : members.split(" ")) {
      id++;
      boolean learner = member.startsWith("[");
      char hash = member.charAt(learner ? 1 : 0);
      if (!learner) {
        voters.add(id);
      }
      if (hash != '-') {
        hashes.put(
            id,
            CompareAnswer.newBuilder()
                .setHash(Character.toLowerCase(hash))
                .setVerified(Character.isUpperCase(hash))
                .setInherited(member.contains("*"))
                .build());
      }
    }

    assertThat(ComparisonDecision.decide(1, voters, hashes)).isEqualTo(expected);
  }
}
