package io.mooring.net.http;

import io.mooring.eventloop.Loop;
import io.mooring.net.http2.ServerConnection;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.TimeUnit;

/**
 * Sends the HTTP/2 clients of a stopping member away a few at a time, while it serves the rest. If
 * all left at once, each would wait for the handshakes and logins of all, while its lease runs out.
 */
public final class Draining {
  /** So many stay to the end, since the other members take them in at once. */
  static final int LAST_CLIENTS = 100;

  private static final int MIN_PER_STEP = 5;
  private static final int MAX_STEPS = 150;
  private static final long STEP_NS = TimeUnit.MILLISECONDS.toNanos(100);

  private final Loop loop;
  private final Queue<Runnable> releases;
  private final int perStep;
  private final Promise<Void> done;

  private Draining(Loop loop, Collection<Runnable> releases) {
    this.loop = loop;
    this.releases = new ArrayDeque<>(releases);
    this.perStep = Math.max(MIN_PER_STEP, 1 + (releases.size() - LAST_CLIENTS) / MAX_STEPS);
    this.done = loop.promise();
  }

  /** Refuses new connections, and releases all but the last clients within 15 s. Any thread. */
  public static Future<Void> run(Loop loop, ClientConnections connections) {
    connections.refuseNew();
    List<Runnable> releases = new ArrayList<>();
    connections.forEach(
        channel -> {
          ServerConnection http2 = channel.pipeline().get(ServerConnection.class);
          if (http2 != null) {
            releases.add(() -> channel.eventLoop().execute(http2::shutDown));
          }
        });
    return run(loop, releases);
  }

  static Future<Void> run(Loop loop, Collection<Runnable> releases) {
    Draining draining = new Draining(loop, releases);
    loop.execute(draining::step);
    return draining.done.future();
  }

  private void step() {
    int count = Math.min(perStep, releases.size() - LAST_CLIENTS);
    if (count <= 0) {
      done.complete();
      return;
    }
    for (int i = 0; i < count; i++) {
      releases.remove().run();
    }
    loop.timer(STEP_NS, this::step);
  }
}
