package io.mooring.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.error.EtcdError;
import io.mooring.base.BackPressure.Reason;
import io.mooring.base.MemoryAccount;
import io.mooring.eventloop.Loop;
import io.mooring.simulated.SimScheduler;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ReaderThreadsTest {

  @Test
  void anErrorInATaskDoesNotEndItsThread() throws Exception {
    try (ReaderThreads readers = new ReaderThreads(1, new MemoryAccount(0))) {
      CompletableFuture<Thread> before = new CompletableFuture<>();
      CompletableFuture<Thread> after = new CompletableFuture<>();
      assertThat(readers.offer(() -> before.complete(Thread.currentThread()))).isTrue();
      assertThat(
              readers.offer(() -> {
                throw new StackOverflowError("planted");
              }))
          .isTrue();
      assertThat(readers.offer(() -> after.complete(Thread.currentThread()))).isTrue();
      assertThat(after.get(60, TimeUnit.SECONDS)).isSameAs(before.get(60, TimeUnit.SECONDS));
    }
  }

  @Test
  void aLongQueueCountsUntilItsTasksRun() {
    MemoryAccount memory = new MemoryAccount(3L * ReaderThreads.WAITING_READ_BYTES);
    CompletableFuture<Void> started = new CompletableFuture<>();
    CompletableFuture<Void> disk = new CompletableFuture<>();
    try (ReaderThreads readers = new ReaderThreads(1, memory)) {
      readers.offer(() -> {
        started.complete(null);
        disk.join();
      });
      started.join();
      int accepted = 0;
      while (readers.offer(() -> {})) {
        accepted++;
      }
      disk.complete(null);
      assertThat(accepted).isEqualTo(ReaderThreads.UNCHARGED_READS + 3);
    }
    assertThat(memory.usedBytes()).isZero();
  }

  @Test
  void theRefusalEndsWithItsCause() throws InterruptedException {
    Loop loop = new SimScheduler(1).loop("client");
    try (ReaderThreads readers =
        new ReaderThreads(1, new MemoryAccount(3L * ReaderThreads.WAITING_READ_BYTES))) {
      for (int round = 0; round < 3; round++) {
        Semaphore ran = new Semaphore(0);
        CompletableFuture<Void> disk = new CompletableFuture<>();
        Runnable read =
            () -> {
              ran.release();
              disk.join();
            };
        assertThat(readers.offer(read)).isTrue();
        ran.acquire();
        int accepted = 0;
        while (readers.offer(read)) {
          accepted++;
        }
        Throwable refusal = readers.submit(loop, () -> "", EtcdError.TOO_MANY_REQUESTS).cause();

        disk.complete(null);
        ran.acquire(accepted);

        assertThat(refusal).isSameAs(Reason.READERS.exception());
        assertThat(accepted).isEqualTo(ReaderThreads.UNCHARGED_READS + 3);
      }
    }
  }
}
