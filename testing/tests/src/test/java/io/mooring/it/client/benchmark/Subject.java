package io.mooring.it.client.benchmark;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KV;
import io.mooring.client.Bytes;
import io.mooring.client.Discovery;
import io.mooring.client.Get;
import io.mooring.client.KeyRange;
import io.mooring.client.MooringClient;
import io.mooring.client.Put;
import io.mooring.client.Registration;
import io.mooring.client.ServiceInstance;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;

/**
 * The JVM of one client, with its default settings. It reads commands such as {@code put 5} from
 * its input, and answers each with a line of numbers.
 */
public final class Subject {

  static final String ANSWER = "answer";

  private static final int CALLS_IN_FLIGHT = 64;
  private static final int KEYS = 1024;
  private static final int VALUE_BYTES = 256;

  /** Keeps what a measurement of the heap must count. */
  private static final List<AutoCloseable> OPEN = new ArrayList<>();

  private record Calls(
      IntFunction<CompletableFuture<?>> put, IntFunction<CompletableFuture<?>> get) {}

  private Subject() {}

  public static void main(String[] arguments) {
    try {
      serve(arguments[0], arguments[1]);
      System.exit(0);
    } catch (Exception e) {
      System.getLogger(Subject.class.getName()).log(System.Logger.Level.ERROR, "failed", e);
      System.exit(1);
    }
  }

  private static void serve(String name, String url) throws Exception {
    MooringClient client = name.equals("mooring") ? connect(url) : null;
    Calls calls = client != null ? mooring(client) : jetcd(url);
    BufferedReader commands = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    for (String line = commands.readLine(); line != null; line = commands.readLine()) {
      String[] words = line.split(" ", -1);
      int amount = Integer.parseInt(words[1]);
      DoubleStream numbers =
          switch (words[0]) {
            case "put" -> callsPerCpuSecond(calls.put(), amount);
            case "get" -> callsPerCpuSecond(calls.get(), amount);
            case "latency" -> latency(client, url, amount);
            case "scale" -> scale(client, amount);
            case "idle" -> idle(amount);
            default -> throw new IllegalArgumentException(line);
          };
      System.out.println(
          ANSWER + numbers.mapToObj(number -> " " + number).collect(Collectors.joining()));
    }
  }

  /** A cold JVM on a busy machine can need longer than the default for its first call. */
  private static MooringClient connect(String url) {
    return MooringClient.builder().endpoints(url).timeout(Duration.ofMinutes(1)).build();
  }

  private static Calls mooring(MooringClient client) {
    List<Bytes> keys = IntStream.range(0, KEYS).mapToObj(i -> Bytes.of(key(i))).toList();
    Bytes value = Bytes.of(new byte[VALUE_BYTES]);
    return new Calls(
        i -> client.execute(Put.of(keys.get(i), value)),
        i ->
            client
                .execute(Get.of(KeyRange.key(keys.get(i))))
                .thenAccept(got -> checkSize(got.keyValues().get(0).value().size())));
  }

  private static Calls jetcd(String url) {
    KV kv = Client.builder().endpoints(url).build().getKVClient();
    List<ByteSequence> keys =
        IntStream.range(0, KEYS).mapToObj(i -> ByteSequence.from(key(i), UTF_8)).toList();
    ByteSequence value = ByteSequence.from(new byte[VALUE_BYTES]);
    return new Calls(
        i -> kv.put(keys.get(i), value),
        i ->
            kv.get(keys.get(i))
                .thenAccept(got -> checkSize(got.getKvs().get(0).getValue().size())));
  }

  private static String key(int index) {
    return "/benchmark/" + index;
  }

  private static void checkSize(int bytes) {
    if (bytes != VALUE_BYTES) {
      throw new IllegalStateException("a value of " + bytes + " bytes");
    }
  }

  /** Each completion starts the next call, until the time is over and each key has had one. */
  private static DoubleStream callsPerCpuSecond(
      IntFunction<CompletableFuture<?>> call, int seconds) {
    AtomicInteger count = new AtomicInteger();
    long endNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
    double cpuBefore = cpuSeconds();
    List<CompletableFuture<Void>> chains = new ArrayList<>();
    while (chains.size() < CALLS_IN_FLIGHT) {
      chains.add(new CompletableFuture<>());
      continueChain(call, count, endNs, chains.get(chains.size() - 1));
    }
    chains.forEach(CompletableFuture::join);
    return DoubleStream.of(count.get() / (cpuSeconds() - cpuBefore));
  }

  @SuppressWarnings("FutureReturnValueIgnored") // `end` gets the failure
  private static void continueChain(
      IntFunction<CompletableFuture<?>> call,
      AtomicInteger count,
      long endNs,
      CompletableFuture<Void> end) {
    call.apply(count.getAndIncrement() % KEYS)
        .whenComplete((result, failure) -> {
          if (failure != null) {
            end.completeExceptionally(failure);
          } else if (System.nanoTime() - endNs > 0 && count.get() >= KEYS) {
            end.complete(null);
          } else {
            continueChain(call, count, endNs, end);
          }
        });
  }

  /** Each registration is the first of its service in its client, as when a process starts. */
  private static DoubleStream latency(MooringClient provider, String url, int seconds)
      throws InterruptedException {
    BlockingQueue<Long> arrivalsNs = new LinkedBlockingQueue<>();
    List<Double> millis = new ArrayList<>();
    try (MooringClient consumer = connect(url);
        Discovery discovery =
            consumer.registry().discover("pay", list -> arrivalsNs.add(System.nanoTime()))) {
      discovery.ready().join();
      arrivalsNs.take();
      long endNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
      while (System.nanoTime() - endNs < 0) {
        long startNs = System.nanoTime();
        CompletableFuture<Registration> registering = provider.registry().register(instance("pay"));
        Registration registration = registering.join();
        millis.add((arrivalsNs.take() - startNs) / 1e6);
        registration.close();
        arrivalsNs.take();
      }
    }
    millis.sort(null);
    int count = millis.size();
    return DoubleStream.of(millis.get(count / 2), millis.get(count * 99 / 100), count);
  }

  /** The costliest shape: each instance is a service of its own, which the client also follows. */
  private static DoubleStream scale(MooringClient client, int services)
      throws InterruptedException {
    long startNs = System.nanoTime();
    CountDownLatch found = new CountDownLatch(services);
    List<CompletableFuture<Registration>> batch = new ArrayList<>();
    for (int i = 0; i < services; i++) {
      OPEN.add(
          client
              .registry()
              .discover(
                  "service-" + i,
                  list -> {
                    if (!list.isEmpty()) {
                      found.countDown();
                    }
                  }));
      batch.add(client.registry().register(instance("service-" + i)));
      if (batch.size() == 250 || i == services - 1) {
        batch.forEach(registering -> OPEN.add(registering.join()));
        batch.clear();
      }
    }
    if (!found.await(1, TimeUnit.MINUTES)) {
      throw new IllegalStateException(found.getCount() + " services were not discovered");
    }
    double seconds = (System.nanoTime() - startNs) / 1e9;
    ManagementFactory.getMemoryMXBean().gc();
    long liveBytes = ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    return DoubleStream.of(liveBytes / 1e6, seconds);
  }

  private static ServiceInstance instance(String service) {
    return ServiceInstance.builder(service, "http://10.0.0.7:8080").zone("eu-1").build();
  }

  private static DoubleStream idle(int seconds) {
    double cpuBefore = cpuSeconds();
    new CompletableFuture<>().completeOnTimeout(null, seconds, TimeUnit.SECONDS).join();
    return DoubleStream.of(100 * (cpuSeconds() - cpuBefore) / seconds);
  }

  /** The CPU time of the whole process, with its collector and compilers. */
  private static double cpuSeconds() {
    return ProcessHandle.current().info().totalCpuDuration().orElseThrow().toNanos() / 1e9;
  }
}
