package io.mooring.net.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.net.grpc.EtcdApi;
import io.mooring.net.grpc.GrpcMethod;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class GatewayRoutesTest {

  /** RPCs that etcd's gateway lacks too. */
  private static final Set<String> GRPC_ONLY =
      Set.of(
          "/etcdserverpb.KV/RangeStream",
          "/grpc.health.v1.Health/Check",
          "/grpc.health.v1.Health/Watch",
          "/grpc.health.v1.Health/List");

  /** A new RPC needs a path in the gateway, or a place in the list above. */
  @Test
  void everyRpcHasAPathUnlessItIsForGrpcOnly() {
    Set<String> reachable =
        GatewayRoutes.byPath().values().stream()
            .map(route -> route.method().path())
            .collect(Collectors.toSet());
    assertThat(EtcdApi.METHODS.stream().map(GrpcMethod::path))
        .allSatisfy(rpc ->
            assertThat(reachable.contains(rpc)).as(rpc).isNotEqualTo(GRPC_ONLY.contains(rpc)));
  }
}
