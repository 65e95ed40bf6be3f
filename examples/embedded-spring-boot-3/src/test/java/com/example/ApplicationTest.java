package com.example;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.MooringMember;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.web.client.RestClient;

@SpringBootTest(properties = "store.dir=target/data")
class ApplicationTest {

  @Autowired MooringMember member;

  @Test
  void theMemberServes() {
    RestClient http = RestClient.create(member.clientUrls().get(0));

    http.post()
        .uri("/v3/kv/put")
        .body("{\"key\":\"aw==\",\"value\":\"dg==\"}")
        .retrieve()
        .toBodilessEntity();

    assertThat(
            http.post()
                .uri("/v3/kv/range")
                .body("{\"key\":\"aw==\"}")
                .retrieve()
                .body(String.class))
        .contains("\"value\":\"dg==\"");
    assertThat(http.get().uri("/metrics").retrieve().body(String.class))
        .contains("etcd_server_has_leader 1");
  }
}
