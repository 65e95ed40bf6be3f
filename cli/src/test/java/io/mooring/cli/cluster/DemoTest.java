package io.mooring.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DemoTest {

  @Test
  void skipsPortsThatAreInUseUnlessTheOffsetIsFixed(@TempDir Path directory) throws IOException {
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
      int offset = taken.getLocalPort() - 2379;
      LocalCluster cluster = new LocalCluster(directory, List.of("memory"), offset, List.of());

      assertThat(Demo.onFreePorts(cluster, 0, offset + 1000).portOffset()).isGreaterThan(offset);
      assertThatThrownBy(() -> Demo.onFreePorts(cluster, 0, offset))
          .hasMessageContaining("cannot listen");
    }
  }
}
