package io.mooring.it.client;

import io.mooring.client.ClientBuilder;
import io.mooring.client.MooringClient;
import io.mooring.it.ServerProcess;
import io.mooring.it.cluster.Program;
import io.mooring.it.cluster.ServerCluster;
import io.mooring.testkit.MooringCluster;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;

/** A cluster on which a suite runs, of Mooring or of etcd, and its faults. Members count from 0. */
interface Target extends AutoCloseable {

  List<Integer> clientPorts();

  /** Waits until the members that no fault has hit agree on a leader, and returns it. */
  int leader();

  void kill(int member);

  void restart(int member);

  void pause(int member);

  void resume(int member);

  /** Cuts a member off from the others. Clients still reach it. */
  void isolate(int member);

  void heal();

  @Override
  void close();

  default ClientBuilder client() {
    return MooringClient.builder()
        .endpoints(clientPorts().stream().map(ServerProcess::url).toList());
  }

  static Target testKit(int members) {
    return new Kit(
        MooringCluster.builder()
            .members(members)
            .flag("heartbeat-interval", "50")
            .flag("election-timeout", "500")
            .start());
  }

  /** Starts processes of the {@code etcd} on the path, or skips the test. */
  static Target etcd(Path directory, int members) {
    return new Processes(ServerCluster.start(directory, Program.etcd(), members));
  }

  record Kit(MooringCluster cluster) implements Target {
    @Override
    public List<Integer> clientPorts() {
      return cluster.clientUrls().stream().map(URI::getPort).toList();
    }

    @Override
    public int leader() {
      return cluster.members().indexOf(cluster.leader());
    }

    @Override
    public void kill(int member) {
      cluster.member(member).kill();
    }

    @Override
    public void restart(int member) {
      cluster.member(member).restart();
    }

    @Override
    public void pause(int member) {
      cluster.member(member).pause();
    }

    @Override
    public void resume(int member) {
      cluster.member(member).resume();
    }

    @Override
    public void isolate(int member) {
      cluster.partition(cluster.member(member));
    }

    @Override
    public void heal() {
      cluster.heal();
    }

    @Override
    public void close() {
      cluster.close();
    }
  }

  final class Processes implements Target {
    private static final int NONE = -1;

    private final ServerCluster cluster;
    private int faulty = NONE;

    private Processes(ServerCluster cluster) {
      this.cluster = cluster;
    }

    @Override
    public List<Integer> clientPorts() {
      return cluster.clientPorts();
    }

    @Override
    public int leader() {
      return cluster.awaitLeaderAmong(
          IntStream.range(0, clientPorts().size()).filter(member -> member != faulty).toArray());
    }

    @Override
    public void kill(int member) {
      faulty = member;
      cluster.kill9(member);
    }

    @Override
    public void restart(int member) {
      cluster.restart(member);
      faulty = NONE;
    }

    @Override
    public void pause(int member) {
      faulty = member;
      cluster.pause(member);
    }

    @Override
    public void resume(int member) {
      cluster.resume(member);
      faulty = NONE;
    }

    @Override
    public void isolate(int member) {
      faulty = member;
      cluster.net().isolate(member);
    }

    @Override
    public void heal() {
      cluster.net().heal(true);
      faulty = NONE;
    }

    @Override
    public void close() {
      cluster.close();
    }
  }
}
