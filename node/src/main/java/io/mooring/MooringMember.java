package io.mooring;

import io.mooring.base.StartException;
import io.mooring.config.ConfigException;
import io.mooring.member.EmbeddedMember;
import java.net.URI;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A member of a Mooring cluster that runs inside this program. It is the same member as that of the
 * server, and any etcd client connects to it.
 *
 * <pre>{@code
 * try (MooringMember member = MooringMember.builder().dataDir(Path.of("data")).start()) {
 *   List<URI> urls = member.clientUrls();
 * }
 * }</pre>
 *
 * <p>A member is a guest. It reads no environment variable, sets no system or security property,
 * adds no shutdown hook, never ends the process, and logs through SLF4J alone. It has its own
 * threads and its own Vert.x, which keep the JVM alive until it is closed. A JVM may run any number
 * of members.
 *
 * <p>All methods may be called on any thread; {@link #start} and {@link #close} block.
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
   * Returns a builder. Unless it is told otherwise, its member forms a cluster alone, listens on
   * free ports of 127.0.0.1, and keeps its data in a temporary directory.
   *
   * @return a new builder
   */
  public static MemberBuilder builder() {
    return new MemberBuilder();
  }

  /**
   * Starts a member and waits until it serves. That needs a quorum, for which it waits without a
   * limit; use {@link #startAsync} for a timeout, or to start several members from one thread.
   *
   * @param config the settings
   * @return the running member, which the caller must close
   * @throws MemberException if it cannot start, or this thread is interrupted, whose flag then
   *     stays set; nothing is left open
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
      } catch (RuntimeException notClosed) {
        interrupted.addSuppressed(notClosed);
      }
      Thread.currentThread().interrupt();
      throw interrupted;
    }
  }

  /**
   * Starts a member without waiting for it.
   *
   * @param config the settings
   * @return completes when the member serves, on a thread on which dependent actions may block.
   *     Fails with a {@link MemberException} if it cannot start; nothing is left open then. To
   *     cancel this future, or to let it {@linkplain CompletableFuture#orTimeout time out}, ends
   *     the start and closes the member in the background.
   */
  public static CompletableFuture<MooringMember> startAsync(MemberConfig config) {
    MooringMember starting = new MooringMember(config);
    CompletableFuture<MooringMember> result = new CompletableFuture<>();
    var unusedOutcome =
        starting
            .member
            .start()
            .handle(
                (serving, failure) ->
                    failure == null
                        ? result.complete(starting)
                        : result.completeExceptionally(startFailure(failure)));
    var unusedAbort =
        result.handle((member, failure) -> member != starting && starting.member.stop(false));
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
    return failure instanceof StartException || failure instanceof ConfigException
        ? new MemberException(String.valueOf(failure.getMessage()), failure.getCause())
        : new MemberException("failed to start member: " + failure, failure);
  }

  /**
   * Returns the URLs that this member advertises to clients. Unless others were set, they are those
   * on which it listens.
   *
   * @return one or more URLs with real ports; immutable
   */
  public List<URI> clientUrls() {
    return member.config().urls().advertiseClient();
  }

  /**
   * Returns the URLs that this member advertises to the other members.
   *
   * @return one or more URLs with real ports; immutable
   */
  public List<URI> peerUrls() {
    return member.config().urls().advertisePeer();
  }

  /**
   * Returns the name of this member.
   *
   * @return the name, as the list of members shows it
   */
  public String name() {
    return member.config().name();
  }

  /**
   * Returns the id of this member.
   *
   * @return an unsigned number, as in the headers of responses
   */
  public long memberId() {
    return member.info().memberId();
  }

  /**
   * Returns the id of this member's cluster.
   *
   * @return an unsigned number, as in the headers of responses
   */
  public long clusterId() {
    return member.info().clusterId();
  }

  /**
   * Returns the value with which a setting is in force. In contrast to {@link
   * MemberConfig#setting}, URLs have their real ports, and {@code data-dir} names a temporary
   * directory, too.
   *
   * @param flag the name of one of the server's flags, without dashes, such as {@code
   *     listen-metrics-urls}
   * @return the value as text; empty for a flag that is not set and has no default
   * @throws IllegalArgumentException if there is no such flag
   */
  public String setting(String flag) {
    return member.settingsInForce().value(MemberBuilder.checkName(flag));
  }

  /**
   * Returns the settings from which this member was started.
   *
   * @return settings that start it again once it is closed
   */
  public MemberConfig config() {
    return config;
  }

  /**
   * Returns whether this member runs. That does not say that its cluster has a quorum.
   *
   * @return false once it is being closed, has met a fatal fault, or was removed from its cluster
   */
  public boolean isRunning() {
    return member.isRunning();
  }

  /**
   * Returns whether this member believes that it leads its cluster. This is for display: a leader
   * that was cut off takes a moment to notice. Work that only one process may do needs an election
   * or a lock.
   *
   * @return false if it does not run
   */
  public boolean isLeader() {
    return member.isLeader();
  }

  /**
   * Stops this member, and waits until its threads have ended and its files and ports are closed.
   * Calls in progress have 7 s to end, and a leader transfers leadership to another member. A
   * temporary data directory is deleted. The member stays a part of its cluster.
   *
   * <p>An interrupt does not end the wait. Further calls only wait.
   *
   * @throws MemberException if something could not be closed, or the member has met a fatal fault
   *     for which it had no {@linkplain MemberBuilder#onFatal callback}; all the rest is closed
   *     nevertheless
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
    boolean unreported = failure != null || !config.handlesFaults();
    if (fault != null && unreported && faultThrown.compareAndSet(false, true)) {
      throw MemberException.of(fault);
    }
    if (failure != null) {
      throw new MemberException("failed to close member: " + failure.getMessage(), failure);
    }
  }

  /** Names the member and its client URLs. */
  @Override
  public String toString() {
    return "MooringMember[" + name() + " at " + clientUrls() + "]";
  }
}
