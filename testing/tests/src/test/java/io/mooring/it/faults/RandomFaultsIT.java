package io.mooring.it.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.etcdserverpb.StatusResponse;
import io.mooring.api.testing.Covers;
import io.mooring.api.testing.Volume;
import io.mooring.it.cluster.SystemCallFaults.WriteFault;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/**
 * A random mix of faults. {@code -Dfaults.minutes=…} sets its length, and {@code -Dhistory.seed=…}
 * repeats its choices. The short form injects each kind of fault once.
 */
@EnabledOnOs(value = OS.LINUX, disabledReason = "its faults need Linux")
@Tag("gate")
@Tag("soak")
class RandomFaultsIT extends ProcessFaults {

  private static final int KINDS = 8;

  /** One member is never restarted, so that it would collect leaked threads and descriptors. */
  @Test
  @Covers({"F16", "F22", "F26", "F30"})
  void aRandomMixOfFaultsLeaksNothing() throws Exception {
    int survivor = random.nextInt(MEMBERS);
    long threads = resources(survivor, "task");
    long descriptors = resources(survivor, "fd");
    long beganNs = System.nanoTime();
    int minutes = Integer.getInteger("faults.minutes", Volume.of(0, 3));
    for (int round = 0; round < KINDS || since(beganNs).toMinutes() < minutes; round++) {
      int any = random.nextInt(MEMBERS);
      int victim = (survivor + 1 + random.nextInt(MEMBERS - 1)) % MEMBERS;
      String files = random.nextBoolean() ? SEGMENTS : ENGINE_FILES.get(victim);
      switch (round < KINDS ? round : random.nextInt(KINDS)) {
        case 0 -> failSync(victim, files);
        case 1 -> failWrites(victim, files, oneOf(WriteFault.values()));
        case 2 -> damage(victim, random.nextBoolean(), oneOf(FileDamage.values()));
        case 3 -> jumpClock(any);
        case 4 -> pause(any);
        case 5 -> starve(() -> load.awaitAnswers(ANSWERS));
        case 6 -> isolate(any);
        default -> {
          cluster.kill9(victim);
          count("kills", 1);
          restart(victim);
        }
      }
      write(cluster.awaitLeader(), "");
    }
    // Pools start their threads at the first use, and clients move between members.
    assertThat(resources(survivor, "task")).as("threads").isLessThan(threads + 16);
    assertThat(resources(survivor, "fd")).as("descriptors").isLessThan(descriptors + 32);
    counts.put("more threads", resources(survivor, "task") - threads);
    counts.put("more descriptors", resources(survivor, "fd") - descriptors);
    judge();
  }

  private void isolate(int member) {
    cluster.net().isolate(member);
    await(
        "a member without a leader",
        () -> {
          StatusResponse status = cluster.status(member);
          return status != null && status.getLeader() == 0;
        });
    load.awaitAnswers(ANSWERS);
    cluster.net().heal(random.nextBoolean());
    count("partitions", 1);
  }

  private long resources(int member, String kind) throws IOException {
    try (Stream<Path> all = Files.list(Path.of("/proc/" + cluster.process(member).pid(), kind))) {
      return all.count();
    }
  }

  private <T> T oneOf(T[] choices) {
    return choices[random.nextInt(choices.length)];
  }
}
