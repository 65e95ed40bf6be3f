package io.mooring.net.grpc;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.MooringError;
import io.mooring.api.error.TransportError;
import io.mooring.api.etcdserverpb.TxnRequest;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.zip.GZIPInputStream;

/**
 * Decodes request messages. Whatever a client sends becomes an object or an {@link EtcdException},
 * within limited memory and stack.
 */
final class Codec {

  /**
   * The deepest nesting of messages. Every legal transaction fits: it has at most 128 levels, since
   * the limit on operations shrinks by one with each level, and each level nests two messages. One
   * message costs a few hundred bytes of stack.
   */
  static final int MAX_DEPTH = 600;

  /** The prefix that gRPC puts before each message: a flag and the length. */
  static final int FRAME_HEADER_BYTES = 5;

  private static final Parser<?> TXN_PARSER = TxnRequest.parser();

  private Codec() {}

  /**
   * Decodes a message. Its keys and values refer to the input, which must not change afterwards.
   *
   * @param bytes the whole message, uncompressed
   * @param errorPrefix how grpc-go begins the text of a decoding error, which differs between unary
   *     calls and streams
   */
  static <Q extends MessageLite> Q decode(Parser<Q> parser, byte[] bytes, String errorPrefix) {
    try {
      CodedInputStream in = UnsafeByteOperations.unsafeWrap(bytes).newCodedInput();
      in.enableAliasing(true);
      in.setRecursionLimit(MAX_DEPTH);
      Q message = parser.parseFrom(in);
      in.checkLastTagWas(0);
      return message;
    } catch (InvalidProtocolBufferException e) {
      throw refusal(e, parser, errorPrefix).exception();
    }
  }

  /** Decompresses a gzip message, and refuses one that is larger than the limit. */
  static byte[] gunzip(byte[] compressed, int maxBytes) {
    try (InputStream in = new GZIPInputStream(new ByteArrayInputStream(compressed))) {
      byte[] all = in.readNBytes(maxBytes + 1);
      if (all.length > maxBytes) {
        throw MooringError.DECOMPRESSED_TOO_LARGE
            .error(" (" + all.length + " vs. " + maxBytes + ")")
            .exception();
      }
      return all;
    } catch (IOException e) {
      throw new TransportError(
              Code.INTERNAL, "grpc: failed to decompress the received message: " + e.getMessage())
          .exception();
    }
  }

  private static TransportError refusal(
      InvalidProtocolBufferException e, Parser<?> parser, String errorPrefix) {
    String text = String.valueOf(e.getMessage());
    if (text.contains("too many levels of nesting")) {
      return new TransportError(
          Code.INVALID_ARGUMENT,
          parser == TXN_PARSER ? EtcdError.TOO_MANY_OPS.text() : errorPrefix + ": nested too deep");
    }
    return new TransportError(Code.INTERNAL, errorPrefix + ": " + text);
  }
}
