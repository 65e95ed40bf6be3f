package io.mooring.store;

import static io.mooring.store.StoreFixture.SECOND_NS;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.eventloop.Loop;
import io.mooring.machine.Commands;
import io.mooring.machine.View;
import io.vertx.core.Promise;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The wiring between the parts of a store. */
class ReplicatedStoreTest {

  private static final long TTL_SECONDS = 5;

  private StoreFixture member;
  private LeaseLoop leaseLoop;
  private StoreTasks tasks;

  @BeforeEach
  void start(@TempDir Path directory) throws IOException {
    member = new StoreFixture(directory);
    leaseLoop = new LeaseLoop(member.scheduler.loop("lease"));
    tasks = member.store.buildTasks(leaseLoop, null, () -> {});
    tasks.start();
  }

  @AfterEach
  void stop() {
    member.close();
  }

  @Test
  void theNetworkFollowsTheViewOfEachCommit() {
    assertThat(member.followed.get(0).members().voters()).containsExactly(1L);

    member.apply(Commands.put("a", "1"));
    member.apply(Commands.put("a", "2"));

    assertThat(member.followed).extracting(View::revision).endsWith(2L, 3L);
  }

  @Test
  void leasesExpireOnlyWhileTheTasksServe() {
    member.apply(Commands.grant(1, TTL_SECONDS));
    assertThat(leasesAfterTheirTtl()).as("before").isOne();

    tasks.serve();
    assertThat(leasesAfterTheirTtl()).isZero();

    member.apply(Commands.grant(2, TTL_SECONDS));
    tasks.stop();
    assertThat(leasesAfterTheirTtl()).as("afterwards").isOne();
  }

  /** The grant is in no view that the lease clock loads, so only its subscription can tell it. */
  @Test
  void aLeaseThatIsGrantedWhileTheTasksBeginToServeExpires() {
    leaseLoop.afterNextSubmission =
        () -> {
          member.scheduler.advance(SECOND_NS);
          member.apply(Commands.grant(1, TTL_SECONDS));
        };

    tasks.serve();

    assertThat(member.store.raft().view().leases().size()).isOne();
    assertThat(leasesAfterTheirTtl()).isZero();
  }

  private long leasesAfterTheirTtl() {
    member.scheduler.advance(2 * TTL_SECONDS * SECOND_NS);
    return member.store.raft().view().leases().size();
  }

  /** Can hold up the thread that submits a task, while the member goes on. */
  private static final class LeaseLoop implements Loop {
    private final Loop loop;
    @Nullable Runnable afterNextSubmission;

    LeaseLoop(Loop loop) {
      this.loop = loop;
    }

    @Override
    public void execute(Runnable task) {
      loop.execute(task);
      Runnable meanwhile = afterNextSubmission;
      afterNextSubmission = null;
      if (meanwhile != null) {
        meanwhile.run();
      }
    }

    @Override
    public Timer timer(long delayNs, Runnable task) {
      return loop.timer(delayNs, task);
    }

    @Override
    public <T> Promise<T> promise() {
      return loop.promise();
    }

    @Override
    public boolean isCurrent() {
      return loop.isCurrent();
    }

    @Override
    public long nowNs() {
      return loop.nowNs();
    }
  }
}
