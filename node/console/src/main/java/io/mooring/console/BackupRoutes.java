package io.mooring.console;

import com.google.protobuf.InvalidProtocolBufferException;
import io.mooring.api.error.Code;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.mooring.api.etcdserverpb.SnapshotRequest;
import io.mooring.api.etcdserverpb.SnapshotResponse;
import io.mooring.machine.auth.Access.Privilege;
import io.mooring.net.grpc.StatusMapper;
import io.mooring.read.ReplyBuffer;
import io.mooring.registry.web.ApiCall;
import io.mooring.registry.web.HttpReply;
import io.mooring.service.call.CallContext;
import io.mooring.service.call.Credentials;
import io.mooring.service.call.ReplyStream;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.json.JsonObject;

/**
 * Serves backup downloads. A user with the root role obtains a {@link BackupTickets ticket}, and
 * the browser then follows a link that contains it. The file comes from Maintenance.Snapshot, which
 * authorizes the user again and reads only as fast as the browser downloads.
 */
final class BackupRoutes {

  private static final WireError INVALID_TICKET =
      new TransportError(
          Code.PERMISSION_DENIED,
          "mooring: the download link has expired, was already used, or was issued by another"
              + " member; start the download again");

  /**
   * The size of the SHA-256 digest at the end of the file, which {@code remaining_bytes} does not
   * include.
   */
  private static final int DIGEST_BYTES = 32;

  private final Console.Dependencies dependencies;
  private final BackupTickets tickets;

  BackupRoutes(Console.Dependencies dependencies) {
    this.dependencies = dependencies;
    this.tickets = dependencies.cluster().tickets();
  }

  void addTo(ApiRoutes api) {
    api.post(
        "backup/ticket",
        Privilege.ROOT,
        call ->
            Future.succeededFuture(
                new JsonObject()
                    .put(
                        "ticket",
                        tickets.issue(call.context().credentials(), dependencies.loop().nowNs()))));
    // A link carries no token, so the service authorizes the ticket's user instead.
    api.add("GET", "backup", call -> download(api, call));
  }

  private Future<HttpReply> download(ApiRoutes api, ApiCall call) {
    Credentials credentials =
        tickets.redeem(call.arguments().required("ticket"), dependencies.loop().nowNs());
    if (credentials == null) {
      throw INVALID_TICKET.exception();
    }
    // The service opens its read view in this same event loop task, so the backup is at this
    // revision or
    // a later one.
    String name = "mooring-revision-" + dependencies.consensus().view().revision() + ".db";
    dependencies
        .services()
        .maintenance()
        .snapshot(
            call.context().derive(CallContext.NO_DEADLINE, credentials),
            SnapshotRequest.getDefaultInstance(),
            new Download(api, call.exchange().routing().response(), name));
    return Future.succeededFuture(HttpReply.WRITTEN_BY_ROUTE);
  }

  /** Writes the blobs of the snapshot stream as a single HTTP response. */
  private static final class Download implements ReplyStream {
    private final ApiRoutes api;
    private final HttpServerResponse response;
    private final String fileName;
    private Runnable onClose = () -> {};
    private boolean closed;

    Download(ApiRoutes api, HttpServerResponse response, String fileName) {
      this.api = api;
      this.response = response;
      this.fileName = fileName;
      closed = response.closed();
      if (!closed) {
        response.closeHandler(gone -> close()).exceptionHandler(cause -> close());
      }
    }

    @Override
    public void send(ReplyBuffer reply) {
      try (reply) {
        if (!closed) {
          write(SnapshotResponse.parseFrom(reply.bytes().toByteArray()));
        }
      } catch (InvalidProtocolBufferException e) {
        fail(e);
      }
    }

    private void write(SnapshotResponse message) {
      if (!response.headWritten()) {
        // Content-Length lets the browser show progress and detect a truncated download.
        long length = message.getBlob().size() + message.getRemainingBytes() + DIGEST_BYTES;
        response
            .putHeader(HttpHeaders.CONTENT_TYPE, "application/octet-stream")
            .putHeader(HttpHeaders.CONTENT_LENGTH, Long.toString(length))
            .putHeader(HttpHeaders.CONTENT_DISPOSITION, "attachment; filename=\"" + fileName + '"');
      }
      response.write(Buffer.buffer(message.getBlob().toByteArray())).onFailure(cause -> close());
    }

    @Override
    public void end() {
      if (!closed) {
        response.end();
        close();
      }
    }

    @Override
    public void fail(WireError error) {
      if (closed) {
        return;
      }
      if (response.headWritten()) {
        response.reset();
      } else {
        api.sendError(response, error);
      }
      close();
    }

    @Override
    public void fail(Throwable cause) {
      fail(StatusMapper.errorOf(cause, "a backup download"));
    }

    private void close() {
      if (!closed) {
        closed = true;
        onClose.run();
      }
    }

    @Override
    public boolean isFull() {
      return !closed && response.writeQueueFull();
    }

    @Override
    public void onDrain(Runnable action) {
      if (!closed) {
        response.drainHandler(drained -> action.run());
      }
    }

    @Override
    public void onClose(Runnable action) {
      onClose = action;
      if (closed) {
        action.run();
      }
    }

    @Override
    public boolean isClosed() {
      return closed;
    }

    @Override
    public void pauseRequests() {}

    @Override
    public void resumeRequests() {}
  }
}
