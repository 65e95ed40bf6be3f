package io.mooring.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.storage.EngineException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class StandbyListenerTest {

  private final EngineException fault = new EngineException(EngineException.Kind.IO, "disk", null);
  private final List<EngineException> reported = new ArrayList<>();
  private final StandbyListener listener = new StandbyListener(reported::add);

  @Test
  void anEarlyFaultReachesTheMemberWhenTheEngineBecomesLive() {
    listener.failed(fault);
    assertThat(reported).isEmpty();

    listener.becomeLive();
    assertThat(reported).containsExactly(fault);
  }

  @Test
  void aFaultOfTheLiveEngineReachesTheMemberAtOnce() {
    listener.becomeLive();
    listener.failed(fault);

    assertThat(reported).containsExactly(fault);
  }

  @Test
  void aFaultOfAReplacedEngineIsIgnored() {
    listener.becomeLive();
    listener.retire();
    listener.failed(fault);

    assertThat(reported).isEmpty();
  }
}
