package io.mooring.machine;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.ExtensionRegistryLite;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import io.mooring.api.internalpb.Command;
import io.mooring.base.Check;
import io.mooring.machine.mvcc.Validation;
import java.io.IOException;

/**
 * Decodes the command in a log entry. The header tells the member that proposed it which caller
 * waits for it:
 *
 * <pre>
 * | origin member id, 8 | process epoch, 8 | sequence, 8 | Command |
 * </pre>
 */
public final class CommandCodec {

  /** Size of the header. */
  public static final int HEADER_BYTES = 24;

  private CommandCodec() {}

  /** Returns the kind of a command, in a time that does not depend on its size. */
  public static Command.BodyCase kind(byte[] entry) {
    CodedInputStream in =
        CodedInputStream.newInstance(entry, HEADER_BYTES, entry.length - HEADER_BYTES);
    try {
      for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
        Command.BodyCase kind = Command.BodyCase.forNumber(WireFormat.getTagFieldNumber(tag));
        if (kind != null) {
          return kind;
        }
        in.skipField(tag);
      }
      return Command.BodyCase.BODY_NOT_SET;
    } catch (IOException e) {
      throw new IllegalStateException("a committed command does not decode", e);
    }
  }

  /**
   * Decodes without copying: keys and values refer to the entry's frozen bytes.
   *
   * @throws IllegalStateException if the bytes are not a command. They have passed the log's
   *     checksum, so this member cannot continue
   */
  public static Command decode(byte[] entry) {
    Check.that(entry.length >= HEADER_BYTES, "entry shorter than its header", entry.length);
    CodedInputStream in =
        UnsafeByteOperations.unsafeWrap(entry, HEADER_BYTES, entry.length - HEADER_BYTES)
            .newCodedInput();
    in.enableAliasing(true);
    in.setRecursionLimit(Validation.DECODE_RECURSION_LIMIT);
    try {
      return Command.parseFrom(in, ExtensionRegistryLite.getEmptyRegistry());
    } catch (IOException e) {
      throw new IllegalStateException("a committed command does not decode", e);
    }
  }
}
