package io.mooring.client.internal;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.mooring.api.etcdserverpb.Compare;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.StatusRequest;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.client.MooringException;
import io.mooring.client.MooringException.Reason;
import org.junit.jupiter.api.Test;

class DeniedRequestTest {

  private final ClientSettings settings = new ClientSettings();

  private String explain(MessageLite request) {
    MooringException denied = new MooringException(Reason.PERMISSION_DENIED, "denied");
    return DeniedRequest.explain(denied, settings, request).getMessage();
  }

  private static RangeRequest get(String key, String end) {
    return RangeRequest.newBuilder()
        .setKey(copyFromUtf8(key))
        .setRangeEnd(copyFromUtf8(end))
        .build();
  }

  @Test
  void namesTheUser() {
    settings.tls = TlsSource.SYSTEM;
    assertThat(explain(StatusRequest.getDefaultInstance()))
        .isEqualTo("denied for the user in the client certificate");
    settings.user = "ann";
    assertThat(explain(get("/a", ""))).isEqualTo("denied for user \"ann\" on key \"/a\"");
  }

  @Test
  void describesEachKindOfRange() {
    assertThat(explain(get("/a/", "/a0"))).isEqualTo("denied on prefix \"/a/\"");
    assertThat(explain(get("a", "c"))).isEqualTo("denied on range [\"a\", \"c\")");
    assertThat(explain(get("a", "\0"))).isEqualTo("denied on the keys from \"a\"");
    assertThat(explain(get("\0", "\0"))).isEqualTo("denied on all keys");
  }

  @Test
  void listsTheFirstKeysOfATransactionButNoValues() {
    PutRequest.Builder put =
        PutRequest.newBuilder().setKey(copyFromUtf8("p")).setValue(copyFromUtf8("v")).setLease(26);
    TxnRequest.Builder nested =
        TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestPut(put));
    TxnRequest.Builder txn =
        TxnRequest.newBuilder().addFailure(RequestOp.newBuilder().setRequestTxn(nested));
    for (String key : new String[] {"p", "a", "b", "c", "d"}) {
      txn.addCompare(Compare.newBuilder().setKey(copyFromUtf8(key)));
    }
    assertThat(explain(txn.build()))
        .isEqualTo(
            "denied on key \"p\" or the keys of lease 000000000000001a or key \"a\" or key \"b\""
                + " or 2 more");
  }

  @Test
  void keysAreEscapedAndTruncated() {
    assertThat(explain(get("ä$1\"\n\u001b\u2028", "")))
        .isEqualTo("denied on key \"ä$1\\x22\\x0a\\x1b\\xe2\\x80\\xa8\"");
    ByteString binary = ByteString.copyFrom(new byte[] {'a', (byte) 0xff});
    assertThat(explain(RangeRequest.newBuilder().setKey(binary).build()))
        .isEqualTo("denied on key \"a\\xff\"");
    assertThat(explain(get("😀".repeat(1000), "")))
        .isEqualTo("denied on key \"" + "😀".repeat(200) + "\"...");
  }
}
