package io.mooring.auth;

import io.mooring.api.error.Secrets;
import io.mooring.api.os.ByteOrderMark;
import io.mooring.base.IoReason;
import io.mooring.net.tls.CertifiedKey;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.auth.JWTOptions;
import io.vertx.ext.auth.PubSecKeyOptions;
import io.vertx.ext.auth.User;
import io.vertx.ext.auth.authentication.TokenCredentials;
import io.vertx.ext.auth.jwt.JWTAuth;
import io.vertx.ext.auth.jwt.JWTAuthOptions;
import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.sec.SECObjectIdentifiers;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.crypto.params.AsymmetricKeyParameter;
import org.bouncycastle.crypto.params.ECNamedDomainParameters;
import org.bouncycastle.crypto.params.ECPrivateKeyParameters;
import org.bouncycastle.crypto.params.ECPublicKeyParameters;
import org.bouncycastle.crypto.params.Ed25519PrivateKeyParameters;
import org.bouncycastle.crypto.params.Ed25519PublicKeyParameters;
import org.bouncycastle.crypto.params.RSAKeyParameters;
import org.bouncycastle.crypto.params.RSAPrivateCrtKeyParameters;
import org.bouncycastle.crypto.util.PrivateKeyFactory;
import org.bouncycastle.crypto.util.PublicKeyFactory;
import org.bouncycastle.crypto.util.SubjectPublicKeyInfoFactory;
import org.bouncycastle.math.ec.FixedPointCombMultiplier;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;
import org.jspecify.annotations.Nullable;

/**
 * The keys that sign and verify tokens, read from the same files that etcd accepts. Private keys
 * are PKCS #8, PKCS #1 or SEC 1 in PEM format. Public keys are also PEM, and may be given as a
 * certificate. An HMAC key is the entire, unmodified content of its file: it may be binary, and
 * every verifier, including etcd, must use the same bytes. Immutable.
 */
public final class JwtKeys {

  /** Verifies tokens with one key and one algorithm. Ignores expiry. */
  interface Verifier {
    /**
     * Returns the claims, or null if the signature is invalid. May throw if the token is malformed.
     */
    @Nullable JsonObject claimsOf(String token);
  }

  /** Long enough for every RSA algorithm. Shorter keys are accepted where they work. */
  private static final int SAFE_RSA_BITS = 2048;

  private final JWTAuth provider;
  private final Verifier verifier;
  private final boolean canSign;

  private JwtKeys(JWTAuth provider, Verifier verifier, boolean canSign) {
    this.provider = provider;
    this.verifier = verifier;
    this.canSign = canSign;
  }

  /** Returns a signed token. Requires a {@linkplain #canSign signing key}. */
  String sign(JsonObject claims) {
    return provider.generateToken(claims);
  }

  /**
   * Returns a token's claims, or null if it is malformed or its signature is invalid. Ignores
   * expiry.
   */
  @Nullable JsonObject verify(String token) {
    try {
      return verifier.claimsOf(token);
    } catch (RuntimeException malformed) {
      return null;
    }
  }

  /** Returns whether a private key or HMAC secret is configured. */
  boolean canSign() {
    return canSign;
  }

  /**
   * Reads the keys and tests that they work. Blocks.
   *
   * @param algorithm one of the names that etcd supports, such as RS256
   * @param publicKey optional if there is a private key; ignored for HMAC
   * @param privateKey if null, tokens can be verified but not signed
   * @throws IllegalArgumentException if a key is unusable; the message names the file and the
   *     problem
   */
  public static JwtKeys read(
      String algorithm, @Nullable Path publicKey, @Nullable Path privateKey) {
    JWTAuthOptions options =
        new JWTAuthOptions()
            .setJWTOptions(
                new JWTOptions()
                    .setAlgorithm(algorithm)
                    .setNoTimestamp(true)
                    .setIgnoreExpiration(true));
    AsymmetricKeyParameter verificationKey = null;
    if (algorithm.startsWith("HS")) {
      options.addPubSecKey(keyOptions(algorithm, readSecret(privateKey)));
    } else {
      verificationKey = addKeyPair(options, algorithm, publicKey, privateKey);
    }
    boolean canSign = privateKey != null;
    try {
      JWTAuth provider = JWTAuth.create(null, options);
      Verifier verifier =
          verificationKey instanceof Ed25519PublicKeyParameters key
              ? new EdDsaVerifier(key)
              : token -> claimsOf(token, provider);
      JwtKeys keys = new JwtKeys(provider, verifier, canSign);
      if (canSign && keys.verify(keys.sign(new JsonObject())) == null) {
        throw new IllegalStateException("its signatures are invalid");
      }
      return keys;
    } catch (RuntimeException unusable) {
      Path file = privateKey == null ? publicKey : privateKey;
      throw invalidKey(
          file, "cannot be used with " + algorithm + ": " + unusableReason(verificationKey));
    }
  }

  /** The provider's own message is not used, because it may quote the key. */
  private static String unusableReason(@Nullable AsymmetricKeyParameter key) {
    if (key instanceof RSAKeyParameters rsa && rsa.getModulus().bitLength() < SAFE_RSA_BITS) {
      return "the key is too short (%s bits); use at least %s"
          .formatted(rsa.getModulus().bitLength(), SAFE_RSA_BITS);
    }
    return "the key is corrupt, or this JVM does not support it";
  }

  private static @Nullable JsonObject claimsOf(String token, JWTAuth provider) {
    Future<User> user = provider.authenticate(new TokenCredentials(token));
    return user.failed() ? null : user.result().attributes().getJsonObject("accessToken");
  }

  private static Buffer readSecret(@Nullable Path file) {
    if (file == null) {
      throw new IllegalArgumentException(
          "priv-key is required: set it to the file that contains the secret");
    }
    try {
      byte[] secret = Files.readAllBytes(file);
      if (secret.length == 0) {
        throw invalidKey(file, "must not be empty");
      }
      return Buffer.buffer(secret);
    } catch (IOException e) {
      // Omit the path: if it is not a file, it may be the secret itself.
      throw new IllegalArgumentException(
          "cannot read the secret from the priv-key file: " + IoReason.withoutPath(e));
    }
  }

  /** Adds the configured keys to {@code options}, and returns the public key. */
  private static AsymmetricKeyParameter addKeyPair(
      JWTAuthOptions options,
      String algorithm,
      @Nullable Path publicFile,
      @Nullable Path privateFile) {
    AsymmetricKeyParameter verificationKey =
        publicFile == null ? null : readPublicKey(publicFile, algorithm);
    if (privateFile != null) {
      PrivateKeyInfo signingKey = readPrivateKey(privateFile);
      AsymmetricKeyParameter derivedPublicKey = publicKeyOf(signingKey, privateFile);
      checkKeyType(derivedPublicKey, algorithm, privateFile);
      if (verificationKey != null
          && !Arrays.equals(encode(verificationKey), encode(derivedPublicKey))) {
        throw invalidKey(publicFile, "is not the public key of " + privateFile);
      }
      verificationKey = derivedPublicKey;
      options.addPubSecKey(
          keyOptions(
              algorithm, CertifiedKey.toPem("PRIVATE KEY", encode(signingKey, privateFile))));
    }
    if (verificationKey == null) {
      throw new IllegalArgumentException("priv-key or pub-key must be set to a key file");
    }
    options.addPubSecKey(
        keyOptions(algorithm, CertifiedKey.toPem("PUBLIC KEY", encode(verificationKey))));
    return verificationKey;
  }

  private static PrivateKeyInfo readPrivateKey(Path file) {
    if (readFirstKey(file) instanceof PrivateKeyInfo key) {
      return key;
    }
    throw invalidKey(file, "must contain an unencrypted private key in PEM format");
  }

  private static AsymmetricKeyParameter readPublicKey(Path file, String algorithm) {
    if (!(readFirstKey(file) instanceof SubjectPublicKeyInfo info)) {
      throw invalidKey(file, "must contain a public key or a certificate in PEM format");
    }
    AsymmetricKeyParameter key;
    try {
      key = PublicKeyFactory.createKey(info);
    } catch (IOException | RuntimeException e) {
      throw invalidKey(file, "contains a malformed or unsupported public key");
    }
    checkKeyType(key, algorithm, file);
    return key;
  }

  /** Returns a {@link PrivateKeyInfo}, a {@link SubjectPublicKeyInfo}, or null. */
  private static @Nullable Object readFirstKey(Path file) {
    String text = readText(file);
    try (PEMParser parser = new PEMParser(new StringReader(text))) {
      for (Object part = parser.readObject(); part != null; part = parser.readObject()) {
        if (part instanceof PEMKeyPair pair) {
          return pair.getPrivateKeyInfo();
        } else if (part instanceof X509CertificateHolder certificate) {
          return certificate.getSubjectPublicKeyInfo();
        } else if (part instanceof PrivateKeyInfo || part instanceof SubjectPublicKeyInfo) {
          return part;
        }
        // OpenSSL writes the parameters of an elliptic curve before the key.
      }
      return null;
    } catch (IOException | RuntimeException e) {
      throw invalidKey(file, "is not valid PEM; check that it was copied completely");
    }
  }

  private static String readText(Path file) {
    try {
      return new String(
          ByteOrderMark.remove(Files.readAllBytes(file)), StandardCharsets.ISO_8859_1);
    } catch (IOException e) {
      throw invalidKey(file, "cannot be read: " + IoReason.withoutPath(e));
    }
  }

  private static AsymmetricKeyParameter publicKeyOf(PrivateKeyInfo info, Path file) {
    try {
      AsymmetricKeyParameter key = PrivateKeyFactory.createKey(info);
      if (key instanceof RSAPrivateCrtKeyParameters rsa) {
        return new RSAKeyParameters(false, rsa.getModulus(), rsa.getPublicExponent());
      } else if (key instanceof ECPrivateKeyParameters ec) {
        return new ECPublicKeyParameters(
            new FixedPointCombMultiplier().multiply(ec.getParameters().getG(), ec.getD()),
            ec.getParameters());
      } else if (key instanceof Ed25519PrivateKeyParameters ed) {
        return ed.generatePublicKey();
      }
    } catch (IOException | RuntimeException e) {
      throw invalidKey(file, "contains a malformed or unsupported private key");
    }
    throw invalidKey(file, "must contain an RSA, EC or Ed25519 key");
  }

  private static void checkKeyType(AsymmetricKeyParameter key, String algorithm, Path file) {
    boolean typeMatches;
    String requiredType;
    switch (algorithm) {
      case "ES256" -> {
        typeMatches = isOnCurve(SECObjectIdentifiers.secp256r1, key);
        requiredType = "an EC key on the curve P-256";
      }
      case "ES384" -> {
        typeMatches = isOnCurve(SECObjectIdentifiers.secp384r1, key);
        requiredType = "an EC key on the curve P-384";
      }
      case "ES512" -> {
        typeMatches = isOnCurve(SECObjectIdentifiers.secp521r1, key);
        requiredType = "an EC key on the curve P-521";
      }
      case EdDsaVerifier.ALGORITHM -> {
        typeMatches = key instanceof Ed25519PublicKeyParameters;
        requiredType = "an Ed25519 key";
      }
      default -> {
        typeMatches = key instanceof RSAKeyParameters;
        requiredType = "an RSA key";
      }
    }
    if (!typeMatches) {
      throw invalidKey(file, "must contain " + requiredType + " for " + algorithm);
    }
  }

  private static boolean isOnCurve(ASN1ObjectIdentifier curve, AsymmetricKeyParameter key) {
    return key instanceof ECPublicKeyParameters ec
        && ec.getParameters() instanceof ECNamedDomainParameters named
        && named.getName().equals(curve);
  }

  private static byte[] encode(AsymmetricKeyParameter publicKey) {
    try {
      return SubjectPublicKeyInfoFactory.createSubjectPublicKeyInfo(publicKey).getEncoded();
    } catch (IOException e) {
      throw new IllegalStateException(e); // The key has just been decoded.
    }
  }

  /** Encodes a key without its optional fields, which some JDK versions cannot parse. */
  private static byte[] encode(PrivateKeyInfo key, Path file) {
    try {
      return new PrivateKeyInfo(key.getPrivateKeyAlgorithm(), key.parsePrivateKey()).getEncoded();
    } catch (IOException e) {
      throw invalidKey(file, "contains an unsupported private key");
    }
  }

  private static PubSecKeyOptions keyOptions(String algorithm, String pem) {
    return keyOptions(algorithm, Buffer.buffer(pem));
  }

  private static PubSecKeyOptions keyOptions(String algorithm, Buffer key) {
    return new PubSecKeyOptions().setAlgorithm(algorithm).setBuffer(key);
  }

  private static IllegalArgumentException invalidKey(@Nullable Path file, String reason) {
    return new IllegalArgumentException(Secrets.singleValue(String.valueOf(file)) + ": " + reason);
  }
}
