package io.mooring.cli.process;

import io.mooring.api.os.TemporaryDirectory;
import io.mooring.cli.cert.CertCommand;
import io.mooring.cli.training.TrainingLoad;
import io.mooring.cli.training.TrainingLoad.Limits;
import io.mooring.member.EmbeddedMember;
import io.mooring.net.tls.TlsProvider;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the JVM compile the request path before the first client connects. The profiles from {@link
 * JvmTraining} tell the JVM which methods will be hot, but it compiles them only once they are
 * called. The warm-up therefore sends requests to a temporary in-process member, which it then
 * discards.
 *
 * <p>That member has its own directory, ports and metrics, and log lines from its {@linkplain
 * #THREAD_PREFIX threads} are suppressed.
 */
final class RequestWarmUp implements EmbeddedMember.Listener {

  private static final Logger LOG = LoggerFactory.getLogger(RequestWarmUp.class);

  private static final String MEMBER_NAME = "temporary";

  /** The name prefix of the temporary member's threads. */
  static final String THREAD_PREFIX = "mooring-" + MEMBER_NAME + "-";

  /** The size of a warm-up. The time limit cuts the warm-up short on a slow machine. */
  enum Length {
    SHORT(1_500, 300, 3),

    /** Enough calls to trigger the optimizing compiler at the thresholds that the launcher sets. */
    FULL(50_000, 1_000, 5),
    /** An untrained JVM needs thousands of calls to identify a method as hot. */
    TRAINING(50_000, 6_000, 20);

    private final int requests;
    private final int clientStartups;
    private final int maxSeconds;

    Length(int requests, int clientStartups, int maxSeconds) {
      this.requests = requests;
      this.clientStartups = clientStartups;
      this.maxSeconds = maxSeconds;
    }
  }

  private static final long MEMORY_BYTES = EmbeddedMember.MIN_MEMORY_BYTES;

  /**
   * The disk engines that the warm-up may use. A plug-in may store data outside its directory, so
   * it is never opened a second time.
   */
  private static final Set<String> DISK_ENGINES = Set.of("lmdb", "rocksdb");

  private RequestWarmUp() {}

  /**
   * Runs the warm-up. Blocks, and never fails, because a member also works without it.
   *
   * @param tls the TLS provider, or null for plaintext. With TLS, the clients also authenticate,
   *     and repeatedly connect and disconnect.
   * @param shouldContinue the warm-up stops as soon as this returns false
   */
  static void run(
      String engine, @Nullable TlsProvider tls, Length length, BooleanSupplier shouldContinue) {
    if (!shouldContinue.getAsBoolean()) {
      return;
    }
    LOG.info(
        "warming up the JVM with up to {} s of requests before opening the client ports"
            + " (MOORING_WARM_UP=off skips this)",
        length.maxSeconds);
    Limits limits =
        new Limits(length.requests, length.clientStartups, length.maxSeconds, shouldContinue);
    try (TemporaryDirectory directory = TemporaryDirectory.create("mooring-warm-up-")) {
      Path certificates =
          tls == null ? null : CertCommand.createForLoopback(directory.path().resolve("certs"));
      EmbeddedMember member =
          new EmbeddedMember(
              EmbeddedMember.settings(flags(directory.path(), engine, tls, certificates)),
              EmbeddedMember.resources(MEMORY_BYTES, 1),
              new RequestWarmUp());
      try {
        member.start().join();
        String url = member.config().urls().listenClient().get(0).toString();
        String summary = TrainingLoad.warmUp(url, certificates, tls == TlsProvider.JDK, limits);
        LOG.debug("warm-up {}", summary);
      } finally {
        member.close(false);
      }
    } catch (IOException | RuntimeException e) {
      LOG.debug("warm-up failed", e);
    }
    // Much of the temporary member has been promoted. Free it before a client can notice the pause.
    if (shouldContinue.getAsBoolean()) {
      HeapGrowthLimiter.collectIfSmall();
    }
  }

  /**
   * Returns whether there is enough free heap for the temporary member. No memory ledger accounts
   * for that member, so twice its budget must be free.
   */
  static boolean fitsHeap() {
    Runtime jvm = Runtime.getRuntime();
    return jvm.maxMemory() - jvm.totalMemory() + jvm.freeMemory() > 2 * MEMORY_BYTES;
  }

  private static Map<String, String> flags(
      Path directory, String engine, @Nullable TlsProvider tls, @Nullable Path certificates) {
    Map<String, String> flags = new HashMap<>();
    flags.put("name", MEMBER_NAME);
    flags.put("data-dir", directory.resolve("data").toString());
    flags.put("storage-engine", DISK_ENGINES.contains(engine) ? engine : "memory");
    flags.put("auto-compaction-retention", "500ms");
    if (tls != null && certificates != null) {
      flags.put(TlsProvider.FLAG, tls.name());
      flags.put("listen-client-urls", "https://127.0.0.1:0");
      flags.put("cert-file", certificates.resolve("server.crt").toString());
      flags.put("key-file", certificates.resolve("server.key").toString());
      flags.put("bcrypt-cost", "4");
    }
    return flags;
  }

  @Override
  public void onFatalError(EmbeddedMember.Fault fault) {
    // The requests then fail, which ends the warm-up.
  }

  @Override
  public void onRemoved() {
    // There are no other members that could remove this one.
  }
}
