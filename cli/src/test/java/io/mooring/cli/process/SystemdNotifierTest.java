package io.mooring.cli.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@EnabledOnOs(value = OS.LINUX, disabledReason = "needs Netty's epoll")
class SystemdNotifierTest {

  @TempDir Path temp;

  @Test
  void statesAreSentToPathsAndToAbstractNames() throws IOException {
    String name = "@mooring-test/" + ProcessHandle.current().pid();
    for (String address : new String[] {temp.resolve("notify").toString(), name}) {
      try (NotifySocket systemd = new NotifySocket(address)) {
        SystemdNotifier notifier = new SystemdNotifier(address);
        notifier.send(SystemdNotifier.READY);
        notifier.send(SystemdNotifier.STOPPING);
        assertThat(systemd.received()).as(address).containsExactly("READY=1", "STOPPING=1");
      }
    }
  }

  @Test
  void anAbsentSystemdIsNoError() {
    for (String socket : Arrays.asList(null, "", temp.resolve("absent").toString())) {
      assertThatCode(() -> new SystemdNotifier(socket).send(SystemdNotifier.READY))
          .doesNotThrowAnyException();
    }
  }
}
