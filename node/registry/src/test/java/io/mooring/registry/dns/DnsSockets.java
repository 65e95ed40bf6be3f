package io.mooring.registry.dns;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.xbill.DNS.Message;

/** Carries messages to the server of a test, and back. */
final class DnsSockets {

  private static final int TIMEOUT_MS = 60_000;

  private DnsSockets() {}

  static DatagramSocket udp(InetSocketAddress server) throws IOException {
    DatagramSocket socket = new DatagramSocket(0, server.getAddress());
    socket.connect(server);
    socket.setSoTimeout(TIMEOUT_MS);
    return socket;
  }

  static void send(DatagramSocket socket, byte[] message) throws IOException {
    socket.send(new DatagramPacket(message, message.length));
  }

  static Message receive(DatagramSocket socket) throws IOException {
    DatagramPacket packet = new DatagramPacket(new byte[2_048], 2_048);
    socket.receive(packet);
    return DnsFixture.parse(Arrays.copyOf(packet.getData(), packet.getLength()));
  }

  static Message ask(InetSocketAddress server, Message query) throws IOException {
    try (DatagramSocket socket = udp(server)) {
      send(socket, query.toWire());
      return receive(socket);
    }
  }

  static Socket tcp(InetSocketAddress server) throws IOException {
    Socket socket = new Socket(Proxy.NO_PROXY);
    socket.setTcpNoDelay(true);
    socket.setSoTimeout(TIMEOUT_MS);
    socket.connect(server);
    return socket;
  }

  static byte[] framed(Message query) {
    byte[] wire = query.toWire();
    return ByteBuffer.allocate(2 + wire.length).putShort((short) wire.length).put(wire).array();
  }

  static Message receive(Socket socket) throws IOException {
    DataInputStream in = new DataInputStream(socket.getInputStream());
    return DnsFixture.parse(in.readNBytes(in.readUnsignedShort()));
  }

  static Message ask(Socket socket, Message query) throws IOException {
    socket.getOutputStream().write(framed(query));
    return receive(socket);
  }

  /** Throws if something still listens there. */
  static void bindBoth(InetSocketAddress address) throws IOException {
    new DatagramSocket(address).close();
    new ServerSocket(address.getPort(), 1, address.getAddress()).close();
  }
}
