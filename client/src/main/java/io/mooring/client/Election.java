package io.mooring.client;

import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Elects one leader from a set of candidates, in arrival order. Instances are immutable and own no
 * resources. Candidates that use {@code etcdctl elect}, the Election service or Go's {@code
 * concurrency.Election} with the same name take part in the same election.
 *
 * <p>Each candidate is a key under {@code name/}, attached to the lease of a {@link Session}.
 * Nothing else may be stored under that prefix. The leader is reported as a {@link KeyValue}, whose
 * value is what the leader announces and whose create revision is its {@linkplain Hold#token
 * fencing token}.
 */
public final class Election {

  private final MooringClient client;
  private final String name;
  private final @Nullable Session session;

  Election(MooringClient client, String name, @Nullable Session session) {
    this.client = client;
    this.name = Claim.checkName(name);
    this.session = session;
  }

  /**
   * Returns a copy of this election that uses the given session instead of the {@linkplain
   * MooringClient#session shared one}.
   */
  public Election withSession(Session session) {
    return new Election(client, name, Objects.requireNonNull(session, "session"));
  }

  /**
   * Campaigns until the returned candidate is closed, and runs a task each time it becomes the
   * leader. Returns immediately. The task runs on its own thread, which is interrupted when
   * leadership ends; see {@link Candidate} for details.
   *
   * @param value the value that the leader announces, such as its address
   */
  public Candidate whileLeading(String value, Candidate.Task task) {
    checkValue(value);
    return new Candidate(
        client.transport(), name, () -> claim(value), Objects.requireNonNull(task, "task"));
  }

  /**
   * Campaigns once. The future completes when this candidate becomes the leader, and otherwise
   * behaves like the one from {@link DistributedLock#acquire}. Closing the hold resigns the
   * leadership. The blocking form is {@link BlockingClient#campaign}.
   *
   * @param value the value that the leader announces, such as its address
   */
  public CompletableFuture<Hold> campaign(String value) {
    checkValue(value);
    return claim(value).await();
  }

  private static void checkValue(String value) {
    Claim.checkText(Objects.requireNonNull(value, "value"));
  }

  private Claim claim(String value) {
    return new Claim(client, session, name, 1, value);
  }

  /**
   * Updates the leader's value without a new election. Fails in the same ways as {@link
   * Hold#execute}.
   *
   * @throws IllegalArgumentException if the hold is not from this election
   */
  public CompletableFuture<PutResult> proclaim(Hold leadership, String value) {
    if (!leadership.key().startsWith(name + "/")) {
      throw new IllegalArgumentException(leadership.key() + " does not belong to election " + name);
    }
    return leadership.execute(Put.of(leadership.key(), value).keepLease());
  }

  /** Reads the current leader. The result is empty if there are no candidates. */
  public CompletableFuture<Optional<KeyValue>> leader() {
    Get oldest = Get.prefix(name + "/").ascending(Get.Sort.CREATE_REVISION).limit(1);
    return client.executeAndMap(oldest, GetResult::first);
  }

  /**
   * Calls a listener with the current leader, and again whenever the leader or its value changes,
   * one call at a time. A leader that comes and goes within a single watch update is skipped.
   *
   * @param onError receives the reason if the watch fails, like {@link WatchListener#onError}
   */
  public Watcher observe(
      Consumer<Optional<KeyValue>> listener, Consumer<MooringException> onError) {
    return client.watch(
        Watch.prefix(name + "/").withListing(),
        new Observer(
            Objects.requireNonNull(listener, "listener"),
            Objects.requireNonNull(onError, "onError")));
  }

  private static final class Observer implements WatchListener {
    private final Consumer<Optional<KeyValue>> listener;
    private final Consumer<MooringException> onError;
    private final Map<Bytes, KeyValue> candidates = new HashMap<>();
    private @Nullable KeyValue reported;
    private boolean hasReported;

    Observer(Consumer<Optional<KeyValue>> listener, Consumer<MooringException> onError) {
      this.listener = listener;
      this.onError = onError;
    }

    @Override
    public void onUpdate(WatchUpdate update) {
      for (WatchEvent event : update.events()) {
        if (event.type() == WatchEvent.Type.PUT) {
          candidates.put(event.key(), event.keyValue());
        } else {
          candidates.remove(event.key());
        }
      }
      Optional<KeyValue> leader =
          candidates.values().stream().min(Comparator.comparingLong(KeyValue::createRevision));
      if (!hasReported || !Objects.equals(leader.orElse(null), reported)) {
        hasReported = true;
        reported = leader.orElse(null);
        listener.accept(leader);
      }
    }

    @Override
    public void onError(MooringException error) {
      onError.accept(error);
    }
  }
}
