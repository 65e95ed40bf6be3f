package io.mooring.cli.keys;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.api.os.FileOps;
import io.mooring.api.os.ProcessTree;
import io.mooring.api.os.Signals;
import io.mooring.base.StartupException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Has the launcher's shell run the command. This is the JVM's side of {@code lock.sh}, which
 * describes the processes involved. They communicate through files in a private directory.
 */
public final class LauncherJob implements LockedJob {

  /** The variable in which the launcher names the directory. */
  public static final String DIRECTORY_VARIABLE = "MOORING_LOCK_DIRECTORY";

  private static final long POLL_INTERVAL_MS = 50;

  /** The threads and processes that the holder and the launcher start before the command runs. */
  private static final int TASKS_NEEDED = 10;

  /** How far apart the launcher and the witness may report a signal that was sent to both. */
  private static final long BROADCAST_WINDOW_MS = 250;

  private final Path directory;
  private final InputStream events;
  private final OutputStream fifo;
  private final SignalListener listener;
  private final int trailingWords;
  private final ProcessHandle launcher = ProcessHandle.current().parent().orElseThrow();
  private final ScheduledExecutorService poller = Executors.newSingleThreadScheduledExecutor();
  private final CompletableFuture<Started> started = new CompletableFuture<>();
  private final CompletableFuture<Integer> exitCode = new CompletableFuture<>();

  // The remaining fields are guarded by this.
  private final Map<String, Optional<ProcessHandle>> processes = new HashMap<>();
  private final Map<String, Long> lastBroadcastNs = new HashMap<>();
  private String incompleteLine = "";
  private String key = "";
  private boolean launcherExited;
  private boolean closed;

  private LauncherJob(
      Path directory,
      InputStream events,
      OutputStream fifo,
      int trailingWords,
      SignalListener listener) {
    this.directory = directory;
    this.trailingWords = trailingWords;
    this.listener = listener;
    this.events = events;
    this.fifo = fifo;
  }

  /**
   * Fails if the inherited limits leave no room for the client's threads. They start on demand, and
   * a call whose thread cannot start never completes.
   */
  public static void checkThreadLimit() {
    Semaphore exit = new Semaphore(0);
    try {
      for (int i = 0; i < TASKS_NEEDED; i++) {
        Thread.ofPlatform().daemon().start(exit::acquireUninterruptibly);
      }
    } catch (OutOfMemoryError e) {
      throw new StartupException(
          "lock: cannot start enough threads; raise the limit on processes (ulimit -u) or virtual"
              + " memory (ulimit -v)");
    } finally {
      exit.release(TASKS_NEEDED);
    }
  }

  /**
   * Starts to listen for signals.
   *
   * @param trailingWords how many of the launcher's last arguments make up the command, or 0 if
   *     there are options among its words
   */
  static LauncherJob open(Path directory, int trailingWords, SignalListener listener) {
    try {
      InputStream events = Files.newInputStream(directory.resolve("events"));
      OutputStream fifo =
          Files.newOutputStream(directory.resolve("holder"), StandardOpenOption.WRITE);
      LauncherJob job = new LauncherJob(directory, events, fifo, trailingWords, listener);
      Files.createFile(directory.resolve("listening"));
      job.poller.execute(Signals::prepareToSend); // while the lock is being acquired
      var _ =
          job.poller.scheduleWithFixedDelay(job::poll, 0, POLL_INTERVAL_MS, TimeUnit.MILLISECONDS);
      return job;
    } catch (IOException e) {
      throw failure(e);
    }
  }

  /**
   * Serves the launcher in a JVM of its own. Without arguments, creates the directory and prints
   * {@code lock.sh}. Given the directory of a holder that has died, and its events as input, kills
   * its command.
   */
  public static void runHelper(List<String> args, InputStream in, PrintStream out) {
    try {
      if (args.isEmpty()) {
        try (InputStream script = LauncherJob.class.getResourceAsStream("lock.sh")) {
          out.println("_lock_directory=" + quote(createDirectory()));
          Objects.requireNonNull(script).transferTo(out);
        }
      } else {
        LauncherJob job =
            new LauncherJob(
                Path.of(args.getFirst()),
                in,
                OutputStream.nullOutputStream(),
                0,
                (name, forward) -> {});
        job.abort();
        job.deleteDirectory();
      }
    } catch (IOException e) {
      throw failure(e);
    }
  }

  /** Falls back to other file systems, so that a job can run when one is full or read-only. */
  private static String createDirectory() {
    String cause = "";
    for (String parent : List.of(System.getenv().getOrDefault("TMPDIR", ""), "/tmp", "/dev/shm")) {
      try {
        if (parent.startsWith("/")) {
          Path directory = Files.createTempDirectory(Path.of(parent), "mooring-lock-");
          try {
            // The first byte allocates a block, so that events fit even if the disk fills up.
            Files.writeString(directory.resolve("events"), "\n");
            FileOps.createFifo(directory.resolve("holder"));
            return directory.toString();
          } catch (IOException e) {
            FileOps.deleteTree(directory);
            throw e;
          }
        }
      } catch (IOException | InvalidPathException e) {
        cause = cause.isEmpty() ? e.toString() : cause;
      }
    }
    throw new StartupException(
        "lock: cannot create temporary files (" + cause + "); set TMPDIR to a writable directory");
  }

  @Override
  public synchronized CompletableFuture<Started> start(
      List<String> command, Map<String, String> variables) {
    List<String> script = new ArrayList<>();
    variables.forEach((name, value) -> script.add("export " + name + "=" + quote(value)));
    // The shell's own arguments are exact, whereas the JVM has decoded its copy.
    script.add(
        trailingWords > 0
            ? "shift $(($# - " + trailingWords + "))"
            : "set -- " + String.join(" ", command.stream().map(LauncherJob::quote).toList()));
    if (!command.get(0).contains("=")) { // env would take it for an assignment
      restoreDroppedVariables(script);
    }
    key = Objects.requireNonNull(variables.get(KEY_VARIABLE));
    try {
      String keyEvent = "key " + URLEncoder.encode(key, UTF_8) + "\n";
      Files.writeString(directory.resolve("events"), keyEvent, StandardOpenOption.APPEND);
      Files.write(directory.resolve("start"), script);
      fifo.write('\n');
    } catch (IOException e) {
      throw failure(e);
    }
    return started;
  }

  /**
   * Has env restore variables such as {@code spring.profiles.active}, which dash and BusyBox drop.
   * With {@code -S}, their values don't appear in its command line, which other users can read.
   */
  private void restoreDroppedVariables(List<String> script) {
    List<String> exports = new ArrayList<>();
    String unset = "";
    String assign = "";
    for (String entry : ProcessTree.environment(launcher)) {
      if (entry.indexOf('=') > 0 && !entry.matches("(?s)[A-Za-z_]\\w*=.*")) {
        String carrier = "_lock_variable" + exports.size();
        exports.add(carrier + "=" + quote(entry));
        unset += "-u " + carrier + " ";
        assign += " ${" + carrier + "}";
      }
    }
    if (!exports.isEmpty()) {
      script.add("if /usr/bin/env -S '/bin/sh -c :'; then");
      script.add("export " + String.join(" ", exports));
      script.add("set -- /usr/bin/env -S '" + unset + "--" + assign + "' \"$@\"");
      script.add("fi");
    }
  }

  private synchronized void poll() {
    if (closed) {
      return;
    }
    // Checked first, because the runner reports the exit status just before it exits.
    boolean runnerExited = processes.containsKey("runner") && process("runner").isEmpty();
    readEvents();
    if (runnerExited && !exitCode.isDone()) {
      StartupException lost = new StartupException("lock: the command's parent shell was killed");
      started.completeExceptionally(lost);
      exitCode.completeExceptionally(lost);
    }
    if (!launcherExited && !ProcessTree.isRunning(launcher)) {
      launcherExited = true;
      report("KILL", false);
    }
  }

  private void readEvents() {
    try {
      String[] lines = (incompleteLine + new String(events.readAllBytes(), UTF_8)).split("\n", -1);
      incompleteLine = lines[lines.length - 1];
      for (int i = 0; i < lines.length - 1; i++) {
        String[] words = lines[i].split(" ", 2);
        if (words.length == 2 && !words[1].isEmpty()) {
          onEvent(words[0], words[1]);
        }
      }
    } catch (IOException e) {
      started.completeExceptionally(failure(e));
      exitCode.completeExceptionally(failure(e));
    }
  }

  private void onEvent(String type, String value) {
    switch (type) {
      case "signal" -> onLauncherSignal(value);
      case "broadcast" -> {
        lastBroadcastNs.put(value, System.nanoTime());
        report(value, false);
        if (value.equals("TERM") && processes.containsKey("command")) {
          // A process that has left the group may have missed it, and would keep the lock forever.
          commandProcesses().terminateOutsideGroupOf(ProcessHandle.current());
        }
      }
      case "key" -> key = URLDecoder.decode(value, UTF_8);
      case "launch" -> {
        if (!processes.containsKey("runner")) {
          failUnlessStarted();
        }
      }
      case "exit" -> {
        failUnlessStarted();
        exitCode.complete(Integer.parseInt(value));
      }
      default -> {
        // Unlike a process ID, a handle never refers to a later process.
        processes.put(type, ProcessHandle.of(Long.parseLong(value)));
        if (type.equals("command") && !started.isDone()) {
          started.complete(new Started(commandProcesses(), exitCode));
        }
      }
    }
  }

  /** Reports a shell that has given up, which it does if it cannot fork or open a file. */
  private void failUnlessStarted() {
    started.completeExceptionally(
        new StartupException(
            "lock: the shell could not start the command; check the limits on processes and open"
                + " files (ulimit -a)"));
  }

  private void onLauncherSignal(String name) {
    report(name, false);
    long sinceNs = System.nanoTime() - TimeUnit.MILLISECONDS.toNanos(BROADCAST_WINDOW_MS);
    var _ =
        poller.schedule(
            () -> forwardUnlessBroadcast(name, sinceNs),
            BROADCAST_WINDOW_MS,
            TimeUnit.MILLISECONDS);
  }

  private synchronized void forwardUnlessBroadcast(String name, long sinceNs) {
    poll();
    Long broadcastNs = lastBroadcastNs.get(name);
    if (broadcastNs == null || broadcastNs - sinceNs < 0) {
      report(name, true);
    }
  }

  /** Reports a signal. One that precedes the command, which has missed it, cancels the start. */
  private void report(String name, boolean forward) {
    started.completeExceptionally(HoldCommand.interruptedBy(name));
    listener.onSignal(name, forward);
  }

  private Optional<ProcessHandle> process(String role) {
    return processes.getOrDefault(role, Optional.empty()).filter(ProcessTree::isRunning);
  }

  private ProcessTree commandProcesses() {
    ProcessHandle root = exitCode.isDone() ? null : process("command").orElse(null);
    return new ProcessTree(root, KEY_VARIABLE + "=" + key);
  }

  @Override
  public synchronized void abort() {
    var _ = directory.resolve("start").toFile().delete();
    readEvents();
    if (processes.containsKey("command")) {
      commandProcesses().kill();
    }
  }

  @Override
  public synchronized void close() {
    closed = true;
    try (events;
        fifo) {
      fifo.write('\n'); // dismisses the witness
    } catch (IOException e) {
      // The witness then kills any daemon that the command has left.
    } finally {
      deleteDirectory();
      poller.shutdown();
    }
  }

  private void deleteDirectory() {
    try {
      FileOps.deleteTree(directory);
    } catch (IOException e) {
      // The launcher removes what is left.
    }
  }

  private static String quote(String word) {
    return "'" + word.replace("'", "'\\''") + "'";
  }

  private static StartupException failure(IOException e) {
    return new StartupException("lock: cannot use the temporary directory: " + e);
  }
}
