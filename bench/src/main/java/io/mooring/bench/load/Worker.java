package io.mooring.bench.load;

import io.mooring.loadclient.Endpoint;
import io.mooring.loadclient.GrpcConnection;
import io.mooring.loadclient.GrpcConnector;
import io.mooring.loadclient.Pacer;
import io.mooring.loadclient.ResponseListener;
import io.mooring.loadclient.Waits;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.EventLoop;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The simulated clients of one event loop. Each has at most one operation in flight.
 *
 * <p>In a closed loop, a client starts its next operation as soon as the previous one completes. At
 * a fixed rate, each operation has a scheduled start time. If all clients are busy at that time, it
 * starts as soon as one is free, but its latency is still measured from the scheduled time. This
 * avoids coordinated omission: a server that stalls for a second shows a full second of high
 * latencies, as its users would see, rather than one slow request per client.
 */
@SuppressWarnings("FutureReturnValueIgnored") // fire-and-forget timers and callbacks
final class Worker {

  private static final long RESPONSE_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(10);
  private static final long RETRY_MS = 20;

  private final EventLoop loop;
  private final List<ClientChannel> channels = new ArrayList<>();
  private final List<Client> clients = new ArrayList<>();
  private final ArrayDeque<Client> idle = new ArrayDeque<>();
  private final SplittableRandom random;
  private final ByteBuf request = Unpooled.directBuffer(1 << 10);
  private final AtomicLong succeededCount = new AtomicLong();
  private @Nullable Phase phase;

  /** One period of load, with a single mix and rate. */
  private static final class Phase {
    final Mix mix;
    final boolean hasFixedRate;
    final Pacer arrivals;
    final Recorder recorder;
    final CompletableFuture<Recorder> done = new CompletableFuture<>();
    boolean stopped;

    Phase(Mix mix, double ratePerSecond, long startNs, long endNs) {
      this.mix = mix;
      this.hasFixedRate = ratePerSecond > 0;
      this.arrivals = Pacer.even(ratePerSecond, startNs, endNs - startNs);
      this.recorder = new Recorder(mix.names().size(), endNs);
    }
  }

  Worker(EventLoop loop, int seed) {
    this.loop = loop;
    this.random = new SplittableRandom(seed);
  }

  /** Opens connections and creates clients that share them evenly. */
  CompletableFuture<Void> connect(
      GrpcConnector connector,
      List<Endpoint> endpoints,
      int connections,
      int firstClient,
      int count) {
    for (int i = 0; i < connections; i++) {
      channels.add(new ClientChannel(connector, loop, endpoints, i));
    }
    for (int i = 0; i < count; i++) {
      clients.add(new Client(channels.get(i % connections), firstClient + i));
    }
    return Waits.all(channels.stream().map(ClientChannel::connect).toList());
  }

  /** Runs one phase. The future completes when every response has arrived or timed out. */
  CompletableFuture<Recorder> run(Mix mix, double ratePerSecond, long startNs, long endNs) {
    Phase next = new Phase(mix, ratePerSecond, startNs, endNs);
    loop.execute(() -> {
      phase = next;
      succeededCount.set(0);
      idle.clear();
      idle.addAll(clients);
      loop.schedule(() -> finish(next), endNs - System.nanoTime(), TimeUnit.NANOSECONDS);
      if (next.hasFixedRate) {
        next.arrivals.poll(loop, () -> next != phase || next.stopped, () -> startDue(next));
      } else {
        for (Client client = idle.poll(); client != null; client = idle.poll()) {
          client.begin(next, System.nanoTime());
        }
      }
      channels.forEach(ClientChannel::flush);
    });
    return next.done;
  }

  /** Ends the phase early. */
  void stop() {
    loop.execute(() -> {
      if (phase != null) {
        finish(phase);
      }
    });
  }

  /**
   * Returns the number of operations that have succeeded in this phase. May be called from any
   * thread.
   */
  long succeededSoFar() {
    return succeededCount.get();
  }

  void close() {
    loop.execute(() -> {
      channels.forEach(ClientChannel::close);
      request.release();
    });
  }

  /** Starts the operations that are due, as long as there are idle clients. */
  private void startDue(Phase currentPhase) {
    while (!idle.isEmpty() && currentPhase.arrivals.isDue(System.nanoTime())) {
      idle.remove().begin(currentPhase, currentPhase.arrivals.take());
    }
    channels.forEach(ClientChannel::flush);
  }

  private void finish(Phase currentPhase) {
    if (currentPhase != phase || currentPhase.stopped) {
      return;
    }
    currentPhase.stopped = true;
    long endNs = System.nanoTime();
    while (currentPhase.arrivals.isDue(endNs)) {
      currentPhase.recorder.recordUnsent(
          currentPhase.mix.choose(random.nextLong()), currentPhase.arrivals.take(), endNs);
    }
    awaitReplies(currentPhase, endNs + RESPONSE_TIMEOUT_NS);
  }

  private void awaitReplies(Phase currentPhase, long deadlineNs) {
    boolean timedOut = System.nanoTime() - deadlineNs >= 0;
    boolean anyBusy = false;
    for (Client client : clients) {
      if (client.busy && timedOut) {
        client.giveUp(currentPhase);
      }
      anyBusy |= client.busy;
    }
    if (anyBusy) {
      loop.schedule(() -> awaitReplies(currentPhase, deadlineNs), 5, TimeUnit.MILLISECONDS);
    } else {
      clients.forEach(Client::closeStream);
      channels.forEach(ClientChannel::flush);
      currentPhase.done.complete(currentPhase.recorder);
    }
  }

  private final class Client implements ResponseListener {
    private final ClientChannel channel;
    private final OperationState state;
    private boolean busy;
    private boolean hasResponse;
    private int operationIndex;
    private long intendedNs;
    private GrpcConnection.@Nullable Call call;
    private GrpcConnection.@Nullable Call sharedStream;

    Client(ClientChannel channel, int number) {
      this.channel = channel;
      this.state = new OperationState(number);
    }

    void begin(Phase currentPhase, long intended) {
      busy = true;
      intendedNs = intended;
      state.begin(random.nextLong());
      operationIndex = currentPhase.mix.choose(state.random);
      sendStep(currentPhase);
    }

    private Operation operation(Phase currentPhase) {
      return currentPhase.mix.operation(operationIndex);
    }

    private void sendStep(Phase currentPhase) {
      @Nullable GrpcConnection connection = channel.nextConnection();
      if (connection == null) {
        onFailure(currentPhase, "no connection");
        return;
      }
      Operation operation = operation(currentPhase);
      hasResponse = false;
      request.clear();
      operation.write(request, state);
      String path = operation.path(state);
      switch (operation.style()) {
        case UNARY -> call = connection.call(path, request, this);
        case STREAM_EACH -> {
          call = connection.open(path, this);
          call.send(request, false);
        }
        case SHARED_STREAM -> {
          if (sharedStream == null) {
            sharedStream = connection.open(path, new SharedReplies());
          }
          if (sharedStream != null) {
            sharedStream.send(request, false);
          }
        }
      }
    }

    @Override
    public void onMessage(ByteBuf message) {
      @Nullable Phase currentPhase = phase;
      if (currentPhase == null || !busy) {
        return;
      }
      hasResponse = true;
      operation(currentPhase).read(message, state);
      if (operation(currentPhase).style() == Operation.Style.STREAM_EACH) {
        if (call != null) {
          call.cancel();
        }
        onStepEnded(currentPhase);
      }
    }

    @Override
    public void onEnd(int status, String reason) {
      @Nullable Phase currentPhase = phase;
      if (currentPhase == null || !busy) {
        return;
      }
      if (status != OK) {
        onFailure(currentPhase, reason.isEmpty() ? "gRPC status " + status : reason);
      } else if (!hasResponse) {
        onFailure(currentPhase, "empty response");
      } else {
        onStepEnded(currentPhase);
      }
    }

    private void onStepEnded(Phase currentPhase) {
      boolean complete = operation(currentPhase).finishStep(state);
      if (state.error != null) {
        onFailure(currentPhase, "incorrect response: " + state.error);
      } else if (complete) {
        long nowNs = System.nanoTime();
        currentPhase.recorder.recordSuccess(operationIndex, intendedNs, nowNs);
        succeededCount.lazySet(currentPhase.recorder.succeededCalls());
        startNext(currentPhase, nowNs);
      } else {
        state.step++;
        sendStep(currentPhase);
      }
    }

    private void startNext(Phase currentPhase, long nowNs) {
      if (currentPhase.stopped) {
        busy = false;
      } else if (!currentPhase.hasFixedRate) {
        begin(currentPhase, nowNs);
      } else if (currentPhase.arrivals.isDue(nowNs)) {
        begin(currentPhase, currentPhase.arrivals.take());
      } else {
        busy = false;
        idle.add(this);
      }
    }

    /** Records a failure and backs off, to avoid flooding a server that rejects everything. */
    private void onFailure(Phase currentPhase, String reason) {
      currentPhase.recorder.recordFailure(reason);
      loop.schedule(
          () -> {
            startNext(currentPhase, System.nanoTime());
            channel.flush();
          },
          RETRY_MS,
          TimeUnit.MILLISECONDS);
    }

    private void giveUp(Phase currentPhase) {
      currentPhase.recorder.recordFailure("no response within 10 s");
      if (call != null) {
        call.cancel();
      }
      busy = false;
    }

    private void closeStream() {
      if (sharedStream != null) {
        sharedStream.cancel();
        sharedStream = null;
      }
    }

    /** Receives the responses on the stream that stays open between operations. */
    private final class SharedReplies implements ResponseListener {
      @Override
      public void onMessage(ByteBuf message) {
        @Nullable Phase currentPhase = phase;
        if (currentPhase != null && busy) {
          operation(currentPhase).read(message, state);
          onStepEnded(currentPhase);
        }
      }

      @Override
      public void onEnd(int status, String reason) {
        sharedStream = null;
        @Nullable Phase currentPhase = phase;
        if (currentPhase != null
            && busy
            && operation(currentPhase).style() == Operation.Style.SHARED_STREAM) {
          onFailure(currentPhase, reason.isEmpty() ? "the server closed the stream" : reason);
        }
      }
    }
  }
}
