package io.mooring.net.grpc;

import io.netty.util.NetUtil;
import io.vertx.core.net.SocketAddress;
import org.jspecify.annotations.Nullable;

/** Writes the address of an HTTP client as that of a gRPC client is written: IPv6 in short form. */
public final class ClientAddress {

  private ClientAddress() {}

  /** Returns the IP address; empty if there is none, as over a Unix socket. */
  public static String of(@Nullable SocketAddress client) {
    String address = client == null ? null : client.hostAddress();
    byte[] bytes = address == null ? null : NetUtil.createByteArrayFromIpAddressString(address);
    return bytes == null ? "" : NetUtil.bytesToIpAddress(bytes);
  }
}
