package io.mooring.net.grpc;

import io.netty.util.NetUtil;
import io.vertx.core.net.SocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * Formats an HTTP client's address in the same way as a gRPC client's, with IPv6 in compressed
 * form.
 */
public final class ClientAddress {

  private ClientAddress() {}

  /** Returns the IP address, or an empty string if there is none, as on a Unix socket. */
  public static String of(@Nullable SocketAddress client) {
    String address = client == null ? null : client.hostAddress();
    byte[] bytes = address == null ? null : NetUtil.createByteArrayFromIpAddressString(address);
    return bytes == null ? "" : NetUtil.bytesToIpAddress(bytes);
  }
}
