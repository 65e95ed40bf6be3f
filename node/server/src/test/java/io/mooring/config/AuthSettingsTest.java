package io.mooring.config;

import static io.mooring.config.ConfigTestKit.read;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.config.NodeConfig.Auth;
import io.mooring.config.NodeConfig.Jwt;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AuthSettingsTest {

  private static final long SECOND = 1_000_000_000L;

  @Test
  void simpleTokensAreTheDefault() {
    assertThat(read().auth()).isEqualTo(new Auth(10, 300 * SECOND, null));
    assertThat(read("--auth-token-ttl=0").auth().tokenTtlNs()).isEqualTo(300 * SECOND);
    assertThat(read("--auth-token=simple", "--auth-token-ttl=7", "--bcrypt-cost=99").auth())
        .isEqualTo(new Auth(99, 7 * SECOND, null));
  }

  @Test
  void signedTokensHaveTheOptionsOfEtcd() {
    assertThat(
            read("--auth-token=jwt,pub-key=/a,priv-key=b,sign-method=PS384,ttl=1h30m").auth().jwt())
        .isEqualTo(new Jwt("PS384", Path.of("/a"), Path.of("b"), 5_400 * SECOND));
    assertThat(read("--auth-token", "jwt,sign-method=EdDSA,pub-key=k,priv-key=").auth().jwt())
        .isEqualTo(new Jwt("EdDSA", Path.of("k"), null, 300 * SECOND));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "jwt | sign-method must be one of RS256, ",
        "jwt,sign-method=none | sign-method must be one of",
        "jwt,sign-method=ES256K | sign-method must be one of",
        "jwt,sign-method=RS256,ttl=5 | ttl must be a duration such as 5m",
        "jwt,sign-method=RS256,sign-method=RS256 | option \"sign-method\" is specified more than"
            + " once",
        "jwt,RS256 | must be name=value",
        "signed | must be simple, or jwt",
      })
  void wrongKindsOfTokensAreRefusedWithTheRule(String value, String rule) {
    assertThatThrownBy(() -> read("--auth-token=" + value))
        .isInstanceOf(ConfigException.class)
        .hasMessageStartingWith("auth-token: \"" + value + "\": ")
        .hasMessageContaining(rule)
        .hasMessageEndingWith("(flag --auth-token)");
  }
}
