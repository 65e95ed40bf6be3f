package io.mooring.membership;

import static io.mooring.membership.ReplicaAdmission.credentials;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.base.Limits;
import org.junit.jupiter.api.Test;

class ReplicaAdmissionTest {
  private static final long HEAP = 512L << 20;
  private static final String SECRET = "0123456789abcdef".repeat(2);

  @Test
  void theTokenMustMatchEvenWithACertificate() {
    ReplicaAdmission admission = new ReplicaAdmission("prod", false, HEAP, 0);
    assertThat(admission.check(credentials("prod", HEAP), false)).isNull();
    assertThat(admission.check(credentials("test", HEAP), true)).contains("initial-cluster-token");
  }

  @Test
  void withAuthenticationAGuessableTokenNeedsACertificate() {
    ReplicaAdmission guessable = new ReplicaAdmission("prod", true, HEAP, 0);
    assertThat(guessable.check(credentials("prod", HEAP), false)).contains("peer certificate");
    assertThat(guessable.check(credentials("prod", HEAP), true)).isNull();
    assertThat(new ReplicaAdmission(SECRET, true, HEAP, 0).check(credentials(SECRET, HEAP), false))
        .isNull();
  }

  @Test
  void aSmallerHeapIsRejectedWithTheRequiredSize() {
    ReplicaAdmission admission = new ReplicaAdmission("prod", false, HEAP - 2, 0);
    assertThat(admission.check(credentials("prod", 256L << 20), false))
        .contains("heap of 256 MiB", "at least 512 MiB");
    assertThat(admission.check(credentials("prod", 495L << 20), false))
        .as("the serial collector's figure for the same -Xmx")
        .isNull();
  }

  @Test
  void theNumberOfReplicasIsLimited() {
    int limit = Limits.READ_REPLICAS;
    assertThat(
            new ReplicaAdmission("prod", false, HEAP, limit - 1)
                .check(credentials("prod", HEAP), false))
        .isNull();
    assertThat(
            new ReplicaAdmission("prod", false, HEAP, limit)
                .check(credentials("prod", HEAP), false))
        .contains("limit of " + limit);
  }
}
