package io.mooring.it.client;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The client's guarantees hold under faults, on Mooring and on etcd. See {@link Proof}. */
@Tag("gate")
class ProofIT {

  private static final int ROUNDS = Integer.getInteger("proof.rounds", 1);

  @Test
  void lostResponsesAndADeadLeaderOnTheTestKit() throws Exception {
    try (Target target = Target.testKit(3);
        Proof proof = new Proof(target)) {
      proof.start();
      proof.loseResponses();
      proof.killLeader();
      proof.check();
    }
  }

  @Test
  void allFaultsOnTheTestKit() throws Exception {
    try (Target target = Target.testKit(3)) {
      injectAllFaults(target);
    }
  }

  @Test
  void allFaultsOnEtcd(@TempDir Path directory) throws Exception {
    try (Target target = Target.etcd(directory, 3)) {
      injectAllFaults(target);
    }
  }

  private static void injectAllFaults(Target target) throws InterruptedException {
    try (Proof proof = new Proof(target)) {
      proof.start();
      for (int round = 0; round < ROUNDS; round++) {
        proof.loseResponses();
        proof.killLeader();
        proof.loseResponses();
        proof.pauseLeader();
        proof.loseResponses();
        proof.cutOffLeader();
      }
      proof.check();
    }
  }
}
