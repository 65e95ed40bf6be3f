package io.mooring.console;

import io.mooring.lease.LeaseExpiry;
import io.mooring.raft.Consensus;
import io.mooring.raft.MemberLinks;
import io.mooring.service.MaintenanceService;

/** What the routes about the cluster share between all loops of a member. Any thread. */
public final class ClusterParts {

  private final Inquiries inquiries;
  private final MemberLinks links;
  private final Expiries expiries;
  private final HeldLeases heldLeases;
  private final BackupTickets tickets = new BackupTickets();

  /**
   * Creates the parts, and gives the inquiries their topics.
   *
   * @param maintenance moves the leader
   */
  public ClusterParts(
      Inquiries inquiries,
      MemberFigures figures,
      MemberActivity activity,
      MaintenanceService maintenance,
      Consensus consensus,
      LeaseExpiry leases) {
    this.expiries = new Expiries(inquiries, consensus, leases);
    this.inquiries = inquiries;
    this.links = figures.links();
    this.heldLeases = new HeldLeases(inquiries, consensus, leases);
    figures.addTo(inquiries);
    activity.addTo(inquiries);
    LeaderRoutes.answer(inquiries, maintenance);
  }

  /** The way to ask any member. */
  public Inquiries inquiries() {
    return inquiries;
  }

  /** The way to ask the leader which leases the expiry guard holds. */
  public HeldLeases heldLeases() {
    return heldLeases;
  }

  MemberLinks links() {
    return links;
  }

  Expiries expiries() {
    return expiries;
  }

  BackupTickets tickets() {
    return tickets;
  }
}
