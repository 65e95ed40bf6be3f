package io.mooring.api.storage.ordered;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.storage.Version;
import io.mooring.api.storage.heap.ReaderEpoch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class SlabAllocatorTest {

  private static final int RECORD_BYTES = 10;
  private static final int ROWS_PER_SLAB = 100;
  private static final byte[] KEY = {1};

  private final SlabAllocator slabs = new SlabAllocator(RECORD_BYTES * ROWS_PER_SLAB);

  private Row add() {
    Row row = new Row(new Version(KEY, 2, 2, 0, 1, 0, null), 3, null, false);
    return slabs.add(row, ByteBuffer.allocate(RECORD_BYTES));
  }

  /** Adds rows until the current slab is full. */
  private List<Row> addSlab() {
    List<Row> rows = new ArrayList<>();
    Row first = add();
    rows.add(first);
    while (rows.get(rows.size() - 1).recordOffset + 2 * RECORD_BYTES
        <= RECORD_BYTES * ROWS_PER_SLAB) {
      rows.add(add());
    }
    return rows;
  }

  private void release(List<Row> rows) {
    rows.forEach(slabs::release);
  }

  private void publish() {
    slabs.onPublished(slabs.nextEpoch());
  }

  @Test
  void aSlabIsReusedAfterItsRowsAreReleasedAndANewStateIsPublished() {
    List<Row> first = addSlab();
    List<Row> second = addSlab();
    release(first);
    Row third = add();
    assertThat(third.slab).as("not published yet").isNotIn(first.get(0).slab, second.get(0).slab);
    publish();
    addSlab();
    assertThat(add().slab).isSameAs(first.get(0).slab);
  }

  /** Only a garbage collection would free them, and direct memory causes none. */
  @Test
  void slabsBeyondTheLimitOfFreeOnesAreReusedWhileTheyExist() {
    int slabBytes = 64 << 10;
    SlabAllocator limited = new SlabAllocator(slabBytes, 2 * slabBytes);
    Row row = new Row(new Version(KEY, 2, 2, 0, 1, 0, null), 3, null, false);
    Set<SlabAllocator.Slab> used = new HashSet<>();
    for (int burst = 0; burst < 5; burst++) {
      List<Row> rows = new ArrayList<>();
      for (int i = 0; i < 10 * 16; i++) {
        rows.add(limited.add(row, ByteBuffer.allocate(slabBytes / 16)));
      }
      rows.forEach(each -> used.add(each.slab));
      rows.forEach(limited::release);
      limited.onPublished(limited.nextEpoch());
    }
    assertThat(used).as("the slabs of one burst, and the current one").hasSize(11);
  }

  @Test
  void aSlabWithOneRowLeftIsNotReused() {
    List<Row> first = addSlab();
    addSlab();
    release(first.subList(1, first.size()));
    publish();
    addSlab();
    assertThat(add().slab).isNotSameAs(first.get(0).slab);
  }

  @Test
  void aSlabIsNotReusedWhileAReaderCanSeeItsRows() {
    List<Row> first = addSlab();
    addSlab();
    ReaderEpoch seen = slabs.epoch();
    seen.enter();
    release(first);
    publish();
    addSlab();
    assertThat(add().slab).isNotSameAs(first.get(0).slab);
    seen.leave();
    addSlab();
    assertThat(add().slab).isSameAs(first.get(0).slab);
  }

  @Test
  void aReaderOfAnOlderStateDoesNotBlockNewerSlabs() {
    ReaderEpoch old = slabs.epoch();
    old.enter();
    List<Row> first = addSlab();
    List<Row> second = addSlab();
    release(first);
    publish();
    List<Row> third = addSlab();
    release(second);
    release(third);
    List<Row> fourth = addSlab();
    publish();
    // The second slab existed when the old reader entered, the third did not.
    assertThat(addSlab().get(0).slab).isSameAs(third.get(0).slab);
    assertThat(addSlab().get(0).slab)
        .isNotIn(first.get(0).slab, second.get(0).slab, fourth.get(0).slab);
    old.leave();
  }

  @Test
  void aLargeRecordStaysAnObjectOfItsOwn() {
    Row row = new Row(new Version(KEY, 2, 2, 0, 1, 0, new byte[90]), 90, Links.NONE, false);
    assertThat(slabs.add(row, ByteBuffer.allocate(100))).isSameAs(row);
    slabs.release(row);
  }

  @Test
  void aRowCannotBeReleasedTwice() {
    Row row = add();
    slabs.release(row);
    assertThatThrownBy(() -> slabs.release(row)).isInstanceOf(IllegalStateException.class);
  }
}
