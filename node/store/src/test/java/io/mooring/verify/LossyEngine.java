package io.mooring.verify;

import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.VersionCursor;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.function.BiPredicate;

/** An engine whose cursors skip some rows without an error, as those of a damaged store may. */
public final class LossyEngine {

  private LossyEngine() {}

  /** Loses one change of the history. */
  public static MvccEngine withoutChange(MvccEngine engine, long main, int sub) {
    return losing(
        engine,
        (call, row) ->
            call.equals("changes")
                && row instanceof VersionCursor at
                && at.modRevision() == main
                && at.modSub() == sub);
  }

  /** Loses the versions of one revision from all ranges of keys. */
  public static MvccEngine withoutVersions(MvccEngine engine, long main) {
    return losing(
        engine,
        (call, row) ->
            call.equals("range") && row instanceof VersionCursor at && at.modRevision() == main);
  }

  /** The test gets the name of the method that has opened a cursor, and the cursor. */
  private static MvccEngine losing(MvccEngine engine, BiPredicate<String, Object> lost) {
    return (MvccEngine) wrap(MvccEngine.class, engine, "", lost);
  }

  private static Object wrap(
      Class<?> type, Object real, String call, BiPredicate<String, Object> lost) {
    InvocationHandler handler =
        (proxy, method, arguments) -> {
          if (method.getName().equals("base") || method.getName().equals("step")) {
            return InvocationHandler.invokeDefault(proxy, method, arguments);
          }
          Object result = method.invoke(real, arguments);
          while (method.getName().equals("next")
              && Boolean.TRUE.equals(result)
              && lost.test(call, real)) {
            result = method.invoke(real, arguments);
          }
          return result instanceof Snapshot || result instanceof VersionCursor
              ? wrap(method.getReturnType(), result, method.getName(), lost)
              : result;
        };
    return Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler);
  }
}
