package io.mooring.member;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.PublishMember;
import io.mooring.auth.JwtKeys;
import io.mooring.auth.Logins;
import io.mooring.base.MemberUrl;
import io.mooring.base.Resources;
import io.mooring.base.StartException;
import io.mooring.catalogue.Catalogue;
import io.mooring.config.CatalogueSettings;
import io.mooring.config.NodeConfig;
import io.mooring.eventloop.Futures;
import io.mooring.lease.LeaseVerticle;
import io.mooring.machine.Outcome;
import io.mooring.member.datadir.DataDirectory;
import io.mooring.member.listeners.InternalListeners;
import io.mooring.member.listeners.ListenAddresses;
import io.mooring.metrics.DnsMetrics;
import io.mooring.net.dns.DnsServer;
import io.mooring.net.dns.LabelFile;
import io.mooring.net.grpc.GrpcStats;
import io.mooring.net.http.ClientConnections;
import io.mooring.net.http.ClientListener;
import io.mooring.net.http.ClientListener.Traffic;
import io.mooring.net.http.ClientServer;
import io.mooring.net.http.OptionalTls;
import io.mooring.read.Readers;
import io.vertx.core.net.SocketAddress;
import java.net.URI;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts a member, in this order:
 *
 * <ol>
 *   <li>{@link MemberCore}: Raft listens for the other members and replays the log;
 *   <li>{@link LeaseVerticle}: the log reports whether there is a leader;
 *   <li>{@link DnsServer}: it answers SERVFAIL for services until the catalogue has its keys;
 *   <li>the metrics URLs: a monitor sees a member that runs and is not healthy yet, as with etcd;
 *   <li>the member waits for the end of the replay, for which it may need a quorum;
 *   <li>the {@link Catalogue} begins to read its keys, in the background;
 *   <li>the member publishes its name and client URLs to the cluster;
 *   <li>the lease clock and the other {@link BackgroundTasks} start;
 *   <li>the member answers requests of other members to the leader;
 *   <li>{@link ClientServer}: it listens for clients.
 * </ol>
 *
 * Runs on the thread that starts the member, which may block.
 */
final class Assembly {

  private static final Logger LOG = LoggerFactory.getLogger(Assembly.class);

  private final MemberCore core;
  private final NodeConfig config;
  private final Loops loops;
  private final @Nullable JwtKeys tokenKeys;

  /** Closes what has been started above the core, the newest first. */
  private final Deque<Runnable> undo = new ArrayDeque<>();

  /**
   * Prepares the start of a member.
   *
   * @param tokenKeys sign tokens; null for simple tokens
   */
  Assembly(MemberCore core, @Nullable JwtKeys tokenKeys) {
    this.core = core;
    this.tokenKeys = tokenKeys;
    this.config = core.config();
    this.loops = core.loops();
  }

  /**
   * Starts the member and waits until it serves.
   *
   * @throws RuntimeException when it cannot serve, or after {@link MemberCore#abort}; nothing is
   *     left open
   */
  RunningMember start() {
    try {
      return serve();
    } catch (LinkageError e) {
      undo();
      throw e;
    } catch (RuntimeException e) {
      undo();
      throw e instanceof EtcdException ended
          ? new StartException("ended before it could serve: " + ended.getMessage())
          : e;
    }
  }

  private RunningMember serve() {
    core.start();

    Readers readers = Readers.of(core.resources(), Math.max(2, core.resources().processors()));
    undo.push(readers::close);
    GrpcStats calls = new GrpcStats(config.logs().extensiveMetrics());
    BackgroundTasks tasks = new BackgroundTasks(core, readers, calls::failedCalls);
    LeaseVerticle background = new LeaseVerticle(core.fatal(), tasks::build);
    Runnable stopBackground = loops.deploy(background, "the lease clock");
    undo.push(stopBackground);

    Logins logins = startLogins(readers, background.loop()::nowNs);
    undo.push(logins::close);
    Catalogue catalogue = newCatalogue();
    undo.push(catalogue::close);
    DnsServer dns = config.dns().listen() == null ? null : startDns(catalogue);
    ClientApi api = new ClientApi(core, background, readers, calls, logins, catalogue, dns);
    InternalListeners metrics =
        Futures.await(
            InternalListeners.start(
                background.loop(),
                config.urls().listenMetrics(),
                core.tls().clients(),
                api.metricsHandler(background.loop())),
            "listening for monitors");
    Runnable closeMetrics = () -> Futures.await(metrics.close(), "closing the metrics listeners");
    undo.push(closeMetrics);

    core.awaitServing();
    core.apply().sendTokensTo(logins.tokens()::issued); // not the old ones of the replay
    if (config.catalogue().enabled()) {
      catalogue.start(core.apply()::addEventSink);
    }
    publish();
    background.serve(core.apply()::addLeaseSink);
    core.network().leaderRequests().open(core.raft(), background.leases(), api.clusterService());
    core.network().leaderRequests().openInquiries(api::inquire);
    ClientServer clients =
        Futures.await(
            ClientServer.start(
                loops.vertx(),
                clientListeners(),
                loops.clientLoops(),
                loops.connections(),
                api::handlersOf),
            "listening for clients");
    loops.connections().limit(clients.ports(), core.resources());
    return new RunningMember(
        core, readers, tasks, stopBackground, closeMetrics, logins, catalogue, dns, clients);
  }

  private Catalogue newCatalogue() {
    CatalogueSettings settings = config.catalogue();
    return new Catalogue(
        new Catalogue.Settings(settings.sources(), settings.maxBytes(core.resources())),
        core.apply()::view,
        System::currentTimeMillis,
        core.threadPrefix() + "catalogue");
  }

  private DnsServer startDns(Catalogue catalogue) {
    DataDirectory directory = core.storage().directory();
    LabelFile labels =
        new LabelFile(
            directory.dnsLabels(), directory::replace, core.threadPrefix() + "dns-labels");
    undo.push(labels::close);
    DnsServer dns =
        DnsServer.start(
            config.dns(),
            catalogue,
            () -> core.apply().view().auth().enabled(),
            labels,
            core.resources(),
            core.threadPrefix() + "dns");
    undo.push(dns::close);
    DnsMetrics.register(core.metrics(), dns.meter());
    return dns;
  }

  private Logins startLogins(Readers readers, LongSupplier nowNs) {
    Logins.Clocks clocks =
        new Logins.Clocks(
            core.hooks().tokenClock(nowNs, TimeUnit.NANOSECONDS),
            core.hooks().tokenClock(() -> Instant.now().toEpochMilli(), TimeUnit.MILLISECONDS));
    Logins logins =
        Logins.start(
            config.auth(), tokenKeys, core.resources(), core.raft(), readers, clocks, core.fatal());
    core.metrics()
        .gauge("mooring_logins_waiting", "Logins that wait for a computation.", logins::waiting);
    return logins;
  }

  /** Failures here are only logged: the caller needs to know why the start has failed. */
  private void undo() {
    CloseSequence closing = new CloseSequence();
    undo.forEach(step -> closing.then("undoing a start", step));
    core.abort();
    closing.then("closing the member", () -> core.close(() -> {}));
  }

  /** Returns the limits of client connections. */
  static ClientConnections.Settings connectionSettings(NodeConfig config, Resources resources) {
    NodeConfig.Keepalive keepalive = config.keepalive();
    return new ClientConnections.Settings(
        config.limits().maxConnections(),
        ClientConnections.Settings.streamsOfHeap(resources),
        keepalive.minTimeNs(),
        keepalive.intervalNs(),
        keepalive.timeoutNs());
  }

  private List<ClientListener> clientListeners() {
    List<URI> http = config.urls().listenHttp();
    List<ClientListener> listeners = new ArrayList<>();
    for (List<URI> urls : ListenAddresses.byAddress(config.urls().listenClient())) {
      listeners.add(clientListener(urls, http.isEmpty() ? Traffic.ALL : Traffic.GRPC));
    }
    for (List<URI> urls : ListenAddresses.byAddress(http)) {
      listeners.add(clientListener(urls, Traffic.HTTP));
    }
    return listeners;
  }

  /** Returns the listener for the URLs of one address: a plain one, a secure one, or both. */
  private ClientListener clientListener(List<URI> urls, Traffic traffic) {
    SocketAddress address = ListenAddresses.of(urls.get(0));
    boolean secure = urls.stream().anyMatch(MemberUrl::isSecure);
    boolean both = secure && !urls.stream().allMatch(MemberUrl::isSecure);
    if (both) {
      loops.acceptor().offer(new OptionalTls(loops.vertx(), address, core.tls().clients()));
    }
    return new ClientListener(
        address,
        traffic,
        (int) Math.min(Integer.MAX_VALUE, config.limits().maxConcurrentStreams()),
        core.resources().streamWindowBytes(),
        secure ? core.tls().clients() : null,
        both);
  }

  /**
   * Publishes this member's name and client URLs to the cluster. Like etcd it repeats this until it
   * succeeds: the quorum may be lost again at any moment.
   */
  private void publish() {
    PublishMember attributes =
        PublishMember.newBuilder()
            .setId(core.info().memberId())
            .setName(config.name())
            .addAllClientUrls(config.urls().advertiseClient().stream().map(URI::toString).toList())
            .build();
    Command command = Command.newBuilder().setPublishMember(attributes).build();
    while (!isPublished(command)) {
      LOG.info("trying again to publish this member's name and client URLs");
    }
  }

  private boolean isPublished(Command command) {
    Outcome outcome;
    try {
      outcome =
          Futures.await(
              core.fatal().or(core.raft().propose(loops.caller(), command, Long.MAX_VALUE)),
              "publishing this member");
    } catch (EtcdException e) {
      if (e.error() == EtcdError.STOPPED) {
        throw e;
      }
      LOG.warn("this member's name and client URLs are not published yet: {}", e.getMessage());
      return false;
    }
    if (outcome.refusal() != null) {
      throw new StartException("publishing this member: " + outcome.refusal().text());
    }
    return true;
  }
}
