package io.mooring.member;

import io.mooring.admission.ClusterCapacity;
import io.mooring.admission.CostEstimate;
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
 * Sizes a member's memory ledger for its engine, and fits its settings into the ledger. A setting
 * that needs more memory than the ledger can spare is reduced, with a warning.
 */
final class MemberMemory {

  private static final Logger LOG = LoggerFactory.getLogger(MemberMemory.class);

  /** A write's request, entry, command and rows together take about 3 times the write's size. */
  private static final int WRITE_FACTOR = 3;

  /** An engine's cache occupies half of its configured size. */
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

  MemberMemory(
      long heapBytes, long catalogueBytes, long maxRequestBytes, ConfiguredEngine configured) {
    this.heapBytes = heapBytes;
    this.largestWriteBytes = WRITE_FACTOR * maxRequestBytes;
    long storeBytes = configured.provider().defaultQuotaBytes(heapBytes);
    if (storeBytes > 0) {
      // Deleting all keys needs additional memory equal to half the store's size. A larger revision
      // only fits if the
      // store is smaller.
      limits.put(MemoryUse.STORE, storeBytes);
      limits.put(
          MemoryUse.REVISION,
          Math.max(storeBytes / 2, MemoryUse.REVISION.limitBytes(heapBytes) - storeBytes));
      limits.put(MemoryUse.STORE_CACHE, 0L);
    }
    reserve(MemoryUse.CATALOGUE, "catalogue-max-bytes", catalogueBytes, 1);
    this.engine = fitCache(configured);
    this.ledger = new MemoryLedger(heapBytes, limits);
  }

  private ConfiguredEngine fitCache(ConfiguredEngine configured) {
    String name = OrderedProfile.CACHE_BYTES.name();
    String text = configured.options().get(name);
    if (text == null
        || !configured.provider().supportedOptions().contains(OrderedProfile.CACHE_BYTES)) {
      return configured;
    }
    long requestedBytes = OrderedProfile.CACHE_BYTES.parse(text);
    long bytes =
        reserve(
            MemoryUse.STORE_CACHE, "engine-option " + name, requestedBytes, CACHE_OPTION_FACTOR);
    Map<String, String> options = new HashMap<>(configured.options());
    options.put(name, Long.toString(bytes));
    return new ConfiguredEngine(configured.provider(), options, configured.syncs());
  }

  /**
   * Reduces a setting to what the ledger can spare, sizes the account as {@code setting / factor},
   * and returns the setting's effective value.
   */
  private long reserve(MemoryUse use, String setting, long requestedBytes, int factor) {
    MemoryLedger before = new MemoryLedger(heapBytes, limits);
    long maxBytes = factor * (before.account(use).capacityBytes() + before.spareBytes());
    if (requestedBytes > maxBytes) {
      LOG.warn(
          "reduced {} from {} to {} bytes to fit the {} MiB heap; increase the heap or lower the"
              + " setting",
          setting,
          requestedBytes,
          maxBytes,
          heapBytes >> 20);
    }
    long bytes = Math.min(requestedBytes, maxBytes);
    limits.put(use, bytes / factor);
    return bytes;
  }

  MemoryLedger ledger() {
    return ledger;
  }

  /** Returns the engine, with its options reduced to fit the heap. */
  ConfiguredEngine engine() {
    return engine;
  }

  /**
   * Lends clients the memory that the store cannot need at its current size.
   *
   * @param standbyBytes the heap used by a second store while a snapshot is being received
   * @param batchBytes the heap used by a large batch that a disk engine may still be writing
   */
  void lendIdleStore(Supplier<View> view, LongSupplier standbyBytes, LongSupplier batchBytes) {
    long revisionBytes = ledger.account(MemoryUse.REVISION).capacityBytes();
    if (!view.get().engine().base().heapResident()) {
      ledger.lendRevision(
          () -> neededRevisionBytes(view.get(), batchBytes.getAsLong(), revisionBytes),
          largestWriteBytes);
      return;
    }
    LongSupplier store = () -> view.get().engine().stats().heapBytes() + standbyBytes.getAsLong();
    ledger.lendIdle(MemoryUse.STORE, store);
    // If tombstones push a full store over its account, they are the revision that the memory was
    // reserved for, so don't count them twice.
    long storeAndRevisionBytes = ledger.account(MemoryUse.STORE).capacityBytes() + revisionBytes;
    ledger.lendRevision(
        () ->
            Math.min(
                neededRevisionBytes(view.get(), 0, revisionBytes),
                Math.max(0, storeAndRevisionBytes - store.getAsLong())),
        largestWriteBytes);
  }

  /**
   * Returns the heap to reserve for a revision. The result exceeds {@code limitBytes} only if the
   * tables alone do, in which case the client pool shrinks.
   */
  private long neededRevisionBytes(View view, long batchBytes, long limitBytes) {
    long tableBytes = tableBytes(view);
    long reservedBytes = CostEstimate.reservedHeapBytes(view.engine().base().state());
    long changeBytes = Math.max(batchBytes, largestWriteBytes + reservedBytes);
    return Math.max(tableBytes, Math.min(limitBytes, tableBytes + changeBytes));
  }

  /** Returns the revision memory that leases, users and roles are using. */
  long tableBytes(View view) {
    return TableLimits.borrowedBytes(view, MemoryUse.REVISION.limitBytes(heapBytes));
  }

  /**
   * Returns the revision memory that clients haven't borrowed; unlimited if they have borrowed
   * none.
   */
  long unlentRevisionBytes() {
    long lentBytes = ledger.lentBytes(MemoryUse.REVISION);
    return lentBytes == 0
        ? ClusterCapacity.UNLIMITED
        : ledger.account(MemoryUse.REVISION).capacityBytes() - lentBytes;
  }
}
