package io.mooring.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import io.mooring.raft.core.Entry;
import io.mooring.raft.core.EntryId;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Members that are behind read old entries while the log is written to. */
class CommittedEntryReaderTest {

  private static final int SEEDS = 60;

  /** Reads on from an index by parts, and writes between them. */
  private static void readAlong(LogFixture f, long from) {
    List<Entry> read = new ArrayList<>();
    long previous = from;
    while (previous < f.committed) {
      CommittedEntries part = next(f, previous, f.committed, 1 + f.random.nextInt(3_000));
      assertThat(part).isNotNull();
      assertThat(part.previous())
          .isEqualTo(previous == 0 ? EntryId.ZERO : EntryId.of(f.entries.get((int) previous - 1)));
      read.addAll(part.entries());
      previous += part.entries().size();
      if (f.random.nextInt(3) == 0) {
        write(f);
      }
    }
    LogFixture.assertSame(read, f.entries.subList((int) from, (int) previous));
  }

  private static void write(LogFixture f) {
    boolean replaces = f.entries.size() > f.committed && f.random.nextInt(4) == 0;
    f.append(replaces ? f.replacement(5, 200) : f.group(f.random.nextInt(6), 200));
    f.scheduler.runReady();
  }

  private static CommittedEntries next(LogFixture f, long previous, long committed, long maxBytes) {
    List<CommittedEntries> answer = new ArrayList<>();
    f.log.readCommitted(previous, committed, maxBytes, answer::add);
    f.scheduler.runReady();
    assertThat(answer).hasSize(1);
    return answer.get(0);
  }

  @Test
  @Covers("R7")
  void readersSeeExactlyTheCommittedEntries() {
    for (long seed = 1; seed <= SEEDS; seed++) {
      LogFixture f = new LogFixture(seed, 2_000 + (int) (seed % 7) * 1_000).create();
      try {
        for (int i = 0; i < 100; i++) {
          write(f);
        }
        for (int i = 0; i < 8; i++) {
          readAlong(f, f.random.nextLong(f.committed + 1));
        }
      } catch (RuntimeException | AssertionError e) {
        throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
      }
    }
  }

  /** A new leader may have replaced the entry that the header of the oldest segment names. */
  @Test
  @Covers("R7")
  void readersSeeTheEntryBeforeATruncatedLogAsItWasCommitted() {
    for (long seed = 1; seed <= SEEDS; seed++) {
      LogFixture f = new LogFixture(seed, 2_000).create();
      try {
        for (int i = 0; i < 100; i++) {
          write(f);
          f.log.truncateBefore(f.committed);
          f.scheduler.runReady();
          readAlong(f, f.log.previous().index());
        }
      } catch (RuntimeException | AssertionError e) {
        throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
      }
    }
  }

  @Test
  void entriesThatWereTruncatedOrReplacedByASnapshotAreNotThere() {
    LogFixture f = new LogFixture(1).create().fill(200);
    assertThat(next(f, 0, f.committed, 1_000)).isNotNull();
    f.log.truncateBefore(f.committed);
    f.scheduler.runReady();
    assertThat(next(f, 0, f.committed, 1_000)).isNull();
    long first = f.log.previous().index();
    assertThat(first).isPositive();
    assertThat(next(f, first, f.committed, 1_000)).isNotNull();
    EntryId installed = new EntryId(f.entries.size() + 100, f.hardState.term());
    f.restart(installed, f.hardState);
    f.scheduler.runReady();
    assertThat(next(f, first, installed.index(), 1_000)).isNull();
    f.fill(10);
    if (f.committed > installed.index()) {
      assertThat(next(f, installed.index(), f.committed, 1_000).previous()).isEqualTo(installed);
    }
  }
}
