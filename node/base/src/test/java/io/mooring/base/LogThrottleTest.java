package io.mooring.base;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LogThrottleTest {

  private final LogThrottle throttle = new LogThrottle(100);

  @Test
  void passesTheFirstLineAndThenOneInEachInterval() {
    assertThat(throttle.tryAcquire(-30)).isTrue();
    assertThat(throttle.tryAcquire(69)).isFalse();
    assertThat(throttle.tryAcquire(70)).isTrue();
    assertThat(throttle.tryAcquire(169)).isFalse();
  }

  @Test
  void passesOneLineAfterAReset() {
    assertThat(throttle.tryAcquire(0)).isTrue();
    throttle.reset();
    assertThat(throttle.tryAcquire(1)).isTrue();
    assertThat(throttle.tryAcquire(100)).isFalse();
  }
}
