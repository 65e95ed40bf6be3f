package com.example;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.mooring.testkit.MooringCluster;
import io.quarkus.test.common.WithTestResource;
import io.quarkus.test.common.http.TestHTTPResource;
import io.quarkus.test.junit.QuarkusTest;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import org.junit.jupiter.api.Test;

@QuarkusTest
@WithTestResource(MooringResource.class)
class SessionsTest {

  MooringCluster cluster;

  @TestHTTPResource("/sessions/1")
  URI session;

  @Test
  void aSessionExpires() throws Exception {
    call("PUT");
    assertEquals("open", call("GET"));

    cluster.advance(Duration.ofHours(1));

    assertEquals("closed", call("GET"));
  }

  private String call(String method) throws Exception {
    HttpRequest request =
        HttpRequest.newBuilder(session).method(method, HttpRequest.BodyPublishers.noBody()).build();
    return HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString()).body();
  }
}
