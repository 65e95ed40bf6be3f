package io.mooring.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import io.mooring.api.testing.Volume;
import org.apache.logging.log4j.Level;
import org.apache.logging.log4j.core.Filter.Result;
import org.apache.logging.log4j.core.impl.Log4jLogEvent;
import org.apache.logging.log4j.message.ParameterizedMessage;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class LogRateFilterTest {

  private long nowNs = 1;
  private LogRateFilter filter = new LogRateFilter(() -> nowNs);

  @BeforeEach
  void endTheStart() {
    filter.onStartupComplete();
  }

  private boolean written(String logger, String format, Object argument) {
    Log4jLogEvent event =
        Log4jLogEvent.newBuilder()
            .setLoggerName(logger)
            .setLevel(Level.WARN)
            .setMessage(new ParameterizedMessage(format, argument))
            .build();
    return filter.filter(event) != Result.DENY;
  }

  private int writtenOf(int lines, String format) {
    int written = 0;
    for (int i = 0; i < lines; i++) {
      written += written("library", format, i) ? 1 : 0;
    }
    return written;
  }

  @Test
  void onlyTheOriginWithTooManyLinesIsLimited() {
    assertThat(writtenOf(1_000, "stream {} was reset"))
        .isEqualTo(LogRateFilter.MAX_LINES_PER_WINDOW);
    assertThat(written("library", "another {}", 1)).isTrue();
    assertThat(written("other", "stream {} was reset", 1)).isTrue();
  }

  @Test
  void theLinesOfAStartAreNotCounted() {
    filter = new LogRateFilter(() -> nowNs);
    assertThat(writtenOf(1_000, "added member {}")).isEqualTo(1_000);
    filter.onStartupComplete();
    assertThat(writtenOf(1_000, "added member {}")).isEqualTo(LogRateFilter.MAX_LINES_PER_WINDOW);
  }

  @Test
  void aStartWithoutEndCannotFillTheDisk() {
    filter = new LogRateFilter(() -> nowNs);
    assertThat(writtenOf(2 * LogRateFilter.MAX_STARTUP_LINES, "refused {}"))
        .isEqualTo(LogRateFilter.MAX_STARTUP_LINES + LogRateFilter.MAX_LINES_PER_WINDOW);
  }

  @Test
  void linesAboutTheProcessAreNeverDropped() {
    for (int i = 0; i < 1_000; i++) {
      assertThat(written(MemberProcess.LOGGER, "{}", i)).isTrue();
    }
  }

  @Test
  @Covers("O16")
  void theWindowsOfALastingFloodGrow() {
    int written = 0;
    long day = 24 * 60;
    for (int minute = 0; minute < day; minute++) {
      written +=
          writtenOf(
              Volume.of(2 * LogRateFilter.MAX_LINES_PER_WINDOW, 1_000), "stream {} was reset");
      nowNs += LogRateFilter.WINDOW_NS;
    }
    assertThat(written).isLessThan(30 * LogRateFilter.MAX_LINES_PER_WINDOW);
  }

  @Test
  void aQuietWindowRestoresTheWholeLimit() {
    for (int i = 0; i < 10; i++) {
      writtenOf(1_000, "stream {} was reset");
      nowNs += LogRateFilter.MAX_WINDOW_NS;
    }
    assertThat(written("library", "stream {} was reset", 0)).isTrue();
    nowNs += LogRateFilter.MAX_WINDOW_NS;
    writtenOf(1_000, "stream {} was reset");
    nowNs += LogRateFilter.WINDOW_NS;
    // After a quiet window the length is a minute again, so a new window has begun.
    assertThat(writtenOf(1_000, "stream {} was reset"))
        .isEqualTo(LogRateFilter.MAX_LINES_PER_WINDOW);
  }

  /** A library may log data of clients; memory and log must stay bounded then, too. */
  @Test
  void unlimitedTextsCountAsOneOrigin() {
    int written = 0;
    for (int i = 0; i < 50_000; i++) {
      written += written("library", "bad header " + i, i) ? 1 : 0;
    }
    assertThat(written).isLessThan(1_100);
  }
}
