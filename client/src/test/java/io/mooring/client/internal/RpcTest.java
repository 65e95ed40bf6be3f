package io.mooring.client.internal;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Message;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.vertx.core.buffer.Buffer;
import io.vertx.grpc.common.GrpcMessage;
import java.lang.reflect.Field;
import java.lang.reflect.ParameterizedType;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class RpcTest {

  @Test
  void theConstantsAreTheMethodsOfTheProtos() throws Exception {
    Set<String> declared = new HashSet<>();
    for (Field field : Rpc.class.getDeclaredFields()) {
      if (field.getType() == Rpc.class && field.get(null) != Rpc.HEALTH) {
        Rpc<?, ?> rpc = (Rpc<?, ?>) field.get(null);
        Class<?> request =
            (Class<?>) ((ParameterizedType) field.getGenericType()).getActualTypeArguments()[0];
        Message response =
            (Message) rpc.method.decoder().decode(GrpcMessage.message("identity", Buffer.buffer()));
        declared.add(
            String.join(
                " ",
                rpc.method.fullMethodName(),
                request.getSimpleName(),
                response.getDescriptorForType().getName()));
      }
    }

    assertThat(declared)
        .isEqualTo(
            RangeRequest.getDescriptor().getFile().getServices().stream()
                .flatMap(service -> service.getMethods().stream())
                .map(RpcTest::signature)
                .collect(Collectors.toSet()));
  }

  private static String signature(MethodDescriptor method) {
    return String.join(
        " ",
        method.getService().getFullName() + "/" + method.getName(),
        method.getInputType().getName(),
        method.getOutputType().getName());
  }
}
