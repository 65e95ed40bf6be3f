package com.example;

import jakarta.ws.rs.POST;
import jakarta.ws.rs.Path;
import java.util.List;
import org.eclipse.microprofile.rest.client.inject.RegisterRestClient;

/** Three calls of Mooring's JSON gateway. Jackson writes bytes in Base64, as it expects them. */
@Path("/v3")
@RegisterRestClient(configKey = "mooring")
public interface Gateway {

  record Grant(long TTL) {}

  record Lease(long ID) {}

  record Put(byte[] key, long lease) {}

  record Key(byte[] key) {}

  record Range(List<Key> kvs) {}

  @POST
  @Path("/lease/grant")
  Lease grant(Grant request);

  @POST
  @Path("/kv/put")
  void put(Put request);

  @POST
  @Path("/kv/range")
  Range range(Key request);
}
