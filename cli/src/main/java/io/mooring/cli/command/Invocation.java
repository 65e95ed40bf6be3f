package io.mooring.cli.command;

import java.io.InputStream;
import java.io.PrintStream;
import java.time.Clock;
import java.util.Map;
import java.util.function.Consumer;

/**
 * What a command gets from its process. Tests pass their own.
 *
 * @param out takes the results
 * @param err takes progress and notes
 * @param onStopSignal replaces the exit at SIGINT and SIGTERM with an action
 */
public record Invocation(
    InputStream in,
    PrintStream out,
    PrintStream err,
    Map<String, String> environment,
    Clock clock,
    Consumer<Runnable> onStopSignal) {}
