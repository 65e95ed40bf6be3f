package io.mooring.catalogue;

import io.mooring.api.mvccpb.KeyValue;
import io.mooring.api.registry.Regions;
import io.mooring.api.storage.EngineException;
import io.mooring.api.util.Threads;
import io.mooring.apply.ChangeEvent;
import io.mooring.apply.DeleteCause;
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
import java.util.Iterator;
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
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Builds the service catalog by following the registry prefixes in this member's store. It needs no
 * leader: without a quorum, it continues to reflect what the member has applied.
 *
 * <pre>
 *  apply thread                        catalog thread                       any thread
 *  registry prefix? ───────► queue ──► decode, edit the index, publish ──►  view()
 * </pre>
 *
 * <p>The apply thread only compares prefixes. Writes to other keys cause no allocation and no
 * wakeup, and the catalog thread exists only while there is work. When events are missing (the
 * queue was full, a Raft snapshot was installed, or a large delete did not list its keys), a {@link
 * Reloader} reads the keys instead. The events that did arrive are still applied in order, because
 * only they say why a key was deleted. Readers see the last published view in the meantime.
 */
public final class Catalogue implements CatalogueReader, EventSink, AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Catalogue.class);

  /**
   * The maximum number of revisions to process before publishing a view, even if more are queued.
   */
  private static final int MAX_REVISIONS_PER_BATCH = 1_000;

  private static final int MAX_LARGE_DELETES = 16;

  /** The fraction of the queue that puts may fill. A reload can recover a put, but not a cause. */
  private static final double QUEUE_FRACTION_FOR_PUTS = 0.75;

  private static final long THREAD_KEEP_ALIVE_SECONDS = 10;
  private static final long CLOSE_TIMEOUT_SECONDS = 5;
  private static final long RETRY_DELAY_NS = TimeUnit.SECONDS.toNanos(1);

  /**
   * An incomplete catalog spends at most 1/20 of its time looking for omitted instances that now
   * fit.
   */
  private static final int REFILL_PAUSE_FACTOR = 20;

  /** To sort keys, a reload may temporarily exceed the memory limit by 1/16. */
  private static final int SORT_MEMORY_DIVISOR = 16;

  /**
   * The catalog's configuration.
   *
   * @param sources the layouts to follow, with distinct prefixes
   * @param maxBytes the limit on the catalog's heap usage
   * @param orphanRetentionNs how long an override is kept after its instance is gone; 0 keeps it
   *     forever
   * @param region the region of this process; empty if it has none
   */
  public record Settings(
      List<Source> sources, long maxBytes, long orphanRetentionNs, String region) {}

  private sealed interface Work {}

  /** The events of one revision that affect followed keys. */
  private record Events(
      long revision, List<ChangeEvent> events, DeleteCause deleteCause, long bytes)
      implements Work {}

  /** Departures that another member has recorded. */
  private record CopiedDepartures(List<Change> departures) implements Work {}

  /** The departures that this member saved at its last shutdown. */
  private record SavedDepartures(DepartureLog log) implements Work {}

  /** A caller of {@link #current}, which waits until all earlier work in the queue is done. */
  private record Waiter(Promise<CatalogueView> promise) implements Work {}

  private final List<Source> configuredSources;
  private final Sources sources;
  private final long maxBytes;
  private final long orphanRetentionNs;
  private final String region;
  private final MemoryAccount queueMemory;
  private final Supplier<View> store;
  private final LongSupplier unixMs;
  private final ScheduledThreadPoolExecutor thread;
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();

  private final Queue<Work> queue = new ConcurrentLinkedQueue<>();

  private final AtomicBoolean reloadRequested = new AtomicBoolean();

  /** The events of all revisions up to this one have been queued, or a reload is requested. */
  private volatile long offeredRevision;

  /** Whether the next reload may miss a departure, or its cause. */
  private final AtomicBoolean deletesMissed = new AtomicBoolean();

  /**
   * The large deletes since the last reload. The next reload uses them to determine why a key is
   * missing.
   */
  private final Queue<Reloader.LargeDelete> largeDeletes = new ConcurrentLinkedQueue<>();

  /** Whether {@link #processBatch} is scheduled or running. */
  private final AtomicBoolean busy = new AtomicBoolean();

  private volatile boolean departuresRestored;
  private final AtomicLong reloads = new AtomicLong();
  private volatile CatalogueView view = CatalogueView.NOT_LOADED;
  private final RegistrationAdmission admissions = new RegistrationAdmission(this::view);

  // Confined to the catalog thread.
  private final CatalogueIndex index;
  private long revision;
  private long lastReloadDurationNs;
  private boolean refillDue;
  private boolean recovering;
  private final CoalescingTask nextRefill =
      new CoalescingTask(this::scheduleAfterRefillPause, this::requestRefill);

  /**
   * Creates a catalog that is idle until it is {@link #start started}.
   *
   * @param store supplies this member's latest view, which is always published before its events
   *     are offered
   * @param unixMs the clock used to timestamp changes
   */
  public Catalogue(
      Settings settings,
      MemoryAccount eventMemory,
      Supplier<View> store,
      LongSupplier unixMs,
      String threadName) {
    this.configuredSources = settings.sources();
    this.sources =
        new Sources(Stream.concat(configuredSources.stream(), Nodes.SOURCES.stream()).toList());
    this.maxBytes = settings.maxBytes();
    this.orphanRetentionNs = settings.orphanRetentionNs();
    this.region = settings.region();
    this.queueMemory = eventMemory.subaccount(Math.min(Limits.CATALOGUE_QUEUE_BYTES, maxBytes / 4));
    this.store = store;
    this.unixMs = unixMs;
    this.index =
        new CatalogueIndex(
            sources, region, maxBytes, unixMs, key -> Reloader.newestVersion(store.get(), key));
    this.thread = new ScheduledThreadPoolExecutor(1, task -> Threads.daemon(threadName, task));
    thread.setKeepAliveTime(THREAD_KEEP_ALIVE_SECONDS, TimeUnit.SECONDS);
    thread.allowCoreThreadTimeOut(true);
    thread.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
  }

  /**
   * Starts following the store. Returns without waiting for the initial load.
   *
   * @param subscribe registers a sink for the apply thread's events
   */
  public void start(Consumer<EventSink> subscribe) {
    // Request the load before subscribing, so that no view is built from the first events alone.
    reloadRequested.set(true);
    subscribe.accept(this);
    wake();
  }

  @Override
  public CatalogueView view() {
    return view;
  }

  /**
   * Returns a view that includes every write that this member applied before the call. Thread-safe.
   *
   * @param caller the event loop on which the future completes, unless it is already complete
   */
  public Future<CatalogueView> current(Loop caller) {
    // The order of these checks matters: work is dequeued only while busy is set.
    if (queue.isEmpty() && !reloadRequested.get() && !busy.get()) {
      return Future.succeededFuture(view);
    }
    Promise<CatalogueView> promise = caller.promise();
    queue.add(new Waiter(promise));
    wake();
    return promise.future();
  }

  /**
   * Returns the region that the instance or node behind a key states. The key may also be that of a
   * TTL check. Thread-safe.
   *
   * @return empty if it states none or the catalog is still loading, or null for any other key
   */
  public @Nullable String regionOfKey(byte[] key) {
    Source source = sources.of(key);
    if (source == null || source.equals(Source.OVERRIDES)) {
      return null;
    }
    CatalogueView current = view;
    Instance instance = instanceOfKey(current, source, key);
    if (instance == null) {
      return current.loaded() ? null : "";
    }
    return instance.metadata().getOrDefault(Regions.METADATA_KEY, "");
  }

  private @Nullable Instance instanceOfKey(CatalogueView current, Source source, byte[] key) {
    Namespace namespace = sources.namespaceOf(key);
    if (source.equals(Source.ALIVE)) {
      InstanceName owner = KeyNames.ownerOfAliveKey(namespace, key);
      return owner == null ? null : current.instance(owner);
    }
    try {
      ServiceName name = KeyNames.serviceOf(namespace, source, key);
      Service service = name == null ? null : current.service(name);
      return service == null ? null : service.instances().get(key);
    } catch (MalformedException notAnInstance) {
      return null;
    }
  }

  @Override
  public void addListener(Runnable listener) {
    listeners.add(listener);
  }

  /** Returns the queue of instances whose keys may need to be rewritten. Thread-safe. */
  public ReconcileQueue reconcileQueue() {
    return index.reconcileQueue();
  }

  /** Returns the recent departures of instances. Thread-safe. */
  public DepartureLog departureLog() {
    return index.departureLog();
  }

  /**
   * Queues another member's departures for the log; {@link #current} waits for them. Thread-safe.
   */
  public void addDepartures(List<Change> departures) {
    queue.add(new CopiedDepartures(departures));
    wake();
  }

  /**
   * Reads the saved departures on the calling thread, and queues them for the log; {@link #current}
   * waits for them.
   */
  public void restoreDepartures(DepartureFile file) {
    DepartureLog saved = departureLog().newEmpty();
    file.readInto(saved);
    queue.add(new SavedDepartures(saved));
    wake();
  }

  /** Saves the departures, unless the file has not reached the log yet. Blocks. */
  public void saveDepartures(DepartureFile file) {
    if (departuresRestored && view.loaded()) {
      file.write(departureLog(), view.revision());
    }
  }

  /** Returns the admission control for registrations. Thread-safe. */
  public RegistrationAdmission admissions() {
    return admissions;
  }

  /** Returns {@link Settings#orphanRetentionNs}. */
  public long orphanRetentionNs() {
    return orphanRetentionNs;
  }

  /** Returns {@link Settings#region}. */
  public String region() {
    return region;
  }

  @Override
  public long unixMs() {
    return unixMs.getAsLong();
  }

  /** Returns the configured layouts and their prefixes. */
  public List<Source> sources() {
    return configuredSources;
  }

  /** Returns the limit on the catalog's heap usage. */
  public long maxBytes() {
    return maxBytes;
  }

  /** Returns the number of full reloads, including the initial load. Thread-safe. */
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
        missDelete(
            batch.fromRevision(), new Deletion(batch.view().revision(), batch.unlistedCause()));
      }
    } else if (batch.fromRevision() + revisions.size() < batch.view().revision()) {
      deletesMissed.set(true); // a Raft snapshot was installed
      requestReload(batch.view().revision());
    } else {
      for (int i = 0; i < revisions.size(); i++) {
        offer(revisions.get(i));
      }
    }
    offeredRevision = batch.view().revision();
    return true;
  }

  /** Requests a reload in place of a command's delete events. */
  private void missDelete(long fromRevision, Deletion deletion) {
    if (largeDeletes.size() < MAX_LARGE_DELETES) {
      largeDeletes.add(new Reloader.LargeDelete(fromRevision, deletion));
    } else {
      deletesMissed.set(true);
    }
    requestReload(deletion.revision());
  }

  private void offer(RevisionEvents revisionEvents) {
    List<ChangeEvent> all = revisionEvents.events();
    List<ChangeEvent> followed = null;
    long bytes = 0;
    boolean deletes = false;
    for (int i = 0; i < all.size(); i++) {
      ChangeEvent event = all.get(i);
      if (sources.of(event.key()) != null) {
        bytes += event.sizeBytes();
        deletes |= event.delete();
        followed = followed == null ? new ArrayList<>(2) : followed;
        followed.add(event);
      }
    }
    if (followed == null) {
      return;
    }
    long offered = revisionEvents.revision();
    boolean mayQueue = deletes || !queueMemory.exceeds(QUEUE_FRACTION_FOR_PUTS);
    if (mayQueue && queueMemory.requestCapacity(bytes)) {
      queueMemory.acquire(bytes);
      queue.add(new Events(offered, followed, revisionEvents.deleteCause(), bytes));
      wake();
    } else if (followed.stream().allMatch(ChangeEvent::delete)) {
      missDelete(offered - 1, new Deletion(offered, revisionEvents.deleteCause()));
    } else {
      deletesMissed.compareAndSet(false, deletes);
      requestReload(offered);
    }
  }

  @Override
  public boolean wantsPrevKv() {
    return false;
  }

  private void requestReload(long missedRevision) {
    offeredRevision = missedRevision;
    reloadRequested.set(true);
    wake();
  }

  private void wake() {
    if (!busy.get() && busy.compareAndSet(false, true)) {
      schedule(this::processBatch, 0);
    }
  }

  private void schedule(Runnable task, long delayNs) {
    try {
      var _ = thread.schedule(task, delayNs, TimeUnit.NANOSECONDS);
    } catch (RejectedExecutionException closed) {
      LOG.debug("the catalog is closed", closed);
    }
  }

  // On the catalog thread.

  private void processBatch() {
    // Dequeue before reading reloadRequested, so that the reload covers any gap in these events.
    List<Work> workItems = new ArrayList<>();
    for (Work next; workItems.size() < MAX_REVISIONS_PER_BATCH && (next = queue.poll()) != null; ) {
      workItems.add(next);
      queueMemory.release(next instanceof Events events ? events.bytes() : 0);
    }
    try {
      update(workItems);
    } catch (RuntimeException | Error e) {
      scheduleRecovery(workItems, e);
      return;
    }
    for (Work work : workItems) {
      if (work instanceof Waiter waiter) {
        waiter.promise().complete(view);
      }
    }
    busy.set(false);
    if (!queue.isEmpty() || reloadRequested.get()) {
      wake();
    }
  }

  private void update(List<Work> workItems) {
    boolean hasDepartures = false;
    for (Work work : workItems) {
      if (work instanceof CopiedDepartures copied) {
        index.addDepartures(copied.departures());
        hasDepartures = true;
      } else if (work instanceof SavedDepartures saved) {
        index.restoreDepartures(saved.log());
        hasDepartures = true;
        departuresRestored = true;
      }
    }
    boolean reloading = reloadRequested.getAndSet(false);
    boolean changed = reloading;
    if (reloading) {
      reload(workItems);
    }
    changed |= applyEvents(workItems, Long.MAX_VALUE);
    boolean refilling = refillDue && index.isIncomplete();
    refillDue = false;
    if (refilling) {
      runTimedReload(Reloader::refill);
    } else if (changed && index.isIncomplete()) {
      nextRefill.schedule(); // memory may be free again, or the omitted keys may be gone
    }
    if ((changed || refilling || hasDepartures) && !thread.isShutdown()) {
      publish();
    }
    if (reloading || refilling) {
      queueExpiredChecks();
    }
  }

  /** Applies the new events up to a revision. Returns whether there were any. */
  private boolean applyEvents(List<Work> workItems, long maxRevision) {
    long before = revision;
    for (Work work : workItems) {
      if (work instanceof Events events
          && events.revision() > revision
          && events.revision() <= maxRevision) {
        revision = events.revision();
        events.events().forEach(event -> apply(event, events.deleteCause()));
      }
    }
    return revision > before;
  }

  /**
   * Queues the instances whose TTL checks have expired. An expiry is normally detected from the
   * delete event of the check's key, which a reload does not see.
   */
  private void queueExpiredChecks() {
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

  private void reload(List<Work> workItems) {
    long target = view.loaded() && !recovering ? offeredRevision : store.get().revision();
    boolean leavesGap = deletesMissed.getAndSet(false) || recovering;
    if (view.loaded()) {
      if (leavesGap) {
        departureLog().openGap(view.revision());
      }
      applyEvents(workItems, target);
      applyEvents(dequeueEventsUpTo(target), target);
    }
    revision = Math.max(revision, target);
    runTimedReload(view.loaded() ? Reloader::catchUp : Reloader::load);
    largeDeletes.removeIf(delete -> delete.deletion().revision() <= revision);
    recovering = false;
    reloads.incrementAndGet();
  }

  /** Leaves the waiters in the queue, because they may need a later reload. */
  private List<Work> dequeueEventsUpTo(long maxRevision) {
    List<Work> dequeued = new ArrayList<>();
    for (Iterator<Work> queued = queue.iterator(); queued.hasNext(); ) {
      if (queued.next() instanceof Events events) {
        if (events.revision() > maxRevision) {
          break;
        }
        queued.remove();
        queueMemory.release(events.bytes());
        dequeued.add(events);
      }
    }
    return dequeued;
  }

  private void runTimedReload(Consumer<Reloader> work) {
    long startNs = System.nanoTime();
    work.accept(
        new Reloader(
            index,
            store,
            thread::isShutdown,
            revision,
            maxBytes / SORT_MEMORY_DIVISOR,
            largeDeletes));
    lastReloadDurationNs = System.nanoTime() - startNs;
  }

  private void apply(ChangeEvent event, DeleteCause cause) {
    if (event.delete()) {
      index.delete(event.key(), revision, new Deletion(revision, cause));
    } else {
      KeyValue stored = KeyValueCodec.parse(event.kv());
      index.put(event.key(), stored.getValue().toByteArray(), stored.getLease(), revision);
    }
  }

  private void scheduleAfterRefillPause(Runnable task) {
    schedule(task, Math.max(RETRY_DELAY_NS, REFILL_PAUSE_FACTOR * lastReloadDurationNs));
  }

  private void requestRefill() {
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
    if (!wasIncomplete.isEmpty() && !view.hasIncompleteNamespace()) {
      LOG.info("the service catalog is complete again");
    }
    listeners.forEach(Runnable::run);
  }

  /**
   * Schedules a reload after a failure. The member can serve without its catalog, so no failure
   * here is fatal.
   */
  private void scheduleRecovery(List<Work> workItems, Throwable cause) {
    // Installing a Raft snapshot closes the engine, even in the middle of a reload.
    boolean engineReplaced =
        cause instanceof EngineException fault && fault.kind() == EngineException.Kind.CLOSED;
    if (!engineReplaced) {
      LOG.error("the service catalog failed; reloading it", cause);
    }
    workItems.stream().filter(Waiter.class::isInstance).forEach(queue::add);
    recovering = true;
    reloadRequested.set(true);
    schedule(this::processBatch, engineReplaced ? RETRY_DELAY_NS / 50 : RETRY_DELAY_NS);
  }

  /**
   * Stops the catalog thread. Blocks until that thread has stopped reading the engine, or until the
   * wait times out.
   */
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
