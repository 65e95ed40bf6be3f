package io.mooring.dialect.consul;

import com.google.protobuf.ByteString;
import io.mooring.api.mvccpb.Event;
import io.mooring.catalogue.Namespace;
import io.mooring.dialect.RegistryAccess;
import io.mooring.service.call.CallContext;
import io.mooring.service.local.LocalClient;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Raises the indexes of {@link KvStore} for writes through etcd's API, such as those of the
 * console. The leader watches the values, and adds the marks that Consul's routes would have
 * written. Confined to its loop.
 */
final class DirectWrites implements LocalClient.WatchListener {

  private static final Logger LOG = LoggerFactory.getLogger(DirectWrites.class);

  private static final String DEFAULT_ROOT = KvStore.rootOf(Namespace.DEFAULT);
  private static final Pattern VALUE =
      Pattern.compile("(" + Namespace.DIRECTORY + "[^/]+)?" + DEFAULT_ROOT);
  private static final int MAX_PENDING = 1_000;

  /** A new leader looks at most so many revisions back for writes without a mark. */
  private static final int MAX_REPLAYED = 10_000;

  private record Write(long revision, String directory, boolean deleted) {}

  private final RegistryAccess registry;
  private final KvStore kv;
  private final Set<Write> pending = new LinkedHashSet<>();
  private final List<LocalClient.Watch> watches = new ArrayList<>();
  private boolean marking;

  DirectWrites(RegistryAccess registry, KvStore kv) {
    this.registry = registry;
    this.kv = kv;
  }

  /** Watches, or ceases to, and repeats a mark that has failed. One call at a time. */
  Future<?> follow(boolean leading) {
    if (!leading) {
      close();
      pending.clear();
    } else if (watches.isEmpty()) {
      CallContext root = registry.registrar().asRoot();
      long oldest = Math.max(registry.compactRevision(), registry.revision() - MAX_REPLAYED);
      return kv.lastDirectWrite(root)
          .map(marked -> 1 + Math.max(marked, oldest))
          .compose(
              from ->
                  watch(root, DEFAULT_ROOT, from)
                      .compose(one -> watch(root, Namespace.DIRECTORY, from)))
          .onFailure(cause -> close());
    }
    markNext();
    return Future.succeededFuture();
  }

  private Future<?> watch(CallContext root, String prefix, long from) {
    return registry.store().watch(root, Txns.range(prefix, true), from, this).map(watches::add);
  }

  private void close() {
    watches.forEach(LocalClient.Watch::close);
    watches.clear();
  }

  @Override
  public boolean full() {
    return pending.size() >= MAX_PENDING;
  }

  @Override
  public void onEvents(long revision, List<Event> events) {
    for (Event event : events) {
      ByteString key = event.getKv().getKey();
      if (key.isValidUtf8() && VALUE.matcher(key.toStringUtf8()).lookingAt()) {
        boolean deleted = event.getType() == Event.EventType.DELETE;
        pending.add(
            new Write(
                event.getKv().getModRevision(), KvStore.directoryOf(key.toStringUtf8()), deleted));
      }
    }
    registry.loop().execute(this::markNext);
  }

  @Override
  public void onEnd(String refusal) {
    registry.loop().execute(this::close);
  }

  private void markNext() {
    if (marking || pending.isEmpty()) {
      return;
    }
    marking = true;
    Write write = pending.iterator().next();
    kv.markDirectWrite(
            registry.registrar().asRoot(), write.revision, write.directory, write.deleted)
        .andThen(ended -> marking = false)
        .onFailure(cause -> LOG.debug("a write of the KV has no mark yet", cause))
        .onSuccess(
            marked -> {
              boolean wasFull = full();
              pending.remove(write);
              if (wasFull && !full()) {
                List.copyOf(watches).forEach(LocalClient.Watch::drained);
              }
              registry.loop().execute(this::markNext);
            });
  }
}
