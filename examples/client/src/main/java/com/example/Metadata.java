package com.example;

import io.mooring.client.BlockingClient;
import io.mooring.client.Codec;
import io.mooring.client.Compare;
import io.mooring.client.KeyValue;
import io.mooring.client.MooringClient;
import io.mooring.client.PrefixCache;
import io.mooring.client.Put;
import io.mooring.client.Txn;

/** Keeps settings in the store and follows them, and draws numbers that nobody else gets. */
public final class Metadata {

  public static void main(String[] endpoints) {
    try (MooringClient client = MooringClient.connect(endpoints)) {
      BlockingClient store = client.blocking();
      store.put("/settings/colour", "blue");

      try (PrefixCache<String> settings = store.cache("/settings/", Codec.STRING)) {
        System.out.println("the colour is " + settings.get("/settings/colour").orElse("grey"));
        settings.addListener(all -> System.out.println("the settings are " + all));

        System.out.println("this is order " + nextNumber(store, "/orders/last"));
      }
    }
  }

  static long nextNumber(BlockingClient store, String key) {
    while (true) {
      KeyValue last = store.get(key).orElse(null);
      long next = last == null ? 1 : last.value(Codec.LONG) + 1;
      Compare unchanged = last == null ? Compare.absent(key) : Compare.unchanged(last);
      if (store.executeOnce(Txn.when(unchanged).then(Put.of(key, next, Codec.LONG))).succeeded()) {
        return next;
      }
    }
  }
}
