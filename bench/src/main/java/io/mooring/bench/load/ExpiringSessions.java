package io.mooring.bench.load;

import io.mooring.bench.load.HttpCalls.Reply;
import io.mooring.loadclient.HttpCall;
import io.mooring.loadclient.Waits;
import io.vertx.core.Future;
import io.vertx.core.http.HttpMethod;
import java.io.IOException;
import java.util.concurrent.TimeUnit;

/**
 * Consul sessions that each hold a lock. They are all renewed once, at the same time, and then left
 * to expire.
 */
public final class ExpiringSessions {

  /** Consul's minimum TTL is 10 s, and it expires a session after twice the TTL. */
  private static final int LIFETIME_SECONDS = 20;

  private static final String SESSION = "{\"TTL\":\"10s\",\"LockDelay\":\"0s\"}";
  private static final String LOCKS = "/v1/kv/bench-locks/";
  private static final int POLL_MS = 50;
  private static final int TIMEOUT_SECONDS = 120;

  private final HttpCalls calls;
  private final int port;
  private final String[] ids;

  public ExpiringSessions(HttpCalls calls, int port, int count) {
    this.calls = calls;
    this.port = port;
    this.ids = new String[count];
  }

  /**
   * Returns the nanoseconds from when the last session is due to expire until all locks are
   * released.
   */
  public long run() throws IOException {
    calls.forAll(CompatibilityApiLoad.CONNECTIONS, ids.length, this::createAndLock);
    calls.forAll(
        CompatibilityApiLoad.CONNECTIONS,
        ids.length,
        number -> put("/v1/session/renew/" + ids[number], ""));
    long dueNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(LIFETIME_SECONDS);
    Waits.pause(TimeUnit.SECONDS.toMillis(LIFETIME_SECONDS));
    Waits.until(
        () -> !isAnyLocked(), POLL_MS, TIMEOUT_SECONDS, "expired sessions still hold their locks");
    return System.nanoTime() - dueNs;
  }

  private Future<?> createAndLock(int number) {
    return put("/v1/session/create", SESSION)
        .compose(created -> {
          ids[number] = created.body().toJsonObject().getString("ID");
          return put(LOCKS + number + "?acquire=" + ids[number], "holder");
        })
        .compose(locked ->
            locked.body().toString().strip().equals("true")
                ? Future.succeededFuture()
                : Future.failedFuture("cannot acquire the lock on an unlocked key"));
  }

  private Future<Reply> put(String path, String body) {
    return calls.sendExpectingSuccess(new HttpCall(HttpMethod.PUT, port, path, body));
  }

  private boolean isAnyLocked() throws IOException {
    HttpCall list = new HttpCall(HttpMethod.GET, port, LOCKS + "?recurse", "");
    return calls
        .run(() -> calls.sendExpectingSuccess(list))
        .body()
        .toString()
        .contains("\"Session\"");
  }
}
