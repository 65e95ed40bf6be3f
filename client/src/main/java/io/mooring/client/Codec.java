package io.mooring.client;

import java.util.Objects;
import java.util.function.Function;

/**
 * Converts between objects and stored values. Its functions may be called from several threads
 * concurrently, and throw an unchecked exception for input that they cannot convert.
 */
public final class Codec<T> {

  /** Passes values through unchanged. */
  public static final Codec<Bytes> BYTES = of(bytes -> bytes, bytes -> bytes);

  /** UTF-8 text. Decoding invalid UTF-8 throws {@link IllegalArgumentException}. */
  public static final Codec<String> STRING = text(text -> text, text -> text);

  /** Decimal digits, as {@code etcdctl} prints them. */
  public static final Codec<Long> LONG = text(String::valueOf, Long::valueOf);

  private final Function<? super T, Bytes> encoder;
  private final Function<Bytes, ? extends T> decoder;

  private Codec(Function<? super T, Bytes> encoder, Function<Bytes, ? extends T> decoder) {
    this.encoder = Objects.requireNonNull(encoder, "encoder");
    this.decoder = Objects.requireNonNull(decoder, "decoder");
  }

  /** Returns a codec for a binary format. */
  public static <T> Codec<T> of(
      Function<? super T, Bytes> encoder, Function<Bytes, ? extends T> decoder) {
    return new Codec<>(encoder, decoder);
  }

  /** Returns a codec for a text format, such as JSON, stored as UTF-8. */
  public static <T> Codec<T> text(
      Function<? super T, String> encoder, Function<String, ? extends T> decoder) {
    return new Codec<>(
        value -> Bytes.of(encoder.apply(value)),
        bytes -> {
          if (!bytes.isText()) {
            throw new IllegalArgumentException("the value is not valid UTF-8");
          }
          return decoder.apply(bytes.toString());
        });
  }

  /** Encodes an object as a stored value. */
  public Bytes encode(T value) {
    return Objects.requireNonNull(encoder.apply(value), "the encoder returned null");
  }

  /** Decodes a stored value. */
  public T decode(Bytes bytes) {
    return Objects.requireNonNull(decoder.apply(bytes), "the decoder returned null");
  }
}
