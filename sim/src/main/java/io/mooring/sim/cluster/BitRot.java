package io.mooring.sim.cluster;

import static io.mooring.sim.cluster.ReferenceStore.that;

import io.mooring.log.LogException;
import io.mooring.log.SegmentLog;
import io.mooring.raft.core.Append;
import io.mooring.raft.core.Persisted;
import io.mooring.simulated.SimFileStore;
import io.mooring.simulated.SimScheduler.SimLoop;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Comparator;
import java.util.List;

/**
 * Checks that a flipped bit in a log never loses synced data silently (S5). The log must refuse to
 * open, unless the bit meant nothing. A member with such a log could not return, so the check uses
 * a copy of its disk.
 */
final class BitRot {

  private BitRot() {}

  /** Flips a bit in a copy of the newest segment of a member that has stopped. */
  static void check(Member member) {
    SimFileStore disk = member.disk.crash();
    SimLoop idle = member.world.scheduler.loop("bit rot");
    idle.kill(); // the copy needs no further segments
    SegmentLog log = SegmentLog.open(disk, member.logConfig(), idle, 0);
    String name = newestSegment(disk);
    int at = member.random.nextInt(endOfData(disk.bytes(name)));

    // Damage in the last group looks like a write that a crash has torn, so another one follows.
    Persisted synced = new Persisted(log.hardState(), log.last());
    log.append(new Append(null, List.of(), log.commitIndex(), synced));
    log.close(false);
    byte[] bytes = disk.bytes(name);
    bytes[at] = (byte) (bytes[at] ^ (1 << member.random.nextInt(Byte.SIZE)));
    disk.put(name, bytes);

    try {
      log = SegmentLog.open(disk, member.logConfig(), idle, 0);
    } catch (LogException refused) {
      member.world.count("flipped bit found");
      return;
    }
    that(
        synced.equals(new Persisted(log.hardState(), log.last())),
        "S5 a flipped bit at offset " + at + " of " + name + " cuts the log of " + member);
    log.close(false);
  }

  /** The name of a segment begins with its first index. */
  private static String newestSegment(SimFileStore disk) {
    try {
      return disk.list().stream()
          .filter(name -> name.endsWith(".seg"))
          .max(Comparator.naturalOrder())
          .orElseThrow();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static int endOfData(byte[] bytes) {
    int end = bytes.length;
    while (bytes[end - 1] == 0) {
      end--;
    }
    return end;
  }
}
