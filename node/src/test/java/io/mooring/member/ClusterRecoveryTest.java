package io.mooring.member;

import static io.mooring.member.Machines.serve;
import static io.mooring.testing.TestCluster.until;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import io.mooring.member.Machines.Machine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A recovery acts once, whatever stays in the settings. */
@Tag("gate")
@SuppressWarnings("NullAway.Init") // set before each test
class ClusterRecoveryTest {

  private static final String FORCE = "force-new-cluster";

  private Machines machines;
  private Machine a;
  private Machine b;
  private Machine c;

  @BeforeEach
  void found(@TempDir Path directory) {
    machines = new Machines(directory).flag("initial-cluster-state", "auto");
    a = machines.add("a");
    b = machines.add("b");
    c = machines.add("c");
    machines.list(a, b, c);
    serve(a, b, c);
    a.put("before");
    b.loseDisk();
    c.loseDisk();
    a.kill();
  }

  @AfterEach
  void stop() {
    machines.close();
  }

  @Test
  @Covers("R21")
  void aFlagThatIsLeftBehindRemovesNoMemberAndASecondRecoveryIsPossible() {
    recoverByFlag();
    a.kill();
    b.put("acknowledged");
    serve(a);
    assertThat(a.keys()).containsExactly("acknowledged", "before");
    assertThat(a.members()).hasSize(3);

    a.kill();
    b.kill();
    c.kill();
    a.recover();
    serve(a);
    assertThat(a.members()).hasSize(1);
    assertThat(a.keys()).containsExactly("acknowledged", "before");
  }

  @Test
  void theFlagActsAgainAfterAStartWithoutIt() {
    recoverByFlag();
    a.kill();
    a.flags.remove(FORCE);
    serve(a);
    a.kill();
    b.kill();
    c.kill();
    a.flags.put(FORCE, "true");
    serve(a);
    assertThat(a.members()).hasSize(1);
  }

  /** The log shows the first time that the flag is new, and later that it may not be. */
  @Test
  void aFlagThatAnEarlierReleaseHasObeyedIsIgnored() throws IOException {
    Files.delete(a.dataDir.resolve("member/DIRECTORIES"));
    recoverByFlag();
    a.kill();
    a.forgetStarts();
    b.put("acknowledged");
    for (int start = 0; start < 2; start++) {
      serve(a);
      assertThat(a.keys()).containsExactly("acknowledged", "before");
      assertThat(a.members()).hasSize(3);
      a.kill();
    }
  }

  private void recoverByFlag() {
    a.flags.put(FORCE, "true");
    serve(a);
    serve(b, c);
    until(() -> a.members().stream().filter(member -> !member.getIsLearner()).count() == 3);
  }
}
