package io.mooring.catalogue;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.TransportError;
import io.mooring.base.LogThrottle;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks registrations against their namespace's {@link NamespaceShares share} of catalog memory
 * before they are stored. It also accounts for this member's in-flight registrations, which have
 * not reached the catalog yet. Thread-safe.
 */
public final class RegistrationAdmission {

  private static final Logger LOG = LoggerFactory.getLogger(RegistrationAdmission.class);

  /** Memory reserved for one registration. */
  public record Grant(Namespace namespace, long bytes) {}

  private final Supplier<CatalogueView> catalogue;
  private final Map<Namespace, Long> grantedBytes = new ConcurrentHashMap<>();
  private final AtomicLong rejections = new AtomicLong();
  private final LogThrottle warnings = new LogThrottle(TimeUnit.MINUTES.toNanos(1));

  RegistrationAdmission(Supplier<CatalogueView> catalogue) {
    this.catalogue = catalogue;
  }

  /**
   * Reserves memory for a new or larger instance. The caller must release the grant once the write
   * has reached the catalog or has failed.
   *
   * @throws EtcdException with {@link Code#RESOURCE_EXHAUSTED} if the namespace's share is used up
   */
  public Grant admit(ServiceName service, long instanceBytes) {
    Grant grant = tryAdmit(service, instanceBytes);
    if (grant != null) {
      return grant;
    }
    rejections.incrementAndGet();
    warnThrottled(reasonFor(service));
    throw rejection(service);
  }

  /** Like {@link #admit}, but neither counts nor logs a rejection, for a caller that retries. */
  public Grant admitQuietly(ServiceName service, long instanceBytes) {
    Grant grant = tryAdmit(service, instanceBytes);
    if (grant == null) {
      throw rejection(service);
    }
    return grant;
  }

  private static EtcdException rejection(ServiceName service) {
    return new TransportError(Code.RESOURCE_EXHAUSTED, "mooring: " + reasonFor(service))
        .exception();
  }

  private static String reasonFor(ServiceName service) {
    return "namespace %s has reached its catalog memory limit; deregister instances or raise"
            .formatted(service.namespace())
        + " --catalogue-max-bytes";
  }

  private @Nullable Grant tryAdmit(ServiceName service, long instanceBytes) {
    CatalogueView view = catalogue.get();
    long serviceBytes = view.service(service) == null ? ServiceEditor.sizeBytes(service) : 0;
    Grant grant =
        new Grant(service.namespace(), Instance.FIXED_BYTES + instanceBytes + serviceBytes);
    long allBytes = grantedBytes.merge(grant.namespace, grant.bytes, Long::sum);
    if (view.shares().admits(grant.namespace, allBytes)) {
      return grant;
    }
    release(grant);
    return null;
  }

  public void release(Grant grant) {
    grantedBytes.computeIfPresent(
        grant.namespace, (namespace, bytes) -> bytes == grant.bytes ? null : bytes - grant.bytes);
  }

  /** Returns the number of rejected registrations, for metrics. */
  public long rejections() {
    return rejections.get();
  }

  private void warnThrottled(String reason) {
    if (warnings.tryAcquire(System.nanoTime())) {
      LOG.warn("rejecting registrations: {}", reason);
    }
  }
}
