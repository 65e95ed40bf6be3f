package io.mooring.auth;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import org.bouncycastle.crypto.params.Ed25519PublicKeyParameters;
import org.bouncycastle.crypto.signers.Ed25519Signer;
import org.jspecify.annotations.Nullable;

/**
 * Verifies EdDSA tokens with Bouncy Castle. When a member fails, the other members must verify the
 * tokens of all its clients before their leases expire. The JDK's Ed25519, which vertx-auth-jwt
 * always uses, takes 2 to 6 ms of CPU time per token; Bouncy Castle takes a sixth of that.
 */
record EdDsaVerifier(Ed25519PublicKeyParameters key) implements JwtKeys.Verifier {

  static final String ALGORITHM = "EdDSA";

  @Override
  public @Nullable JsonObject claimsOf(String token) {
    String[] parts = token.split("\\.", -1);
    if (parts.length != 3 || !hasValidSignature(parts[0] + "." + parts[1], parts[2])) {
      return null;
    }
    return ALGORITHM.equals(decodeJson(parts[0]).getValue("alg")) ? decodeJson(parts[1]) : null;
  }

  private boolean hasValidSignature(String text, String signature) {
    byte[] message = text.getBytes(StandardCharsets.UTF_8);
    Ed25519Signer signer = new Ed25519Signer();
    signer.init(false, key);
    signer.update(message, 0, message.length);
    return signer.verifySignature(Base64.getUrlDecoder().decode(signature));
  }

  private static JsonObject decodeJson(String part) {
    return new JsonObject(Buffer.buffer(Base64.getUrlDecoder().decode(part)));
  }
}
