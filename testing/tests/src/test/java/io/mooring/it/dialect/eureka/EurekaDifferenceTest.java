package io.mooring.it.dialect.eureka;

import io.mooring.it.dialect.KnownDifferences;
import org.junit.jupiter.api.Test;

class EurekaDifferenceTest {

  @Test
  void theGuideNamesEachDifference() {
    KnownDifferences.assertInGuide(EurekaDifference.class, "docs/reference/eureka.md");
  }
}
