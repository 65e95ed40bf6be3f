package io.mooring.net.grpc;

import io.mooring.api.error.Code;
import io.mooring.api.error.MooringError;
import io.mooring.api.error.TransportError;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.zip.GZIPInputStream;

/** gRPC message framing and compression. */
final class GrpcFraming {

  /** The size of gRPC's message prefix: a compression flag and the length. */
  static final int FRAME_HEADER_BYTES = 5;

  private GrpcFraming() {}

  /** Decompresses a gzip message, and rejects it if it exceeds {@code maxBytes}. */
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
}
