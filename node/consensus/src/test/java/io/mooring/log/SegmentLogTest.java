package io.mooring.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.testing.Covers;
import io.mooring.base.CheckFailedException;
import io.mooring.raft.core.Append;
import io.mooring.raft.core.Entry;
import io.mooring.raft.core.EntryId;
import io.mooring.raft.core.HardState;
import io.mooring.raft.core.Persisted;
import io.mooring.simulated.SimScheduler;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;

class SegmentLogTest {

  @Test
  @Covers({"S4", "S7", "S16"})
  void keepsEntriesAcrossSegmentsAndRestarts() {
    LogFixture h = new LogFixture(1).create();
    for (int round = 0; round < 5; round++) {
      h.fill(60);
      assertThat(h.segmentNames().size()).isGreaterThan(round + 1);
      h.log.close(round % 2 == 0);
      h.store = h.store.kill();
      h.open();
      assertThat(h.log.hardState()).isEqualTo(h.hardState);
      assertThat(h.log.last().index()).isEqualTo(h.entries.size());
      LogFixture.assertSame(h.read(1), h.entries);
    }
  }

  @Test
  void aNewLogIsEmpty() throws IOException {
    LogFixture h = new LogFixture(2);
    assertThat(SegmentLog.exists(h.store)).isFalse();
    h.create();
    assertThat(SegmentLog.exists(h.store)).isTrue();
    assertThat(h.log.last()).isEqualTo(EntryId.ZERO);
    h.log.close(false);
    h.store = h.store.crash();
    h.open();
    assertThat(h.log.hardState()).isEqualTo(HardState.NONE);
    assertThat(h.read(1)).isEmpty();
  }

  @Test
  void readsFromAnIndexWithoutReadingOlderSegments() {
    LogFixture h = new LogFixture(3).create().fill(200);
    h.log.close(true);
    // The oldest segment is damaged behind its header, which must not matter.
    String first = h.segmentNames().get(0);
    byte[] bytes = h.store.bytes(first);
    bytes[Segment.HEADER_BYTES + 3] ^= 1;
    h.store.put(first, bytes);
    long from = h.entries.size() - 5L;
    h.open(from);
    assertThat(h.log.anchor()).isEqualTo(EntryId.of(h.entries.get((int) from - 1)));
    LogFixture.assertSame(h.read(from), h.entries.subList((int) from - 1, h.entries.size()));
  }

  @Test
  @Covers({"S11", "R25"})
  void truncatesWholeSegmentsOnly() {
    LogFixture h = new LogFixture(4).create().fill(200);
    int before = h.segmentNames().size();
    h.log.truncateBefore(1);
    h.scheduler.runReady();
    assertThat(h.segmentNames()).hasSize(before);
    h.log.truncateBefore(100);
    h.scheduler.runReady();
    assertThat(h.segmentNames().size()).isLessThan(before);
    assertThat(h.log.previous().index()).isLessThan(100);
    h.log.close(false);
    h.store = h.store.crash();
    h.open(150);
    LogFixture.assertSame(h.read(100), h.entries.subList(99, h.entries.size()));
    // The current segment stays, even if the engine has all of its entries.
    h.log.truncateBefore(h.entries.size() + 1);
    h.scheduler.runReady();
    assertThat(h.segmentNames()).hasSize(1);
    assertThatThrownBy(() -> h.log.truncateBefore(h.entries.size() + 2))
        .isInstanceOf(CheckFailedException.class)
        .hasMessageContaining("(R25)");
  }

  /** One fault must not let the log grow until the disk is full. */
  @Test
  @Covers("S11")
  void repeatsAFailedDeletionBeforeThoseBehindIt() {
    LogFixture h = new LogFixture(19).create().fill(300);
    List<String> before = h.segmentNames();
    h.store.deletionsToFail = 2;
    h.log.truncateBefore(150);
    h.scheduler.runReady();
    assertThat(h.segmentNames()).as("an older segment must not outlive a newer").isEqualTo(before);
    h.log.truncateBefore(300);
    h.scheduler.runReady();
    assertThat(h.segmentNames()).isEqualTo(before);
    assertThat(h.log.meter().undeletedSegments()).isGreaterThan(2);
    h.scheduler.advance(3 * SegmentPreallocator.RETRY_DELAY_NS);
    assertThat(h.log.meter().undeletedSegments()).isZero();
    assertThat(h.log.previous().index()).isPositive();
    h.log.close(false);
    h.store = h.store.crash();
    h.open(299);
    LogFixture.assertSame(h.read(300), h.entries.subList(299, h.entries.size()));
  }

  @Test
  @Covers({"S2", "S11"})
  void deletesNothingMoreAfterAFailedSyncOfTheDirectory() {
    LogFixture h = new LogFixture(20).create().fill(300);
    int before = h.segmentNames().size();
    h.store.failAtSync = h.store.syncs() + 1;
    h.log.truncateBefore(250);
    h.scheduler.advance(3 * SegmentPreallocator.RETRY_DELAY_NS);
    assertThat(h.segmentNames()).hasSize(before - 1);
    assertThat(h.log.meter().undeletedSegments()).isPositive();
  }

  @Test
  void aGroupLargerThanASegmentGetsOneOfItsOwn() {
    LogFixture h = new LogFixture(5).create().fill(3);
    h.append(h.group(4, 20_000));
    h.fill(3);
    h.log.close(false);
    h.store = h.store.kill();
    h.open();
    LogFixture.assertSame(h.read(1), h.entries);
  }

  @Test
  void switchesToAnUnpreparedSegmentWhenTheBackgroundIsSlow() {
    LogFixture h = new LogFixture(6).create();
    for (int i = 0; i < 200; i++) {
      h.append(h.group(2, 100));
    }
    assertThat(h.segmentNames().size()).isGreaterThan(5);
    h.log.close(false);
    h.store = h.store.kill();
    h.open();
    LogFixture.assertSame(h.read(1), h.entries);
  }

  @Test
  @Covers("S3")
  void retriesAFailedPreparationAtTheNextSwitch() throws IOException {
    LogFixture h = new LogFixture(15).create();
    h.store.failAtSync = h.store.syncs() + 1;
    h.scheduler.runReady();
    assertThat(h.store.list()).noneMatch(name -> name.startsWith("prepared-"));
    while (h.segmentNames().size() < 2) {
      h.fill(1);
    }
    assertThat(h.store.list()).anyMatch(name -> name.startsWith("prepared-"));
  }

  /**
   * The engine of the same disk needs what is left, and the log can grow its files as it writes.
   */
  @Test
  void preparesNothingWhileTheDiskIsNearlyFull() throws IOException {
    LogFixture h = new LogFixture(16);
    h.store.capacityBytes = 2 * LogFixture.SEGMENT_BYTES;
    h.create();
    h.scheduler.runReady();
    assertThat(h.store.list()).noneMatch(name -> name.startsWith("prepared-"));
    assertThat(h.log.meter().isDiskFull()).as("nothing has failed").isFalse();
    h.store.capacityBytes = Long.MAX_VALUE;
    h.scheduler.advance(SegmentPreallocator.RETRY_DELAY_NS);
    assertThat(h.store.list()).anyMatch(name -> name.startsWith("prepared-"));
  }

  @Test
  void reportsThatThereIsNoSpaceForTheNextSegment() throws IOException {
    LogFixture h = new LogFixture(17);
    h.store.capacityBytes = LogFixture.SEGMENT_BYTES;
    h.store.hidesCapacity = true;
    h.create();
    h.scheduler.runReady();
    assertThat(h.store.list()).noneMatch(name -> name.startsWith("prepared-"));
    assertThat(h.log.meter().isDiskFull()).isTrue();
    h.store.capacityBytes = Long.MAX_VALUE;
    h.scheduler.advance(SegmentPreallocator.RETRY_DELAY_NS);
    assertThat(h.store.list()).anyMatch(name -> name.startsWith("prepared-"));
    assertThat(h.log.meter().isDiskFull()).isFalse();
  }

  @Test
  void theNewestBytesAreHeldAlthoughNoMemberIsKnownToLackThem() {
    LogFixture h = new LogFixture(18).create().fill(200);
    SimScheduler.SimLoop loop = h.scheduler.loop("writer");
    int before = h.segmentNames().size();
    int last = h.entries.size();
    new LogWriter(loop, loop, h.log, () -> false)
        .truncateBefore(last, last, 1 << 20, 1 << 20, previous -> {});
    h.scheduler.runReady();
    assertThat(h.segmentNames()).hasSize(before).hasSizeGreaterThan(1);
  }

  /** Entries that only other members may need are worth less than a write that finds room. */
  @Test
  void aFullDiskGetsBackWhatIsHeldForOthers() {
    LogFixture h = new LogFixture(18).create().fill(200);
    SimScheduler.SimLoop loop = h.scheduler.loop("writer");
    AtomicBoolean diskFull = new AtomicBoolean();
    LogWriter writer = new LogWriter(loop, loop, h.log, diskFull::get);
    int before = h.segmentNames().size();
    writer.truncateBefore(h.entries.size(), 1, 0, 1 << 20, previous -> {});
    h.scheduler.runReady();
    assertThat(h.segmentNames()).hasSize(before);
    diskFull.set(true);
    writer.truncateBefore(h.entries.size(), 1, 0, 1 << 20, previous -> {});
    h.scheduler.runReady();
    assertThat(h.segmentNames()).hasSize(1);
  }

  @Test
  @Covers({"S3"})
  void completesShortWrites() {
    LogFixture h = new LogFixture(7).create();
    h.store.shortWrites = true;
    h.fill(100);
    h.log.close(false);
    h.store = h.store.kill();
    h.open();
    LogFixture.assertSame(h.read(1), h.entries);
  }

  @Test
  @Covers({"S2", "R29", "P24"})
  void refusesAllWritesAfterAFailedSync() {
    LogFixture h = new LogFixture(8).create().fill(5);
    Append append = h.group(1, 10);
    h.store.failAtSync = h.store.syncs() + 1;
    assertThatThrownBy(() -> h.log.append(append))
        .isInstanceOf(LogException.class)
        .hasMessageContaining(h.lastSegment())
        .hasMessageContaining("Input/output error");
    assertThatThrownBy(() -> h.log.append(append))
        .isInstanceOf(CheckFailedException.class)
        .hasMessageContaining("(S2)");
  }

  @Test
  @Covers("S3")
  void aFullDiskLosesNoEntries() {
    LogFixture h = new LogFixture(9).create().fill(5);
    h.store.capacityBytes = 0;
    assertThatThrownBy(
            () -> {
              for (int i = 0; i < 200; i++) {
                h.append(h.group(1, 100));
              }
            })
        .isInstanceOf(LogException.class)
        .hasMessageContaining("No space left on device");
    h.store = h.store.crash();
    h.store.capacityBytes = Long.MAX_VALUE;
    h.open();
    LogFixture.assertSame(h.read(1).subList(0, h.entries.size()), h.entries);
  }

  @Test
  @Covers({"R26", "R6"})
  void refusesGapsAndFallingTerms() {
    LogFixture h = new LogFixture(10).create().fill(5);
    Append good = h.group(1, 10);
    Entry entry = good.entries().get(0);
    Entry gap = new Entry(entry.index() + 1, entry.term(), entry.kind(), entry.data());
    assertThatThrownBy(
            () -> h.log.append(new Append(good.hardState(), List.of(gap), 0, good.persisted())))
        .hasMessageContaining("(R26)");
  }

  /** Tails are replaced repeatedly, also across segments. */
  @Test
  @Covers({"R9", "R11"})
  void replacesUncommittedTails() {
    LogFixture h = new LogFixture(12).create();
    for (int round = 0; round < 30; round++) {
      for (int i = 0; i < 20; i++) {
        Append group = h.group(2, 100);
        // The commit index stays far behind, so that replacements reach into earlier segments.
        long committed = Math.max(0, h.entries.size() - 100L);
        h.append(new Append(group.hardState(), group.entries(), committed, group.persisted()));
      }
      h.append(h.replacement(3, 100));
      if (round % 3 == 0) {
        h.log.close(round % 2 == 0);
        h.store = h.store.crash();
        h.open();
        LogFixture.assertSame(h.read(1), h.entries);
        assertThat(h.log.last()).isEqualTo(EntryId.of(h.entries.get(h.entries.size() - 1)));
      }
      h.scheduler.runReady();
    }
    assertThat(h.segmentNames().size()).isGreaterThan(3);
  }

  /**
   * The header of a segment contains the id of the last entry before it. A new leader may replace
   * that entry by one in the segment itself. If a member started from the old id, its log would
   * match no other log there.
   */
  @Test
  @Covers({"R11", "S10"})
  void neverReturnsAReplacedEntryAsTheOneBeforeTheAnchor() {
    LogFixture h = new LogFixture(14).create();
    while (h.segmentNames().size() < 2) {
      Append group = h.group(1, 100);
      h.append(new Append(group.hardState(), group.entries(), 0, group.persisted()));
    }
    long boundary = h.entries.size() - 1L;
    HardState newer = new HardState(h.hardState.term() + 1, 0);
    Entry other = new Entry(boundary, newer.term(), Entry.Kind.COMMAND, new byte[] {1});
    EntryId last = EntryId.of(other);
    h.append(new Append(newer, List.of(other), 0, new Persisted(newer, last)));
    h.fill(1);
    h.log.close(false);
    h.store = h.store.kill();
    h.open(boundary);
    assertThat(h.log.anchor()).isEqualTo(last);
    assertThat(h.log.entryBeforeAnchorSegment()).isEqualTo(last);
    LogFixture.assertSame(
        h.read(boundary + 1), h.entries.subList((int) boundary, h.entries.size()));
    h.open(boundary - 1);
    assertThat(h.log.entryBeforeAnchorSegment().index())
        .as("the beginning of its segment")
        .isZero();
  }

  @Test
  @Covers("R9")
  void refusesToReplaceCommittedEntries() {
    LogFixture h = new LogFixture(13).create().fill(20);
    Append next = h.group(1, 10);
    h.append(next);
    Entry committed = h.entries.get((int) h.committed - 1);
    HardState newer = new HardState(h.hardState.term() + 1, 0);
    Entry other = new Entry(committed.index(), newer.term(), Entry.Kind.COMMAND, new byte[] {1});
    Persisted persisted = new Persisted(newer, EntryId.of(other));
    assertThatThrownBy(
            () -> h.log.append(new Append(newer, List.of(other), h.committed, persisted)))
        .hasMessageContaining("(R9)");
  }

  @Test
  @Covers("B88")
  void refusesANewerFormat() {
    LogFixture h = new LogFixture(11).create().fill(1);
    h.log.close(false);
    byte[] bytes = h.store.bytes(h.lastSegment());
    ByteBuffer.wrap(bytes).putInt(8, 9);
    h.store.put(h.lastSegment(), bytes);
    assertThatThrownBy(h::open).matches(e -> ((LogException) e).isCorruption(), "a flipped bit");

    CRC32C checksum = new CRC32C();
    checksum.update(bytes, 0, Segment.HEADER_BYTES - 4);
    ByteBuffer.wrap(bytes).putInt(Segment.HEADER_BYTES - 4, (int) checksum.getValue());
    h.store.put(h.lastSegment(), bytes);
    assertThatThrownBy(h::open)
        .hasMessageEndingWith("written in format 9, but this release supports format 1")
        .matches(e -> !((LogException) e).isCorruption(), "no damage");
  }
}
