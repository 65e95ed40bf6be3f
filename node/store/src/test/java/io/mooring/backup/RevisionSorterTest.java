package io.mooring.backup;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RevisionSorterTest {

  @TempDir Path directory;

  /** With less memory, more of the records go through the file; a few are larger than all of it. */
  @ParameterizedTest
  @ValueSource(ints = {1, 1000, 100_000, 100_000_000})
  void recordsComeInTheOrderOfTheirRevisions(int memoryBytes) {
    Random random = new Random(memoryBytes);
    Map<Long, byte[]> expected = new TreeMap<>();
    try (RevisionSorter sorter = new RevisionSorter(memoryBytes, directory)) {
      for (int i = 0; i < 2_000; i++) {
        long revision = random.nextInt(1 << 30);
        byte[] body = new byte[random.nextInt(100) == 0 ? random.nextInt(20_000) : i % 90];
        random.nextBytes(body);
        if (expected.putIfAbsent(revision, body) == null) {
          sorter.add(revision >> 3, (int) revision & 7, ByteBuffer.wrap(body));
        }
      }
      assertThat(directory).isEmptyDirectory(); // the file has no name
      for (int passage = 0; passage < 2; passage++) {
        List<Long> revisions = new ArrayList<>();
        for (RevisionSorter.Cursor at = sorter.cursor(); at.next(); ) {
          long revision = at.main() << 3 | at.sub();
          revisions.add(revision);
          assertThat(at.body()).isEqualTo(ByteBuffer.wrap(expected.get(revision)));
        }
        assertThat(revisions).containsExactlyElementsOf(expected.keySet());
      }
    }
  }

  /** Each record is a run here. A store of large values has many of them. */
  @Test
  void largeRecordsOfManyRunsAreNotInMemoryTogether() {
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long thread = Thread.currentThread().threadId();
    byte[] body = new byte[200 << 10];
    try (RevisionSorter sorter = new RevisionSorter(1, directory)) {
      for (int i = 100; i > 0; i--) {
        sorter.add(i, 0, ByteBuffer.wrap(body));
      }
      long before = threads.getThreadAllocatedBytes(thread);
      RevisionSorter.Cursor at = sorter.cursor();
      for (int i = 1; i <= 100; i++) {
        assertThat(at.next()).isTrue();
        assertThat(at.main()).isEqualTo(i);
        assertThat(at.body().remaining()).isEqualTo(body.length);
      }
      assertThat(threads.getThreadAllocatedBytes(thread) - before).isLessThan(4 << 20);
    }
  }

  /** The file is written through a buffer of 256 KiB. */
  @Test
  void runsAndRecordsMayBeLargerThanTheWriteBuffer() {
    Random random = new Random(1);
    byte[][] bodies = new byte[12][];
    try (RevisionSorter sorter = new RevisionSorter(1 << 20, directory)) {
      for (int i = bodies.length - 1; i >= 0; i--) {
        bodies[i] = new byte[i % 4 == 0 ? 300_000 : 100_000];
        random.nextBytes(bodies[i]);
        sorter.add(i + 1, 0, ByteBuffer.wrap(bodies[i]));
      }

      RevisionSorter.Cursor at = sorter.cursor();
      for (byte[] body : bodies) {
        assertThat(at.next()).isTrue();
        assertThat(at.body()).isEqualTo(ByteBuffer.wrap(body));
      }
      assertThat(at.next()).isFalse();
    }
  }

  @Test
  void anEmptySorterHasNoRecords() {
    try (RevisionSorter sorter = new RevisionSorter(1000, directory)) {
      assertThat(sorter.cursor().next()).isFalse();
    }
  }
}
