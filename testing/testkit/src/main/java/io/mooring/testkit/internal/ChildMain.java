package io.mooring.testkit.internal;

import io.mooring.testkit.internal.bridge.ClusterControl;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;

/** The entry point of a cluster's child JVM. It executes the calls sent by {@link ChildServer}. */
public final class ChildMain {

  private ChildMain() {}

  /**
   * Serves calls until standard input closes, which also happens if the test's JVM is killed.
   *
   * @param arguments the path of the server jar
   */
  public static void main(String[] arguments) throws IOException {
    DriverHost server = new IsolatedServer(Path.of(arguments[0]));
    ChildProtocol parent = new ChildProtocol(System.in, System.out, line -> {});
    // Exit explicitly, because the members' threads would keep the JVM alive.
    Thread.currentThread()
        .setUncaughtExceptionHandler((thread, e) -> {
          System.err.println(e);
          System.exit(1);
        });
    for (Iterator<String> call = parent.receive(); call != null; call = parent.receive()) {
      parent.send(reply(server, call));
    }
    System.exit(0);
  }

  private static List<String> reply(DriverHost server, Iterator<String> call) {
    String name = call.next();
    Method method =
        Arrays.stream(ClusterControl.class.getMethods())
            .filter(candidate -> candidate.getName().equals(name))
            .findFirst()
            .orElseThrow();
    try {
      Object result = server.call(method, WordCodec.read(method.getGenericParameterTypes(), call));
      List<String> reply = new ArrayList<>(List.of(ChildProtocol.RETURNED));
      if (result != null) {
        WordCodec.write(result, reply);
      }
      return Collections.unmodifiableList(reply);
    } catch (IllegalArgumentException e) {
      return List.of(ChildProtocol.REJECTED, String.valueOf(e.getMessage()));
    } catch (IllegalStateException e) {
      return List.of(ChildProtocol.FAILED, String.valueOf(e.getMessage()));
    }
  }
}
