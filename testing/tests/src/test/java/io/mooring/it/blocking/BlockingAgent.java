package io.mooring.it.blocking;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.instrument.Instrumentation;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import reactor.blockhound.BlockHound;
import reactor.blockhound.BlockingMethod;

/**
 * Runs in the JVM of a member, and writes down the stack of each blocking call of an event loop.
 */
public final class BlockingAgent {

  private static final Set<String> SEEN = ConcurrentHashMap.newKeySet();

  private BlockingAgent() {}

  /** The argument is the directory that {@link BlockingCalls} has prepared. */
  public static void premain(String directory, Instrumentation instrumentation) throws IOException {
    Path findings = Path.of(directory, "findings");
    BlockHound.Builder hound =
        BlockHound.builder()
            .with(instrumentation)
            .nonBlockingThreadPredicate(others -> others.or(BlockingAgent::isOfNetty))
            .allowBlockingCallsInside(BlockingAgent.class.getName(), "record")
            .blockingMethodCallback(method -> record(method, findings));
    for (String line : Files.readAllLines(Path.of(directory, "methods"))) {
      String[] words = line.split(" ");
      hound.markAsBlocking(words[0], words[1], words[2]);
    }
    hound.install();
  }

  /** By name, since the test kit has Netty in a class loader of its own. */
  private static boolean isOfNetty(Thread thread) {
    for (Class<?> type = thread.getClass(); type != null; type = type.getSuperclass()) {
      if (type.getName().equals("io.netty.util.concurrent.FastThreadLocalThread")) {
        return true;
      }
    }
    return false;
  }

  private static void record(BlockingMethod method, Path findings) {
    StringBuilder text = new StringBuilder(method.toString());
    for (StackTraceElement frame : new Throwable().getStackTrace()) {
      text.append("\n  ").append(frame.getClassName()).append('.').append(frame.getMethodName());
    }
    String stack = text.append("\n\n").toString();
    // The workers of Vert.x are threads of Netty, too.
    if (stack.contains("IoEventLoop.run") && SEEN.add(stack)) {
      try {
        Files.writeString(findings, stack, StandardOpenOption.APPEND);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
