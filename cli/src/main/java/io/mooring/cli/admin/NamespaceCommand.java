package io.mooring.cli.admin;

import static io.mooring.client.BlockingClient.await;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.base.StartupException;
import io.mooring.catalogue.Namespace;
import io.mooring.cli.command.AdminCommand;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.Namespaces;
import io.mooring.cli.command.OptionValues;
import io.mooring.cli.command.SafeText;
import io.mooring.cli.command.UsageException;
import io.mooring.client.Auth;
import io.mooring.client.MooringException;
import io.mooring.member.bootstrap.RemoteCluster;
import io.mooring.quota.QuotaScope;
import io.vertx.core.json.JsonObject;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code mooring namespace} commands. */
@CommandLine.Command(
    name = "namespace",
    description = "Delete a namespace. To set one up, see mooring auth namespace.",
    subcommands = NamespaceCommand.Delete.class)
public final class NamespaceCommand {

  /**
   * Offboards a team. The command records no progress: each step removes only what no later step
   * needs in order to find its own work, so a second run continues where the first one stopped.
   */
  @CommandLine.Command(
      name = "delete",
      description = {
        "Delete a namespace's keys, leases, quotas and roles, and users who have no other role.",
        "",
        "Shows what it will remove, and asks for confirmation. The namespace's roles are those"
            + " created by auth namespace and auth service, and any role that can write to it and"
            + " has no permission elsewhere. A lease that has a key outside the namespace is kept."
            + " If the command is interrupted, run it again."
      })
  static final class Delete extends AdminCommand {

    /** A member may move an instance's key into a page that has already been deleted. */
    private static final int MAX_PASSES = 3;

    @Parameters(index = "0", paramLabel = "NAME", description = "Namespace name")
    private String name = "";

    @Option(
        names = "--confirm",
        order = 1,
        paramLabel = "NAME",
        description = "The namespace's name again, to delete it without a prompt")
    private @Nullable String confirmed;

    @Override
    protected int run(RemoteCluster cluster, Invocation invocation) {
      Namespace namespace = OptionValues.namespace(name);
      if (namespace.isDefault()) {
        throw UsageException.invalid("the default namespace cannot be deleted");
      }
      if (confirmed != null && !confirmed.equals(name)) {
        throw UsageException.invalid("confirm", confirmed, "must be the namespace's name, " + name);
      }
      Auth auth = cluster.client().auth();
      NamespaceAccess access = NamespaceAccess.read(auth, namespace);
      NamespaceData data = new NamespaceData(cluster, namespace, invocation);
      data.countKeys();
      List<QuotaScope> quotas = data.quotas();
      if (data.keyCount() == 0 && quotas.isEmpty() && access.roles().isEmpty()) {
        Namespaces.reportUnknown(cluster, namespace, invocation);
        return confirmed == null ? NOT_FOUND : 0; // a script can be rerun
      }
      List<String> leaseOwners = countLeasesOf(access.users(), data, invocation);
      printPlan(access, data, quotas, invocation);
      warnAboutWriters(auth, access, invocation);
      if (confirmed == null) {
        askForConfirmation(invocation);
        if (!NamespaceAccess.read(auth, namespace).equals(access)) {
          throw new StartupException(
              "nothing was deleted, because users or roles have changed; run the command again");
        }
      }
      try {
        deleteAccess(auth, access, data, leaseOwners);
        deleteKeys(data);
        quotas.forEach(quota -> cluster.client().blocking().delete(quota.key()));
      } catch (MooringException | StartupException e) {
        invocation.printError(
            "namespace " + name + " is only partly deleted; run the command again to finish");
        throw e;
      }
      print(
          invocation,
          "namespace " + name + " deleted",
          JsonObject.of("namespace", name, "deleted", true));
      return 0;
    }

    /** Returns the users whose leases were counted, which is none if they cannot be listed. */
    private static List<String> countLeasesOf(
        List<String> users, NamespaceData data, Invocation invocation) {
      try {
        data.countLeasesOf(users);
        return users;
      } catch (StartupException e) {
        invocation.printError(
            "warning: leases without keys will be left to expire, because they cannot be listed: "
                + e.getMessage());
        return List.of();
      }
    }

    private void printPlan(
        NamespaceAccess access,
        NamespaceData data,
        List<QuotaScope> quotas,
        Invocation invocation) {
      List<String> quotaNames = quotas.stream().map(QuotaScope::toString).toList();
      String removed =
          line("keys", data.keyCount())
              + line("leases", data.leaseCount())
              + line("quotas", quotaNames)
              + line("roles", access.roles())
              + line("users", access.users());
      String kept =
          line("leases that have keys elsewhere", data.sharedLeaseCount())
              + line("users who have other roles", access.sharedUsers())
              + line("other roles that can read it", access.readers());
      print(
          invocation,
          "Deleting namespace "
              + name
              + " removes:"
              + removed
              + (kept.isEmpty() ? "" : "\nIt keeps:" + kept),
          JsonObject.of("namespace", name)
              .put("keys", data.keyCount())
              .put("leases", data.leaseCount())
              .put("quotas", quotaNames)
              .put("roles", access.roles())
              .put("users", access.users())
              .put("kept_leases", data.sharedLeaseCount())
              .put("kept_users", access.sharedUsers())
              .put("kept_readers", access.readers())
              .put("kept_writers", access.writers()));
    }

    private static String line(String title, long count) {
      return count == 0 ? "" : "\n  " + title + ": " + count;
    }

    private static String line(String title, List<String> names) {
      return names.isEmpty() ? "" : "\n  " + title + ": " + join(names);
    }

    private static String join(List<String> names) {
      return names.stream().map(SafeText::of).collect(Collectors.joining(", "));
    }

    private static void warnAboutWriters(Auth auth, NamespaceAccess access, Invocation invocation) {
      if (!await(auth.isEnabled())) {
        invocation.printError(
            "warning: authentication is disabled, so running instances will register again");
      } else if (!access.writers().isEmpty()) {
        invocation.printError(
            "warning: these roles are kept because they have permissions elsewhere, so instances"
                + " that use them will register again: "
                + join(access.writers()));
      }
    }

    private void askForConfirmation(Invocation invocation) {
      if (!invocation.host().isStdinTerminal()) {
        throw new StartupException("nothing was deleted; to proceed, add --confirm " + name);
      }
      invocation.err().print("This cannot be undone. Type " + name + " to confirm: ");
      invocation.err().flush();
      try {
        String answer =
            new BufferedReader(new InputStreamReader(invocation.in(), UTF_8)).readLine();
        if (answer == null || !answer.strip().equals(name)) {
          throw new StartupException("nothing was deleted, because the name does not match");
        }
      } catch (IOException e) {
        throw new StartupException("cannot read standard input: " + e.getMessage());
      }
    }

    /**
     * Locks the team out, so that its instances cannot register again. Only roles identify its
     * users, and only users identify leases without keys, which determines the order.
     */
    private static void deleteAccess(
        Auth auth, NamespaceAccess access, NamespaceData data, List<String> leaseOwners) {
      data.revokeLeasesOf(leaseOwners);
      Batches.call(access.users(), auth::deleteUser);
      data.revokeLeasesOf(leaseOwners); // those granted in the meantime
      Batches.call(access.roles(), auth::deleteRole);
    }

    private void deleteKeys(NamespaceData data) {
      for (int pass = 0; pass < MAX_PASSES; pass++) {
        if (data.deleteKeys()) {
          return;
        }
      }
      throw new StartupException(
          "clients are still writing to namespace " + name + "; find them with mooring top");
    }
  }
}
