package io.mooring.net.grpc;

import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Descriptors.ServiceDescriptor;
import io.mooring.api.etcdserverpb.Rpc;
import io.mooring.api.health.HealthOuterClass;
import io.mooring.api.v3electionpb.V3Election;
import io.mooring.api.v3lockpb.V3Lock;
import io.mooring.base.Check;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Lists every RPC that the client API's proto files declare, whether or not it is served. */
public final class EtcdApi {

  private static final Map<String, MethodDescriptor> DESCRIPTORS = readDescriptors();

  /** All RPCs, in declaration order. */
  public static final List<GrpcMethod> METHODS =
      DESCRIPTORS.values().stream().map(EtcdApi::methodOf).toList();

  private static final Map<String, GrpcMethod> BY_PATH = index();

  private EtcdApi() {}

  /** Returns the RPC with a path such as {@code /etcdserverpb.KV/Put}, or null. */
  public static @Nullable GrpcMethod byPath(String path) {
    return BY_PATH.get(path);
  }

  /** Returns whether the API has a service with this name. */
  public static boolean hasService(String service) {
    return METHODS.stream().anyMatch(method -> method.service().equals(service));
  }

  /** Returns an RPC's descriptor, which includes its message types. */
  public static MethodDescriptor descriptor(GrpcMethod method) {
    return Check.present(DESCRIPTORS.get(method.path()), "the API has no such RPC");
  }

  private static Map<String, MethodDescriptor> readDescriptors() {
    List<FileDescriptor> files =
        List.of(
            Rpc.getDescriptor(),
            V3Election.getDescriptor(),
            V3Lock.getDescriptor(),
            HealthOuterClass.getDescriptor());
    Map<String, MethodDescriptor> byPath = new LinkedHashMap<>();
    for (FileDescriptor file : files) {
      for (ServiceDescriptor service : file.getServices()) {
        for (MethodDescriptor method : service.getMethods()) {
          byPath.put(methodOf(method).path(), method);
        }
      }
    }
    return byPath;
  }

  private static GrpcMethod methodOf(MethodDescriptor method) {
    return new GrpcMethod(method.getService().getFullName(), method.getName(), kind(method));
  }

  private static GrpcMethod.Kind kind(MethodDescriptor method) {
    if (method.isClientStreaming()) {
      return method.isServerStreaming()
          ? GrpcMethod.Kind.BIDI_STREAM
          : GrpcMethod.Kind.CLIENT_STREAM;
    }
    return method.isServerStreaming() ? GrpcMethod.Kind.SERVER_STREAM : GrpcMethod.Kind.UNARY;
  }

  private static Map<String, GrpcMethod> index() {
    Map<String, GrpcMethod> byPath = new LinkedHashMap<>();
    for (GrpcMethod method : METHODS) {
      byPath.put(method.path(), method);
    }
    return byPath;
  }
}
