package io.mooring.audit;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.authpb.User;
import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.UserRecord;
import io.mooring.machine.auth.AuthTable;
import io.mooring.machine.cluster.MemberTable;
import io.vertx.core.json.JsonObject;
import org.junit.jupiter.api.Test;

class AuditChangesTest {

  @Test
  void aPutWithALeaseMayHaveReplacedAnyKeyUnlessItWasRefused() {
    PutRequest.Builder put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k"));
    Command command = Command.newBuilder().setPut(put.setLease(7)).build();
    AuditChanges changes = new AuditChanges(false);
    assertThat(changes.describe(command, null, true)).isNull();
    assertThat(String.valueOf(changes.describe(command, null, false))).contains("\"put\":\"k\"");
  }

  @Test
  void aMemberHasItsNameOrElseItsUrls() {
    MemberTable members =
        MemberTable.EMPTY
            .with(Member.newBuilder().setID(-1).setName("a").addPeerURLs("http://a:1").build())
            .with(Member.newBuilder().setID(2).addPeerURLs("http://b:1").build());
    assertThat(removal(-1, members)).isEqualTo("{'member':'ffffffffffffffff','name':'a'}");
    assertThat(removal(2, members)).isEqualTo("{'member':'2','peer_urls':['http://b:1']}");
    assertThat(removal(3, members)).isEqualTo("{'member':'3'}");
  }

  @Test
  void aUserWhoDoesNotExistIsNotNamed() {
    AuthTable users =
        AuthTable.DISABLED.with(
            UserRecord.newBuilder()
                .setUser(User.newBuilder().setName(ByteString.copyFromUtf8("a%b")))
                .build());
    JsonObject unknown = AuditChanges.ofUser("user-passwd", "ann:hunter2");
    AuditChanges.omitUnknownUser(unknown, users);
    assertThat(unknown).isEqualTo(JsonObject.of("action", "user-passwd"));
    JsonObject known = AuditChanges.ofUser("user-passwd", "a%b");
    AuditChanges.omitUnknownUser(known, users);
    assertThat(known).isEqualTo(AuditChanges.ofUser("user-passwd", "a%b"));
  }

  private static String removal(long id, MemberTable members) {
    JsonObject change = AuditChanges.ofMember("member-remove", id);
    AuditChanges.addMemberName(change, members);
    return change.getJsonObject("target").encode().replace('"', '\'');
  }
}
