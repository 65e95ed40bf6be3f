package io.mooring.server.config;

import io.mooring.base.MemberUrl;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The value of a flag, with its source. Methods that read the value as a number, a duration or URLs
 * throw a {@link ConfigException} with the flag, the value and the rule when it does not fit.
 *
 * @param flag the flag that is set
 * @param value the text as the user has written it
 * @param source the layer that sets it
 * @param origin the place for error messages, such as {@code flag --name}
 */
record Setting(Flag flag, String value, Source source, String origin) {

  /** Layers of settings; the first one that sets a flag wins. */
  enum Source {
    FLAG,
    ENVIRONMENT,
    FILE,
    DEFAULT
  }

  /** Returns an exception with the flag, its value, the rule, and the place of the setting. */
  ConfigException refuse(String rule) {
    String place = source == Source.DEFAULT ? "" : " (" + origin + ")";
    return ConfigException.rule(flag.name(), printable(), rule + place);
  }

  /** The value without secrets: those of some flags, and the user and password in a URL. */
  String printable() {
    return flag.isSecret() ? "..." : value.replaceAll("://\\S*@", "://...@");
  }

  /** Reads a switch, whose form {@link #checkForm} has checked. */
  boolean isTrue() {
    return value.equals("true");
  }

  /** Reads one of several words. */
  String oneOf(List<String> words) {
    if (!words.contains(value)) {
      throw refuse("must be one of " + String.join(", ", words));
    }
    return value;
  }

  /** Reads a whole number from {@code min} to {@code max}. */
  long number(long min, long max) {
    long number = number();
    if (number < min || number > max) {
      throw refuse("must be from " + min + " to " + max);
    }
    return number;
  }

  private long number() {
    try {
      return Long.parseLong(value);
    } catch (NumberFormatException e) {
      throw refuse("must be a whole number");
    }
  }

  /** Reads a duration of 0 or more. As in etcd, a bare number in a file is in nanoseconds. */
  long durationNs() {
    Long ns =
        source == Source.FILE && value.matches("[0-9]{1,18}")
            ? Long.valueOf(value)
            : GoDuration.parse(value);
    if (ns == null) {
      throw refuse("must be a duration such as 100ms, 10s or 1h30m");
    }
    if (ns < 0) {
      throw refuse("must not be negative");
    }
    return ns;
  }

  /** Reads a list of words, without those that are empty. */
  List<String> list() {
    return Stream.of(value.split(",", -1)).map(String::strip).filter(s -> !s.isEmpty()).toList();
  }

  /** Reads a path that is this value or a part of it; null if it is empty. */
  @Nullable Path path(String text) {
    try {
      return text.isEmpty() ? null : Path.of(text);
    } catch (InvalidPathException e) {
      throw refuse("must be a path");
    }
  }

  /** Reads URLs to listen on. As in etcd, a host is an IP address or localhost. */
  List<URI> listenUrls() {
    List<URI> urls = urls();
    for (URI url : urls) {
      if (MemberUrl.socketPath(url) != null) {
        continue;
      }
      if (!MemberUrl.host(url).equals("localhost") && !MemberUrl.hasIpAddress(url)) {
        throw refuse("host must be an IP address or localhost");
      }
    }
    return urls;
  }

  /** Reads a list of URLs with any host. */
  List<URI> urls() {
    List<URI> urls = new ArrayList<>();
    for (String part : value.split(",", -1)) {
      URI url = url(part.strip());
      if (urls.contains(url)) {
        throw refuse("the same URL is given twice");
      }
      urls.add(url);
    }
    return List.copyOf(urls);
  }

  /** Reads a URL that is a part of this value. */
  URI url(String text) {
    URI url;
    try {
      url = new URI(text);
    } catch (URISyntaxException e) {
      throw refuse("must be a list of URLs like http://127.0.0.1:2379");
    }
    String fault = MemberUrl.fault(url);
    if (fault != null) {
      throw refuse(fault);
    }
    return url;
  }

  /** Checks numbers, durations and switches, also for flags that have no effect in this version. */
  void checkForm() {
    switch (flag.kind()) {
      case NUMBER -> number();
      case DURATION -> durationNs();
      case SWITCH -> {
        if (!value.equals("true") && !value.equals("false")) {
          throw refuse("must be true or false");
        }
      }
      case TEXT, LIST, URLS, FILE -> {}
    }
  }
}
