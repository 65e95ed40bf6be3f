package io.mooring.cli.keys;

import io.mooring.base.StartupException;
import io.mooring.cli.command.ClientCommand;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.OptionValues;
import io.mooring.cli.command.RangeOptions;
import io.mooring.cli.command.SafeText;
import io.mooring.client.BlockingClient;
import io.mooring.client.Get;
import io.mooring.client.KeyRange;
import io.mooring.client.MooringException;
import io.mooring.client.Watch;
import io.mooring.client.WatchEvent;
import io.mooring.client.WatchListener;
import io.mooring.client.WatchUpdate;
import io.mooring.client.Watcher;
import io.mooring.member.bootstrap.RemoteCluster;
import io.vertx.core.json.JsonObject;
import java.io.PrintStream;
import java.util.concurrent.CompletableFuture;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code mooring watch} command. */
@CommandLine.Command(
    name = "watch",
    description = {
      "Watch a key or a range of keys for changes until interrupted.",
      "",
      "Each event is printed as three lines: PUT or DELETE, the key, and the value. If a member"
          + " fails, the watch reconnects without missing events. Exits with 1 if the revisions"
          + " it needs have been compacted."
    })
public final class WatchCommand extends ClientCommand {

  @Mixin private RangeOptions keys = new RangeOptions();

  @Option(
      names = "--rev",
      order = 10,
      paramLabel = "N",
      description = "Revision to start watching from")
  private String revision = "0";

  @Option(
      names = "--prev-kv",
      order = 11,
      description = "Also print the previous key and value for each event")
  private boolean previous;

  @Option(
      names = "--max-events",
      order = 12,
      paramLabel = "N",
      description = "Exit with 0 after this many events")
  private String maxEvents = Long.toString(Long.MAX_VALUE);

  @Override
  protected int run(RemoteCluster cluster, Invocation invocation) {
    long from = OptionValues.number("rev", revision, 0, Long.MAX_VALUE);
    Printer printer =
        new Printer(
            invocation.out(), OptionValues.number("max-events", maxEvents, 1, Long.MAX_VALUE));
    KeyRange range = keys.range();
    // This read fails fast on a wrong endpoint, whereas the watch would keep retrying.
    BlockingClient client = cluster.client().blocking();
    if (client.execute(Get.of(KeyRange.key(range.start())).countOnly()).count() == 0) {
      keys.suggestPrefix(client, Get::of, invocation);
    }
    Watch watch = Watch.of(range);
    watch = from == 0 ? watch : watch.fromRevision(from);
    try (Watcher watcher =
        cluster.client().watch(previous ? watch.withPrevious() : watch, printer)) {
      cluster.await(watcher.ready());
      return cluster.await(printer.exitCode);
    }
  }

  /** Prints events on a client thread. The client applies backpressure while the output is slow. */
  private final class Printer implements WatchListener {

    final CompletableFuture<Integer> exitCode = new CompletableFuture<>();
    private final PrintStream out;
    private long remainingEvents;

    Printer(PrintStream out, long eventLimit) {
      this.out = out;
      this.remainingEvents = eventLimit;
    }

    @Override
    public void onUpdate(WatchUpdate update) {
      for (WatchEvent event : update.events()) {
        if (exitCode.isDone()) {
          return;
        }
        print(event);
        if (out.checkError()) {
          exitCode.completeExceptionally(
              new StartupException("watch: cannot write to standard output"));
        } else if (--remainingEvents == 0) {
          exitCode.complete(0);
        }
      }
    }

    @Override
    public void onError(MooringException error) {
      exitCode.completeExceptionally(error);
    }

    private void print(WatchEvent event) {
      if (isJsonOutput()) {
        JsonObject object = new JsonObject().put("type", event.type().name());
        if (event.type() == WatchEvent.Type.PUT) {
          object.mergeIn(KeyPrinter.json(event.keyValue()));
        } else {
          SafeText.put(object, "key", event.key()).put("mod_revision", event.revision());
        }
        event.previous().ifPresent(old -> object.put("previous", KeyPrinter.json(old)));
        out.println(SafeText.json(object));
      } else {
        out.println(event.type());
        event.previous().ifPresent(old -> KeyPrinter.printKeyAndValue(old, out));
        KeyPrinter.printKeyAndValue(event.keyValue(), out);
      }
    }
  }
}
