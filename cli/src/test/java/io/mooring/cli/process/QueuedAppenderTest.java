package io.mooring.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.logging.log4j.core.Appender;
import org.apache.logging.log4j.core.LogEvent;
import org.apache.logging.log4j.core.appender.AbstractAppender;
import org.apache.logging.log4j.core.config.Property;
import org.apache.logging.log4j.core.impl.Log4jLogEvent;
import org.apache.logging.log4j.message.SimpleMessage;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class QueuedAppenderTest {

  private final List<String> written = new CopyOnWriteArrayList<>();
  private final CompletableFuture<Void> resumed = new CompletableFuture<>();
  private final CompletableFuture<Void> hanging = new CompletableFuture<>();
  private final Appender output =
      new AbstractAppender("hung", null, null, true, Property.EMPTY_ARRAY) {
        @Override
        public void append(LogEvent event) {
          hanging.complete(null);
          resumed.join();
          written.add(event.getMessage().getFormattedMessage());
        }
      };
  private final QueuedAppender queued = new QueuedAppender(output);

  private void log(int number) {
    queued.append(
        Log4jLogEvent.newBuilder().setMessage(new SimpleMessage("line " + number)).build());
  }

  @Test
  @Covers("J1")
  void aHungOutputCostsLinesAndStopsNoThread() throws Exception {
    queued.start();
    int kept = 1 + QueuedAppender.CAPACITY_LINES; // the writer has the first
    Runnable flood =
        () -> {
          log(0);
          hanging.join();
          IntStream.range(1, kept + 7).forEach(this::log);
          queued.append(
              Log4jLogEvent.newBuilder()
                  .setLoggerName(MemberProcess.LOGGER)
                  .setMessage(new SimpleMessage("stopped"))
                  .build());
        };
    CompletableFuture.runAsync(flood, task -> new Thread(task).start()).get(1, TimeUnit.MINUTES);

    resumed.complete(null);
    queued.stop();
    assertThat(written.remove(1)).startsWith("7 log messages were dropped");
    assertThat(written.remove(kept)).isEqualTo("stopped");
    assertThat(written).isEqualTo(IntStream.range(0, kept).mapToObj(i -> "line " + i).toList());
    assertThat(output.isStopped()).isTrue();
  }

  @Test
  void theThreadOfTheStartLosesNoLine() {
    queued.start();
    resumed.complete(null);
    IntStream.range(0, 2 * QueuedAppender.CAPACITY_LINES).forEach(this::log);
    assertThat(written).hasSize(2 * QueuedAppender.CAPACITY_LINES);
    queued.stop();
  }

  @Test
  @Tag("gate")
  void aStartGoesOnWhileTheOutputHangs() {
    queued.start();
    var _ = resumed.completeOnTimeout(null, 1, TimeUnit.MINUTES);
    IntStream.range(0, 100).forEach(this::log);
    assertThat(written).isEmpty();
    resumed.complete(null);
    queued.stop();
    assertThat(written).hasSize(100);
  }
}
