package io.mooring.peer;

import io.vertx.core.Future;
import io.vertx.core.http.HttpConnection;
import io.vertx.grpc.client.GrpcClientRequest;
import io.vertx.grpc.common.GrpcReadStream;
import io.vertx.grpc.common.GrpcWriteStream;
import io.vertx.grpc.server.GrpcServerRequest;

/**
 * One end of the gRPC call that carries a Raft snapshot, whichever end opened it. The sender calls
 * a member, but a read replica accepts no connections and calls the sender.
 *
 * @param in completes once the other end's headers have arrived
 */
record TransferCall<I, O>(
    HttpConnection connection, Future<GrpcReadStream<I>> in, GrpcWriteStream<O> out) {

  static <I, O> TransferCall<I, O> dialed(GrpcClientRequest<O, I> call) {
    return new TransferCall<>(call.connection(), call.response().map(response -> response), call);
  }

  static <I, O> TransferCall<I, O> accepted(GrpcServerRequest<I, O> call) {
    return new TransferCall<>(call.connection(), Future.succeededFuture(call), call.response());
  }
}
