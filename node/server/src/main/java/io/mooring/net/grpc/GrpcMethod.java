package io.mooring.net.grpc;

/**
 * One RPC of the API.
 *
 * @param service the full service name, such as {@code etcdserverpb.KV}
 * @param name the method name, such as {@code Put}
 * @param kind whether each side sends one message or a stream
 * @param path the request path, such as {@code /etcdserverpb.KV/Put}
 */
public record GrpcMethod(String service, String name, Kind kind, String path) {

  /** Creates a method with the standard gRPC path. */
  public GrpcMethod(String service, String name, Kind kind) {
    this(service, name, kind, "/" + service + "/" + name);
  }

  public enum Kind {
    UNARY("unary"),
    CLIENT_STREAM("client_stream"),
    SERVER_STREAM("server_stream"),
    BIDI_STREAM("bidi_stream");

    private final String label;

    Kind(String label) {
      this.label = label;
    }

    /** Returns the value of the {@code grpc_type} metric label. */
    public String label() {
      return label;
    }
  }
}
