package io.mooring.net.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import io.mooring.base.Limits;
import io.mooring.simulated.SimScheduler;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** A reply that its client does not take loses its call. The clock is simulated. */
class UnreadRepliesTimeoutTest {

  private static final long LIMIT_NS = TimeUnit.SECONDS.toNanos(Limits.UNREAD_REPLY_SECONDS);

  private final SimScheduler sim = new SimScheduler(1);
  private final UnreadReplies replies = new UnreadReplies(sim.loop("client"));
  private final List<String> reset = new ArrayList<>();

  @Test
  @Covers("O22")
  void onlyRepliesWithoutProgressAreReset() {
    replies.watch(() -> reset.add("stuck"));
    UnreadReplies.Reply slow = replies.watch(() -> reset.add("slow"));
    replies.watch(() -> reset.add("written")).end();
    sim.advance(LIMIT_NS / 2);
    assertThat(reset).isEmpty();
    for (int i = 0; i < 4; i++) {
      slow.progress();
      sim.advance(LIMIT_NS / 2);
    }
    assertThat(reset).containsExactly("stuck");
    sim.advance(LIMIT_NS);
    assertThat(reset).containsExactly("stuck", "slow");
    assertThat(sim.pendingTimers()).isZero();
  }
}
