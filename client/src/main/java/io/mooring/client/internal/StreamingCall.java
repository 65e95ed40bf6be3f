package io.mooring.client.internal;

import com.google.protobuf.MessageLite;
import io.mooring.client.MooringException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A streaming call to one member, created by {@link Transport#stream}. The client's timeout applies
 * only to finding a member. After that the stream has no deadline, but it ends if the member
 * becomes unresponsive. Its public methods may be called on any thread.
 */
public final class StreamingCall<Q extends MessageLite, R extends MessageLite> extends Operation {

  /** Called on the event loop, and must not block. */
  public interface Observer<R> {
    void onMessage(R message);

    /**
     * Called last, unless the stream was canceled.
     *
     * @param error null if the member ended the stream with status OK
     */
    void onEnd(@Nullable MooringException error);
  }

  /** Whether the stream ends when the client switches to another member. */
  boolean endsOnFailover;

  /** Runs when the stream has been started on a connection. */
  Runnable onOpen = () -> {};

  @Nullable Exchange<Q, R> exchange;
  String token = "";

  private final Rpc<Q, R> method;
  private final @Nullable Q singleRequest;
  private final Observer<R> observer;
  private final List<Q> queuedRequests = new ArrayList<>();
  private boolean paused;
  private boolean responded;

  StreamingCall(Rpc<Q, R> rpc, @Nullable Q singleRequest, Observer<R> observer) {
    super(rpc);
    this.method = rpc;
    this.singleRequest = singleRequest;
    this.observer = observer;
  }

  /** Sends a request. The caller must limit the number of outstanding requests. */
  public void send(Q request) {
    transport().loop.execute(() -> sendNow(request));
  }

  /**
   * Stops delivering messages, which applies backpressure to the member. Takes effect immediately
   * on the event loop, and shortly afterward from any other thread.
   */
  public void pause() {
    transport().loop.run(() -> setPaused(true));
  }

  /** Undoes {@link #pause}. */
  public void resume() {
    transport().loop.execute(() -> setPaused(false));
  }

  /** Ends the stream without notifying the observer. */
  public void cancel() {
    transport().loop.run(this::end);
  }

  void sendNow(Q request) {
    if (exchange != null) {
      exchange.send(request);
    } else if (!done) {
      queuedRequests.add(request);
    }
  }

  private void setPaused(boolean pause) {
    paused = pause;
    if (exchange != null) {
      exchange.setPaused(pause);
    }
  }

  boolean end() {
    if (done) {
      return false;
    }
    transport().remove(this);
    if (exchange != null) {
      exchange.cancel();
    }
    return true;
  }

  @Override
  void fail(MooringException error) {
    if (end()) {
      observer.onEnd(error);
    }
  }

  @Override
  long dueNs() {
    return exchange == null ? deadlineNs : System.nanoTime() + Long.MAX_VALUE / 4;
  }

  @Override
  void start(Connection connection, String authToken) {
    token = authToken;
    Attempt attempt = new Attempt(connection);
    Exchange<Q, R> started = connection.start(method, singleRequest, token, attempt);
    if (!attempt.ended) {
      exchange = started;
      started.setPaused(paused);
      queuedRequests.forEach(started::send);
      queuedRequests.clear();
      onOpen.run();
    }
  }

  private final class Attempt implements Exchange.Observer<R> {
    final Connection connection;
    boolean ended;

    Attempt(Connection connection) {
      this.connection = connection;
    }

    @Override
    public Exchange.AbortPolicy abortPolicy() {
      return endsOnFailover
          ? Exchange.AbortPolicy.WHEN_RETIRED
          : Exchange.AbortPolicy.WHEN_UNRESPONSIVE;
    }

    @Override
    public void onMessage(R message) {
      responded = true;
      observer.onMessage(message);
    }

    @Override
    public void onEnd(@Nullable Throwable cause, boolean sent) {
      ended = true;
      exchange = null;
      if (cause == null) {
        if (end()) {
          observer.onEnd(null);
        }
        return;
      }
      AttemptFailure failure = transport().classify(StreamingCall.this, connection, cause, sent);
      lastFailure = failure;
      if (transport().applyRemedy(StreamingCall.this, failure, connection, token)
          && singleRequest != null
          && !responded) {
        transport().retry(StreamingCall.this);
      } else {
        fail(DeniedRequest.explain(failure.exception(), transport().settings, singleRequest));
      }
    }
  }
}
