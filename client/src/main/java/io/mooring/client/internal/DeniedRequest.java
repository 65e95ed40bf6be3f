package io.mooring.client.internal;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.LeaseKeepAliveRequest;
import io.mooring.api.etcdserverpb.LeaseRevokeRequest;
import io.mooring.api.etcdserverpb.LeaseTimeToLiveRequest;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.client.MooringException;
import io.mooring.client.MooringException.Reason;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Adds the user and the keys to etcd's "permission denied", which names neither. The member does
 * not say which key of a transaction it denied, so the message lists them as alternatives.
 */
final class DeniedRequest {

  private static final int MAX_LISTED = 4;
  private static final int MAX_QUOTED_CHARACTERS = 200;
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  /** The characters that could close the quotes, forge a log line or control a terminal. */
  private static final Pattern UNSAFE_IN_TEXT = Pattern.compile("[\"\\\\\\p{C}\\p{Zl}\\p{Zp}]");

  private static final Pattern UNSAFE_IN_BINARY = Pattern.compile("[\"\\\\\\P{Print}]");

  private DeniedRequest() {}

  /** Returns a more detailed error if permission was denied, and otherwise the same error. */
  static MooringException explain(
      MooringException error, ClientSettings settings, @Nullable MessageLite request) {
    if (error.reason() != Reason.PERMISSION_DENIED) {
      return error;
    }
    StringBuilder text = new StringBuilder().append(error.getMessage());
    if (settings.user != null) {
      text.append(" for user ").append(quote(ByteString.copyFromUtf8(settings.user)));
    } else if (settings.tls != null) {
      text.append(" for the user in the client certificate");
    }
    List<String> keys = keysOf(request).distinct().toList();
    if (!keys.isEmpty()) {
      text.append(" on ").append(String.join(" or ", keys.stream().limit(MAX_LISTED).toList()));
    }
    if (keys.size() > MAX_LISTED) {
      text.append(" or ").append(keys.size() - MAX_LISTED).append(" more");
    }
    return new MooringException(error.reason(), text.toString(), error.getCause());
  }

  private static Stream<String> keysOf(@Nullable MessageLite request) {
    if (request instanceof RangeRequest get) {
      return Stream.of(range(get.getKey(), get.getRangeEnd()));
    }
    if (request instanceof DeleteRangeRequest delete) {
      return Stream.of(range(delete.getKey(), delete.getRangeEnd()));
    }
    if (request instanceof PutRequest put) {
      String key = range(put.getKey(), ByteString.EMPTY);
      return put.getLease() == 0 ? Stream.of(key) : Stream.of(key, lease(put.getLease()));
    }
    if (request instanceof TxnRequest txn) {
      return Stream.concat(
          Stream.concat(txn.getSuccessList().stream(), txn.getFailureList().stream())
              .flatMap(op -> keysOf(requestOf(op))),
          txn.getCompareList().stream().map(it -> range(it.getKey(), it.getRangeEnd())));
    }
    if (request instanceof LeaseRevokeRequest revoke) {
      return Stream.of(lease(revoke.getID()));
    }
    if (request instanceof LeaseKeepAliveRequest renewal) {
      return Stream.of(lease(renewal.getID()));
    }
    if (request instanceof LeaseTimeToLiveRequest query) {
      return Stream.of(lease(query.getID()));
    }
    return Stream.empty();
  }

  private static @Nullable MessageLite requestOf(RequestOp op) {
    return switch (op.getRequestCase()) {
      case REQUEST_RANGE -> op.getRequestRange();
      case REQUEST_PUT -> op.getRequestPut();
      case REQUEST_DELETE_RANGE -> op.getRequestDeleteRange();
      case REQUEST_TXN -> op.getRequestTxn();
      case REQUEST_NOT_SET -> null;
    };
  }

  private static String lease(long id) {
    return "the keys of lease " + HexFormat.of().toHexDigits(id);
  }

  private static String range(ByteString key, ByteString end) {
    if (end.isEmpty()) {
      return "key " + quote(key);
    }
    if (end.equals(ZERO)) {
      return key.equals(ZERO) ? "all keys" : "the keys from " + quote(key);
    }
    int last = key.size() - 1;
    boolean isPrefix =
        end.size() == key.size()
            && end.startsWith(key.substring(0, last))
            && (end.byteAt(last) & 0xff) == (key.byteAt(last) & 0xff) + 1;
    return isPrefix ? "prefix " + quote(key) : "range [" + quote(key) + ", " + quote(end) + ")";
  }

  /**
   * Quotes the start of a key or name on one line, with unsafe bytes escaped as in {@code \x0a}.
   */
  private static String quote(ByteString bytes) {
    boolean isText = bytes.isValidUtf8();
    var charset = isText ? StandardCharsets.UTF_8 : StandardCharsets.ISO_8859_1;
    String text = bytes.toString(charset);
    int shown = Math.min(text.codePointCount(0, text.length()), MAX_QUOTED_CHARACTERS);
    String start = text.substring(0, text.offsetByCodePoints(0, shown));
    HexFormat hex = HexFormat.of().withPrefix("\\x");
    String escaped =
        (isText ? UNSAFE_IN_TEXT : UNSAFE_IN_BINARY)
            .matcher(start)
            .replaceAll(
                it -> Matcher.quoteReplacement(hex.formatHex(it.group().getBytes(charset))));
    return '"' + escaped + (start.length() < text.length() ? "\"..." : "\"");
  }
}
