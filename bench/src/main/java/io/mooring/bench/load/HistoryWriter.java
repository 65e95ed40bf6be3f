package io.mooring.bench.load;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.bench.load.GeneratedData.Values;
import io.mooring.bench.support.Text;
import io.mooring.loadclient.ConcurrentSteps;
import io.mooring.loadclient.Endpoint;
import io.mooring.loadclient.GrpcConnector;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.EventLoop;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;

/**
 * Ages a store quickly. Transactions put records under unique names, spread across many services,
 * and then delete them. Only their history remains, and no {@link RegistryClients} watcher sees it.
 */
public final class HistoryWriter implements AutoCloseable {

  private static final int RECORDS_PER_TXN = 50;
  private static final int SERVICES = 250;
  private static final int CONCURRENCY = 16;
  private static final int RECORD_BYTES = Values.RECORDS.defaultBytes();

  private final EventLoop loop;
  private final ClientChannel channel;
  private final Dataset records = new GeneratedData(RECORDS_PER_TXN, RECORD_BYTES, Values.RECORDS);
  private final SplittableRandom random = new SplittableRandom(1);
  private long nextKeyNumber;

  public HistoryWriter(GrpcConnector connector, Endpoint member) {
    loop = connector.nextLoop();
    channel = new ClientChannel(connector, loop, List.of(member), 0);
  }

  /** Writes about {@code bytes} of records, in at least one transaction. */
  public CompletableFuture<Void> write(long bytes) {
    return new ConcurrentSteps(
            number -> (long) number * RECORDS_PER_TXN * RECORD_BYTES <= bytes,
            number -> putAndDelete())
        .start(CONCURRENCY, loop);
  }

  private CompletableFuture<Void> putAndDelete() {
    TxnRequest.Builder puts = TxnRequest.newBuilder();
    TxnRequest.Builder deletes = TxnRequest.newBuilder();
    ByteBuf record = Unpooled.buffer(RECORD_BYTES);
    for (int i = 0; i < RECORDS_PER_TXN; i++, nextKeyNumber++) {
      ByteString key =
          ByteString.copyFromUtf8(
              Text.format("bench-past/s%03d/%010d", nextKeyNumber % SERVICES, nextKeyNumber));
      records.writeValue(record.clear(), i, random.nextLong());
      PutRequest.Builder put =
          PutRequest.newBuilder().setKey(key).setValue(ByteString.copyFrom(record.nioBuffer()));
      puts.addSuccess(RequestOp.newBuilder().setRequestPut(put));
      deletes.addSuccess(
          RequestOp.newBuilder()
              .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(key)));
    }
    return send(puts.build()).thenCompose(written -> send(deletes.build()));
  }

  private CompletableFuture<Void> send(TxnRequest txn) {
    return channel.send("/etcdserverpb.KV/Txn", txn);
  }

  @Override
  public void close() {
    loop.execute(channel::close);
  }
}
