package io.mooring.catalogue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.api.storage.Version;
import io.mooring.api.storage.tree.TreeCursor;
import io.mooring.api.storage.tree.TreeEditor;
import io.mooring.api.storage.tree.TreeReader;
import io.mooring.base.Limits;
import io.mooring.catalogue.Instance.Registration;
import io.mooring.client.internal.InstanceRecord;
import io.mooring.config.catalogue.Source;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Turns puts and deletes into {@link CatalogueView}s. One thread at a time uses it.
 *
 * <p>Each kind of content has its own part of the memory, so that neither junk under a prefix nor
 * old control keys can displace an instance:
 *
 * <pre>
 *   instances with their control keys, see {@link Shares}   pool 23/32, reserve 4/32
 *   history                                                 2/32
 *   orphaned control keys, skipped keys                     1/32 each
 *   departures, and the history of nodes                    1/32 together
 * </pre>
 */
public final class CatalogueIndex {

  private final Sources sources;
  private final LongSupplier unixMs;
  private final Function<byte[], @Nullable Version> store;
  private final Shares shares;
  private final ControlTable controls;
  private final KeyTable<Skipped> skipped;
  private final History.Writer history;
  private final History.Writer nodeHistory;
  private final Map<ServiceName, ServiceEditor> edited = new HashMap<>();
  private final ReconcileQueue reconcileQueue = new ReconcileQueue();
  private final Departures departures;

  private CatalogueView published = CatalogueView.NOT_LOADED;
  private long instanceCount;
  private long nodesRevision;

  /** Creates an empty index whose changes have no time, and which has no store to ask. */
  public CatalogueIndex(List<Source> sources, long maxBytes) {
    this(new Sources(sources), maxBytes, () -> 0, key -> null);
  }

  /**
   * Creates an empty index.
   *
   * @param store finds the newest version of a control key that was evicted, with its payload
   */
  CatalogueIndex(
      Sources sources,
      long maxBytes,
      LongSupplier unixMs,
      Function<byte[], @Nullable Version> store) {
    long part = maxBytes / 32;
    this.sources = sources;
    this.unixMs = unixMs;
    this.store = store;
    this.shares = new Shares(23 * part, 4 * part);
    this.history = new History.Writer(2 * part);
    this.controls = new ControlTable(part);
    this.skipped = new KeyTable<>(part, entry -> entry.reason().length());
    this.departures = new Departures(part - part / 4);
    this.nodeHistory = new History.Writer(part / 4);
  }

  /** Records a put. The key is frozen from now on. */
  public void put(byte[] key, byte[] value, long leaseId, long revision) {
    put(key, value, leaseId, revision, revision);
  }

  /**
   * Records what a key holds.
   *
   * @param revision that of the resulting change; no lower than that of the change before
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
      if (source.equals(Source.CONTROL)) {
        Control control = Decoders.control(service, key, text, modRevision);
        checkSize(control.sizeBytes());
        setControl(service, key, control, revision);
      } else {
        Registration found = Decoders.instance(source, key, text);
        Instance instance =
            found == null ? null : new Instance(key, source, leaseId, modRevision, found);
        checkSize(instance == null ? 0 : instance.sizeBytes());
        setInstance(service, key, instance, revision);
        Instance listed = instance(service, key);
        if (listed != null && (listed.control() != null || InstanceRecord.mayBeOverridden(text))) {
          reconcileQueue.add(new InstanceName(service, listed.id()));
        }
      }
      skipped.remove(key);
    } catch (MalformedException e) {
      delete(key, revision);
      // Beyond their share, skipped keys are not listed. No instance is missing because of that.
      boolean unused = skipped.put(key, new Skipped(source, modRevision, e.reason()));
    }
  }

  private static void checkSize(int bytes) throws MalformedException {
    if (bytes > Limits.CATALOGUE_ENTRY_BYTES) {
      throw new MalformedException("the instance is too large for the catalog");
    }
  }

  /** Records a delete. */
  public void delete(byte[] key, long revision) {
    Source source = sources.of(key);
    if (source == null) {
      return;
    }
    if (source.equals(Source.ALIVE)) {
      InstanceName owner = KeyNames.ownerOfAlive(sources.namespaceOf(key), key);
      if (owner != null && hasChecks(owner)) {
        reconcileQueue.add(owner);
      }
      return;
    }
    skipped.remove(key);
    ServiceName service = serviceOf(source, key);
    if (service != null && source.equals(Source.CONTROL)) {
      setControl(service, key, null, revision);
    } else if (service != null) {
      setInstance(service, key, null, revision);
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

  /** Returns whether a version of a key is decoded already, or need not be. */
  boolean has(byte[] key, long modRevision) {
    Source source = sources.of(key);
    if (source == null || source.equals(Source.ALIVE)) {
      return true;
    }
    ServiceName service = serviceOf(source, key);
    Instance instance = service == null ? null : instance(service, key);
    Control control = controls.get(key);
    Skipped entry = skipped.get(key);
    return (instance != null && instance.modRevision() == modRevision)
        || (control != null && control.modRevision() == modRevision)
        || (entry != null && entry.modRevision() == modRevision);
  }

  /** Returns whether a key may hold an instance, and it has none for that key. */
  boolean lacksInstance(byte[] key) {
    Source source = sources.of(key);
    if (source == null || source.equals(Source.ALIVE) || source.equals(Source.CONTROL)) {
      return false;
    }
    ServiceName service = serviceOf(source, key);
    return service != null && instance(service, key) == null;
  }

  /** Removes all keys. */
  void clear(long revision) {
    keys().forEach(key -> delete(key, revision));
  }

  /** Returns all keys that it has, also those that are not published yet. */
  List<byte[]> keys() {
    List<byte[]> keys = new ArrayList<>();
    for (Service service : published.servicesAndNodes()) {
      if (!edited.containsKey(service.fullName())) {
        addKeys(service.instances(), keys);
      }
    }
    edited.values().forEach(editor -> addKeys(editor.instances(), keys));
    addKeys(controls.values(), keys);
    addKeys(skipped.values(), keys);
    return keys;
  }

  private static void addKeys(TreeReader<?> tree, List<byte[]> keys) {
    for (TreeCursor<?> cursor = tree.cursor(new byte[0], null); cursor.next(); ) {
      keys.add(cursor.key());
    }
  }

  /** Returns whether a key was left out for lack of memory. */
  boolean isIncomplete() {
    return !shares.incomplete().isEmpty();
  }

  Shares shares() {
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
      ServiceName service, byte[] key, @Nullable Instance next, long revision) {
    Instance before = instance(service, key);
    Instance after = next == null ? null : next.with(controlOf(service, next));
    if (after != null && !fits(service, before, after)) {
      shares.markIncomplete(service.namespace());
      after = null; // its earlier address would be wrong
    }
    replace(service, before, after, revision);

    Control controlBefore = before == null ? null : before.control();
    Control controlAfter = after == null ? null : after.control();
    if (controlBefore != null) {
      controls.put(controlBefore, withId(controlBefore.name()).isEmpty());
    }
    if (controlAfter != null) {
      controls.put(controlAfter, false);
    }
  }

  private boolean fits(ServiceName service, @Nullable Instance before, Instance after) {
    long bytes = growthBytes(service, before, after);
    if (shares.fits(service.namespace(), bytes, Shares.Growth.ARRIVAL)) {
      return true;
    }
    // A move between serving and standby puts the new key before it deletes the old one.
    boolean isListed = before != null || !withId(new InstanceName(service, after.id())).isEmpty();
    return isListed && shares.fits(service.namespace(), bytes, Shares.Growth.CHANGE);
  }

  private @Nullable Control controlOf(ServiceName service, Instance instance) {
    if (controls.isEmpty()) {
      return null;
    }
    byte[] key = ControlTable.keyOf(new InstanceName(service, instance.id()));
    Control held = controls.get(key);
    if (held != null || !controls.evictedIn().contains(service.namespace())) {
      return held;
    }
    // It may be newer than the events so far; those that follow lead to the same value.
    Version stored = store.apply(key);
    if (stored == null) {
      return null;
    }
    try {
      String value = new String(Reload.valueOf(stored), UTF_8);
      Control evicted = Decoders.control(service, key, value, stored.modRevision());
      checkSize(evicted.sizeBytes());
      return evicted;
    } catch (MalformedException e) {
      return null;
    }
  }

  /** A drain or a weight always applies, even beyond the share of its namespace. */
  private void setControl(ServiceName service, byte[] key, @Nullable Control next, long revision) {
    InstanceName name = new InstanceName(service, KeyNames.lastSegment(key));
    List<Instance> instances = withId(name);
    Control control = next;
    if (control == null) {
      controls.remove(name);
    } else {
      long bytes = (long) instances.size() * control.sizeBytes();
      if (!shares.fits(service.namespace(), bytes, Shares.Growth.CHANGE)) {
        control = control.withoutTexts();
      }
      controls.put(control, instances.isEmpty());
    }
    for (Instance instance : instances) {
      replace(service, instance, instance.with(control), revision);
      reconcileQueue.add(name);
    }
  }

  ReconcileQueue reconcileQueue() {
    return reconcileQueue;
  }

  private void replace(
      ServiceName service, @Nullable Instance before, @Nullable Instance after, long revision) {
    if (before == null && after == null) {
      return;
    }
    shares.add(service.namespace(), growthBytes(service, before, after));
    ServiceEditor editor =
        edited.computeIfAbsent(service, name -> new ServiceEditor(name, published.service(name)));
    int counted = service.ofNodes() ? 0 : 1;
    if (before != null) {
      editor.remove(before);
      instanceCount -= counted;
    }
    if (after != null) {
      editor.add(after);
      instanceCount += counted;
    }
    if (before != null && after != null && before.sameAs(after)) {
      return;
    }
    editor.changedAt(revision);
    if (service.ofNodes()) {
      nodesRevision = revision;
    }
    // What the first reading finds has not just arrived.
    if (published.loaded()) {
      Change change = new Change(editor.name(), before, after, revision, unixMs.getAsLong());
      if (service.ofNodes()) {
        nodeHistory.add(change);
      } else {
        history.add(change);
        departures.note(change, editor.instances().size() == 0);
      }
    }
  }

  private long growthBytes(
      ServiceName service, @Nullable Instance before, @Nullable Instance after) {
    TreeReader<Instance> instances = instancesOf(service);
    long others = (instances == null ? 0 : instances.size()) - (before == null ? 0 : 1);
    long serviceBytes = others == 0 ? ServiceEditor.sizeBytes(service) : 0;
    return sizeBytes(after, serviceBytes) - sizeBytes(before, serviceBytes);
  }

  private static long sizeBytes(@Nullable Instance instance, long serviceBytes) {
    if (instance == null) {
      return 0;
    }
    Control control = instance.control();
    return serviceBytes + instance.sizeBytes() + (control == null ? 0 : control.sizeBytes());
  }

  /**
   * Records that all keys are about to be put again, as they are at a revision. What was left out
   * gets another chance, and what came and went before that revision stays unknown.
   */
  void beginReload(long revision) {
    shares.beginRefill();
    controls.beginReload();
    history.missedUpTo(revision);
    nodeHistory.missedUpTo(revision);
  }

  /** Returns the state after all puts and deletes so far. */
  public CatalogueView publish(long revision) {
    TreeEditor<Service> services = published.services().edit();
    TreeEditor<Service> nodes = published.nodes().services().edit();
    TreeEditor<ServiceName> spellings = published.spellings().edit();
    for (ServiceEditor editor : edited.values()) {
      byte[] name = editor.name().key();
      Service service = editor.freeze();
      TreeEditor<Service> tree = editor.name().ofNodes() ? nodes : services;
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
            departures.publish(),
            controls.publish(),
            controls.evictedIn(),
            skipped.publish(),
            history.publish(),
            new Nodes(nodes.freeze(), nodeHistory.publish(), nodesRevision),
            instanceCount,
            shares.usedBytes()
                + controls.orphanBytes()
                + skipped.bytes()
                + history.bytes()
                + nodeHistory.bytes()
                + departures.bytes(),
            shares.publish());
    return published;
  }

  private static void updateSpelling(
      TreeEditor<ServiceName> spellings, ServiceName name, boolean exists) {
    if (name.equals(name.folded())) {
      return;
    }
    if (exists) {
      spellings.put(name.spellingKey(), name);
    } else {
      spellings.remove(name.spellingKey());
    }
  }
}
