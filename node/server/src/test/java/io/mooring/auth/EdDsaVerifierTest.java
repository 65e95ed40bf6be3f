package io.mooring.auth;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.net.tls.CertifiedKey;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.auth.PubSecKeyOptions;
import io.vertx.ext.auth.authentication.TokenCredentials;
import io.vertx.ext.auth.jwt.JWTAuth;
import io.vertx.ext.auth.jwt.JWTAuthOptions;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Signature;
import java.util.Arrays;
import java.util.Base64;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The JDK signs, and vertx-auth-jwt, which checks the other algorithms, must agree. */
class EdDsaVerifierTest {

  private static final String HEADER = "{\"alg\":\"EdDSA\"}";
  private static final String CLAIMS = "{\"username\":\"zoë\"}";

  /** The order of Ed25519's base point, from RFC 8032. */
  private static final BigInteger ORDER =
      BigInteger.TWO.pow(252).add(new BigInteger("27742317777372353535851937790883648493"));

  private KeyPair pair;
  private JwtKeys keys;
  private JWTAuth library;

  @BeforeEach
  void makeKeys(@TempDir Path directory) throws Exception {
    pair = KeyPairGenerator.getInstance("Ed25519").generateKeyPair();
    String pem = CertifiedKey.toPem("PUBLIC KEY", pair.getPublic().getEncoded());
    keys = JwtKeys.read("EdDSA", Files.writeString(directory.resolve("public.pem"), pem), null);
    PubSecKeyOptions key = new PubSecKeyOptions().setAlgorithm("EdDSA").setBuffer(pem);
    library = JWTAuth.create(null, new JWTAuthOptions().addPubSecKey(key));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          true  | {"alg":"EdDSA"}
          true  | {"typ":"JWT", "kid":"of another issuer", "alg":"EdDSA"}
          false | {"alg":"none"}
          false | {"alg":"eddsa"}
          false | {"alg":"HS256"}
          false | {"alg":["EdDSA"]}
          false | {}
          false | "EdDSA"
          """)
  void theHeaderMustNameTheAlgorithm(boolean valid, String header) throws Exception {
    assertVerdict(sign(header, CLAIMS), valid);
  }

  @Test
  void claimsMustBeAnObjectAndCannotBeExchanged() throws Exception {
    for (String claims : new String[] {"", "null", "[]", "{"}) {
      assertVerdict(sign(HEADER, claims), false);
    }
    String other = sign(HEADER, "{}");
    assertVerdict(other.replace("." + encode("{}") + ".", "." + encode(CLAIMS) + "."), false);
  }

  @Test
  void aSignatureHasOneForm() throws Exception {
    String text = encode(HEADER) + "." + encode(CLAIMS);
    byte[] signature = signature(text);
    assertVerdict(text + "." + encode(signature), true);
    assertVerdict(text, false);
    assertVerdict(text + "." + encode(new byte[signature.length]), false);
    assertVerdict(text + "." + encode(withOrderAdded(signature)), false);
    // The library pads or cuts a signature to its length. RFC 8032 allows no other length.
    for (int length : new int[] {signature.length - 1, signature.length + 1}) {
      assertThat(keys.verify(text + "." + encode(Arrays.copyOf(signature, length)))).isNull();
    }
  }

  /** The second half is a scalar in little-endian order. The sum fits the same equation. */
  private static byte[] withOrderAdded(byte[] signature) {
    byte[] changed = signature.clone();
    BigInteger rest = ORDER;
    for (int i = signature.length / 2; i < signature.length; i++) {
      rest = rest.add(BigInteger.valueOf(signature[i] & 0xff));
      changed[i] = rest.byteValue();
      rest = rest.shiftRight(8);
    }
    return changed;
  }

  private void assertVerdict(String token, boolean valid) {
    assertThat(keys.verify(token)).as(token).isEqualTo(valid ? new JsonObject(CLAIMS) : null);
    assertThat(library.authenticate(new TokenCredentials(token)).succeeded())
        .as("the library's verdict on %s", token)
        .isEqualTo(valid);
  }

  private String sign(String header, String claims) throws GeneralSecurityException {
    String text = encode(header) + "." + encode(claims);
    return text + "." + encode(signature(text));
  }

  private byte[] signature(String text) throws GeneralSecurityException {
    Signature signer = Signature.getInstance("Ed25519");
    signer.initSign(pair.getPrivate());
    signer.update(text.getBytes(UTF_8));
    return signer.sign();
  }

  private static String encode(String text) {
    return encode(text.getBytes(UTF_8));
  }

  private static String encode(byte[] bytes) {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }
}
