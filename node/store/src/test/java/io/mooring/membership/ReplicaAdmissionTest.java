package io.mooring.membership;

import static io.mooring.membership.ReplicaAdmission.credentials;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.base.Limits;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReplicaAdmissionTest {
  private static final long HEAP = 512L << 20;
  private static final String SECRET = "0123456789abcdef".repeat(2);

  @Test
  void theTokenMustMatchEvenWithACertificate() {
    ReplicaAdmission admission = new ReplicaAdmission("prod", false, HEAP, 0);
    assertThat(admission.check(credentials("prod", HEAP), false, false)).isNull();
    assertThat(admission.check(credentials("test", HEAP), true, false))
        .contains("initial-cluster-token");
  }

  @Test
  void withAuthenticationAGuessableTokenNeedsACertificate() {
    ReplicaAdmission guessable = new ReplicaAdmission("prod", true, HEAP, 0);
    assertThat(guessable.check(credentials("prod", HEAP), false, false))
        .contains("peer certificate");
    assertThat(guessable.check(credentials("prod", HEAP), true, false)).isNull();
    assertThat(
            new ReplicaAdmission(SECRET, true, HEAP, 0)
                .check(credentials(SECRET, HEAP), false, false))
        .isNull();
  }

  @Test
  void aPublicTokenAdmitsOnlyALocalReplicaOrOneWithACertificate() {
    for (String token : List.of("etcd-cluster", "")) {
      ReplicaAdmission admission = new ReplicaAdmission(token, false, HEAP, 0);
      assertThat(admission.check(credentials(token, HEAP), false, false)).contains("another host");
      assertThat(admission.check(credentials(token, HEAP), false, true)).isNull();
      assertThat(admission.check(credentials(token, HEAP), true, false)).isNull();
    }
  }

  @Test
  void aSmallerHeapIsRejectedWithTheRequiredSize() {
    ReplicaAdmission admission = new ReplicaAdmission("prod", false, HEAP - 2, 0);
    assertThat(admission.check(credentials("prod", 256L << 20), false, false))
        .contains("heap of 256 MiB", "at least 512 MiB");
    assertThat(admission.check(credentials("prod", 495L << 20), false, false))
        .as("the serial collector's figure for the same -Xmx")
        .isNull();
  }

  @Test
  void theNumberOfReplicasIsLimited() {
    int limit = Limits.READ_REPLICAS;
    assertThat(
            new ReplicaAdmission("prod", false, HEAP, limit - 1)
                .check(credentials("prod", HEAP), false, false))
        .isNull();
    assertThat(
            new ReplicaAdmission("prod", false, HEAP, limit)
                .check(credentials("prod", HEAP), false, false))
        .contains("limit of " + limit);
  }
}
