package io.mooring.background;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.internalpb.Command;
import io.mooring.api.testing.Covers;
import io.mooring.lease.LeaseWorld;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Automatic compaction with a real machine and a simulated clock. */
class AutoCompactionTest {

  private static final long MINUTE = TimeUnit.MINUTES.toNanos(1);
  private static final long HOUR = TimeUnit.HOURS.toNanos(1);

  @TempDir Path directory;

  @SuppressWarnings("NullAway.Init") // set before each
  private LeaseWorld world;

  @SuppressWarnings("NullAway.Init")
  private LeaseWorld.Member member;

  @BeforeEach
  void lead() {
    world = new LeaseWorld(3, directory);
    member = world.member(LeaseWorld.timing());
    world.lead(1);
    world.sim.runReady();
  }

  private AutoCompaction periodic(long retentionNs) {
    AutoCompaction compaction =
        AutoCompaction.periodic(member.loop, member.clock, member, member, member.id, retentionNs);
    compaction.start();
    return compaction;
  }

  private void byRevision(long revisions) {
    AutoCompaction.byRevision(member.loop, member.clock, member, member, member.id, revisions)
        .start();
  }

  private void put() {
    PutRequest put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build();
    member.propose(world.client, Command.newBuilder().setPut(put).build(), Long.MAX_VALUE);
  }

  /** Advances the clock, with one put right after each check. */
  private void writeFor(int count, long eachNs) {
    for (int i = 0; i < count; i++) {
      world.sim.advance(eachNs / 2);
      put();
      world.sim.advance(eachNs / 2);
    }
  }

  private List<Long> compactedTo() {
    return world.proposals.stream()
        .filter(Command::hasCompaction)
        .map(command -> command.getCompaction().getRevision())
        .toList();
  }

  @Test
  void periodicModeKeepsOneRetentionTime() {
    periodic(10 * MINUTE);
    writeFor(9, MINUTE);
    world.sim.advance(MINUTE / 2);
    assertThat(compactedTo()).isEmpty();
    put();
    world.sim.advance(MINUTE / 2 + MINUTE / 10);
    // Minute n writes revision 1 + n. The first compaction uses the revision at the start.
    assertThat(compactedTo()).containsExactly(1L);
    writeFor(20, MINUTE);
    // The next compactions run after 20 and 30 minutes. Like etcd, this keeps one sample more than
    // the retention needs.
    assertThat(compactedTo()).containsExactly(1L, 10L, 20L);
    assertThat(world.view().compactRevision()).isEqualTo(20);
  }

  @Test
  void aLongRetentionIsCompactedEveryHour() {
    periodic(5 * HOUR);
    writeFor(49, 6 * MINUTE);
    assertThat(compactedTo()).isEmpty();
    writeFor(2, 6 * MINUTE);
    assertThat(compactedTo()).containsExactly(1L);
    writeFor(10, 6 * MINUTE);
    assertThat(compactedTo()).hasSize(2);
    writeFor(20, 6 * MINUTE);
    // There is a sample every 6 minutes, and 51 of them are kept, so the last 5 hours stay
    // readable.
    assertThat(compactedTo()).containsExactly(1L, 10L, 20L, 30L);
  }

  private AutoCompaction restart(long retentionNs) {
    CompactionSampleFile file =
        new CompactionSampleFile(
            directory.resolve("revisions"),
            Files::write,
            task -> {
              member.loop.execute(task);
              return true;
            });
    AutoCompaction compaction =
        AutoCompaction.periodic(member.loop, member.clock, member, member, member.id, retentionNs)
            .withSampleFile(file);
    compaction.start();
    return compaction;
  }

  @Test
  @Covers("G8")
  void theRetentionTimeGoesOnAfterARestart() {
    for (int run = 0; run < 4; run++) {
      assertThat(compactedTo()).as("after %d runs of 90 minutes", run).isEmpty();
      AutoCompaction compaction = restart(5 * HOUR);
      writeFor(15, 6 * MINUTE);
      world.sim.advance(MINUTE);
      compaction.stop();
    }
    // As without a restart: 60 samples have passed, and the last 50 stay readable.
    assertThat(compactedTo()).containsExactly(1L, 10L);
  }

  @Test
  void neitherQuickRestartsNorADamagedFileShortenTheHistory() throws IOException {
    Files.writeString(directory.resolve("revisions"), "junk");
    AutoCompaction first = restart(HOUR);
    writeFor(13, MINUTE);
    first.stop();
    for (int run = 0; run < 20; run++) {
      AutoCompaction compaction = restart(HOUR);
      writeFor(1, MINUTE);
      compaction.stop();
    }
    restart(HOUR);
    writeFor(47, MINUTE);
    assertThat(compactedTo()).isEmpty();
    writeFor(8, MINUTE);
    assertThat(compactedTo()).containsExactly(1L);
  }

  @Test
  void anUnchangedStoreIsNotCompactedTwice() {
    put();
    world.sim.advance(MINUTE);
    periodic(10 * MINUTE);
    world.sim.advance(5 * HOUR);
    assertThat(compactedTo()).containsExactly(2L);
  }

  @Test
  void onlyTheLeaderCompacts() {
    world.lead(2);
    periodic(10 * MINUTE);
    byRevision(1);
    writeFor(60, MINUTE);
    assertThat(compactedTo()).isEmpty();
    world.lead(1);
    writeFor(5, MINUTE);
    // Samples from before this member led are valid. The revision mode compacts within five
    // minutes.
    assertThat(compactedTo()).contains(51L).hasSize(2);
  }

  @Test
  void aFailedCompactionIsRetriedAtTheNextCheck() {
    periodic(10 * MINUTE);
    writeFor(9, MINUTE);
    world.faultPercent = 100;
    world.sim.advance(6 * MINUTE);
    int tries = compactedTo().size();
    assertThat(tries).isGreaterThan(2);
    assertThat(world.view().compactRevision()).isLessThan(1);
    world.faultPercent = 0;
    world.sim.advance(2 * MINUTE);
    assertThat(compactedTo()).hasSizeGreaterThan(tries);
    assertThat(world.view().compactRevision()).isPositive();
  }

  @Test
  void revisionModeKeepsANumberOfRevisions() {
    byRevision(100);
    for (int i = 0; i < 99; i++) {
      put();
    }
    world.sim.advance(6 * MINUTE);
    assertThat(compactedTo()).isEmpty(); // the revision is 100, and 100 revisions are kept
    for (int i = 0; i < 50; i++) {
      put();
    }
    world.sim.advance(5 * MINUTE);
    assertThat(compactedTo()).containsExactly(50L);
    world.sim.advance(HOUR);
    assertThat(compactedTo()).containsExactly(50L);
    put();
    world.sim.advance(5 * MINUTE);
    assertThat(compactedTo()).containsExactly(50L, 51L);
    assertThat(world.view().compactRevision()).isEqualTo(51);
  }

  @Test
  void aCompactionByAClientIsNoFailure() {
    byRevision(10);
    for (int i = 0; i < 30; i++) {
      put();
    }
    world.sim.advance(MINUTE);
    member.propose(
        world.client,
        Command.newBuilder()
            .setCompaction(
                io.mooring.api.etcdserverpb.CompactionRequest.newBuilder().setRevision(30))
            .build(),
        Long.MAX_VALUE);
    world.sim.advance(HOUR);
    assertThat(compactedTo()).containsExactly(30L, 21L); // refused once, and not proposed again
    assertThat(world.view().compactRevision()).isEqualTo(30);
  }

  @Test
  void stopEndsTheSchedule() {
    AutoCompaction compaction = periodic(10 * MINUTE);
    writeFor(8, MINUTE);
    compaction.stop();
    writeFor(30, MINUTE);
    assertThat(compactedTo()).isEmpty();
  }
}
