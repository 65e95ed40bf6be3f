package io.mooring.config;

import io.netty.util.NetUtil;
import java.math.BigInteger;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/** A range of IP addresses, such as {@code 10.0.0.0/8}. */
public record IpNetwork(InetAddress address, int prefixBits) {

  /** Parses CIDR notation or a single address. Returns null if the text is neither. */
  public static @Nullable IpNetwork parse(String text) {
    String[] parts = text.split("/", 2);
    InetAddress address = NetUtil.createInetAddressFromIpAddressString(parts[0]);
    if (address == null || (parts.length == 2 && !parts[1].matches("[0-9]{1,3}"))) {
      return null;
    }
    int allBits = Byte.SIZE * address.getAddress().length;
    int bits = parts.length == 2 ? Integer.parseInt(parts[1]) : allBits;
    return bits > allBits ? null : new IpNetwork(address, bits);
  }

  public boolean contains(InetAddress other) {
    byte[] networkBytes = address.getAddress();
    byte[] otherBytes = other.getAddress();
    int hostBits = Byte.SIZE * networkBytes.length - prefixBits;
    return networkBytes.length == otherBytes.length
        && new BigInteger(1, networkBytes).xor(new BigInteger(1, otherBytes)).bitLength()
            <= hostBits;
  }
}
