package io.mooring.it.dialect.consul;

import io.mooring.it.dialect.KnownDifferences;
import org.junit.jupiter.api.Test;

class ConsulGuideTest {

  @Test
  void theGuideMentionsEachDifference() {
    KnownDifferences.assertInGuide(ConsulDifference.class, "docs/reference/consul.md");
  }
}
