package io.mooring;

import io.mooring.base.StartupException;
import io.mooring.config.ConfigException;
import io.mooring.member.EmbeddedMember;
import java.net.URI;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A Mooring cluster member that runs inside this application. It is the same member that the
 * standalone server runs, and any etcd client can connect to it.
 *
 * <pre>{@code
 * try (MooringMember member = MooringMember.builder().dataDir(Path.of("data")).start()) {
 *   List<URI> urls = member.clientUrls();
 * }
 * }</pre>
 *
 * <p>A member does not interfere with its host application. It reads no environment variables, sets
 * no system or security properties, adds no shutdown hook, never exits the process, and logs only
 * through SLF4J. It has its own threads and its own Vert.x instance, which keep the JVM alive until
 * the member is closed. A JVM may run any number of members. Native libraries, and the two daemon
 * threads of LMDB's Java binding, remain until the JVM exits.
 *
 * <p>The standalone server makes these JVM-wide changes, which an application may want to copy:
 *
 * <ul>
 *   <li>It sets the security properties {@code networkaddress.cache.ttl} and {@code
 *       networkaddress.cache.negative.ttl} to 0. Otherwise, it takes up to 30 s longer to find a
 *       member whose address has changed.
 *   <li>It sets {@code jdk.tls.server.disableExtensions=server_name}. Otherwise, TLS handshakes
 *       fail for host names that contain an underscore.
 *   <li>It sets {@code jdk.tls.maxHandshakeMessageSize=262144}, to accept certificate chains larger
 *       than 32 KiB.
 *   <li>It adds a security provider, to accept certificates that otherwise only Go accepts, such as
 *       those with an empty issuer.
 * </ul>
 *
 * <p>All methods may be called on any thread. {@link #start} and {@link #close} block.
 */
public final class MooringMember implements AutoCloseable {

  private final MemberConfig config;
  private final EmbeddedMember member;
  private final AtomicBoolean faultThrown = new AtomicBoolean();

  private MooringMember(MemberConfig config) {
    this.config = config;
    this.member = config.newMember();
  }

  /**
   * Returns a builder. By default, the member forms a single-member cluster, listens on free ports
   * on 127.0.0.1, and keeps its data in a temporary directory.
   *
   * @return a new builder
   */
  public static MemberBuilder builder() {
    return new MemberBuilder();
  }

  /**
   * Starts a member and waits until it is ready to serve. That requires a quorum, for which this
   * method waits indefinitely. Use {@link #startAsync} to set a timeout or to start several members
   * from one thread.
   *
   * @param config the settings
   * @return the running member, which the caller must close
   * @throws MemberException if the member cannot start, or if this thread is interrupted, in which
   *     case its interrupt flag stays set. Nothing is left open in either case
   */
  public static MooringMember start(MemberConfig config) {
    MooringMember starting = new MooringMember(config);
    try {
      starting.member.start().get();
      return starting;
    } catch (ExecutionException e) {
      throw startFailure(Objects.requireNonNullElse(e.getCause(), e));
    } catch (InterruptedException e) {
      MemberException interrupted = new MemberException("interrupted during member startup", e);
      try {
        starting.member.close(false);
      } catch (RuntimeException closeFailure) {
        interrupted.addSuppressed(closeFailure);
      }
      Thread.currentThread().interrupt();
      throw interrupted;
    }
  }

  /**
   * Starts a member without waiting for it.
   *
   * @param config the settings
   * @return a future that completes when the member is ready to serve, on a thread where dependent
   *     actions may block. If the member cannot start, the future fails with a {@link
   *     MemberException} and nothing is left open. Canceling the future, or letting it {@linkplain
   *     CompletableFuture#orTimeout time out}, aborts the startup and closes the member in the
   *     background.
   */
  public static CompletableFuture<MooringMember> startAsync(MemberConfig config) {
    MooringMember starting = new MooringMember(config);
    CompletableFuture<MooringMember> result = new CompletableFuture<>();
    var _ =
        starting
            .member
            .start()
            .handle((serving, failure) ->
                failure == null
                    ? result.complete(starting)
                    : result.completeExceptionally(startFailure(failure)));
    var _ = result.handle((member, failure) -> member != starting && starting.member.stop(false));
    return result;
  }

  private static MemberException startFailure(Throwable failure) {
    if (failure instanceof LinkageError) {
      return new MemberException(
          "failed to start member: a library is missing or has an incompatible version (for"
              + " example, Netty 4.1 instead of 4.2): "
              + failure,
          failure);
    }
    return failure instanceof StartupException || failure instanceof ConfigException
        ? new MemberException(String.valueOf(failure.getMessage()), failure.getCause())
        : new MemberException("failed to start member: " + failure, failure);
  }

  /**
   * Returns the URLs that this member advertises to clients, which default to its listen URLs.
   *
   * @return an immutable list of one or more URLs with their actual ports
   */
  public List<URI> clientUrls() {
    return member.config().urls().advertiseClient();
  }

  /**
   * Returns the URLs that this member advertises to the other members.
   *
   * @return an immutable list of URLs with their actual ports, which is empty only for a read
   *     replica
   */
  public List<URI> peerUrls() {
    return member.config().urls().advertisePeer();
  }

  /**
   * Returns this member's name.
   *
   * @return the name as it appears in the member list
   */
  public String name() {
    return member.config().name();
  }

  /**
   * Returns this member's ID.
   *
   * @return an unsigned number, as in response headers
   */
  public long memberId() {
    return member.info().memberId();
  }

  /**
   * Returns the ID of this member's cluster.
   *
   * @return an unsigned number, as in response headers
   */
  public long clusterId() {
    return member.info().clusterId();
  }

  /**
   * Returns a setting's effective value. Unlike with {@link MemberConfig#setting}, URLs have their
   * actual ports, and {@code data-dir} is reported even if it is a temporary directory.
   *
   * @param flag the name of a server flag without leading dashes, such as {@code
   *     listen-metrics-urls}
   * @return the value as text, or an empty string if the flag is not set and has no default
   * @throws IllegalArgumentException if there is no such flag
   */
  public String setting(String flag) {
    return member.effectiveSettings().value(MemberBuilder.checkName(flag));
  }

  /**
   * Returns the settings with which this member was started.
   *
   * @return settings that can restart the member once it is closed
   */
  public MemberConfig config() {
    return config;
  }

  /**
   * Returns whether this member is running, which does not imply that its cluster has a quorum.
   *
   * @return false once the member is closing, has hit a fatal error, or has been removed from its
   *     cluster
   */
  public boolean isRunning() {
    return member.isRunning();
  }

  /**
   * Returns whether this member believes that it is the leader. Use this only for display, because
   * a partitioned leader takes a moment to notice. Work that only one process may do needs an
   * election or a lock.
   *
   * @return false if the member is not running
   */
  public boolean isLeader() {
    return member.isLeader();
  }

  /**
   * Stops this member, and waits until its threads have exited and its files and ports are closed.
   * Calls in progress have 7 s to finish, and a leader transfers leadership to another member. A
   * temporary data directory is deleted. The member is not removed from its cluster.
   *
   * <p>An interrupt does not end the wait. Subsequent calls only wait for the same shutdown.
   *
   * @throws MemberException if a resource could not be closed, or the member hit a fatal error and
   *     had no {@linkplain MemberBuilder#onFatal callback} for it. Everything else is still closed
   */
  @Override
  public void close() {
    RuntimeException failure = null;
    try {
      member.close(true);
    } catch (RuntimeException e) {
      failure = e;
    }
    EmbeddedMember.Fault fault = member.fault();
    boolean unreported = failure != null || !config.hasFatalErrorHandler();
    if (fault != null && unreported && faultThrown.compareAndSet(false, true)) {
      throw MemberException.of(fault);
    }
    if (failure != null) {
      throw new MemberException("failed to close member: " + failure.getMessage(), failure);
    }
  }

  /** Returns a description with the member's name and client URLs. */
  @Override
  public String toString() {
    return "MooringMember[" + name() + " at " + clientUrls() + "]";
  }
}
