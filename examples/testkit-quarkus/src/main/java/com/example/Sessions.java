package com.example;

import static java.nio.charset.StandardCharsets.UTF_8;

import jakarta.ws.rs.GET;
import jakarta.ws.rs.PUT;
import jakarta.ws.rs.Path;
import org.eclipse.microprofile.rest.client.inject.RestClient;

/** Keeps sessions for half an hour. */
@Path("/sessions/{id}")
public class Sessions {

  @RestClient Gateway mooring;

  @PUT
  public void open(String id) {
    long lease = mooring.grant(new Gateway.Grant(1800)).ID();
    mooring.put(new Gateway.Put(id.getBytes(UTF_8), lease));
  }

  @GET
  public String state(String id) {
    return mooring.range(new Gateway.Key(id.getBytes(UTF_8))).kvs() == null ? "closed" : "open";
  }
}
