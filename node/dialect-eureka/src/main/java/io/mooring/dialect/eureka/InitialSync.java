package io.mooring.dialect.eureka;

import io.mooring.catalogue.Namespace;
import io.mooring.dialect.RegistryAccess;

/**
 * Tracks a member's initial sync from its Eureka peers, which determines whether the member may
 * serve lists yet. An incomplete list is harmful, because clients and starting Eureka servers
 * replace their entire copy with it.
 *
 * <p>A starting server may be the very one that this member is trying to sync from. A member that
 * has instances therefore does not wait for unreachable servers, or for a leader (G5). Thread-safe.
 */
final class InitialSync {

  enum State {
    UNDER_WAY,
    /** No server has responded, or the writes keep failing. The member continues to retry. */
    FAILED,
    /** The sync has completed, or the member has no peers. */
    DONE
  }

  private final Namespace namespace;
  private volatile State state;

  InitialSync(Namespace namespace, State state) {
    this.namespace = namespace;
    this.state = state;
  }

  State state() {
    return state;
  }

  /** Changes the state, unless the sync is already done. Called only by {@link PeerSyncer}. */
  void transitionTo(State next) {
    if (state != State.DONE) {
      state = next;
    }
  }

  boolean allowsLists(RegistryAccess registry) {
    return switch (state) {
      case UNDER_WAY -> registry.leaderId() == 0 && hasInstances(registry);
      case FAILED -> hasInstances(registry);
      case DONE -> true;
    };
  }

  private boolean hasInstances(RegistryAccess registry) {
    return registry.view().servicesOf(namespace).iterator().hasNext();
  }
}
