package io.mooring.member;

import io.mooring.admission.ClusterCapacity;
import io.mooring.admission.Estimate;
import io.mooring.admission.TableLimits;
import io.mooring.api.storage.ordered.OrderedProfile;
import io.mooring.base.MemoryLedger;
import io.mooring.base.MemoryUse;
import io.mooring.base.Resources;
import io.mooring.config.NodeConfig;
import io.mooring.machine.View;
import io.mooring.member.datadir.ConfiguredEngine;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fits the ledger of a member to its engine, and its settings to the ledger. A setting that asks
 * for more than the ledger can spare is lowered, with a warning.
 */
final class MemberMemory {

  private static final Logger LOG = LoggerFactory.getLogger(MemberMemory.class);

  /** Request, entry, command and rows of a write take about this multiple of its size. */
  private static final int WRITE_FACTOR = 3;

  /** The engines' caches fill half of their option. */
  private static final int CACHE_OPTION_FACTOR = 2;

  private final long heapBytes;
  private final long largestWriteBytes;
  private final Map<MemoryUse, Long> limits = new EnumMap<>(MemoryUse.class);
  private final ConfiguredEngine engine;
  private final MemoryLedger ledger;

  static MemberMemory of(NodeConfig config, Resources resources, ConfiguredEngine engine) {
    return new MemberMemory(
        resources.heapBytes(),
        config.catalogue().maxBytes(resources),
        config.limits().maxRequestBytes(),
        engine);
  }

  MemberMemory(long heapBytes, long catalogueBytes, long maxRequestBytes, ConfiguredEngine given) {
    this.heapBytes = heapBytes;
    this.largestWriteBytes = WRITE_FACTOR * maxRequestBytes;
    long storeBytes = given.provider().defaultQuotaBytes(heapBytes);
    if (storeBytes > 0) {
      // Deleting all keys adds half of the store. A larger revision fits only a smaller store.
      limits.put(MemoryUse.STORE, storeBytes);
      limits.put(
          MemoryUse.REVISION,
          Math.max(storeBytes / 2, MemoryUse.REVISION.limitBytes(heapBytes) - storeBytes));
      limits.put(MemoryUse.STORE_CACHE, 0L);
    }
    setAside(MemoryUse.CATALOGUE, "catalogue-max-bytes", catalogueBytes, 1);
    this.engine = fitCache(given);
    this.ledger = new MemoryLedger(heapBytes, limits);
  }

  private ConfiguredEngine fitCache(ConfiguredEngine given) {
    String name = OrderedProfile.CACHE_BYTES.name();
    String text = given.options().get(name);
    if (text == null || !given.provider().supportedOptions().contains(OrderedProfile.CACHE_BYTES)) {
      return given;
    }
    long wantedBytes = OrderedProfile.CACHE_BYTES.parse(text);
    long bytes =
        setAside(MemoryUse.STORE_CACHE, "engine-option " + name, wantedBytes, CACHE_OPTION_FACTOR);
    Map<String, String> options = new HashMap<>(given.options());
    options.put(name, Long.toString(bytes));
    return new ConfiguredEngine(given.provider(), options, given.syncs());
  }

  /** Sizes an account by a setting that is a multiple of it, and returns the value in force. */
  private long setAside(MemoryUse use, String setting, long wantedBytes, int factor) {
    MemoryLedger before = new MemoryLedger(heapBytes, limits);
    long maxBytes = factor * (before.account(use).capacityBytes() + before.spareBytes());
    if (wantedBytes > maxBytes) {
      LOG.warn(
          "reduced {} from {} to {} bytes to fit the {} MiB heap; increase the heap or lower the"
              + " setting",
          setting,
          wantedBytes,
          maxBytes,
          heapBytes >> 20);
    }
    long bytes = Math.min(wantedBytes, maxBytes);
    limits.put(use, bytes / factor);
    return bytes;
  }

  MemoryLedger ledger() {
    return ledger;
  }

  /** Returns the engine with options that fit. */
  ConfiguredEngine engine() {
    return engine;
  }

  /**
   * Lends what the store cannot need at its present size.
   *
   * @param standbyBytes a second store on the heap, while a snapshot arrives
   */
  void lendIdleStore(Supplier<View> view, LongSupplier standbyBytes) {
    long revisionBytes = ledger.account(MemoryUse.REVISION).capacityBytes();
    LongSupplier largestRevision = () -> neededRevisionBytes(view.get(), revisionBytes);
    if (!view.get().engine().base().heapResident()) {
      ledger.lendRevision(largestRevision, largestWriteBytes);
      return;
    }
    LongSupplier store = () -> view.get().engine().stats().heapBytes() + standbyBytes.getAsLong();
    ledger.lendIdle(MemoryUse.STORE, store);
    // The tombstones with which a full store exceeds its account are the revision that was
    // expected.
    long bothBytes = ledger.account(MemoryUse.STORE).capacityBytes() + revisionBytes;
    ledger.lendRevision(
        () -> Math.min(largestRevision.getAsLong(), Math.max(0, bothBytes - store.getAsLong())),
        largestWriteBytes);
  }

  /** Exceeds the limit only if the tables alone do, which then shrinks the clients' pool. */
  private long neededRevisionBytes(View view, long limitBytes) {
    long tableBytes = TableLimits.borrowedBytes(view, MemoryUse.REVISION.limitBytes(heapBytes));
    long changeBytes = largestWriteBytes + Estimate.reservedHeapBytes(view.engine().base().state());
    return Math.max(tableBytes, Math.min(limitBytes, tableBytes + changeBytes));
  }

  /** Returns what clients have left for a revision; unlimited if they have borrowed none of it. */
  long unlentRevisionBytes() {
    long lentBytes = ledger.lentBytes(MemoryUse.REVISION);
    return lentBytes == 0
        ? ClusterCapacity.UNLIMITED
        : ledger.account(MemoryUse.REVISION).capacityBytes() - lentBytes;
  }
}
