package io.mooring.member;

import io.mooring.base.MemoryLedger;
import io.mooring.base.MemoryUse;
import io.mooring.base.Resources;
import io.mooring.config.NodeConfig;
import io.mooring.machine.View;
import java.util.EnumMap;
import java.util.Map;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Fits the ledger of memory to the settings and the engine of a member. */
final class MemberMemory {

  private static final Logger LOG = LoggerFactory.getLogger(MemberMemory.class);

  private MemberMemory() {}

  /** Creates the ledger of a member. */
  static MemoryLedger ledger(NodeConfig config, Resources resources, MemberStorage storage) {
    long heapQuotaBytes = storage.engine().heapResident() ? storage.quota(0).bytes() : 0;
    MemoryLedger ledger =
        ledger(resources.heapBytes(), config.catalogue().maxBytes(resources), heapQuotaBytes);
    if (ledger.totalBytes() > resources.heapBytes()) {
      LOG.warn(
          "the member may need {} bytes, but its heap has {}; raise the heap, or lower"
              + " --catalogue-max-bytes",
          ledger.totalBytes(),
          resources.heapBytes());
    }
    return ledger;
  }

  /**
   * Creates a ledger.
   *
   * @param heapQuotaBytes the default quota of an engine that keeps its data on the heap, or else 0
   */
  static MemoryLedger ledger(long heapBytes, long catalogueBytes, long heapQuotaBytes) {
    Map<MemoryUse, Long> limits = new EnumMap<>(MemoryUse.class);
    limits.put(MemoryUse.CATALOGUE, catalogueBytes);
    if (heapQuotaBytes > 0) {
      long revisionBytes = MemoryUse.REVISION.limitBytes(heapBytes);
      limits.put(MemoryUse.STORE, storeBytes(heapQuotaBytes, revisionBytes));
      limits.put(MemoryUse.STORE_CACHE, 0L);
    }
    return new MemoryLedger(heapBytes, limits);
  }

  /** Lends what a store on the heap does not use yet. */
  static void lendIdleStore(MemoryLedger ledger, Supplier<View> view) {
    if (view.get().engine().base().heapResident()) {
      long revisionBytes = ledger.account(MemoryUse.REVISION).capacityBytes();
      ledger.lendIdle(
          MemoryUse.STORE,
          () -> storeBytes(view.get().engine().stats().heapBytes(), revisionBytes));
    }
  }

  /**
   * Returns what a store on the heap needs beyond the account of a revision. Deleting all its keys
   * adds half of its size, and no revision is larger than that or the quota.
   */
  private static long storeBytes(long dataBytes, long revisionBytes) {
    return Math.max(0, dataBytes + dataBytes / 2 - revisionBytes);
  }
}
