package io.mooring.it.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.mooring.base.IoReason;
import io.mooring.it.ServerProcess;
import io.mooring.net.dial.ConnectFailure;
import io.netty.channel.ConnectTimeoutException;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.unix.Errors;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Errors of the operating system are recognized when the C library speaks German. */
@Tag("gate")
class TranslatedErrorsTest {

  private static final Path FULL_DEVICE = Path.of("/dev/full");
  private static final int EACCES = 13;

  @Test
  void aFullDiskAndARefusedConnectionAreRecognized() {
    assumeTrue(
        Files.exists(Path.of("/usr/share/locale/de/LC_MESSAGES/libc.mo")),
        "the German texts of the C library are not installed");
    assumeTrue(Files.exists(FULL_DEVICE) && Epoll.isAvailable(), "needs Linux");
    List<String> command = ServerProcess.testClassCommand(Child.class);
    try (ServerProcess child =
        ServerProcess.run(command, Map.of("LANGUAGE", "de", "LC_ALL", "C.UTF-8"), 0)) {
      assertThat(child.awaitEnd()).as(child.output()).isZero();
      assumeFalse(child.output().contains("No space left"), "the C library does not translate");
      assertThat(child.output())
          .contains(
              "full device: true",
              "directory: false",
              "closed port: true",
              "ECONNREFUSED: true",
              "EACCES: false",
              "timeout: false");
    }
  }

  /** Causes errors, and prints what they are taken for. */
  static final class Child {

    private interface Failing {
      void run() throws IOException;
    }

    public static void main(String[] args) {
      IOException full = of(() -> Files.write(FULL_DEVICE, new byte[1], StandardOpenOption.WRITE));
      System.out.println(full.getMessage());
      System.out.println("full device: " + IoReason.isDiskFull(full));
      IOException directory = of(() -> Files.readAllBytes(Path.of(".")));
      System.out.println("directory: " + IoReason.isDiskFull(directory));
      InetSocketAddress closed = new InetSocketAddress(InetAddress.getLoopbackAddress(), 1);
      printRefused("closed port", of(() -> SocketChannel.open(closed).close()));
      printRefused(
          "ECONNREFUSED",
          of(() -> Errors.handleConnectErrno("connect", Errors.ERROR_ECONNREFUSED_NEGATIVE)));
      printRefused("EACCES", of(() -> Errors.handleConnectErrno("connect", -EACCES)));
      printRefused("timeout", new ConnectTimeoutException());
    }

    private static void printRefused(String name, IOException failure) {
      System.out.println(name + ": " + ConnectFailure.isConnectionRefused(failure));
    }

    private static IOException of(Failing action) {
      try {
        action.run();
      } catch (IOException e) {
        return e;
      }
      throw new AssertionError("it did not fail");
    }
  }
}
