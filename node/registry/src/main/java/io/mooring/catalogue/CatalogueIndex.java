package io.mooring.catalogue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.api.registry.ConsulWeight;
import io.mooring.api.registry.InstanceRecord;
import io.mooring.api.storage.Version;
import io.mooring.api.storage.tree.TreeCursor;
import io.mooring.api.storage.tree.TreeEditor;
import io.mooring.api.storage.tree.TreeReader;
import io.mooring.apply.DeleteCause;
import io.mooring.base.Check;
import io.mooring.base.Limits;
import io.mooring.catalogue.Instance.Decoded;
import io.mooring.config.catalogue.Source;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Turns puts and deletes into {@link CatalogueView}s. Not thread-safe.
 *
 * <p>Each kind of content has its own fraction of the memory limit, so that neither undecodable
 * keys nor orphaned overrides can displace an instance:
 *
 * <pre>
 *  instances and their overrides, see {@link NamespaceShares}  pool 23/32, reserve 4/32
 *  change history                                              2/32
 *  departure log                                               1/32
 *  orphaned overrides, skipped keys                            1/64 each
 *  vanished services and node history                          1/32 together
 * </pre>
 *
 * <p>A single namespace can use the pool plus half of the reserve, which is 25/32 of the limit.
 * When full, the change history drops its oldest entries. The departure log and the list of
 * vanished services evict from the namespace that uses the most of them. Once orphaned overrides
 * exceed their limit, the oldest are no longer listed but still apply. Skipped keys beyond their
 * limit are not listed.
 */
public final class CatalogueIndex {

  private final Sources sources;
  private final String region;
  private final LongSupplier unixMs;
  private final Function<byte[], @Nullable Version> store;
  private final NamespaceShares shares;
  private final OverrideTable overrides;
  private final KeyTable<SkippedKey> skipped;
  private final ChangeHistory.Writer history;
  private final ChangeHistory.Writer nodeHistory;
  private final Map<ServiceName, ServiceEditor> edited = new HashMap<>();
  private final ReconcileQueue reconcileQueue = new ReconcileQueue();
  private final VanishedServices vanished;
  private final DepartureLog departureLog;

  /**
   * Departures since the last view. They are logged when the next view is published, unless they
   * turn out to be moves.
   */
  private final List<Change> unloggedDepartures = new ArrayList<>();

  /** Whether any logged departure, and not just a new one, may be that of a vanished service. */
  private boolean reviewsWholeLog;

  /**
   * The services whose {@linkplain ConsulWeight default Consul weight} may have changed at {@link
   * #reweighRevision}. Their instances are updated when that revision is complete, because an
   * instance has two keys or none while it moves.
   */
  private final Set<ServiceName> toReweigh = new LinkedHashSet<>();

  private long reweighRevision;

  private CatalogueView published = CatalogueView.NOT_LOADED;
  private long instanceCount;
  private long nodesRevision;

  /** Creates an empty index that has no backing store and does not timestamp its changes. */
  public CatalogueIndex(List<Source> sources, long maxBytes) {
    this(sources, "", maxBytes);
  }

  /** Like the other overload, for a process in a region. */
  public CatalogueIndex(List<Source> sources, String region, long maxBytes) {
    this(new Sources(sources), region, maxBytes, () -> 0, key -> null);
  }

  /**
   * Creates an empty index.
   *
   * @param store looks up the latest version of an evicted override key, including its payload
   */
  CatalogueIndex(
      Sources sources,
      String region,
      long maxBytes,
      LongSupplier unixMs,
      Function<byte[], @Nullable Version> store) {
    long unitBytes = maxBytes / 32;
    this.sources = sources;
    this.region = region;
    this.unixMs = unixMs;
    this.store = store;
    this.shares = new NamespaceShares(23 * unitBytes, 4 * unitBytes);
    this.history = new ChangeHistory.Writer(2 * unitBytes);
    this.overrides = new OverrideTable(unitBytes / 2);
    this.skipped = new KeyTable<>(unitBytes / 2, entry -> entry.reason().length());
    this.vanished = new VanishedServices(unitBytes - unitBytes / 4);
    this.departureLog = new DepartureLog(unitBytes, unixMs);
    this.nodeHistory = new ChangeHistory.Writer(unitBytes / 4);
  }

  /** Applies a put. The caller must not modify {@code key} afterward. */
  public void put(byte[] key, byte[] value, long leaseId, long revision) {
    put(key, value, leaseId, revision, revision);
  }

  /**
   * Applies a put, possibly of an older version.
   *
   * @param revision the revision to report for the resulting change; must not be lower than that of
   *     the previous change
   */
  public void put(byte[] key, byte[] value, long leaseId, long modRevision, long revision) {
    Source source = sources.of(key);
    if (source == null || source.equals(Source.ALIVE)) {
      return;
    }
    try {
      ServiceName service = KeyNames.serviceOf(sources.namespaceOf(key), source, key);
      if (service == null) {
        return;
      }
      String text = new String(value, UTF_8);
      if (source.equals(Source.OVERRIDES)) {
        InstanceOverride override = Decoders.decodeOverride(service, key, text, modRevision);
        checkSize(override.sizeBytes());
        setOverride(service, key, override, revision);
      } else {
        Decoded decoded = Decoders.decodeInstance(source, key, text);
        Instance instance =
            decoded == null ? null : new Instance(key, source, leaseId, modRevision, decoded);
        checkSize(instance == null ? 0 : instance.sizeBytes());
        setInstance(service, key, instance, revision, null);
        Instance listed = instance(service, key);
        if (listed != null && (listed.override() != null || InstanceRecord.mayBeOverridden(text))) {
          reconcileQueue.add(new InstanceName(service, listed.id()));
        }
      }
      skipped.remove(key);
    } catch (MalformedException e) {
      delete(key, revision);
      // Skipped keys that exceed their memory limit are not listed. This never affects instances.
      boolean _ = skipped.put(key, new SkippedKey(source, modRevision, e.reason()));
    }
  }

  private static void checkSize(int bytes) throws MalformedException {
    if (bytes > Limits.CATALOGUE_ENTRY_BYTES) {
      throw new MalformedException("the instance is too large for the catalog");
    }
  }

  /** Records that a key is gone, for an unknown reason. */
  public void delete(byte[] key, long revision) {
    delete(key, revision, null);
  }

  /**
   * Records that a key is gone.
   *
   * @param revision the revision to report for the resulting change
   * @param deletion null if this member does not know which delete removed the key
   */
  void delete(byte[] key, long revision, @Nullable Deletion deletion) {
    Source source = sources.of(key);
    if (source == null) {
      return;
    }
    if (source.equals(Source.ALIVE)) {
      InstanceName owner = KeyNames.ownerOfAliveKey(sources.namespaceOf(key), key);
      if (owner != null && hasChecks(owner)) {
        reconcileQueue.add(owner);
      }
      return;
    }
    skipped.remove(key);
    ServiceName service = serviceOf(source, key);
    if (service != null && source.equals(Source.OVERRIDES)) {
      setOverride(service, key, null, revision);
    } else if (service != null) {
      setInstance(service, key, null, revision, deletion);
    }
  }

  private boolean hasChecks(InstanceName name) {
    return Stream.of(name.servingKey(), name.standbyKey())
        .map(key -> instance(name.service(), key.getBytes(UTF_8)))
        .anyMatch(instance -> instance != null && !instance.checks().isEmpty());
  }

  private @Nullable ServiceName serviceOf(Source source, byte[] key) {
    try {
      return KeyNames.serviceOf(sources.namespaceOf(key), source, key);
    } catch (MalformedException e) {
      return null;
    }
  }

  /** Returns whether this version of a key has already been decoded, or needs no decoding. */
  boolean isUpToDate(byte[] key, long modRevision) {
    Source source = sources.of(key);
    if (source == null || source.equals(Source.ALIVE)) {
      return true;
    }
    ServiceName service = serviceOf(source, key);
    Instance instance = service == null ? null : instance(service, key);
    InstanceOverride override = overrides.get(key);
    SkippedKey entry = skipped.get(key);
    return (instance != null && instance.modRevision() == modRevision)
        || (override != null && override.modRevision() == modRevision)
        || (entry != null && entry.modRevision() == modRevision);
  }

  /** Returns whether a key could contain an instance, but the index has no instance for it. */
  boolean isMissingInstance(byte[] key) {
    Source source = sources.of(key);
    if (source == null || source.equals(Source.ALIVE) || source.equals(Source.OVERRIDES)) {
      return false;
    }
    ServiceName service = serviceOf(source, key);
    return service != null && instance(service, key) == null;
  }

  /** Removes all keys. */
  void clear(long revision) {
    keys().forEach(key -> delete(key, revision));
  }

  /** Returns all indexed keys, including those that are not published yet. */
  List<byte[]> keys() {
    List<byte[]> keys = new ArrayList<>();
    for (Service service : published.servicesAndNodes()) {
      if (!edited.containsKey(service.fullName())) {
        addKeys(service.instances(), keys);
      }
    }
    edited.values().forEach(editor -> addKeys(editor.instances(), keys));
    addKeys(overrides.values(), keys);
    addKeys(skipped.values(), keys);
    return keys;
  }

  private static void addKeys(TreeReader<?> tree, List<byte[]> keys) {
    for (TreeCursor<?> cursor = tree.cursor(new byte[0], null); cursor.next(); ) {
      keys.add(cursor.key());
    }
  }

  /** Returns whether any instance was omitted for lack of memory. */
  boolean isIncomplete() {
    return !shares.incomplete().isEmpty();
  }

  NamespaceShares shares() {
    return shares;
  }

  Sources sources() {
    return sources;
  }

  private @Nullable TreeReader<Instance> instancesOf(ServiceName name) {
    ServiceEditor editor = edited.get(name);
    if (editor != null) {
      return editor.instances();
    }
    Service service = published.service(name);
    return service == null ? null : service.instances();
  }

  private @Nullable Instance instance(ServiceName service, byte[] key) {
    TreeReader<Instance> instances = instancesOf(service);
    return instances == null ? null : instances.get(key);
  }

  private List<Instance> withId(InstanceName name) {
    TreeReader<Instance> instances = instancesOf(name.service());
    return instances == null ? List.of() : Service.withId(instances, name.id());
  }

  private void setInstance(
      ServiceName service,
      byte[] key,
      @Nullable Instance next,
      long revision,
      @Nullable Deletion deletion) {
    reweighBefore(revision);
    Instance before = instance(service, key);
    Instance after = next == null ? null : next.withOverride(overrideOf(service, next));
    if (after != null && !fits(service, before, after)) {
      shares.markIncomplete(service.namespace());
      after = null; // drop the old version too: its address would be stale
    }
    replace(service, before, after, revision, deletion);

    InstanceOverride overrideBefore = before == null ? null : before.override();
    InstanceOverride overrideAfter = after == null ? null : after.override();
    if (overrideBefore != null) {
      overrides.put(overrideBefore, withId(overrideBefore.name()).isEmpty());
    }
    if (overrideAfter != null) {
      overrides.put(overrideAfter, false);
    }
  }

  private boolean fits(ServiceName service, @Nullable Instance before, Instance after) {
    long bytes = growthBytes(service, before, after);
    if (shares.fits(service.namespace(), bytes, NamespaceShares.Growth.ARRIVAL)) {
      return true;
    }
    // A move between the serving and standby keys puts the new key before it deletes the old one.
    boolean isListed = before != null || !withId(new InstanceName(service, after.id())).isEmpty();
    return isListed && shares.fits(service.namespace(), bytes, NamespaceShares.Growth.CHANGE);
  }

  private @Nullable InstanceOverride overrideOf(ServiceName service, Instance instance) {
    if (overrides.isEmpty()) {
      return null;
    }
    byte[] key = OverrideTable.keyOf(new InstanceName(service, instance.id()));
    InstanceOverride cached = overrides.get(key);
    if (cached != null || !overrides.evictedIn().contains(service.namespace())) {
      return cached;
    }
    // The stored version may be ahead of the events applied so far. Later events converge on the
    // same value.
    Version stored = store.apply(key);
    if (stored == null) {
      return null;
    }
    try {
      String value = new String(Reloader.valueOf(stored), UTF_8);
      InstanceOverride evicted = Decoders.decodeOverride(service, key, value, stored.modRevision());
      checkSize(evicted.sizeBytes());
      return evicted;
    } catch (MalformedException e) {
      return null;
    }
  }

  /**
   * Sets or removes an override. The override's drain and weight always apply, even if the
   * namespace's share is used up.
   */
  private void setOverride(
      ServiceName service, byte[] key, @Nullable InstanceOverride next, long revision) {
    reweighBefore(revision);
    InstanceName name = new InstanceName(service, KeyNames.lastSegment(key));
    List<Instance> instances = withId(name);
    InstanceOverride override = next;
    if (override == null) {
      overrides.remove(name);
    } else {
      long bytes = (long) instances.size() * override.sizeBytes();
      if (!shares.fits(service.namespace(), bytes, NamespaceShares.Growth.CHANGE)) {
        override = override.withoutAnnotations();
      }
      overrides.put(override, instances.isEmpty());
    }
    for (Instance instance : instances) {
      replace(service, instance, instance.withOverride(override), revision, null);
      reconcileQueue.add(name);
    }
  }

  @SuppressWarnings("ReferenceEquality") // an unaffected instance is returned as it is
  private void reweighBefore(long revision) {
    if (toReweigh.isEmpty() || revision <= reweighRevision) {
      return;
    }
    for (ServiceName service : toReweigh) {
      ServiceEditor editor = Check.present(edited.get(service), "the service has no editor");
      List<Instance> outdated = new ArrayList<>();
      for (var all = editor.instances().cursor(new byte[0], null); all.next(); ) {
        if (all.value().withConsulDefault(editor.hasConsulWeights()) != all.value()) {
          outdated.add(all.value());
        }
      }
      outdated.forEach(instance -> replace(service, instance, instance, reweighRevision, null));
    }
    toReweigh.clear();
  }

  ReconcileQueue reconcileQueue() {
    return reconcileQueue;
  }

  private void replace(
      ServiceName service,
      @Nullable Instance before,
      @Nullable Instance next,
      long revision,
      @Nullable Deletion deletion) {
    if (before == null && next == null) {
      return;
    }
    shares.add(service.namespace(), growthBytes(service, before, next));
    ServiceEditor editor =
        edited.computeIfAbsent(
            service, name -> new ServiceEditor(name, published.service(name), region));
    boolean hadConsulWeights = editor.hasConsulWeights();
    Instance after = next == null ? null : next.withConsulDefault(hadConsulWeights);
    int countDelta = service.containsNodes() ? 0 : 1;
    if (before != null) {
      editor.remove(before);
      instanceCount -= countDelta;
    }
    if (after != null) {
      editor.add(after);
      instanceCount += countDelta;
    }
    if (editor.hasConsulWeights() != hadConsulWeights) {
      toReweigh.add(service);
      reweighRevision = revision;
    }
    if (before != null && after != null && before.sameAs(after)) {
      return;
    }
    editor.setRevision(revision);
    if (service.containsNodes()) {
      nodesRevision = revision;
    }
    // Instances found by the initial load are not arrivals.
    if (published.loaded()) {
      DeleteCause cause = deletion == null ? DeleteCause.UNKNOWN : deletion.cause();
      Change change =
          new Change(
              editor.name(),
              before,
              after,
              revision,
              unixMs.getAsLong(),
              after == null ? cause : null);
      if (service.containsNodes()) {
        nodeHistory.add(change);
      } else {
        addToHistory(change, deletion);
        vanished.record(change, editor.instances().size() == 0);
      }
    }
  }

  private void addToHistory(Change change, @Nullable Deletion deletion) {
    boolean moved = history.add(change);
    if (moved && change.after() != null) {
      // The old key was deleted before the new one was put.
      unloggedDepartures.removeIf(departure ->
          departure.revision() == change.revision()
              && departure.service().equals(change.service())
              && departure.instance().id().equals(change.instance().id()));
    } else if (!moved && deletion != null) {
      unloggedDepartures.add(
          new Change(
              change.service(),
              change.instance().summary(),
              null,
              deletion.revision(),
              change.unixMs(),
              deletion.cause()));
    }
  }

  DepartureLog departureLog() {
    return departureLog;
  }

  /** Adds another member's departures when the next view is published. */
  void addDepartures(List<Change> copied) {
    unloggedDepartures.addAll(copied);
  }

  /** Takes over the departures that were saved at the last shutdown. */
  void restoreDepartures(DepartureLog saved) {
    departureLog.restore(saved);
    reviewsWholeLog = true;
  }

  /**
   * Logs the new departures, and makes the vanished services agree with the log. Copied departures
   * may be ahead of this member, and then count once it has applied or reloaded their revision.
   */
  private void logDepartures(long revision) {
    if (unloggedDepartures.isEmpty() && !reviewsWholeLog) {
      return;
    }
    departureLog.addAll(unloggedDepartures.iterator());
    for (Change departure :
        reviewsWholeLog ? departureLog.upTo(revision).reversed() : unloggedDepartures) {
      TreeReader<Instance> instances = instancesOf(departure.service());
      if (departure.revision() <= revision
          && (instances == null || instances.size() == 0)
          && !shares.incomplete().contains(departure.service().namespace())) {
        vanished.recordLogged(departureLog.recordOf(departure));
      }
    }
    unloggedDepartures.clear();
    reviewsWholeLog = false;
  }

  private long growthBytes(
      ServiceName service, @Nullable Instance before, @Nullable Instance after) {
    TreeReader<Instance> instances = instancesOf(service);
    long others = (instances == null ? 0 : instances.size()) - (before == null ? 0 : 1);
    long serviceBytes = others == 0 ? ServiceEditor.sizeBytes(service) : 0;
    long localBytes = region.isEmpty() ? 0 : serviceBytes + ServiceEditor.LOCAL_INSTANCE_BYTES;
    long overheadBytes = serviceBytes + localBytes;
    return sizeBytes(after, overheadBytes) - sizeBytes(before, overheadBytes);
  }

  private static long sizeBytes(@Nullable Instance instance, long overheadBytes) {
    if (instance == null) {
      return 0;
    }
    InstanceOverride override = instance.override();
    return overheadBytes + instance.sizeBytes() + (override == null ? 0 : override.sizeBytes());
  }

  /**
   * Prepares for all keys to be put again as of a revision. Omitted instances get another chance to
   * fit, and the history is marked as incomplete up to that revision.
   */
  void beginReload(long revision) {
    reviewsWholeLog = true;
    shares.beginRefill();
    overrides.beginReload();
    history.markIncompleteUpTo(revision);
    nodeHistory.markIncompleteUpTo(revision);
  }

  /** Returns an immutable view of all puts and deletes so far. */
  public CatalogueView publish(long revision) {
    reweighBefore(Long.MAX_VALUE);
    logDepartures(revision);
    TreeEditor<Service> services = published.services().edit();
    TreeEditor<Service> nodes = published.nodes().services().edit();
    TreeEditor<ServiceName> spellings = published.spellings().edit();
    for (ServiceEditor editor : edited.values()) {
      byte[] name = editor.name().key();
      Service service = editor.freeze();
      TreeEditor<Service> tree = editor.name().containsNodes() ? nodes : services;
      if (service == null) {
        tree.remove(name);
      } else {
        tree.put(name, service);
      }
      updateSpelling(spellings, editor.name(), service != null);
    }
    edited.clear();
    published =
        new CatalogueView(
            true,
            revision,
            services.freeze(),
            spellings.freeze(),
            vanished.freeze(),
            overrides.freeze(),
            overrides.evictedIn(),
            skipped.freeze(),
            history.freeze(),
            new Nodes(nodes.freeze(), nodeHistory.freeze(), nodesRevision),
            instanceCount,
            shares.usedBytes()
                + overrides.orphanBytes()
                + skipped.bytes()
                + history.bytes()
                + nodeHistory.bytes()
                + vanished.bytes()
                + departureLog.bytes(),
            shares.freeze());
    return published;
  }

  private static void updateSpelling(
      TreeEditor<ServiceName> spellings, ServiceName name, boolean exists) {
    if (name.equals(name.toLowerCase())) {
      return;
    }
    if (exists) {
      spellings.put(name.spellingKey(), name);
    } else {
      spellings.remove(name.spellingKey());
    }
  }
}
