package io.mooring.it.faults;

import io.mooring.api.testing.Covers;
import io.mooring.api.testing.Volume;
import io.mooring.it.cluster.SystemCallFaults.WriteFault;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** Syncs and writes that fail under load, in the log and in the files of each engine. */
@EnabledOnOs(value = OS.LINUX, disabledReason = "its faults need Linux")
class DiskErrorsIT extends ProcessFaults {

  @Test
  @Covers({"F15", "S2", "S12"})
  @Tag("gate")
  @Tag("full")
  void aFailedSyncEndsTheMember() {
    for (int member : Volume.firstOrAll(List.of(ROCKSDB, LMDB, MEMORY))) {
      failSync(member, SEGMENTS);
      failSync(member, ENGINE_FILES.get(member));
      failSync(member, member == LMDB ? "log" : "engine-?");
    }
    judge();
  }

  @Test
  @Covers({"F16", "S3"})
  @Tag("faults")
  void aBadWriteIsCompletedOrEndsTheMember() {
    for (int member = 0; member < MEMBERS; member++) {
      for (WriteFault fault : WriteFault.values()) {
        failWrites(member, SEGMENTS, fault);
        failWrites(member, ENGINE_FILES.get(member), fault);
      }
    }
    judge();
  }
}
