package io.mooring.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.cli.command.Invocation;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/** Runs commands in the process of a test, and keeps what they print. Their exceptions pass. */
public final class Terminal {

  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final ByteArrayOutputStream err = new ByteArrayOutputStream();
  private byte[] input = new byte[0];
  private boolean inputStaysOpen;
  private Map<String, String> environment = Map.of();
  private Clock clock = Clock.systemUTC();
  private volatile Consumer<String> signalHandler = signal -> {};
  private Invocation.Host host =
      new Invocation.Host() {
        @Override
        public void onTerminationSignal(Consumer<String> handler) {
          signalHandler = handler;
        }
      };

  /** Sends a signal such as {@code TERM} to the command that is running on another thread. */
  public void signal(String name) {
    signalHandler.accept(name);
  }

  /** Presses Ctrl-C as soon as a command that stops gracefully listens for it. */
  public Terminal stoppingImmediately() {
    host =
        new Invocation.Host() {
          @Override
          public void onStopSignal(Runnable action) {
            action.run();
          }
        };
    return this;
  }

  /** Lets the commands see a screen, rather than a pipe. */
  public Terminal interactive() {
    host =
        new Invocation.Host() {
          @Override
          public boolean isStdoutTerminal() {
            return true;
          }
        };
    return this;
  }

  /** Lets a person answer the questions for passwords, in this order. */
  public Terminal typing(String... passwords) {
    Iterator<String> answers = List.of(passwords).iterator();
    host =
        new Invocation.Host() {
          @Override
          public boolean isStdinTerminal() {
            return true;
          }

          @Override
          public Optional<String> askPassword(String prompt) {
            return Optional.of(answers.next());
          }
        };
    return this;
  }

  /** Lets the commands find a local cluster with these endpoints. */
  public Terminal beside(String endpoints) {
    host =
        new Invocation.Host() {
          @Override
          public Optional<String> defaultEndpoints() {
            return Optional.of(endpoints);
          }
        };
    return this;
  }

  public Terminal environment(Map<String, String> variables) {
    environment = variables;
    return this;
  }

  public Terminal input(byte[] bytes) {
    input = bytes;
    return this;
  }

  /** Leaves standard input open, so that a read past the input fails instead of blocking. */
  public Terminal keepingInputOpen() {
    inputStaysOpen = true;
    return this;
  }

  public Terminal at(Instant now) {
    clock = Clock.fixed(now, ZoneOffset.UTC);
    return this;
  }

  /** Returns the exit code of the words, which are those of {@code first} and then {@code more}. */
  @SuppressWarnings("InputStreamSlowMultibyteRead") // the superclass reads arrays in bulk
  public int run(String first, List<String> more) {
    List<String> words = new ArrayList<>(List.of(first.split(" ", -1)));
    words.addAll(more);
    return Commands.run(
        words,
        new Invocation(
            new ByteArrayInputStream(input) {
              @Override
              public synchronized int read() {
                if (inputStaysOpen && available() == 0) {
                  throw new AssertionError("the command would wait for more input");
                }
                return super.read();
              }
            },
            new PrintStream(out, true, UTF_8),
            new PrintStream(err, true, UTF_8),
            environment,
            clock,
            host));
  }

  public int run(String first, String... more) {
    return run(first, List.of(more));
  }

  /** Runs a command that must succeed, and returns its standard output. */
  public String output(String first, List<String> more) {
    out.reset();
    int exitCode = run(first, more);
    assertThat(exitCode).as(out() + err()).isZero();
    return out();
  }

  public String output(String first, String... more) {
    return output(first, List.of(more));
  }

  public String out() {
    return out.toString(UTF_8).replace(System.lineSeparator(), "\n");
  }

  public byte[] outBytes() {
    return out.toByteArray();
  }

  /** Returns the options that the commands have named as without effect. */
  public List<String> ignoredOptions() {
    return Pattern.compile("(?m)^mooring: (.+) has no effect: .+$")
        .matcher(err())
        .results()
        .map(line -> line.group(1))
        .toList();
  }

  public String err() {
    return err.toString(UTF_8).replace(System.lineSeparator(), "\n");
  }
}
