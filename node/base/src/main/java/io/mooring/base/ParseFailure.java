package io.mooring.base;

import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import io.netty.channel.unix.Errors.NativeIoException;
import io.netty.handler.codec.TooLongFrameException;
import io.netty.handler.codec.http2.Http2Exception;
import java.net.SocketException;
import java.net.URISyntaxException;
import java.nio.charset.CharacterCodingException;
import java.util.List;
import java.util.Locale;
import java.util.regex.PatternSyntaxException;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.error.Mark;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.reader.ReaderException;

/**
 * Describes a parse failure by its position and kind. Parsers quote their input, which may contain
 * a secret, so their messages are used only to select one of the fixed phrases in this class. Never
 * log a parser's exception or attach it as a cause. Thread-safe.
 */
public final class ParseFailure {

  private static final int MAX_CAUSES = 8;

  /** The phrase to report for parser messages that contain {@code marker}. */
  private record Kind(String marker, String phrase) {}

  private static final List<Kind> JSON =
      List.of(
          new Kind("Unexpected end-of-input", "unexpected end of input"),
          new Kind("Unrecognized token", "unquoted text; enclose strings in double quotes"),
          new Kind("Unexpected close marker", "mismatched closing bracket"),
          new Kind("expecting a colon", "missing colon after a key"),
          new Kind("expecting comma", "missing comma"),
          new Kind("to start field name", "expected a key in double quotes"),
          new Kind("(non-standard) comment", "comments are not allowed"),
          new Kind("Non-standard token", "invalid number"),
          new Kind("Unexpected character", "unexpected character"),
          new Kind("Illegal unquoted character", "unescaped control character in a string"),
          new Kind("Unrecognized character escape", "invalid escape sequence"),
          new Kind("Invalid numeric value", "invalid number"),
          new Kind("Invalid UTF-8", "invalid UTF-8"),
          new Kind("Duplicate field", "duplicate key"));

  private static final List<Kind> YAML =
      List.of(
          new Kind("found character '\\t", "tab character; indent with spaces"),
          new Kind("found character", "reserved character; enclose the value in quotes"),
          new Kind("found unexpected end of stream", "unexpected end of input; check the quotes"),
          new Kind("found unknown escape", "invalid escape sequence; use single quotes"),
          new Kind("expected escape sequence", "invalid escape sequence; use single quotes"),
          new Kind("found undefined alias", "undefined alias; quote a value that starts with *"),
          new Kind("found duplicate key", "duplicate key"),
          new Kind("mapping values are not", "unexpected colon; check the indentation and quotes"),
          new Kind("could not find expected ':'", "missing colon after a key"),
          new Kind("expected <block end>", "unexpected text; check the indentation and quotes"),
          new Kind("expected ',' or", "missing comma or closing bracket"),
          new Kind("could not determine a constructor", "unsupported tag"),
          new Kind("Global tag is not allowed", "unsupported tag"),
          new Kind("Number of aliases", "too many aliases"),
          new Kind("Nesting Depth exceeded", "nested too deeply"),
          new Kind("The incoming YAML document exceeds", "document too large"));

  private ParseFailure() {}

  /**
   * Returns a single line such as {@code line 3, column 7: duplicate key}, which never quotes the
   * input. It recognizes failures to parse JSON, YAML, URLs, regular expressions, numbers, UTF-8
   * and HTTP, including wrapped ones. Any other failure is described by its class name.
   */
  public static String describe(Throwable failure) {
    Throwable cause = failure;
    for (int depth = 0; cause != null && depth < MAX_CAUSES; depth++) {
      String known = knownDescription(cause);
      if (known != null) {
        return known;
      }
      cause = cause.getCause();
    }
    return "malformed input (" + failure.getClass().getSimpleName() + ")";
  }

  /** Describes why a connection failed, which may be an I/O error or a malformed request. */
  public static String describeConnectionFailure(Throwable failure) {
    if (failure instanceof SocketException || failure instanceof NativeIoException) {
      return failure.toString(); // from the operating system, which never sees the content
    }
    return failure instanceof Http2Exception || failure instanceof TooLongFrameException
        ? describe(failure)
        : failure.getClass().getSimpleName();
  }

  private static @Nullable String knownDescription(Throwable failure) {
    if (failure instanceof URISyntaxException url) {
      // The reason is one of the JDK's fixed phrases. Only getMessage() adds the input.
      return positionPrefix(url.getIndex()) + url.getReason().toLowerCase(Locale.ROOT);
    }
    if (failure instanceof PatternSyntaxException pattern) {
      return positionPrefix(pattern.getIndex()) + "invalid regular expression";
    }
    if (failure instanceof NumberFormatException) {
      return "invalid number";
    }
    if (failure instanceof CharacterCodingException) {
      return "invalid UTF-8";
    }
    if (failure instanceof Http2Exception http2) {
      return "HTTP/2 " + http2.error();
    }
    if (failure instanceof TooLongFrameException) {
      return "request line, header or frame too long";
    }
    if (failure instanceof JsonProcessingException json) {
      return describeJson(json);
    }
    return failure instanceof YAMLException yaml ? describeYaml(yaml) : null;
  }

  private static String describeJson(JsonProcessingException failure) {
    if (failure instanceof StreamConstraintsException) {
      return "value too long or nested too deeply";
    }
    JsonLocation location = failure.getLocation();
    return (location == null ? "" : positionPrefix(location.getLineNr(), location.getColumnNr()))
        + findPhrase(JSON, failure.getOriginalMessage());
  }

  private static String describeYaml(YAMLException failure) {
    if (failure instanceof ReaderException reader) {
      return positionPrefix(reader.getPosition()) + "control character or invalid UTF-8";
    }
    if (failure instanceof MarkedYAMLException marked) {
      Mark location = marked.getProblemMark();
      return (location == null
              ? ""
              : positionPrefix(location.getLine() + 1, location.getColumn() + 1))
          + findPhrase(YAML, marked.getProblem());
    }
    return findPhrase(YAML, failure.getMessage());
  }

  private static String findPhrase(List<Kind> kinds, @Nullable String message) {
    for (Kind kind : kinds) {
      if (message != null && message.contains(kind.marker())) {
        return kind.phrase();
      }
    }
    return "syntax error";
  }

  private static String positionPrefix(int index) {
    return index < 0 ? "" : "character " + (index + 1) + ": ";
  }

  private static String positionPrefix(int line, int column) {
    return "line " + line + ", column " + column + ": ";
  }
}
