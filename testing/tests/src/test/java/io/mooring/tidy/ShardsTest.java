package io.mooring.tidy;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.testing.Sources;
import io.mooring.tidy.Shards.Assignment;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** No test is left that CI never runs. */
@EnabledOnOs(value = OS.LINUX, disabledReason = "runs the scripts of CI")
class ShardsTest {

  private static final Pattern TEST_METHOD =
      Pattern.compile("(?m)^ *@(Test|ParameterizedTest|RepeatedTest|TestFactory)\\b");

  @Test
  void aShardRunsEveryTest() {
    List<Path> tests =
        Sources.javaFiles().stream()
            .filter(file -> TEST_METHOD.matcher(Sources.read(file)).find())
            .toList();
    assertThat(tests).hasSizeGreaterThan(400);
    // The module tests runs this check after whichever of its tests were asked for.
    assertThat(tests.stream().filter(file -> !Shards.runs(file)).map(Sources::name))
        .containsExactly("testing/tests/src/test/java/io/mooring/it/LeftBehindCheck.java");
  }

  @Test
  void eachClassIsInOneOfTheShardsThatACommitCanSelect() {
    List<Integer> shards = Shards.script("all").stream().map(Integer::valueOf).toList();
    assertThat(Shards.ASSIGNMENTS).map(Assignment::file).doesNotHaveDuplicates();
    assertThat(Shards.ASSIGNMENTS).map(Assignment::shard).hasSameElementsAs(shards);
    assertThat(Shards.script("selected")).map(Integer::valueOf).hasSize(1).isSubsetOf(shards);
  }
}
