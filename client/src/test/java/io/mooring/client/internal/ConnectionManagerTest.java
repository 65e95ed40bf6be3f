package io.mooring.client.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.etcdserverpb.MemberListResponse;
import io.mooring.api.etcdserverpb.ResponseHeader;
import java.util.List;
import org.junit.jupiter.api.Test;

class ConnectionManagerTest {

  private static final MemberListResponse LIST =
      MemberListResponse.newBuilder()
          .setHeader(ResponseHeader.newBuilder().setMemberId(1))
          .addMembers(member(1, "http://localhost:1", "http://a:1", "https://a:2"))
          .addMembers(member(2, "http://127.0.0.1:2", "http://0.0.0.0:2", "not a URL"))
          .addMembers(member(3, "http://learner:1").setIsLearner(true))
          .build();

  private static Member.Builder member(long id, String... urls) {
    return Member.newBuilder().setID(id).addAllClientURLs(List.of(urls));
  }

  private static List<String> advertisedTo(String source) {
    return ConnectionManager.advertisedEndpoints(LIST, Endpoint.parse(source, false)).stream()
        .map(Endpoint::toString)
        .toList();
  }

  @Test
  void loopbackUrlsCountOnlyOnTheMembersOwnMachine() {
    assertThat(advertisedTo("127.0.0.1:1"))
        .containsExactly("http://localhost:1", "http://a:1", "http://127.0.0.1:2");
    assertThat(advertisedTo("127.0.0.1:9")).containsExactly("http://a:1");
    assertThat(advertisedTo("a:1")).containsExactly("http://a:1");
  }

  private static ClusterIdentity cluster(String peerUrl, String clientUrl) {
    return ClusterIdentity.of(
        MemberListResponse.newBuilder()
            .addMembers(member(1, clientUrl).setName("m1").addPeerURLs(peerUrl))
            .build());
  }

  @Test
  void aReplacementKeepsAUrlThatNamesAHost() {
    ClusterIdentity own = cluster("http://a:2380", "http://0.0.0.0:2379");
    assertThat(own.isReplacedBy(cluster("http://a:2380", "http://b:2379"), false)).isTrue();
    assertThat(own.isReplacedBy(cluster("http://b:2380", "http://0.0.0.0:2379"), true)).isFalse();
  }

  @Test
  void aClusterWithOnlyLoopbackUrlsIsReplacedOnlyAtTheSameEndpoint() {
    ClusterIdentity own = cluster("http://localhost:2380", "http://localhost:2379");
    assertThat(own.isReplacedBy(own, true)).isTrue();
    assertThat(own.isReplacedBy(own, false)).isFalse();
    assertThat(own.isReplacedBy(cluster("http://a:2380", "http://a:2379"), true)).isFalse();
  }

  @Test
  void aClientWithTlsNeverLearnsPlaintext() {
    assertThat(advertisedTo("https://a:2")).containsExactly("https://a:2");
  }
}
