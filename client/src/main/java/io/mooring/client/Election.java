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
 * The choice of one leader among candidates, in the order of their arrival. Immutable; it holds no
 * resources. Candidates of {@code etcdctl elect}, the Election service and Go's {@code
 * concurrency.Election} with the same name take part in it.
 *
 * <p>Each candidate is a key below {@code name/} on the lease of a {@link Session}, and nothing
 * else may be stored there. The leader is reported as its key: the value is what it announces, and
 * the create revision is its {@linkplain Hold#token token}.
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
   * Returns this election on another session than the {@linkplain MooringClient#session shared}.
   */
  public Election withSession(Session session) {
    return new Election(client, name, Objects.requireNonNull(session, "session"));
  }

  /**
   * Stands as a candidate until the result is closed, and runs a task each time it leads. It
   * returns at once. The task has a thread of its own, which is interrupted when the leadership
   * ends; {@link Candidate} has the rules.
   *
   * @param value what the leader announces, such as its address
   */
  public Candidate whileLeading(String value, Candidate.Task task) {
    checkValue(value);
    return new Candidate(
        client.transport(), name, () -> claim(value), Objects.requireNonNull(task, "task"));
  }

  /**
   * Stands as a candidate, once. The future completes when the candidate leads, and otherwise
   * behaves as that of {@link DistributedLock#acquire}. Closing the hold resigns. The blocking form
   * is {@link BlockingClient#campaign}.
   *
   * @param value what the leader announces, such as its address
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
   * Announces another value without a new election. Fails as {@link Hold#execute} does.
   *
   * @throws IllegalArgumentException if the hold is not from this election
   */
  public CompletableFuture<PutResult> proclaim(Hold leadership, String value) {
    if (!leadership.key().startsWith(name + "/")) {
      throw new IllegalArgumentException(leadership.key() + " does not belong to election " + name);
    }
    return leadership.execute(Put.of(leadership.key(), value).keepLease());
  }

  /** Reads the leader; empty if there is no candidate. */
  public CompletableFuture<Optional<KeyValue>> leader() {
    Get oldest = Get.prefix(name + "/").ascending(Get.Sort.CREATE_REVISION).limit(1);
    return client.executeAndMap(oldest, GetResult::first);
  }

  /**
   * Calls a listener with the leader, and again when the leader or its value has changed, one call
   * at a time. A leader that came and went within one update of the watch is skipped.
   *
   * @param onError gets the reason if the watch ends, as {@link WatchListener#onError} does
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
    private boolean begun;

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
      if (!begun || !Objects.equals(leader.orElse(null), reported)) {
        begun = true;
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
