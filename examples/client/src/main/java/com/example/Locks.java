package com.example;

import io.mooring.client.BlockingClient;
import io.mooring.client.Codec;
import io.mooring.client.DistributedLock;
import io.mooring.client.Hold;
import io.mooring.client.MooringClient;
import io.mooring.client.Put;
import java.time.Duration;
import java.util.Optional;

/** Changes an account under a lock, and limits how many exports run at once. */
public final class Locks {

  public static void main(String[] endpoints) {
    try (MooringClient client = MooringClient.connect(endpoints)) {
      System.out.println("the balance is " + deposit(client, 10));
      if (!tryExport(client, () -> System.out.println("exporting"))) {
        System.out.println("three exports are running already");
      }
    }
  }

  static long deposit(MooringClient client, long amount) {
    BlockingClient store = client.blocking();
    try (Hold hold = store.acquire(client.lock("/locks/account"))) {
      long balance = store.get("/account", Codec.LONG).orElse(0L) + amount;
      store.execute(hold, Put.of("/account", balance, Codec.LONG));
      return balance;
    }
  }

  static boolean tryExport(MooringClient client, Runnable export) {
    DistributedLock exports = client.semaphore("/locks/exports", 3);
    Optional<Hold> permit = client.blocking().tryAcquire(exports, Duration.ofMillis(200));
    try {
      permit.ifPresent(hold -> export.run());
    } finally {
      permit.ifPresent(Hold::close);
    }
    return permit.isPresent();
  }
}
