package io.mooring.apply;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.LeaseRevokeRequest;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.ExpireLeases;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.Snapshot;
import io.mooring.machine.Commands;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Keys are read ahead of the apply thread while the store is cold, and only then. */
class PrefetcherTest {

  @TempDir private Path directory;
  private final List<String> read = new ArrayList<>();
  private ApplyFixture member;
  private boolean cold;

  @BeforeEach
  void start() {
    member = new ApplyFixture(directory);

    MvccEngine engine =
        proxy(
            MvccEngine.class,
            (self, method, arguments) ->
                switch (method.getName()) {
                  case "base" -> self;
                  case "isCold" -> cold;
                  case "snapshot" -> recording(member.engine.snapshot());
                  default -> method.invoke(member.engine, arguments);
                });
    member.driver = member.newDriver(engine);
  }

  private Snapshot recording(Snapshot real) {
    return proxy(
        Snapshot.class,
        (self, method, arguments) -> {
          if (method.getName().equals("get")) {
            read.add(
                new String((byte[]) arguments[0], StandardCharsets.UTF_8)
                    + ((boolean) arguments[2] ? " and value" : ""));
          }
          return method.invoke(real, arguments);
        });
  }

  private static <T> T proxy(Class<T> type, InvocationHandler handler) {
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
  }

  @AfterEach
  void close() {
    member.engine.close();
    assertThat(member.fatals).isEmpty();
  }

  /** Applies puts in one turn, and returns the keys that were read ahead. */
  private List<String> put(int keys) {
    read.clear();
    for (int i = 0; i < keys; i++) {
      member.add(Commands.put("key" + i, "value"));
    }
    member.run();
    return read;
  }

  @Test
  void keysAreReadAheadOnlyWhileTheStoreIsCold() {
    assertThat(put(3)).isEmpty();
    cold = true;
    assertThat(put(3)).containsExactly("key1", "key2");
    cold = false;
    assertThat(put(3)).isEmpty();
  }

  @Test
  void theKeysOfASingleTransactionAreReadAheadWithTheValuesThatItNeeds() {
    cold = true;
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (int i = 0; i < 3; i++) {
      txn.addSuccessBuilder()
          .getRequestPutBuilder()
          .setKey(ByteString.copyFromUtf8("key" + i))
          .setPrevKv(i == 2);
    }
    member.add(Command.newBuilder().setTxn(txn).build());
    member.run();
    assertThat(read).containsExactly("key1", "key2 and value");
  }

  @Test
  void theKeysOfLeasesThatEndAreReadAhead() {
    for (long lease = 1; lease <= 3; lease++) {
      member.add(Commands.grant(lease, 60));
      member.add(Commands.put("a" + lease, new byte[1], lease));
      member.add(Commands.put("b" + lease, new byte[1], lease));
    }
    member.run();
    cold = true;

    member.add(
        Command.newBuilder().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(2)).build());
    member.add(
        Command.newBuilder()
            .setExpireLeases(ExpireLeases.newBuilder().addIds(3).addIds(9))
            .build());
    member.run();

    assertThat(read).containsExactly("a2", "b2", "a3", "b3");
  }

  @Test
  void theKeysOfADeletedRangeAreReadAheadWithTheirValues() {
    put(100);
    cold = true;
    Command.Builder delete = Command.newBuilder();
    delete
        .getDeleteRangeBuilder()
        .setKey(ByteString.copyFromUtf8("key97"))
        .setRangeEnd(ByteString.copyFromUtf8("key99"))
        .setPrevKv(true);

    member.add(delete.build());
    member.run();

    assertThat(read).containsExactly("key97 and value", "key98 and value");
  }

  @Test
  void transactionsNameTheKeysThatTheyCompareAndWrite() {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    txn.addCompareBuilder().setKey(ByteString.copyFromUtf8("compared"));
    txn.addSuccessBuilder().getRequestPutBuilder().setKey(ByteString.copyFromUtf8("put"));
    TxnRequest.Builder nested = txn.addSuccessBuilder().getRequestTxnBuilder();
    nested
        .addSuccessBuilder()
        .getRequestDeleteRangeBuilder()
        .setKey(ByteString.copyFromUtf8("gone"));
    Prefetcher.forEachKey(
        Command.newBuilder().setTxn(txn).build(),
        one -> read.add(((Prefetcher.Key) one).key().toStringUtf8()));
    assertThat(read).containsExactly("compared", "put", "gone");
  }
}
