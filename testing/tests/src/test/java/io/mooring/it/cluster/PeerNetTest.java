package io.mooring.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

@EnabledOnOs(value = OS.LINUX, disabledReason = "finds the owner of a socket in /proc")
class PeerNetTest {

  @Test
  void onlyTheConnectionsOfMembersPass() throws IOException {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    List<Long> pids = new CopyOnWriteArrayList<>(List.of(0L));
    try (ServerSocket member = new ServerSocket(0, 1, loopback);
        PeerNet net = new PeerNet(() -> pids)) {
      member.setSoTimeout(30_000);
      int port = net.add(member.getLocalPort());
      try (Socket unknown = new Socket(loopback, port)) {
        unknown.setSoTimeout(30_000);
        assertThat(unknown.getInputStream().read()).isEqualTo(-1);
      }

      pids.add(ProcessHandle.current().pid());
      try (Socket known = new Socket(loopback, port);
          Socket accepted = member.accept()) {
        known.getOutputStream().write(7);
        assertThat(accepted.getInputStream().read()).isEqualTo(7);
      }
    }
  }
}
