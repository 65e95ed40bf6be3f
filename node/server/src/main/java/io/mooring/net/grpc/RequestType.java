package io.mooring.net.grpc;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.TransportError;
import io.mooring.api.etcdserverpb.TxnRequest;
import java.io.IOException;

/**
 * Measures and decodes the request messages of one RPC. Any input results in either a message or an
 * {@link EtcdException}, using bounded stack space. Thread-safe.
 *
 * <p>Unknown fields are discarded. As objects they would take hundreds of times their encoded size,
 * and a write would carry them into the Raft log, where every member would have to decode them.
 */
final class RequestType<Q extends Message> {

  /**
   * The maximum message nesting depth. Every valid transaction fits: it has at most 128 levels,
   * because the operation limit shrinks by one per level, and each level nests two messages. Each
   * nested message uses a few hundred bytes of stack.
   */
  private static final int MAX_DEPTH = 600;

  /** Text from protobuf's error message, which is the only way to identify that exception. */
  private static final String TOO_DEEP = "too many levels of nesting";

  /** The size of an object without its fields, plus its slot in a list. */
  private static final int OBJECT_BYTES = 32;

  private static final int FIELD_BYTES = 8;

  private final Descriptor descriptor;
  private final Parser<Q> parser;

  /** Whether the decoded object has a fixed size, as put and range requests do. */
  private final boolean flat;

  /**
   * The size of a message once it is decoded. The encoded length is a poor guide, because an empty
   * operation turns two bytes into an object.
   *
   * @param heapBytes the estimated heap size, excluding the encoded message that keys and values
   *     point into
   * @param operations the total length of a transaction's three lists; 0 for other messages
   */
  record Size(long heapBytes, int operations) {
    private static final Size FLAT = new Size(0, 0);
  }

  RequestType(Descriptor descriptor, Parser<Q> parser) {
    this.descriptor = descriptor;
    this.parser = DiscardUnknownFieldsParser.wrap(parser);
    this.flat = descriptor.getFields().stream().allMatch(RequestType::hasFixedSize);
  }

  private static boolean hasFixedSize(FieldDescriptor field) {
    return switch (field.getJavaType()) {
      case MESSAGE, STRING -> false;
      default -> !field.isRepeated();
    };
  }

  /**
   * Measures a message in one pass, without building objects. The parameters are as for {@link
   * #decode}.
   */
  Size measure(byte[] bytes, String errorPrefix) {
    if (flat) {
      return Size.FLAT;
    }
    try {
      Scan scan = new Scan(open(bytes));
      int objects = scan.scanMessage(descriptor, 0);
      return new Size(scan.heapBytes, isTxn() ? objects : 0);
    } catch (IOException e) {
      throw decodeError(e, errorPrefix).exception();
    }
  }

  /**
   * Decodes a message. Its keys and values alias the input, which must not be modified afterward.
   *
   * @param bytes the complete, uncompressed message
   * @param errorPrefix grpc-go's prefix for a decoding error, which differs between unary calls and
   *     streams
   */
  Q decode(byte[] bytes, String errorPrefix) {
    try {
      CodedInputStream in = open(bytes);
      Q message = parser.parseFrom(in);
      in.checkLastTagWas(0);
      return message;
    } catch (IOException e) {
      throw decodeError(e, errorPrefix).exception();
    }
  }

  private static CodedInputStream open(byte[] bytes) {
    CodedInputStream in = UnsafeByteOperations.unsafeWrap(bytes).newCodedInput();
    in.enableAliasing(true);
    in.setRecursionLimit(MAX_DEPTH);
    return in;
  }

  private boolean isTxn() {
    return descriptor.equals(TxnRequest.getDescriptor());
  }

  private TransportError decodeError(IOException e, String errorPrefix) {
    String text = String.valueOf(e.getMessage());
    if (text.contains(TOO_DEEP)) {
      return new TransportError(
          Code.INVALID_ARGUMENT,
          isTxn() ? EtcdError.TOO_MANY_OPS.text() : errorPrefix + ": nested too deep");
    }
    return new TransportError(Code.INTERNAL, errorPrefix + ": " + text);
  }

  /** Sums the sizes of the objects that the parser would create. */
  private static final class Scan {
    private final CodedInputStream in;
    private long heapBytes;

    Scan(CodedInputStream in) {
      this.in = in;
    }

    /** Scans a message, and returns how many of its direct fields become objects. */
    int scanMessage(Descriptor type, int depth) throws IOException {
      if (depth > MAX_DEPTH) {
        throw new IOException(TOO_DEEP);
      }
      heapBytes += (long) FIELD_BYTES * type.toProto().getFieldCount();
      int objects = 0;
      for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
        FieldDescriptor field = type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
        if (field != null
            && WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_LENGTH_DELIMITED) {
          objects++;
          scanDelimited(field, depth);
        } else if (!in.skipField(tag)) {
          break; // An unmatched end-group tag.
        } else if (field != null && field.isPackable()) {
          heapBytes += OBJECT_BYTES;
        }
      }
      in.checkLastTagWas(0);
      return objects;
    }

    private void scanDelimited(FieldDescriptor field, int depth) throws IOException {
      int length = in.readRawVarint32();
      heapBytes += OBJECT_BYTES;
      FieldDescriptor.JavaType type = field.getJavaType();
      if (type == FieldDescriptor.JavaType.MESSAGE) {
        int outerLimit = in.pushLimit(length);
        scanMessage(field.getMessageType(), depth + 1);
        in.popLimit(outerLimit);
        return;
      }
      in.skipRawBytes(length);
      if (type == FieldDescriptor.JavaType.STRING) {
        // One non-Latin-1 character doubles a string's size.
        heapBytes += OBJECT_BYTES + 2L * length;
      } else if (field.isPackable()) {
        // A one-byte number needs no boxed object of its own.
        heapBytes += (long) OBJECT_BYTES / 2 * length;
      }
    }
  }
}
