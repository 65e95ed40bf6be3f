package com.example;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.ClientBuilder;
import io.etcd.jetcd.options.PutOption;
import java.net.URI;
import java.util.List;

/** The code under test: it keeps sessions for half an hour, with jetcd. */
public final class Sessions implements AutoCloseable {

  private final Client client;

  public Sessions(List<URI> urls) {
    this(Client.builder().endpoints(urls));
  }

  public Sessions(ClientBuilder builder) {
    client = builder.build();
  }

  public void open(String id) {
    long lease = client.getLeaseClient().grant(1800).join().getID();
    PutOption leased = PutOption.builder().withLeaseId(lease).build();
    client.getKVClient().put(key(id), ByteSequence.EMPTY, leased).join();
  }

  public boolean isOpen(String id) {
    return client.getKVClient().get(key(id)).join().getCount() == 1;
  }

  @Override
  public void close() {
    client.close();
  }

  private static ByteSequence key(String id) {
    return ByteSequence.from("/sessions/" + id, UTF_8);
  }
}
