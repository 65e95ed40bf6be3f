package io.mooring.client;

import io.mooring.client.MooringException.Reason;
import io.mooring.client.internal.Call;
import io.mooring.client.internal.Loop;
import io.mooring.client.internal.Pager;
import io.mooring.client.internal.Transport;
import java.time.Duration;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/**
 * The blocking form of a {@link MooringClient}, whose methods describe the calls. It holds no
 * monitor while it waits, so it suits virtual threads. For a future of any other call there is
 * {@link #await}.
 *
 * <p>Every method throws {@link MooringException}, and {@link IllegalStateException} on an event
 * loop of Vert.x. An interrupt ends the wait and stays set: a read then fails with {@code
 * INTERRUPTED}, a write with {@code OUTCOME_UNKNOWN}.
 */
public final class BlockingClient {

  private final MooringClient client;
  private final Transport transport;

  BlockingClient(MooringClient client) {
    this.client = client;
    this.transport = client.transport();
  }

  /**
   * Waits for a future of a client. Unlike {@code join()}, it throws the {@link MooringException}
   * itself, with the stack of the caller. An interrupt gives {@code INTERRUPTED}, and leaves the
   * call running: it may still succeed.
   */
  public static <T> T await(CompletableFuture<T> future) {
    if (!future.isDone()) {
      Loop.checkMayBlock();
    }
    try {
      return future.get();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new MooringException(Reason.INTERRUPTED, "interrupted while waiting for a call", e);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof MooringException failure) {
        throw new MooringException(failure.reason(), String.valueOf(failure.getMessage()), failure);
      }
      if (e.getCause() instanceof RuntimeException failure) {
        throw failure;
      }
      if (e.getCause() instanceof Error error) {
        throw error;
      }
      throw new CompletionException(e.getCause());
    }
  }

  /** Reads a key. */
  public Optional<KeyValue> get(String key) {
    return execute(Get.key(key)).first();
  }

  /** Reads a key and decodes its value. */
  public <T> Optional<T> get(String key, Codec<T> codec) {
    return get(key).map(found -> found.value(codec));
  }

  /** Writes a key. */
  public PutResult put(String key, String value) {
    return execute(Put.of(key, value));
  }

  /** Deletes a key. */
  public DeleteResult delete(String key) {
    return execute(Delete.key(key));
  }

  /** Executes an operation. */
  public <R> R execute(Op<R> op) {
    return run(op, op.call());
  }

  /** Executes an operation with a timeout of its own. */
  public <R> R execute(Op<R> op, Duration timeout) {
    return run(op, op.call().timeout(timeout));
  }

  /** Executes an operation {@linkplain MooringClient#executeOnce(Op) exactly once}. */
  public <R> R executeOnce(Op<R> op) {
    return executeOnce(op, transport.timeout());
  }

  /** Executes an operation exactly once, with a timeout of its own. */
  public <R> R executeOnce(Op<R> op, Duration timeout) {
    Loop.checkMayBlock();
    return outcome(op, client.executeOnce(op, timeout));
  }

  /**
   * Reads a {@linkplain MooringClient#scan range of any size}, page by page as the stream is
   * consumed. The stream holds no resources, and need not be closed.
   */
  public Stream<KeyValue> scan(Get get) {
    Pager pager = new Pager(transport, Pager.check(get.proto));
    Iterator<KeyValue> keys =
        new Iterator<>() {
          private Iterator<io.mooring.api.mvccpb.KeyValue> page = Collections.emptyIterator();

          /** Outlasts an interrupt, since the pager advances whether or not anyone waits. */
          private @Nullable CompletableFuture<List<io.mooring.api.mvccpb.KeyValue>> reading;

          @Override
          public boolean hasNext() {
            while (!page.hasNext() && (reading != null || pager.hasNext())) {
              Loop.checkMayBlock();
              if (reading == null || reading.isCompletedExceptionally()) {
                reading = pager.next();
              }
              page = await(reading).iterator();
              reading = null;
            }
            return page.hasNext();
          }

          @Override
          public KeyValue next() {
            if (!hasNext()) {
              throw new NoSuchElementException();
            }
            return new KeyValue(page.next());
          }
        };
    return StreamSupport.stream(
        Spliterators.spliteratorUnknownSize(keys, Spliterator.ORDERED | Spliterator.NONNULL),
        false);
  }

  /** Reads the {@linkplain MooringClient#history versions of a key}, newest first. */
  public List<KeyValue> history(Bytes key, int limit) {
    Loop.checkMayBlock();
    return awaitOrWithdraw(client.history(key, limit));
  }

  /**
   * {@linkplain DistributedLock#acquire Waits for a permit}. An interrupt withdraws the request.
   */
  public Hold acquire(DistributedLock lock) {
    Loop.checkMayBlock();
    return awaitOrWithdraw(lock.acquire());
  }

  /**
   * {@linkplain DistributedLock#tryAcquire Waits for a permit} for a limited time. An interrupt
   * withdraws the request.
   */
  public Optional<Hold> tryAcquire(DistributedLock lock, Duration wait) {
    Loop.checkMayBlock();
    return awaitOrWithdraw(lock.tryAcquire(wait));
  }

  /** {@linkplain Election#campaign Waits to lead}. An interrupt withdraws the candidate. */
  public Hold campaign(Election election, String value) {
    Loop.checkMayBlock();
    return awaitOrWithdraw(election.campaign(value));
  }

  private static <T> T awaitOrWithdraw(CompletableFuture<T> request) {
    try {
      return await(request);
    } catch (MooringException e) {
      // A hold that came together with the interrupt must reach someone who closes it.
      if (request.cancel(false) || request.isCompletedExceptionally()) {
        throw e;
      }
      return request.join();
    }
  }

  private <R> R run(Op<R> op, Call<?, ?, R> call) {
    Loop.checkMayBlock();
    // Nothing but this thread depends on the future, so the event loop may complete it.
    return outcome(op, transport.callOnLoop(call));
  }

  private static <R> R outcome(Op<R> op, CompletableFuture<R> future) {
    try {
      return await(future);
    } catch (MooringException e) {
      if (e.reason() != Reason.INTERRUPTED) {
        throw e;
      }
      future.cancel(false);
      throw op.isReadOnly()
          ? e
          : new MooringException(
              Reason.OUTCOME_UNKNOWN, "interrupted; the write may or may not be applied", e);
    }
  }
}
