package io.mooring.cli.command;

import io.mooring.api.error.EtcdError;
import io.mooring.api.etcdserverpb.AuthenticateRequest;
import io.mooring.member.bootstrap.RemoteCluster;
import org.jspecify.annotations.Nullable;

/** A command that may require the root role when authentication is enabled. */
public abstract class AdminCommand extends ClientCommand {

  @Override
  protected @Nullable String explain(EtcdError rejection, RemoteCluster cluster) {
    if (rejection != EtcdError.PERMISSION_DENIED) {
      return null;
    }
    AuthenticateRequest credentials = cluster.authenticateRequest();
    return "permission denied: this command requires the root role, which %s does not have"
        .formatted(
            credentials == null
                ? "the user in the client certificate"
                : "user " + Hints.quote(credentials.getName()));
  }
}
