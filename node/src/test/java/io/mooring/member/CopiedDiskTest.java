package io.mooring.member;

import static io.mooring.member.Machines.serve;
import static io.mooring.testing.TestCluster.until;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import io.mooring.base.CapturedLog;
import io.mooring.member.Machines.Machine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A copy of a member's data directory: on another machine, or later on its own. */
@Tag("gate")
@SuppressWarnings("NullAway.Init") // set before each test
class CopiedDiskTest {

  private Machines machines;
  private Machine a;
  private Machine b;
  private Machine c;

  /** Has a copy of the directory of c, which is stopped. */
  private Machine clone;

  @BeforeEach
  void found(@TempDir Path directory) throws IOException {
    machines = new Machines(directory);
    a = machines.add("a");
    b = machines.add("b");
    c = machines.add("c");
    clone = machines.add("clone");
    machines.list(a, b, c);
    serve(a, b, c);
    c.put("old");
    c.kill();
    copy(c, clone);
  }

  @AfterEach
  void stop() {
    machines.close();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Covers({"P5", "F29"})
  void aCloneElectsNoLeaderThatLacksAWrite(boolean ofEarlierRelease) throws IOException {
    if (ofEarlierRelease) {
      clone.forgetStarts();
    }
    writeWithoutB();
    b.start();
    clone.start();
    assertThat(clone.awaitEnd())
        .contains("belongs to member c at " + c.peerUrl, "was started as clone", "--moved-from c");
    serve(c);
    assertThat(b.keys()).containsExactly("acknowledged", "old");
  }

  @Test
  void aMemberMovesIfTheOperatorSaysSoOrItKeepsItsName() {
    clone.flags.put("moved-from", "c");
    try (CapturedLog log = CapturedLog.of(MemberStorage.class)) {
      serve(clone);
      assertThat(log.take()).anyMatch(line -> line.matches("WARN moved-from .*remove it.*"));
    }
    clone.kill();
    clone.flags.clear();
    serve(clone);
    clone.kill();

    Machine next = machines.add("next");
    next.flags.put("data-dir", clone.dataDir.toString());
    next.flags.put("moved-from", "c");
    next.start();
    assertThat(next.awaitEnd()).contains("belongs to member clone");
    next.flags.put("name", "clone");
    serve(next);
    a.kill();
    next.put("new");
    assertThat(b.keys()).containsExactly("new", "old");
  }

  @Test
  @Covers("F29")
  void aCloneWithTheNameOfItsOriginalExitsAndStaysOut() {
    serve(c);
    clone.flags.put("name", "c");
    clone.start();
    assertThat(clone.awaitEnd())
        .contains("is connected to another process that uses this member's ID");
    c.put("new");

    c.kill();
    clone.start();
    assertThat(clone.awaitEnd()).contains("rejected it as a copy of member c");
  }

  @Test
  @Covers("F21")
  void aMemberWhoseDiskWasSetBackNeverVotesAgain() throws IOException {
    serve(c);
    // Only a leader that remembers what c has acknowledged notices the loss; a new one repairs it.
    while (!c.hasEnded()) {
      List.of("1", "2", "3").forEach(c::put);
      c.loseDisk();
      copy(clone, c);
      c.start();
      until(() -> c.hasEnded() || c.serves());
    }
    assertThat(c.awaitEnd())
        .contains("this member's disk was rolled back")
        .doesNotContain("internal error");

    a.kill();
    b.kill();
    c.start(); // no member is left that could tell it again
    assertThat(c.awaitEnd())
        .contains("disk was rolled back", "cannot safely vote", "member remove");
    c.recover();
    serve(c);
    assertThat(c.keys()).contains("old");
  }

  @Test
  @Covers("F21")
  void theMemberThatHasTheLostWriteSaysSoAndCanBeRecovered() throws IOException {
    writeWithoutB();
    c.putBack(clone.dataDir);
    serve(b, c);
    b.put("other");
    a.start();
    assertThat(a.awaitEnd())
        .contains("the leader is missing committed writes")
        .doesNotContain("internal error");
    a.start();
    assertThat(a.awaitEnd()).contains("will not repair itself", "mooring recover");

    a.recover();
    serve(a); // although its former cluster runs
    assertThat(a.keys()).containsExactly("acknowledged", "old");
    assertThat(b.awaitEnd()).contains("permanently removed");
    assertThat(c.awaitEnd()).contains("permanently removed");
  }

  @Test
  @Covers("F21")
  void theLogThatHasTheLostWriteIsNotGivenUpForARepair() throws IOException {
    writeWithoutB();
    c.putBack(clone.dataDir);
    serve(b, c);
    List.of("1", "2", "3", "4").forEach(b::put); // beyond the log of a
    a.damageStore();

    a.start();

    assertThat(a.awaitEnd())
        .contains("the cluster is missing committed writes", "will not repair itself");
  }

  private static void copy(Machine from, Machine to) throws IOException {
    try (Stream<Path> files = Files.walk(from.dataDir)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.dataDir.resolve(from.dataDir.relativize(file)));
      }
    }
  }

  /**
   * Afterwards no member runs. The write has a term that b knows. Otherwise a copy of c could elect
   * b in that term again, and their entries would look like those that they lack.
   */
  private void writeWithoutB() {
    serve(c);
    a.takeLead();
    b.put("old");
    b.kill();
    a.put("acknowledged");
    a.put("acknowledged"); // the log records a commit with the next write
    a.kill();
    c.kill();
  }
}
