package io.mooring.catalogue;

import static java.nio.charset.StandardCharsets.UTF_8;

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
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Turns puts and deletes into {@link CatalogueView}s. It knows no store and no thread; one thread
 * at a time uses it.
 *
 * <p>Each kind of content has its own share of the memory, so that too many instances cannot
 * displace a drain, and junk under a prefix cannot displace an instance:
 *
 * <pre>
 *   instances 3/4   control keys 1/8   history 1/16   skipped keys 1/32   departures 1/32
 * </pre>
 */
public final class CatalogueIndex {

  private final Sources sources;
  private final LongSupplier unixMs;
  private final long maxInstanceBytes;
  private final KeyTable<Control> controls;
  private final KeyTable<Skipped> skipped;
  private final History.Writer history;
  private final Map<ServiceName, ServiceEditor> edited = new HashMap<>();
  private final ReconcileQueue reconcileQueue = new ReconcileQueue();
  private final Departures departures;

  private CatalogueView published = CatalogueView.NOT_LOADED;
  private long instanceCount;
  private long instanceBytes;
  private boolean incomplete;

  /** Creates an empty index whose changes have no time. */
  public CatalogueIndex(List<Source> sources, long maxBytes) {
    this(new Sources(sources), maxBytes, () -> 0);
  }

  CatalogueIndex(Sources sources, long maxBytes, LongSupplier unixMs) {
    this.sources = sources;
    this.unixMs = unixMs;
    this.maxInstanceBytes = maxBytes / 4 * 3;
    this.controls = new KeyTable<>(maxBytes / 8, Control::sizeBytes);
    this.skipped = new KeyTable<>(maxBytes / 32, entry -> entry.reason().length());
    this.history = new History.Writer(maxBytes / 16);
    this.departures = new Departures(maxBytes / 32);
  }

  /** Takes note of a put. The key is frozen from now on. */
  public void put(byte[] key, byte[] value, long leaseId, long revision) {
    put(key, value, leaseId, revision, revision);
  }

  /**
   * Takes note of what a key holds.
   *
   * @param revision that of the resulting change; no lower than that of the change before
   */
  void put(byte[] key, byte[] value, long leaseId, long modRevision, long revision) {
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
        Instance kept = instance(service, key);
        if (kept != null && (kept.control() != null || InstanceRecord.mayBeOverridden(text))) {
          enqueue(service, kept);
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
      throw new MalformedException("it is too large for the catalogue");
    }
  }

  /** Takes note of a delete. */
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

  /** Returns all keys that it has, also those that are not published yet. */
  List<byte[]> keys() {
    List<byte[]> keys = new ArrayList<>();
    for (TreeCursor<Service> services = published.services().cursor(); services.next(); ) {
      if (!edited.containsKey(services.value().fullName())) {
        addKeys(services.value().instances(), keys);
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
    return incomplete;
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

  private void setInstance(
      ServiceName service, byte[] key, @Nullable Instance next, long revision) {
    Instance after = next;
    if (after != null && !controls.isEmpty()) {
      after =
          after.with(
              controls.get(new InstanceName(service, after.id()).controlKey().getBytes(UTF_8)));
    }
    replace(service, instance(service, key), after, revision);
  }

  private void setControl(ServiceName service, byte[] key, @Nullable Control next, long revision) {
    if (next == null) {
      controls.remove(key);
    } else {
      incomplete |= !controls.put(key, next);
    }
    TreeReader<Instance> instances = instancesOf(service);
    if (instances != null) {
      for (Instance instance : Service.withId(instances, KeyNames.lastSegment(key))) {
        replace(service, instance, instance.with(controls.get(key)), revision);
        enqueue(service, instance);
      }
    }
  }

  private void enqueue(ServiceName service, Instance instance) {
    if (instance.ownerObeys()) {
      reconcileQueue.add(new InstanceName(service, instance.id()));
    }
  }

  ReconcileQueue reconcileQueue() {
    return reconcileQueue;
  }

  private void replace(
      ServiceName service, @Nullable Instance before, @Nullable Instance wanted, long revision) {
    Instance after = wanted;
    if (after != null && instanceBytes + growthBytes(service, before, after) > maxInstanceBytes) {
      incomplete = true;
      after = null; // its earlier address would be wrong
    }
    if (before == null && after == null) {
      return;
    }
    instanceBytes += growthBytes(service, before, after);
    ServiceEditor editor =
        edited.computeIfAbsent(service, name -> new ServiceEditor(name, published.service(name)));
    if (before != null) {
      editor.remove(before);
      instanceCount--;
    }
    if (after != null) {
      editor.add(after);
      instanceCount++;
    }
    if (before != null && after != null && before.sameAs(after)) {
      return;
    }
    editor.changedAt(revision);
    // What the first reading finds has not just arrived.
    if (published.loaded()) {
      Change change = new Change(editor.name(), before, after, revision, unixMs.getAsLong());
      history.add(change);
      departures.note(change, editor.instances().size() == 0);
    }
  }

  private long growthBytes(
      ServiceName service, @Nullable Instance before, @Nullable Instance after) {
    TreeReader<Instance> instances = instancesOf(service);
    long others = (instances == null ? 0 : instances.size()) - (before == null ? 0 : 1);
    long own = others == 0 ? ServiceEditor.sizeBytes(service) : 0;
    return (after == null ? 0 : own + after.sizeBytes())
        - (before == null ? 0 : own + before.sizeBytes());
  }

  /**
   * Takes note that all keys are about to be put again, as they are at a revision. What was left
   * out gets another chance, and what came and went before that revision stays unknown.
   */
  void beginReload(long revision) {
    incomplete = false;
    history.missedUpTo(revision);
  }

  /** Returns the state after all puts and deletes so far. */
  public CatalogueView publish(long revision) {
    TreeEditor<Service> services = published.services().edit();
    for (ServiceEditor editor : edited.values()) {
      byte[] name = editor.name().key();
      Service service = editor.freeze();
      if (service == null) {
        services.remove(name);
      } else {
        services.put(name, service);
      }
    }
    edited.clear();
    published =
        new CatalogueView(
            true,
            revision,
            services.freeze(),
            departures.publish(),
            controls.publish(),
            skipped.publish(),
            history.publish(),
            instanceCount,
            instanceBytes
                + controls.bytes()
                + skipped.bytes()
                + history.bytes()
                + departures.bytes(),
            incomplete);
    return published;
  }
}
