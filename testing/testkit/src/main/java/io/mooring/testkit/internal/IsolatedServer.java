package io.mooring.testkit.internal;

import io.mooring.testkit.internal.bridge.ClusterControl;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * Runs a driver in this JVM, inside the {@link ServerLoader}.
 *
 * <p>Each call runs on a new thread. This gives the server and its threads their own context class
 * loader, and keeps their thread-locals separate from the test's. It also prevents an interrupt of
 * the test from closing one of the server's files.
 */
final class IsolatedServer implements DriverHost {

  private final ServerLoader loader;
  private final ClusterControl driver;

  IsolatedServer(Path serverJar) {
    loader = ServerLoader.of(serverJar);
    driver = callOnServerThread(loader, loader::newDriver);
  }

  @Override
  public @Nullable Object call(Method method, Object[] arguments) {
    return callOnServerThread(loader, () -> method.invoke(driver, arguments));
  }

  @Override
  public void release() {
    // The loader is kept for the next cluster.
  }

  private static <T> T callOnServerThread(ClassLoader loader, Callable<T> task) {
    CompletableFuture<T> result = new CompletableFuture<>();
    Runnable run =
        () -> {
          try {
            result.complete(task.call());
          } catch (InvocationTargetException e) {
            result.completeExceptionally(e.getCause());
          } catch (Throwable e) {
            result.completeExceptionally(e);
          }
        };
    Thread thread = new Thread(null, run, "mooring-testkit", 0, false);
    thread.setContextClassLoader(loader);
    thread.setDaemon(true);
    thread.start();
    try {
      return result.join();
    } catch (CompletionException e) {
      throw withCallersStack(e.getCause() == null ? e : e.getCause());
    }
  }

  private static RuntimeException withCallersStack(Throwable cause) {
    if (cause instanceof IllegalArgumentException) {
      return new IllegalArgumentException(cause.getMessage(), cause);
    }
    return new IllegalStateException(
        cause instanceof IllegalStateException ? cause.getMessage() : cause.toString(), cause);
  }
}
