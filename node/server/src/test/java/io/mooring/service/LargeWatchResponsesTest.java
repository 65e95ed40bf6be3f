package io.mooring.service;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.mooring.api.error.Code;
import io.mooring.api.error.WireError;
import io.mooring.api.etcdserverpb.WatchCancelRequest;
import io.mooring.api.etcdserverpb.WatchCreateRequest;
import io.mooring.api.etcdserverpb.WatchRequest;
import io.mooring.api.etcdserverpb.WatchResponse;
import io.mooring.api.testing.Covers;
import io.mooring.base.MemoryAccount;
import io.mooring.base.MemoryLedger;
import io.mooring.base.Resources;
import io.mooring.read.ReplyBuffer;
import io.mooring.service.call.CallContext;
import io.mooring.service.call.Credentials;
import io.mooring.service.call.OpenAccess;
import io.mooring.service.call.ReplyStream;
import io.mooring.service.call.RequestHandler;
import io.mooring.simulated.ConfigBuilder;
import io.mooring.watch.HubWorld;
import io.mooring.watch.WatchLimits;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Neither the size of a revision nor the number of its watchers decides the memory. */
class LargeWatchResponsesTest {

  private static final long SECOND_NS = TimeUnit.SECONDS.toNanos(1);
  private static final int PART_BYTES = 100_000;
  private static final int MEMORY_BYTES = 1_000_000;
  private static final int VALUE_BYTES = 10_000;

  /** So many values exceed the memory. */
  private static final int KEYS = 200;

  private static final int QUEUE = 16;

  @TempDir Path directory;

  private final MemoryAccount memory = new MemoryAccount(MEMORY_BYTES);
  private final List<Client> clients = new ArrayList<>();
  private long mostQueuedBytes;

  @SuppressWarnings("NullAway.Init") // set before each
  private HubWorld world;

  @SuppressWarnings("NullAway.Init") // set before each
  private WatchService service;

  @BeforeEach
  void start() {
    WatchLimits limits =
        ConfigBuilder.from(
                WatchLimits.of(
                    Resources.PROCESS,
                    new MemoryLedger(Resources.PROCESS.heapBytes()),
                    1,
                    600 * SECOND_NS))
            .with(WatchLimits::fragmentBytes, PART_BYTES)
            .with(WatchLimits::maxSliceBytes, PART_BYTES)
            .with(WatchLimits::maxRevisionBytes, PART_BYTES)
            .with(WatchLimits::maxRecentBytes, PART_BYTES)
            .build();
    world = new HubWorld(7, directory, limits);
    StatusOnly consensus = new StatusOnly(world::view);
    service =
        new WatchService(
            consensus,
            OpenAccess.over(consensus, world.client),
            world.hub,
            new WatchService.Bounds(QUEUE, 2 * PART_BYTES, SECOND_NS),
            memory);
  }

  @AfterEach
  void nothingIsLeft() {
    world.client.execute(() -> clients.forEach(Client::reset));
    world.sim.advance(SECOND_NS);
    assertThat(service.queuedBytes()).isZero();
    assertThat(memory.usedBytes()).isZero();
    long shortages = memory.shortages();
    world.sim.advance(SECOND_NS);
    assertThat(memory.shortages()).as("no stream waits").isEqualTo(shortages);
    assertThat(world.hub.watcherCount()).isZero();
  }

  private static WatchCreateRequest.Builder allWithPrevKv() {
    return WatchCreateRequest.newBuilder()
        .setRangeEnd(ByteString.copyFrom(new byte[1]))
        .setPrevKv(true);
  }

  private Client watching(boolean takesParts, WatchCreateRequest.Builder... watchers) {
    world.client.execute(() -> clients.add(new Client(takesParts)));
    world.sim.runReady();
    Client client = clients.get(clients.size() - 1);
    for (WatchCreateRequest.Builder watcher : watchers) {
      client.request(WatchRequest.newBuilder().setCreateRequest(watcher));
    }
    readAll(List.of(client));
    client.read.clear();
    return client;
  }

  private void write(int keys, int valueBytes) {
    world.apply.execute(() -> world.writeAll(keys, valueBytes));
    world.sim.advance(SECOND_NS);
  }

  private void readAll(List<Client> reading) {
    do {
      reading.forEach(Client::readQueued);
      world.sim.advance(SECOND_NS / 5);
    } while (reading.stream().anyMatch(client -> !client.queue.isEmpty()));
  }

  private static void assertDeletesAll(List<WatchResponse> responses, int keys) {
    assertThat(responses.stream().flatMap(response -> response.getEventsList().stream()))
        .hasSize(keys)
        .allMatch(event -> event.getPrevKv().getValue().size() == VALUE_BYTES)
        .map(event -> event.getKv().getKey().toStringUtf8())
        .isSorted()
        .doesNotHaveDuplicates();
  }

  @Test
  @Covers({"P12", "O1"})
  void aLargeRevisionIsOneResponseThatIsNeverInMemory() {
    write(KEYS, VALUE_BYTES);
    Client client = watching(true, allWithPrevKv());
    write(KEYS, -1);
    write(1, 1);
    readAll(clients);
    assertThat(client.read).hasSize(2).noneMatch(WatchResponse::getFragment);
    assertDeletesAll(client.read.subList(0, 1), KEYS);
    assertThat(mostQueuedBytes).isLessThan(4 * PART_BYTES);
  }

  @Test
  @Covers("P12")
  void nothingComesBetweenFragmentsAndRequestsWaitWithinALimit() {
    write(KEYS, VALUE_BYTES);
    Client client =
        watching(false, allWithPrevKv().setFragment(true), allWithPrevKv().setPrevKv(false));
    write(KEYS, -1);
    client.readQueued();
    client.read.removeIf(response -> response.getWatchId() == 1);
    client.request(WatchRequest.newBuilder().setCancelRequest(WatchCancelRequest.newBuilder()));
    for (int i = 0; i < QUEUE; i++) {
      client.request(WatchRequest.newBuilder().setCreateRequest(allWithPrevKv()));
    }
    assertThat(client.paused).isTrue();
    write(1, 1);
    readAll(clients);
    List<WatchResponse> fragments =
        client.read.stream().takeWhile(WatchResponse::getFragment).toList();
    assertThat(fragments).allMatch(fragment -> fragment.getSerializedSize() < PART_BYTES);
    assertDeletesAll(client.read.subList(0, fragments.size() + 1), KEYS);
    assertThat(client.read.get(fragments.size() + 1).getCanceled()).isTrue();
    assertThat(client.read).filteredOn(WatchResponse::getCreated).hasSize(QUEUE);
    assertThat(client.paused).isFalse();
    assertThat(mostQueuedBytes).isLessThan(4 * PART_BYTES);
  }

  @Test
  @Covers("P16")
  void onlyAWatcherWhoseResponseMustBeWholeAndDoesNotFitIsCanceled() {
    write(KEYS, VALUE_BYTES);
    WatchCreateRequest.Builder some = allWithPrevKv().setRangeEnd(ByteString.copyFromUtf8("k050"));
    Client client = watching(false, allWithPrevKv(), some);
    write(KEYS, -1);
    readAll(clients);
    assertThat(client.of(0))
        .singleElement()
        .satisfies(response -> {
          assertThat(response.getCanceled()).isTrue();
          assertThat(response.getCancelReason()).contains("revision 3", "fragment");
        });
    assertThat(client.of(1)).hasSize(1);
    assertDeletesAll(client.of(1), 50);
  }

  @Test
  @Covers("W6")
  void compactionEndsTheResponseOfAClientThatHasStopped() {
    write(KEYS, VALUE_BYTES);
    Client whole = watching(true, allWithPrevKv());
    Client fragmented = watching(true, allWithPrevKv().setFragment(true));
    write(KEYS, -1);
    world.apply.execute(world::compactDespitePins);
    world.sim.runReady();
    readAll(clients);
    assertThat(whole.read).isEmpty();
    assertThat(whole.failure).extracting(WireError::code).isEqualTo(Code.UNAVAILABLE);
    assertThat(fragmented.read.subList(0, fragmented.read.size() - 1))
        .isNotEmpty()
        .allMatch(WatchResponse::getFragment);
    assertThat(fragmented.read).last().returns(4L, WatchResponse::getCompactRevision);
  }

  @Test
  @Covers("O1")
  void aLargeValueReachesManyStreamsWithinTheMemory() {
    for (int i = 0; i < 30; i++) {
      watching(true, allWithPrevKv());
    }
    write(1, MEMORY_BYTES / 5);
    readAll(clients);
    assertThat(clients).allMatch(client -> client.read.size() == 1);
    assertThat(mostQueuedBytes).isLessThanOrEqualTo(MEMORY_BYTES);
  }

  @Test
  void aStalledStreamIsResetOnlyWhenAnotherNeedsItsMemory() {
    Client stalled = watching(true, allWithPrevKv());
    write(1, MEMORY_BYTES * 2 / 3);
    world.sim.advance(60 * SECOND_NS);
    assertThat(stalled.isClosed()).isFalse();
    Client other = watching(true, allWithPrevKv().setStartRevision(2));
    world.sim.advance(10 * SECOND_NS);
    readAll(List.of(other));
    assertThat(stalled.isClosed()).isTrue();
    assertThat(other.read).singleElement().returns(1, WatchResponse::getEventsCount);
  }

  /** A client that reads only when the test lets it. */
  private final class Client implements ReplyStream {

    /** A message or a part of it; the size is that of the message, or 0 after its first part. */
    private record Sent(ReplyBuffer buffer, int messageBytes) {}

    private final boolean takesParts;
    private final ArrayDeque<Sent> queue = new ArrayDeque<>();
    private final List<WatchResponse> read = new ArrayList<>();
    private final RequestHandler<WatchRequest> requests;
    private ByteString incomplete = ByteString.EMPTY;
    private int expectedBytes;
    private Runnable onClose = () -> {};
    private boolean closed;
    private boolean paused;
    private @Nullable WireError failure;

    Client(boolean takesParts) {
      this.takesParts = takesParts;
      requests =
          service.watch(
              new CallContext(world.client, CallContext.NO_DEADLINE, Credentials.NONE, false),
              this);
    }

    void request(WatchRequest.Builder request) {
      world.client.execute(() -> requests.onRequest(request.build()));
      world.sim.runReady();
    }

    List<WatchResponse> of(long watchId) {
      return read.stream().filter(response -> response.getWatchId() == watchId).toList();
    }

    void readQueued() {
      while (!queue.isEmpty()) {
        Sent sent = queue.remove();
        assertThat(sent.messageBytes() == 0)
            .as("continues a message")
            .isEqualTo(!incomplete.isEmpty());
        expectedBytes = incomplete.isEmpty() ? sent.messageBytes() : expectedBytes;
        incomplete = incomplete.concat(ByteString.copyFrom(sent.buffer().bytes().toByteArray()));
        sent.buffer().close();
        if (incomplete.size() == expectedBytes) {
          try {
            read.add(WatchResponse.parseFrom(incomplete));
          } catch (InvalidProtocolBufferException e) {
            throw new AssertionError(e);
          }
          incomplete = ByteString.EMPTY;
        }
      }
    }

    @Override
    public boolean isFull() {
      return false; // so only the limits of the service apply
    }

    @Override
    public boolean supportsParts() {
      return takesParts;
    }

    @Override
    public void send(ReplyBuffer reply) {
      sendPart(reply, reply.size());
    }

    @Override
    public void sendPart(ReplyBuffer part, int messageBytes) {
      assertThat(closed).isFalse();
      queue.add(new Sent(part, messageBytes));
      mostQueuedBytes = Math.max(mostQueuedBytes, service.queuedBytes());
    }

    @Override
    public void reset() {
      queue.forEach(sent -> sent.buffer().close());
      queue.clear();
      close();
    }

    private void close() {
      if (!closed) {
        closed = true;
        onClose.run();
      }
    }

    @Override
    public void onDrain(Runnable action) {}

    @Override
    public void onClose(Runnable action) {
      onClose = action;
    }

    @Override
    public boolean isClosed() {
      return closed;
    }

    @Override
    public void end() {
      throw new AssertionError("the service never ends a watch");
    }

    @Override
    public void fail(WireError error) {
      failure = error;
      close();
    }

    @Override
    public void fail(Throwable cause) {
      throw new AssertionError(cause);
    }

    @Override
    public void pauseRequests() {
      paused = true;
    }

    @Override
    public void resumeRequests() {
      paused = false;
    }
  }
}
