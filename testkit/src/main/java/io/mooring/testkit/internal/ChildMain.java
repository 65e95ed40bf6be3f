package io.mooring.testkit.internal;

import io.mooring.testkit.internal.ChildProtocol.Call;
import io.mooring.testkit.internal.ChildProtocol.Failure;
import io.mooring.testkit.internal.ChildProtocol.Reply;
import io.mooring.testkit.internal.bridge.ClusterControl;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.util.Arrays;

/** The child JVM of a cluster. It carries out the calls of {@link ChildServer}. */
public final class ChildMain {

  private ChildMain() {}

  /**
   * Serves until the standard input ends, which it also does when the test's JVM is killed.
   *
   * @param arguments the path of the server's jar
   */
  public static void main(String[] arguments) throws IOException {
    Server server = new IsolatedServer(Path.of(arguments[0]));
    ChildProtocol parent = new ChildProtocol(System.in, System.out, line -> {});
    try {
      for (Call call; (call = parent.receive(Call.class)) != null; ) {
        parent.send(reply(server, call));
      }
    } finally {
      System.exit(0);
    }
  }

  private static Reply reply(Server server, Call call) {
    Method method =
        Arrays.stream(ClusterControl.class.getMethods())
            .filter(candidate -> candidate.getName().equals(call.method()))
            .findFirst()
            .orElseThrow();
    try {
      return new Reply(server.call(method, call.arguments().toArray()), null);
    } catch (IllegalArgumentException | IllegalStateException e) {
      boolean badArgument = e instanceof IllegalArgumentException;
      return new Reply(null, new Failure(badArgument, String.valueOf(e.getMessage())));
    }
  }
}
