package io.mooring.sim.cluster;

import static io.mooring.sim.cluster.ReferenceStore.that;

import com.google.protobuf.ByteString;
import io.mooring.api.internalpb.Command;
import io.mooring.log.LogException;
import io.mooring.log.SegmentLog;
import io.mooring.machine.CommandCodec;
import io.mooring.raft.core.Append;
import io.mooring.raft.core.Entry;
import io.mooring.raft.core.Persisted;
import io.mooring.sim.KeySpace;
import io.mooring.simulated.SimFileStore;
import io.mooring.simulated.SimScheduler.SimLoop;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Corrupts Raft logs and entries, and checks that a bit flip in a log never silently loses synced
 * data (S5). Opening the log must fail unless the flipped bit was irrelevant.
 */
final class BitRot {

  private BitRot() {}

  /** Flips a bit in a copy of a stopped member's newest segment. */
  static void check(SimulatedMember member) {
    flip(member, member.disk.crash());
  }

  /** Flips a bit in the member's newest segment itself, not in a copy. */
  static void corruptLog(SimulatedMember member) {
    member.logCorrupt = flip(member, member.disk);
  }

  /** Flips a bit, and returns whether the log then fails to open. */
  private static boolean flip(SimulatedMember member, SimFileStore disk) {
    SimLoop idle = member.world.scheduler.loop("bit rot");
    idle.kill(); // this log needs no additional segments
    SegmentLog log = SegmentLog.open(disk, member.logConfig(), idle, 0);
    String name = newestSegment(disk);
    int at = member.random.nextInt(endOfData(disk.bytes(name)));

    // Corruption in the last group looks like a torn write, so append another group after it.
    Persisted synced = new Persisted(log.hardState(), log.last());
    log.append(new Append(null, List.of(), log.commitIndex(), synced));
    log.close(false);
    byte[] bytes = disk.bytes(name);
    bytes[at] = (byte) (bytes[at] ^ (1 << member.random.nextInt(Byte.SIZE)));
    disk.put(name, bytes);

    try {
      log = SegmentLog.open(disk, member.logConfig(), idle, 0);
    } catch (LogException rejected) {
      member.world.count("flipped bit found");
      return true;
    }
    that(
        synced.equals(new Persisted(log.hardState(), log.last())),
        "S5 a flipped bit at offset "
            + at
            + " of "
            + name
            + " silently truncates the Raft log of "
            + member);
    log.close(false);
    return false;
  }

  /** Returns a copy of a put entry with a different value, or null if the entry is not a put. */
  static @Nullable Entry withOtherValue(Entry entry) {
    if (entry.kind() != Entry.Kind.COMMAND) {
      return null;
    }
    Command.Builder command = CommandCodec.decode(entry.data()).toBuilder();
    if (!command.hasPut()) {
      return null;
    }
    command.setPut(command.getPut().toBuilder().setValue(KeySpace.bytes("altered")));
    ByteString header = ByteString.copyFrom(entry.data(), 0, CommandCodec.HEADER_BYTES);
    return new Entry(
        entry.index(),
        entry.term(),
        entry.kind(),
        header.concat(command.build().toByteString()).toByteArray());
  }

  /** Relies on each segment's name starting with its first index. */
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
