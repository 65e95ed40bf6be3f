package io.mooring.member;

import static io.mooring.member.Machines.serve;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import io.mooring.member.Machines.Machine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Members that return without their data, and with the flags of their first start. */
@Tag("gate")
@SuppressWarnings("NullAway.Init") // set before each test
class LostDiskTest {

  private Machines machines;
  private Machine a;
  private Machine b;
  private Machine c;

  @BeforeEach
  void found(@TempDir Path directory) {
    machines = new Machines(directory);
    a = machines.add("a");
    b = machines.add("b");
    c = machines.add("c");
    machines.list(a, b, c);
    serve(a, b, c);
  }

  @AfterEach
  void stop() {
    machines.close();
  }

  @Test
  @Covers({"P5", "R30"})
  void anEmptiedMemberElectsNoLeaderThatLacksAWriteAndItsOldDiskMayReturn() throws IOException {
    Path disk = loseADiskThatHasAWriteWhichOnlyOneOtherHas();
    assertThat(a.dataDir.resolve("member")).doesNotExist();
    serve(b);
    assertThat(c.keys()).containsExactly("paid");

    a.putBack(disk);
    serve(a);
    b.kill();
    a.put("again");
    assertThat(a.keys()).containsExactly("again", "paid");
  }

  @Test
  @Covers("R30")
  void directoriesOfAnOlderReleaseAreRecognizedAfterTheirFirstStart() throws IOException {
    for (Machine machine : List.of(a, b, c)) {
      machine.kill();
      Files.delete(machine.dataDir.resolve("member/DIRECTORIES"));
    }
    serve(a, b, c);
    loseADiskThatHasAWriteWhichOnlyOneOtherHas();
    serve(b);
    assertThat(c.keys()).containsExactly("paid");
  }

  /** Afterwards only c runs, and waits for a majority. */
  private Path loseADiskThatHasAWriteWhichOnlyOneOtherHas() {
    c.kill();
    a.put("paid");
    b.kill();
    Path disk = a.loseDisk();
    a.start();
    a.awaitOpen(); // no member has answered its probe
    c.start();
    assertThat(a.awaitEnd())
        .contains("has already been bootstrapped with a data directory other than");
    assertThat(c.serves()).isFalse();
    return disk;
  }

  @Test
  @Covers("R30")
  void theSurvivorOfTwoLostDisksStopsAndKeepsItsData() {
    a.put("old");
    assertThat(c.keys()).containsExactly("old");
    c.kill();
    a.loseDisk();
    b.loseDisk();
    serve(a, b);
    a.put("new");

    c.start();
    assertThat(c.awaitEnd()).contains("has a different history from this member", "is unchanged");
    assertThat(a.keys()).containsExactly("new");

    a.kill();
    b.kill();
    c.flags.put("force-new-cluster", "true");
    serve(c);
    assertThat(c.keys()).containsExactly("old");
  }

  @Test
  void aReplacementThatIsStartedAsNewNamesTheSettingAndLeavesNothing() {
    a.put("old");
    long oldId = c.id();
    c.loseDisk();
    a.removeMember(oldId);
    a.addMember(c, false);
    b.keys(); // so that both describe the added member

    c.start();
    assertThat(c.awaitEnd()).contains("initial-cluster-state: set to new", "set it to existing");
    assertThat(c.dataDir).doesNotExist();

    a.kill();
    b.kill();
    c.start();
    c.awaitOpen(); // under its old id, since no member has answered
    serve(a, b);
    assertThat(c.awaitEnd())
        .contains("already been bootstrapped", "initial-cluster-state existing");
    assertThat(c.dataDir.resolve("member")).doesNotExist();

    c.flags.put("initial-cluster-state", "existing");
    serve(c);
    assertThat(c.keys()).containsExactly("old");
  }
}
