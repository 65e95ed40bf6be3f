package io.mooring.machine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.list;
import static org.assertj.core.api.InstanceOfAssertFactories.type;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.mooring.api.authpb.Permission;
import io.mooring.api.error.EtcdError;
import io.mooring.api.etcdserverpb.AuthRoleGetResponse;
import io.mooring.api.internalpb.AuthCommand;
import io.mooring.api.internalpb.Command;
import io.mooring.api.testing.Covers;
import io.mooring.machine.auth.AuthTable;
import io.mooring.machine.auth.Authorizer;
import io.mooring.machine.auth.Caller;
import io.mooring.machine.mvcc.KeyRange;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Users, roles and permissions in the replicated state. */
class AuthStoreTest {

  @TempDir Path directory;

  @SuppressWarnings("NullAway.Init") // set before each
  private MachineFixture fixture;

  @BeforeEach
  void open() {
    fixture = new MachineFixture(directory);
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  /** Applies an {@link AuthCommand} in text format, proposed by the user root. */
  private Outcome apply(String command) {
    AuthCommand.Builder auth = AuthCommand.newBuilder();
    try {
      TextFormat.merge(command, auth);
    } catch (TextFormat.ParseException e) {
      throw new AssertionError(command, e);
    }
    return fixture.apply(
        Command.newBuilder().setUser("root").setAuthRevision(-1).setAuth(auth).build());
  }

  private void done(String... commands) {
    for (String command : commands) {
      assertThat(apply(command).rejection()).as(command).isNull();
    }
  }

  private AuthTable table() {
    return fixture.view().auth();
  }

  private void enable() {
    done("user_add { name: 'root' }", "user_grant_role { user: 'root' role: 'root' }", "enable {}");
  }

  @Test
  @Covers("B52")
  void authenticationNeedsARootUserWithTheRootRole() {
    assertThat(apply("enable {}").rejection()).isEqualTo(EtcdError.ROOT_USER_MISSING);
    done("user_add { name: 'root' }");
    assertThat(apply("enable {}").rejection()).isEqualTo(EtcdError.ROOT_ROLE_MISSING);
    done("user_grant_role { user: 'root' role: 'root' }", "enable {}", "enable {}");
    assertThat(table().enabled()).isTrue();
  }

  @Test
  @Covers({"B54", "B55", "B56"})
  void invalidRequestsChangeNothing() {
    done("role_add { name: 'r' }", "user_add { name: 'u' }");
    long revision = table().revision();
    assertThat(apply("user_add { }").rejection()).isEqualTo(EtcdError.USER_EMPTY);
    assertThat(apply("user_add { name: 'u' }").rejection()).isEqualTo(EtcdError.USER_EXISTS);
    assertThat(apply("role_add { }").rejection()).isEqualTo(EtcdError.ROLE_EMPTY);
    assertThat(apply("role_add { name: 'r' }").rejection()).isEqualTo(EtcdError.ROLE_EXISTS);
    assertThat(apply("role_grant_permission { name: 'r' }").rejection())
        .isEqualTo(EtcdError.PERMISSION_NOT_GIVEN);
    assertThat(apply("role_grant_permission { name: 'r' perm { } }").rejection())
        .isEqualTo(EtcdError.INVALID_AUTH_MANAGEMENT);
    assertThat(
            apply("role_grant_permission { name: 'r' perm { key: 'b' range_end: 'a' } }")
                .rejection())
        .isEqualTo(EtcdError.INVALID_AUTH_MANAGEMENT);
    assertThat(table().revision()).isEqualTo(revision);
  }

  @Test
  @Covers("B57")
  void rootCannotBeRemovedWhileAuthenticationIsOn() {
    enable();
    done("role_add { name: 'root' }");
    for (String command :
        new String[] {
          "user_delete { name: 'root' }",
          "role_delete { role: 'root' }",
          "user_revoke_role { name: 'root' role: 'root' }"
        }) {
      assertThat(apply(command).rejection()).isEqualTo(EtcdError.INVALID_AUTH_MANAGEMENT);
    }
    done("disable {}", "user_delete { name: 'root' }");
  }

  @Test
  void aPermissionGrantedAgainIsReplaced() {
    done("role_add { name: 'r' }");
    done("role_grant_permission { name: 'r' perm { permType: READWRITE key: 'a' } }");
    done("role_grant_permission { name: 'r' perm { key: 'a' range_end: 'c' } }");
    done("role_grant_permission { name: 'r' perm { permType: READ key: 'a' } }");
    Outcome answer = apply("role_get { role: 'r' }");
    assertThat(answer.response())
        .asInstanceOf(type(AuthRoleGetResponse.class))
        .extracting(AuthRoleGetResponse::getPermList, list(Permission.class))
        .extracting(permission -> permission.getPermType().name())
        .containsExactly("READ", "READ");
  }

  @Test
  void tokensEndWithTheirPasswordTheirUserAndWithAuthentication() {
    enable();
    done("user_add { name: 'u' }");
    long added = table().credentialRevision("u");
    done("role_add { name: 'r' }", "user_grant_role { user: 'u' role: 'r' }");
    assertThat(table().credentialRevision("u")).isEqualTo(added);
    done("user_change_password { name: 'u' }");
    assertThat(table().credentialRevision("u")).isEqualTo(table().revision()).isGreaterThan(added);
    assertThat(
            apply("issue_token { user: 'u' digest: 'd' credential_revision: " + added + " }")
                .rejection())
        .isEqualTo(EtcdError.OLD_AUTH_REVISION);
    done("disable {}", "enable {}");
    assertThat(table().credentialRevision("u")).isEqualTo(table().revision());
    done("user_delete { name: 'u' }");
    assertThat(table().credentialRevision("u")).isEqualTo(Long.MAX_VALUE);
  }

  @Test
  @Covers("M14")
  void aRestartRestoresEverything() {
    enable();
    done("role_add { name: 'r' }", "user_add { name: 'u' hashedPassword: 'cGFzcw==' }");
    done("role_grant_permission { name: 'r' perm { key: 'a' range_end: '\\000' } }");
    done("user_grant_role { user: 'u' role: 'r' }");
    AuthTable before = table();
    long hash = fixture.machine.stateHash();
    fixture.restart();
    assertThat(fixture.machine.stateHash()).isEqualTo(hash);
    AuthTable after = table();
    assertThat(after.state()).isEqualTo(before.state());
    assertThat(after.userNames()).containsExactly("root", "u");
    assertThat(after.userRecord("u")).isEqualTo(before.userRecord("u"));
    assertThat(after.role("r")).isEqualTo(before.role("r"));
  }

  @Test
  void theRolesOfAUserAreInTheOrderOfTheirUnsignedBytes() {
    done("user_add { name: 'u' }");
    for (String role : List.of("b", "ä", "B")) {
      done("role_add { name: '" + role + "' }");
      done("user_grant_role { user: 'u' role: '" + role + "' }");
    }

    assertThat(table().user("u").getRolesList()).containsExactly("B", "b", "ä");
  }

  @Test
  void oneWritableKeyIsEnoughToWriteSomeOfARange() {
    enable();
    done("role_add { name: 'r' }", "user_add { name: 'u' }");
    done("role_grant_permission { name: 'r' perm { permType: WRITE key: 'a/1' } }");
    done("role_grant_permission { name: 'r' perm { permType: READ key: 'b/1' } }");
    done("user_grant_role { user: 'u' role: 'r' }");

    assertThat(mayWriteAny("u", "a/")).isTrue();
    assertThat(mayWriteAny("u", "b/")).isFalse();
    assertThat(mayWriteAny("root", "b/")).isTrue();
  }

  private boolean mayWriteAny(String user, String prefix) {
    KeyRange keys = KeyRange.ofPrefix(ByteString.copyFromUtf8(prefix));
    return Authorizer.mayWriteAny(table(), new Caller(user, table().revision()), keys);
  }
}
