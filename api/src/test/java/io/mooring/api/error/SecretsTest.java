package io.mooring.api.error;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SecretsTest {
  @Test
  void aPasswordOfAnyCharactersIsHidden() {
    List<String> parts =
        List.of("Z", "Z", "Z", "@", ":", "/", "://", ",", " ", "=", "\n", "%", "#", "token=");
    Random random = new Random(1);
    for (int round = 0; round < 1_000; round++) {
      String password =
          "Z" + String.join("", random.ints(5, 0, parts.size()).mapToObj(parts::get).toList());
      for (String form :
          List.of(
              "http://ann:%s@a:1",
              "ann:%s@a",
              "b=http:/ann:%s@a",
              "db.password=%s",
              "--user=ann:%s",
              "http://u:Z@a?token=%s")) {
        assertThat(Secrets.hide(form.formatted(password))).as(form, password).doesNotContain("Z");
        assertThat(Secrets.safePrefix(form.formatted(password))).as(password).doesNotContain("Z");
      }
      assertThat(
              Secrets.hideInCommand(
                  List.of(
                      "-user",
                      "ann:" + password,
                      "--to-password",
                      password,
                      "-DkeyStorePassword=" + password,
                      "get")))
          .isEqualTo("-user ann:... --to-password ... -DkeyStorePassword=... get");
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "a=http://a:1,b=http://b:1",
        "/work@2/data",
        "--auth-token=simple",
        "/run/secret/a.key"
      })
  void otherValuesStay(String value) {
    assertThat(Secrets.hide(value)).isEqualTo(value);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "a=http://a:1, b=https://[::1]:2/ | a=http://a:1, b=https://[::1]:2/",
        "/Users/Ann Lee/work@2 | /Users/Ann Lee/work@2",
        "10.0.0.0/8,fd00::/8 | 10.0.0.0/8,fd00::/8",
        "ann:Z | ann:...",
        "db.pw: Z | db.pw:...",
        "any=Z | any=...",
        "/data --any Z | /data ...",
        "http://Z:1,Z@a:1 | http://...",
        "http://a:1/?Z | http://a:1/...",
        "-----BEGIN KEY----- Z | -----BEGIN ..."
      })
  void onlyThePlainStartOfATextIsKept(String text, String kept) {
    assertThat(Secrets.safePrefix(text)).isEqualTo(kept);
  }

  @Test
  void aMessageKeepsItsReason() {
    assertThat(
            Secrets.hideInMessage(
                "cannot read -----BEGIN KEY-----\nZ\n-----END KEY-----: no such file"))
        .isEqualTo("cannot read -----BEGIN ...: no such file");
    assertThat(Secrets.hideInMessage("http://ann:Z@a:1 is away"))
        .isEqualTo("http://...@a:1 is away");
  }
}
