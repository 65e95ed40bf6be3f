package io.mooring.cli.admin;

import static io.mooring.client.BlockingClient.await;

import io.mooring.cli.command.AdminCommand;
import io.mooring.cli.command.Invocation;
import io.mooring.client.Alarm;
import io.mooring.member.bootstrap.RemoteCluster;
import io.vertx.core.json.JsonObject;
import java.util.List;
import picocli.CommandLine;

/** The {@code mooring alarm} commands. */
@CommandLine.Command(
    name = "alarm",
    description = "List and disarm alarms. An active alarm makes the cluster reject writes.",
    subcommands = {AlarmCommand.ListAlarms.class, AlarmCommand.Disarm.class})
public final class AlarmCommand {

  /** Processes each active alarm and prints a line for it. */
  abstract static class Action extends AdminCommand {

    /** Processes an alarm and returns the text to append to its output line. */
    abstract String handle(RemoteCluster cluster, Alarm alarm);

    @Override
    protected final int run(RemoteCluster cluster, Invocation invocation) {
      List<Alarm> alarms = await(cluster.client().cluster().alarms());
      if (alarms.isEmpty()) {
        invocation.err().println("mooring: no active alarms");
        return 0;
      }
      MemberList memberList = MemberList.readLocal(cluster);
      for (Alarm alarm : alarms) {
        String id = Long.toHexString(alarm.memberId());
        String member =
            memberList.members().stream()
                .filter(it -> it.getID() == alarm.memberId())
                .map(MemberList::label)
                .findAny()
                .orElse(id);
        String type = alarm.type() == Alarm.Type.NO_SPACE ? "NOSPACE" : alarm.type().name();
        String outcome = handle(cluster, alarm);
        print(
            invocation,
            type + " on member " + member + outcome,
            JsonObject.of("alarm", type, "member_id", id));
      }
      return 0;
    }
  }

  @CommandLine.Command(name = "list", description = "List active alarms and how to resolve them.")
  static final class ListAlarms extends Action {

    @Override
    String handle(RemoteCluster cluster, Alarm alarm) {
      return switch (alarm.type()) {
        case NO_SPACE ->
            ": the storage quota is exceeded or the disk is full (see the server log). Free disk"
                + " space, or delete keys and run: mooring compact current";
        case CORRUPT -> ": replace the member, then run: mooring alarm disarm";
        case OTHER -> "";
      };
    }
  }

  @CommandLine.Command(
      name = "disarm",
      description = "Disarm all alarms. An alarm is raised again if its cause persists.")
  static final class Disarm extends Action {

    @Override
    String handle(RemoteCluster cluster, Alarm alarm) {
      await(cluster.client().cluster().disarm(alarm));
      return " disarmed";
    }
  }
}
