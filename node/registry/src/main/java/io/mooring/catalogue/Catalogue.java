package io.mooring.catalogue;

import io.mooring.api.mvccpb.KeyValue;
import io.mooring.api.storage.EngineException;
import io.mooring.apply.ChangeEvent;
import io.mooring.apply.EventBatch;
import io.mooring.apply.EventSink;
import io.mooring.apply.RevisionEvents;
import io.mooring.base.Limits;
import io.mooring.base.MemoryAccount;
import io.mooring.config.catalogue.Source;
import io.mooring.eventloop.CoalescingTask;
import io.mooring.eventloop.Loop;
import io.mooring.machine.View;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.machine.mvcc.KeyValueCodec;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Follows the registry prefixes of this member's store. It needs no leader: without a quorum it
 * keeps what the member has applied.
 *
 * <pre>
 *   apply thread                        catalogue thread                     any thread
 *   has the key a prefix? ──► queue ──► decode, edit the index, publish ──►  view()
 * </pre>
 *
 * <p>The apply thread only compares prefixes. Writes elsewhere allocate nothing and wake nobody,
 * and the catalogue's thread exists only while there is work. Where events are missing (the queue
 * was full, a snapshot was installed, a large delete did not list its keys) a {@link Reload} reads
 * the keys instead, while readers keep the last view.
 */
public final class Catalogue implements CatalogueReader, EventSink, AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Catalogue.class);

  /** A view is published at least after this many revisions, however many more are waiting. */
  private static final int REVISIONS_PER_TURN = 1_000;

  private static final long IDLE_SECONDS = 10;
  private static final long CLOSE_TIMEOUT_SECONDS = 5;
  private static final long RETRY_NS = TimeUnit.SECONDS.toNanos(1);

  /** An incomplete catalogue spends at most 1/20 of the time on looking for what fits again. */
  private static final int REFILL_PAUSE_FACTOR = 20;

  /** A reload sorts keys in this part of the limit, which it takes on top for that time. */
  private static final int SORTING_PART = 16;

  /**
   * What an operator decides.
   *
   * @param sources with distinct prefixes
   * @param maxBytes limit of the heap
   * @param orphanRetentionNs how long a control key outlasts its instance; 0 for ever
   */
  public record Settings(List<Source> sources, long maxBytes, long orphanRetentionNs) {}

  private sealed interface Work {}

  /** The followed keys of one revision. */
  private record Events(long revision, List<ChangeEvent> events, long bytes) implements Work {}

  /** A reader that waits for everything before it in the queue. */
  private record Waiter(Promise<CatalogueView> promise) implements Work {}

  private final List<Source> configured;
  private final Sources sources;
  private final long maxBytes;
  private final long orphanRetentionNs;
  private final MemoryAccount queueMemory;
  private final Supplier<View> store;
  private final LongSupplier unixMs;
  private final ScheduledThreadPoolExecutor thread;
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();

  private final Queue<Work> queue = new ConcurrentLinkedQueue<>();

  private final AtomicBoolean reloadWanted = new AtomicBoolean();

  /** Whether a turn is waiting or running. */
  private final AtomicBoolean busy = new AtomicBoolean();

  private final AtomicLong reloads = new AtomicLong();
  private volatile CatalogueView view = CatalogueView.NOT_LOADED;
  private final Admissions admissions = new Admissions(this::view);

  // Confined to the catalogue's thread.
  private final CatalogueIndex index;
  private long revision;
  private long reloadNs;
  private boolean refillDue;
  private final CoalescingTask nextRefill =
      new CoalescingTask(this::afterRefillPause, this::refillSoon);

  /**
   * Creates a catalogue that does nothing until it is {@link #start started}.
   *
   * @param store the newest view of this member; a view is published before its events are offered
   * @param unixMs the time of changes
   */
  public Catalogue(
      Settings settings,
      MemoryAccount eventMemory,
      Supplier<View> store,
      LongSupplier unixMs,
      String threadName) {
    this.configured = settings.sources();
    this.sources = new Sources(Stream.concat(configured.stream(), Nodes.SOURCES.stream()).toList());
    this.maxBytes = settings.maxBytes();
    this.orphanRetentionNs = settings.orphanRetentionNs();
    this.queueMemory = eventMemory.subaccount(Math.min(Limits.CATALOGUE_QUEUE_BYTES, maxBytes / 4));
    this.store = store;
    this.unixMs = unixMs;
    this.index =
        new CatalogueIndex(
            sources, maxBytes, unixMs, key -> Reload.newestVersion(store.get(), key));
    this.thread =
        new ScheduledThreadPoolExecutor(
            1,
            task -> {
              Thread made = new Thread(task, threadName);
              made.setDaemon(true);
              return made;
            });
    thread.setKeepAliveTime(IDLE_SECONDS, TimeUnit.SECONDS);
    thread.allowCoreThreadTimeOut(true);
    thread.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
  }

  /**
   * Begins to follow the store, and returns before it has been read.
   *
   * @param subscribe adds a receiver of the apply thread's events
   */
  public void start(Consumer<EventSink> subscribe) {
    // Wanted first, so that no turn publishes a view of the first events alone.
    reloadWanted.set(true);
    subscribe.accept(this);
    wake();
  }

  @Override
  public CatalogueView view() {
    return view;
  }

  /**
   * Returns a view with every write that this member has applied before this call. Any thread.
   *
   * @param caller the future completes there, or at once
   */
  public Future<CatalogueView> current(Loop caller) {
    // In this order: work leaves the queue only while a turn runs.
    if (queue.isEmpty() && !reloadWanted.get() && !busy.get()) {
      return Future.succeededFuture(view);
    }
    Promise<CatalogueView> promise = caller.promise();
    queue.add(new Waiter(promise));
    wake();
    return promise.future();
  }

  @Override
  public void addListener(Runnable listener) {
    listeners.add(listener);
  }

  /** Returns the instances whose keys may have to be rewritten. Any thread. */
  public ReconcileQueue reconcileQueue() {
    return index.reconcileQueue();
  }

  /** Returns what admits registrations. Any thread. */
  public Admissions admissions() {
    return admissions;
  }

  /** See {@link Settings}. */
  public long orphanRetentionNs() {
    return orphanRetentionNs;
  }

  /** Returns the time on the clock of its changes. Any thread. */
  public long unixMs() {
    return unixMs.getAsLong();
  }

  /** Returns the prefixes that it follows. */
  public List<Source> sources() {
    return configured;
  }

  /** Returns the limit of its heap in bytes. */
  public long maxBytes() {
    return maxBytes;
  }

  /** Returns how often it has read all followed keys. Any thread. */
  public long reloads() {
    return reloads.get();
  }

  // On the apply thread.

  @Override
  public boolean offer(EventBatch batch) {
    List<RevisionEvents> revisions = batch.revisions();
    KeyRange unlisted = batch.unlisted();
    if (unlisted != null) {
      if (sources.ranges().stream().anyMatch(unlisted::overlaps)) {
        reloadSoon();
      }
    } else if (batch.fromRevision() + revisions.size() < batch.view().revision()) {
      reloadSoon(); // a snapshot was installed
    } else {
      for (int i = 0; i < revisions.size(); i++) {
        offer(revisions.get(i));
      }
    }
    return true;
  }

  private void offer(RevisionEvents revisionEvents) {
    List<ChangeEvent> all = revisionEvents.events();
    List<ChangeEvent> followed = null;
    long bytes = 0;
    for (int i = 0; i < all.size(); i++) {
      ChangeEvent event = all.get(i);
      if (sources.of(event.key()) != null) {
        bytes += event.sizeBytes();
        if (!queueMemory.requestCapacity(bytes)) {
          reloadSoon();
          return;
        }
        followed = followed == null ? new ArrayList<>(2) : followed;
        followed.add(event);
      }
    }
    if (followed != null) {
      queueMemory.acquire(bytes);
      queue.add(new Events(revisionEvents.revision(), followed, bytes));
      wake();
    }
  }

  @Override
  public boolean wantsPrevKv() {
    return false;
  }

  private void reloadSoon() {
    reloadWanted.set(true);
    wake();
  }

  private void wake() {
    if (!busy.get() && busy.compareAndSet(false, true)) {
      schedule(this::turn, 0);
    }
  }

  private void schedule(Runnable task, long delayNs) {
    try {
      var unused = thread.schedule(task, delayNs, TimeUnit.NANOSECONDS);
    } catch (RejectedExecutionException closed) {
      LOG.debug("the catalog is closed", closed);
    }
  }

  // On the catalogue's thread.

  private void turn() {
    // Taken before the wish for a reload is read, so that the reload covers any gap among them.
    List<Work> taken = new ArrayList<>();
    for (Work next; taken.size() < REVISIONS_PER_TURN && (next = queue.poll()) != null; ) {
      taken.add(next);
      queueMemory.release(next instanceof Events events ? events.bytes() : 0);
    }
    try {
      update(taken);
    } catch (RuntimeException | Error e) {
      retry(taken, e);
      return;
    }
    for (Work work : taken) {
      if (work instanceof Waiter waiter) {
        waiter.promise().complete(view);
      }
    }
    busy.set(false);
    if (!queue.isEmpty() || reloadWanted.get()) {
      wake();
    }
  }

  private void update(List<Work> taken) {
    boolean reloading = reloadWanted.getAndSet(false);
    boolean changed = reloading;
    if (reloading) {
      reload();
    }
    for (Work work : taken) {
      if (work instanceof Events events && events.revision() > revision) {
        revision = events.revision();
        events.events().forEach(this::apply);
        changed = true;
      }
    }
    boolean refilling = refillDue && index.isIncomplete();
    refillDue = false;
    if (refilling) {
      timed(Reload::refill);
    } else if (changed && index.isIncomplete()) {
      nextRefill.schedule(); // there may be memory again, or what was left out may be gone
    }
    if ((changed || refilling) && !thread.isShutdown()) {
      publish();
    }
    if (reloading || refilling) {
      findLapsedChecks();
    }
  }

  /** The end of a TTL check's key is an event, which a reload does not see. */
  private void findLapsedChecks() {
    View stored = store.get();
    for (Service service : view.servicesAndNodes()) {
      for (Instance instance : service.allInstances()) {
        for (HealthCheck check : instance.checks()) {
          if (check.leaseId() != 0 && stored.leases().get(check.leaseId()) == null) {
            reconcileQueue().add(new InstanceName(service.fullName(), instance.id()));
          }
        }
      }
    }
  }

  private void reload() {
    revision = store.get().revision();
    timed(view.loaded() ? Reload::catchUp : Reload::load);
    reloads.incrementAndGet();
  }

  private void timed(Consumer<Reload> work) {
    long startNs = System.nanoTime();
    work.accept(new Reload(index, store, thread::isShutdown, revision, maxBytes / SORTING_PART));
    reloadNs = System.nanoTime() - startNs;
  }

  private void apply(ChangeEvent event) {
    if (event.delete()) {
      index.delete(event.key(), revision);
    } else {
      KeyValue stored = KeyValueCodec.parse(event.kv());
      index.put(event.key(), stored.getValue().toByteArray(), stored.getLease(), revision);
    }
  }

  private void afterRefillPause(Runnable task) {
    schedule(task, Math.max(RETRY_NS, REFILL_PAUSE_FACTOR * reloadNs));
  }

  private void refillSoon() {
    refillDue = true;
    wake();
  }

  private void publish() {
    NamespaceSet wasIncomplete = view.shares().incomplete();
    view = index.publish(revision);
    for (Namespace namespace : view.shares().incomplete().named()) {
      if (!wasIncomplete.contains(namespace)) {
        LOG.warn(
            "the service catalog is incomplete: namespace {} exceeds its limit of {} bytes, so its"
                + " newest instances are omitted; raise --catalogue-max-bytes",
            namespace,
            maxBytes);
      }
    }
    if (!wasIncomplete.isEmpty() && !view.incomplete()) {
      LOG.info("the service catalog is complete again");
    }
    listeners.forEach(Runnable::run);
  }

  /** The member can serve without its catalogue, so no failure here ends it. */
  private void retry(List<Work> taken, Throwable cause) {
    // The engine is closed under a reload when the member installs a snapshot.
    boolean replaced =
        cause instanceof EngineException fault && fault.kind() == EngineException.Kind.CLOSED;
    if (!replaced) {
      LOG.error("the service catalog failed; reloading it", cause);
    }
    taken.stream().filter(Waiter.class::isInstance).forEach(queue::add);
    reloadWanted.set(true);
    schedule(this::turn, replaced ? RETRY_NS / 50 : RETRY_NS);
  }

  /** Ends its thread, and waits until that reads the engine no more. Blocks. */
  @Override
  public void close() {
    thread.shutdown();
    try {
      if (!thread.awaitTermination(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
        LOG.warn("the catalog is still loading {} s after shutdown began", CLOSE_TIMEOUT_SECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
