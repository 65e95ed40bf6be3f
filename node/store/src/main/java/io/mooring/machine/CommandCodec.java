package io.mooring.machine;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.ExtensionRegistryLite;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import io.mooring.api.internalpb.Command;
import io.mooring.base.Check;
import io.mooring.machine.mvcc.RequestValidation;
import java.io.IOException;

/**
 * Decodes the command in a log entry. The header lets the proposing member find the caller that is
 * waiting for the result:
 *
 * <pre>
 * | origin member id, 8 | process epoch, 8 | sequence, 8 | Command |
 * </pre>
 */
public final class CommandCodec {

  public static final int HEADER_BYTES = 24;

  private CommandCodec() {}

  /** Returns a command's kind without decoding its body, so the cost is independent of its size. */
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
   * Decodes a command without copying. Its keys and values alias the entry's bytes, which must not
   * be modified.
   *
   * @throws IllegalStateException if the bytes are not a command. They have passed the Raft log's
   *     checksum, so this member cannot continue
   */
  public static Command decode(byte[] entry) {
    Check.that(entry.length >= HEADER_BYTES, "entry shorter than its header", entry.length);
    CodedInputStream in =
        UnsafeByteOperations.unsafeWrap(entry, HEADER_BYTES, entry.length - HEADER_BYTES)
            .newCodedInput();
    in.enableAliasing(true);
    in.setRecursionLimit(RequestValidation.DECODE_RECURSION_LIMIT);
    try {
      return Command.parseFrom(in, ExtensionRegistryLite.getEmptyRegistry());
    } catch (IOException e) {
      throw new IllegalStateException("a committed command does not decode", e);
    }
  }
}
