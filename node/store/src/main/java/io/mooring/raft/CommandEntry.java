package io.mooring.raft;

import com.google.protobuf.CodedOutputStream;
import io.mooring.api.internalpb.Command;
import io.mooring.base.Check;
import io.mooring.machine.CommandCodec;
import io.mooring.raft.core.ConfigChange;
import io.mooring.raft.core.Entry;
import java.io.IOException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import org.jspecify.annotations.Nullable;

/**
 * The encoding of a command in a log entry. A header identifies the proposal, so that the member
 * that proposed it can find the waiting caller without parsing the command. The layout, with sizes
 * in bytes:
 *
 * <pre>
 * | origin member ID, 8 | process epoch, 8 | sequence, 8 | Command |
 * </pre>
 */
public final class CommandEntry {

  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);
  private static final int EPOCH_OFFSET = 8;
  private static final int SEQUENCE_OFFSET = 16;

  private CommandEntry() {}

  /**
   * Extracts an entry's command, which is either the entry's entire data or the context of a
   * configuration change.
   *
   * @return the header and command, or null for the two entries that have none: a new leader's
   *     first entry, and the one that leaves a joint configuration
   */
  public static byte @Nullable [] command(Entry entry) {
    return switch (entry.kind()) {
      case EMPTY -> null;
      case COMMAND -> entry.data();
      case CONFIG -> {
        ConfigChange change =
            Check.present(
                ConfigChange.decode(entry.data()), "cannot decode configuration change (R18)");
        yield change.isLeaveJoint() ? null : change.context();
      }
    };
  }

  /** Encodes the header and command. {@link #setSequence} completes the header later. */
  static byte[] encode(long origin, long epoch, Command command) {
    int size = command.getSerializedSize();
    byte[] entry = new byte[CommandCodec.HEADER_BYTES + size];
    LONG.set(entry, 0, origin);
    LONG.set(entry, EPOCH_OFFSET, epoch);
    CodedOutputStream out = CodedOutputStream.newInstance(entry, CommandCodec.HEADER_BYTES, size);
    try {
      command.writeTo(out);
      out.checkNoSpaceLeft();
    } catch (IOException e) {
      throw new IllegalStateException("encoded command exceeds its computed size", e);
    }
    return entry;
  }

  /**
   * Sets the proposal's sequence number. Must be called before the bytes become an entry, which is
   * immutable.
   */
  static void setSequence(byte[] entry, long sequence) {
    LONG.set(entry, SEQUENCE_OFFSET, sequence);
  }

  static long sequence(byte[] entry) {
    return (long) LONG.get(entry, SEQUENCE_OFFSET);
  }

  /** Whether the entry was proposed by the given member in the given process epoch. */
  static boolean isFrom(byte[] entry, long origin, long epoch) {
    return entry.length >= CommandCodec.HEADER_BYTES
        && (long) LONG.get(entry, 0) == origin
        && (long) LONG.get(entry, EPOCH_OFFSET) == epoch;
  }
}
