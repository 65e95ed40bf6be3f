package io.mooring.cli.command;

import io.mooring.api.error.EtcdError;
import io.mooring.member.bootstrap.RemoteCluster;
import org.jspecify.annotations.Nullable;

/** A command that may require the root role when authentication is enabled. */
public abstract class AdminCommand extends ClientCommand {

  @Override
  protected @Nullable String explain(EtcdError rejection, RemoteCluster cluster) {
    return rejection == EtcdError.PERMISSION_DENIED
        ? "permission denied: this command requires the root role (see --user)"
        : null;
  }
}
