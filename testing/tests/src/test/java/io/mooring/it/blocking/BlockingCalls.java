package io.mooring.it.blocking;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.lang.invoke.MethodType;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.jar.Attributes;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import reactor.blockhound.BlockHound;

/** What an event loop must not call, the exceptions, and the options of a JVM that checks it. */
final class BlockingCalls {

  /**
   * A class and a pattern of its methods. BlockHound itself knows sleeping, parking, waiting, the
   * streams of files and blocking sockets.
   */
  private static final String FORBIDDEN =
      """
      java.nio.file.Files                     .*
      java.nio.channels.FileChannel           open
      sun.nio.ch.FileChannelImpl              read|write|force|size|truncate|map|transfer(To|From)
      sun.nio.fs.UnixFileStore                get.*Space
      java.io.File                            exists|isFile|isDirectory|length|list.*|get.*Space
      java.io.File                            lastModified|delete|mkdirs?|renameTo
      java.io.FileInputStream                 open
      java.io.FileOutputStream                open
      java.io.RandomAccessFile                open
      java.net.InetAddress                    getLocalHost|get(Addresses|Host)FromNameService
      io.mooring.storage.lmdb.LmdbStore       view|begin|sync|compact|defragment
      io.mooring.storage.lmdb.LmdbView        .*
      io.mooring.storage.lmdb.LmdbCursor      .*
      io.mooring.storage.rocksdb.RocksStore   view|begin|sync|compact|defragment
      io.mooring.storage.rocksdb.RocksView    .*
      io.mooring.storage.rocksdb.RocksCursor  .*
      org.lmdbjava.Env                        txn.*|info|stat
      org.rocksdb.RocksDB                     get(Long|AggregatedLong)?Property
      at.favre.lib.crypto.bcrypt.BCryptOpenBSDProtocol  cryptRaw
      """;

  /** The deliberate exceptions, as patterns in a stack. BlockHound also allows loading a class. */
  private static final List<String> ALLOWED =
      List.of(
          // Like loading a class, this happens once, and reads only jars and the JDK's own files.
          "\\.<clinit>",
          // TLS and ids need random bytes. They come from /dev/urandom, which never waits.
          "NativePRNG",
          // Queues and pools have locks, and no thread blocks while it holds one: those of
          // libraries, the inbox of a ThreadLoop, and the counters of an engine's Backlog.
          "Lock\\.(lock|readLock|writeLock)\\s++(?!io\\.mooring)",
          "Lock\\.lock\\s+io\\.mooring\\S*\\.(ThreadLoop|Backlog)\\.",
          // A lock-free structure that tries again yields the processor, and does not sleep.
          "^java\\.lang\\.Thread\\.(yield|onSpinWait)");

  private final Path directory;

  BlockingCalls(Path directory) throws IOException, ClassNotFoundException {
    this.directory = directory;
    Files.createFile(directory.resolve("findings"));
    Files.write(directory.resolve("methods"), forbiddenMethods());
    writeAgent();
  }

  private static List<String> forbiddenMethods() throws ClassNotFoundException {
    List<String> all = new ArrayList<>();
    for (String line : FORBIDDEN.lines().toList()) {
      String[] words = line.split(" +");
      Class<?> type = Class.forName(words[0], false, BlockingCalls.class.getClassLoader());
      List<String> methods =
          Stream.of(type.getDeclaredMethods())
              .filter(method -> method.getName().matches(words[1]))
              .filter(method -> !Modifier.isNative(method.getModifiers()))
              .map(method -> words[0] + " " + method.getName() + " " + descriptor(method))
              .toList();
      assertThat(methods).as(line).isNotEmpty();
      all.addAll(methods);
    }
    return all;
  }

  private static String descriptor(Method method) {
    return MethodType.methodType(method.getReturnType(), method.getParameterTypes())
        .descriptorString();
  }

  private void writeAgent() throws IOException {
    Manifest manifest = new Manifest();
    Attributes main = manifest.getMainAttributes();
    main.putValue("Manifest-Version", "1.0");
    main.putValue("Premain-Class", BlockingAgent.class.getName());
    main.putValue(
        "Class-Path",
        BlockHound.class.getProtectionDomain().getCodeSource().getLocation().toString());
    main.putValue("Can-Retransform-Classes", "true");
    main.putValue("Can-Set-Native-Method-Prefix", "true");
    String name = BlockingAgent.class.getName().replace('.', '/') + ".class";
    try (JarOutputStream jar =
            new JarOutputStream(Files.newOutputStream(directory.resolve("agent.jar")), manifest);
        InputStream agent = BlockingAgent.class.getResourceAsStream("/" + name)) {
      jar.putNextEntry(new JarEntry(name));
      agent.transferTo(jar);
    }
  }

  List<String> jvmOptions() {
    return List.of(
        "-XX:+AllowRedefinitionToAddDeleteMethods",
        // Otherwise Byte Buddy rejects the class files of any JDK that is newer than itself.
        "-Dreactor.blockhound.shaded.net.bytebuddy.experimental=true",
        "-Djava.io.tmpdir=" + directory, // BlockHound leaves a file
        "-javaagent:" + directory.resolve("agent.jar") + "=" + directory);
  }

  /** Returns the stacks of the calls that are no exception. */
  List<String> found() throws IOException {
    String findings = Files.readString(directory.resolve("findings"));
    assertThat(findings).as("the agent has run, and has met at least an exception").isNotEmpty();
    Predicate<String> allowed = Pattern.compile(String.join("|", ALLOWED)).asPredicate();
    return Stream.of(findings.split("\n\n")).filter(allowed.negate()).toList();
  }
}
