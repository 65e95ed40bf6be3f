package io.mooring.api.storage.heap;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.storage.tck.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Compares windows with plain lists while changes are appended, discarded and dropped. */
class ChangeWindowTest {

  private static final class TestRow extends HeapRow {
    TestRow(long main, int sub) {
      super(new byte[] {1}, main, sub, 2, 1, 0);
    }
  }

  /** A window that a reader holds, and its content when the reader took it. */
  private record Held(ChangeWindow<TestRow> window, List<TestRow> expected) {}

  @Test
  void olderWindowsNeverChange() {
    Seeds.run(
        20,
        random -> {
          ChangeWindow<TestRow> window = ChangeWindow.empty();
          List<TestRow> expected = new ArrayList<>();
          List<Held> held = new ArrayList<>();
          long main = 1;
          for (int batch = 0; batch < 60; batch++) {
            ChangeWindow.Appender<TestRow> appender = new ChangeWindow.Appender<>(window);
            List<TestRow> added = new ArrayList<>();
            for (int left = random.nextInt(400); left > 0; left--) {
              TestRow row = new TestRow(main += random.nextInt(2), added.size());
              appender.add(row);
              added.add(row);
            }
            if (random.nextInt(5) == 0) {
              appender.discard();
            } else {
              window = appender.window();
              expected.addAll(added);
            }
            main++;
            if (random.nextInt(4) == 0) {
              int dropped = random.nextInt(expected.size() + 1);
              window = random.nextBoolean() ? window.from(dropped) : window.copyFrom(dropped);
              expected = new ArrayList<>(expected.subList(dropped, expected.size()));
            }
            held.add(new Held(window, List.copyOf(expected)));
          }
          held.forEach(one -> assertContent(one.window(), one.expected(), random));
        });
  }

  private static void assertContent(
      ChangeWindow<TestRow> window, List<TestRow> expected, Random random) {
    assertThat(window.size()).isEqualTo(expected.size());
    for (int i = 0; i < expected.size(); i++) {
      assertThat(window.at(i)).isSameAs(expected.get(i));
    }
    if (expected.isEmpty()) {
      assertThat(window.firstMain()).isEqualTo(Long.MAX_VALUE);
      return;
    }
    assertThat(window.firstMain()).isEqualTo(expected.get(0).main);
    int position = random.nextInt(expected.size());
    TestRow row = expected.get(position);
    assertThat(window.find(row.main, row.sub)).isSameAs(row);
    assertThat(window.lowerBound(row.main, row.sub)).isEqualTo(position);
    assertThat(window.lowerBound(Long.MAX_VALUE, 0)).isEqualTo(expected.size());
    assertThat(window.find(row.main, Integer.MAX_VALUE)).isNull();
  }
}
