package io.mooring.dialect.consul;

import io.mooring.dialect.DialectLoop;
import io.mooring.dialect.StoreAccess;
import io.mooring.registry.leader.LeaderTask;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Iterator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Frees the locks of sessions whose leases have expired. Two members may do so at once. */
final class SessionSweeper implements LeaderTask.Duty {

  private static final Logger LOG = LoggerFactory.getLogger(SessionSweeper.class);

  private final DialectLoop loop;
  private final StoreAccess store;
  private final Sessions sessions;

  SessionSweeper(DialectLoop loop, StoreAccess store, Sessions sessions) {
    this.loop = loop;
    this.store = store;
    this.sessions = sessions;
  }

  @Override
  public Future<?> tick() {
    return sessions
        .ended(store.root())
        .compose(
            ids -> {
              Promise<Void> done = Promise.promise();
              destroyNext(ids.iterator(), done);
              return done.future();
            });
  }

  /** One after the other, since very many may have ended together. */
  private void destroyNext(Iterator<String> ids, Promise<Void> done) {
    if (!ids.hasNext()) {
      done.complete();
      return;
    }
    sessions
        .destroy(store.root(), ids.next())
        .onFailure(cause -> LOG.debug("a session is not destroyed yet", cause))
        .onComplete(one -> loop.execute(() -> destroyNext(ids, done)));
  }
}
