package io.mooring.bench.load;

import io.mooring.bench.client.Endpoint;
import io.mooring.bench.client.GrpcConnection;
import io.mooring.bench.client.GrpcConnector;
import io.mooring.bench.client.ResponseListener;
import io.mooring.bench.support.Waits;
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
import java.util.stream.IntStream;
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
  private final List<ClientChannel> links = new ArrayList<>();
  private final List<Client> clients = new ArrayList<>();
  private final ArrayDeque<Client> idle = new ArrayDeque<>();
  private final SplittableRandom random;
  private final ByteBuf request = Unpooled.directBuffer(1 << 10);
  private final AtomicLong progress = new AtomicLong();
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
      links.add(new ClientChannel(connector, loop, endpoints, i));
    }
    for (int i = 0; i < count; i++) {
      clients.add(new Client(links.get(i % connections), firstClient + i));
    }
    return Waits.all(links.stream().map(ClientChannel::connect).toList());
  }

  /** Runs one phase. The future completes when every response has arrived or timed out. */
  CompletableFuture<Recorder> run(Mix mix, double ratePerSecond, long startNs, long endNs) {
    Phase next = new Phase(mix, ratePerSecond, startNs, endNs);
    loop.execute(
        () -> {
          phase = next;
          progress.set(0);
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
          links.forEach(ClientChannel::flush);
        });
    return next.done;
  }

  void rebalance() {
    loop.execute(() -> IntStream.range(0, links.size()).forEach(i -> links.get(i).moveTo(i)));
  }

  /** Ends the phase early. */
  void stop() {
    loop.execute(
        () -> {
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
    return progress.get();
  }

  void close() {
    loop.execute(
        () -> {
          links.forEach(ClientChannel::close);
          request.release();
        });
  }

  /** Starts the operations that are due, as long as there are idle clients. */
  private void startDue(Phase now) {
    while (!idle.isEmpty() && now.arrivals.isDue(System.nanoTime())) {
      idle.remove().begin(now, now.arrivals.take());
    }
    links.forEach(ClientChannel::flush);
  }

  private void finish(Phase now) {
    if (now != phase || now.stopped) {
      return;
    }
    now.stopped = true;
    long endNs = System.nanoTime();
    while (now.arrivals.isDue(endNs)) {
      now.recorder.unsent(now.mix.choose(random.nextLong()), now.arrivals.take(), endNs);
    }
    awaitReplies(now, endNs + RESPONSE_TIMEOUT_NS);
  }

  private void awaitReplies(Phase now, long deadlineNs) {
    boolean late = System.nanoTime() - deadlineNs >= 0;
    boolean open = false;
    for (Client client : clients) {
      if (client.busy && late) {
        client.giveUp(now);
      }
      open |= client.busy;
    }
    if (open) {
      loop.schedule(() -> awaitReplies(now, deadlineNs), 5, TimeUnit.MILLISECONDS);
    } else {
      clients.forEach(Client::closeStream);
      links.forEach(ClientChannel::flush);
      now.done.complete(now.recorder);
    }
  }

  private final class Client implements ResponseListener {
    private final ClientChannel link;
    private final OperationState exchange;
    private boolean busy;
    private boolean hasResponse;
    private int index;
    private long intendedNs;
    private GrpcConnection.@Nullable Call call;
    private GrpcConnection.@Nullable Call sharedStream;

    Client(ClientChannel link, int number) {
      this.link = link;
      this.exchange = new OperationState(number);
    }

    void begin(Phase now, long intended) {
      busy = true;
      intendedNs = intended;
      exchange.begin(random.nextLong());
      index = now.mix.choose(exchange.random);
      step(now);
    }

    private Operation operation(Phase now) {
      return now.mix.operation(index);
    }

    private void step(Phase now) {
      @Nullable GrpcConnection connection = link.nextConnection();
      if (connection == null) {
        failed(now, "no connection");
        return;
      }
      Operation operation = operation(now);
      hasResponse = false;
      request.clear();
      operation.write(request, exchange);
      String path = operation.path(exchange);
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
    public void message(ByteBuf message) {
      @Nullable Phase now = phase;
      if (now == null || !busy) {
        return;
      }
      hasResponse = true;
      operation(now).read(message, exchange);
      if (operation(now).style() == Operation.Style.STREAM_EACH) {
        if (call != null) {
          call.cancel();
        }
        stepEnded(now);
      }
    }

    @Override
    public void end(int status, String reason) {
      @Nullable Phase now = phase;
      if (now == null || !busy) {
        return;
      }
      if (status != OK) {
        failed(now, reason.isEmpty() ? "gRPC status " + status : reason);
      } else if (!hasResponse) {
        failed(now, "empty response");
      } else {
        stepEnded(now);
      }
    }

    private void stepEnded(Phase now) {
      boolean complete = operation(now).complete(exchange);
      if (exchange.error != null) {
        failed(now, "incorrect response: " + exchange.error);
      } else if (complete) {
        long nowNs = System.nanoTime();
        now.recorder.succeeded(index, intendedNs, nowNs);
        progress.lazySet(now.recorder.succeededCalls());
        next(now, nowNs);
      } else {
        exchange.step++;
        step(now);
      }
    }

    private void next(Phase now, long nowNs) {
      if (now.stopped) {
        busy = false;
      } else if (!now.hasFixedRate) {
        begin(now, nowNs);
      } else if (now.arrivals.isDue(nowNs)) {
        begin(now, now.arrivals.take());
      } else {
        busy = false;
        idle.add(this);
      }
    }

    /** Records a failure and backs off, to avoid flooding a server that rejects everything. */
    private void failed(Phase now, String reason) {
      now.recorder.failed(reason);
      loop.schedule(
          () -> {
            next(now, System.nanoTime());
            link.flush();
          },
          RETRY_MS,
          TimeUnit.MILLISECONDS);
    }

    private void giveUp(Phase now) {
      now.recorder.failed("no response within 10 s");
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
      public void message(ByteBuf message) {
        @Nullable Phase now = phase;
        if (now != null && busy) {
          operation(now).read(message, exchange);
          stepEnded(now);
        }
      }

      @Override
      public void end(int status, String reason) {
        sharedStream = null;
        @Nullable Phase now = phase;
        if (now != null && busy && operation(now).style() == Operation.Style.SHARED_STREAM) {
          failed(now, reason.isEmpty() ? "the server closed the stream" : reason);
        }
      }
    }
  }
}
