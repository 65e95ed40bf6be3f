<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <groupId>io.mooring</groupId>
  <artifactId>mooring-parent</artifactId>
  <version>0.1.0-SNAPSHOT</version>
  <packaging>pom</packaging>
  <name>Mooring</name>
  <description>A strongly consistent key-value store for the JVM that speaks etcd's v3 API</description>

  <licenses>
    <license>
      <name>Apache-2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0</url>
    </license>
  </licenses>

  <modules>
    <module>api</module>
    <module>storage-common</module>
    <module>storage-memory</module>
    <module>storage-lmdb</module>
    <module>storage-rocksdb</module>
    <module>bench</module>
    <module>node</module>
  </modules>

  <properties>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <project.build.outputTimestamp>2026-11-22T00:00:00Z</project.build.outputTimestamp>
    <maven.compiler.release>17</maven.compiler.release>

    <!-- Run time. The pom of a module says what it needs a library for, unless that is plain. -->
    <vertx.version>5.2.3</vertx.version>
    <!-- The flavour on grpc-java, which only jetcd in the tests wants; it ended with this release. -->
    <vertx-grpc.version>5.0.7</vertx-grpc.version>
    <protobuf.version>4.29.3</protobuf.version>
    <snakeyaml.version>2.7</snakeyaml.version>
    <prometheus.version>1.10.0</prometheus.version>
    <slf4j.version>2.0.20</slf4j.version>
    <log4j.version>2.26.1</log4j.version>
    <disruptor.version>4.0.0</disruptor.version>
    <fastutil.version>8.5.18</fastutil.version>
    <bcrypt.version>0.10.2</bcrypt.version>
    <bouncycastle.version>1.87</bouncycastle.version>
    <lmdbjava.version>0.9.3</lmdbjava.version>
    <rocksdb.version>9.8.4</rocksdb.version>
    <jspecify.version>1.0.1</jspecify.version>
    <!-- Latencies of `mooring bench`, without which percentiles of millions of calls need a sort. -->
    <hdrhistogram.version>2.2.2</hdrhistogram.version>
    <!-- The curves in the report of `mooring bench`; one file of 50 KB without dependencies. -->
    <uplot.version>1.6.30</uplot.version>

    <!-- Tests and benchmarks. -->
    <junit.version>5.14.4</junit.version>
    <assertj.version>3.27.7</assertj.version>
    <awaitility.version>4.3.0</awaitility.version>
    <archunit.version>1.5.0</archunit.version>
    <jetcd.version>0.8.7</jetcd.version>
    <jmh.version>1.37</jmh.version>

    <!-- Build. Newer releases of several of these need Java 21 or Maven 3.9. -->
    <errorprone.version>2.42.0</errorprone.version>
    <nullaway.version>0.14.3</nullaway.version>
    <google-java-format.version>1.28.0</google-java-format.version>
    <protobuf-plugin.version>3.10.3</protobuf-plugin.version>
    <spotless-plugin.version>3.11.0</spotless-plugin.version>
    <surefire-plugin.version>3.6.1</surefire-plugin.version>
    <shade-plugin.version>3.6.2</shade-plugin.version>
    <log4j-transform.version>0.2.0</log4j-transform.version>
    <!-- Packages: a tarball; a deb without Debian's tools; the program that makes the image. -->
    <assembly-plugin.version>3.8.0</assembly-plugin.version>
    <jdeb.version>1.15</jdeb.version>
    <exec-plugin.version>3.6.4</exec-plugin.version>

    <!-- Native engines use direct memory through the JDK's internals for speed; all work without it. -->
    <!-- Tests wait more than they compute, and none lives long enough for the optimizing compiler. -->
    <test.forks>2</test.forks>
    <!-- Tests with @Tag("long") run with -Plong only, as in .ci/run; "faults" with -Pfaults. -->
    <test.excluded>long,faults</test.excluded>
    <!-- Rounds of each crash test; more by hand: -Drounds=50 -->
    <rounds>2</rounds>
    <!-- How much the random tests try; the long ones say more. -->
    <test.volume>-Dvolume=short</test.volume>
    <!-- Error Prone takes longer than compiling everything, so it runs with -Plong. -->
    <errorprone>-XDerrorprone=off</errorprone>
    <errorprone.tests>-XDerrorprone=off</errorprone.tests>
    <test.jvm.speed>-XX:TieredStopAtLevel=1 -XX:+UseSerialGC</test.jvm.speed>
    <test.jvm.opens>--add-opens java.base/java.nio=ALL-UNNAMED --add-exports java.base/sun.nio.ch=ALL-UNNAMED</test.jvm.opens>
  </properties>

  <dependencyManagement>
    <dependencies>
      <!-- Order matters: what is imported first wins over what Vert.x pins. -->
      <dependency>
        <groupId>org.junit</groupId>
        <artifactId>junit-bom</artifactId>
        <version>${junit.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>io.prometheus</groupId>
        <artifactId>prometheus-metrics-bom</artifactId>
        <version>${prometheus.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>com.google.protobuf</groupId>
        <artifactId>protobuf-bom</artifactId>
        <version>${protobuf.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <!-- Vert.x would pin an old log4j-api, which newer cores cannot start with. -->
        <groupId>org.apache.logging.log4j</groupId>
        <artifactId>log4j-bom</artifactId>
        <version>${log4j.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>io.vertx</groupId>
        <artifactId>vertx-grpc</artifactId>
        <version>${vertx-grpc.version}</version>
      </dependency>
      <dependency>
        <groupId>io.vertx</groupId>
        <artifactId>vertx-dependencies</artifactId>
        <version>${vertx.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>io.mooring</groupId>
        <artifactId>mooring-api</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.mooring</groupId>
        <artifactId>mooring-api</artifactId>
        <version>${project.version}</version>
        <type>test-jar</type>
        <scope>test</scope>
      </dependency>
      <dependency>
        <groupId>io.mooring</groupId>
        <artifactId>mooring-storage-common</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.mooring</groupId>
        <artifactId>mooring-storage-memory</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.mooring</groupId>
        <artifactId>mooring-storage-lmdb</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.mooring</groupId>
        <artifactId>mooring-storage-rocksdb</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.mooring</groupId>
        <artifactId>mooring-bench</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>org.jspecify</groupId>
        <artifactId>jspecify</artifactId>
        <version>${jspecify.version}</version>
      </dependency>
      <dependency>
        <groupId>org.yaml</groupId>
        <artifactId>snakeyaml</artifactId>
        <version>${snakeyaml.version}</version>
      </dependency>
      <dependency>
        <groupId>org.slf4j</groupId>
        <artifactId>slf4j-api</artifactId>
        <version>${slf4j.version}</version>
      </dependency>
      <dependency>
        <groupId>com.lmax</groupId>
        <artifactId>disruptor</artifactId>
        <version>${disruptor.version}</version>
      </dependency>
      <dependency>
        <groupId>it.unimi.dsi</groupId>
        <artifactId>fastutil-core</artifactId>
        <version>${fastutil.version}</version>
      </dependency>
      <dependency>
        <groupId>at.favre.lib</groupId>
        <artifactId>bcrypt</artifactId>
        <version>${bcrypt.version}</version>
      </dependency>
      <dependency>
        <groupId>org.bouncycastle</groupId>
        <artifactId>bcpkix-jdk18on</artifactId>
        <version>${bouncycastle.version}</version>
      </dependency>
      <dependency>
        <groupId>org.lmdbjava</groupId>
        <artifactId>lmdbjava</artifactId>
        <version>${lmdbjava.version}</version>
      </dependency>
      <dependency>
        <groupId>org.rocksdb</groupId>
        <artifactId>rocksdbjni</artifactId>
        <version>${rocksdb.version}</version>
        <classifier>linux64</classifier>
      </dependency>
      <dependency>
        <groupId>org.hdrhistogram</groupId>
        <artifactId>HdrHistogram</artifactId>
        <version>${hdrhistogram.version}</version>
      </dependency>
      <dependency>
        <groupId>org.webjars.npm</groupId>
        <artifactId>uplot</artifactId>
        <version>${uplot.version}</version>
      </dependency>
      <dependency>
        <groupId>org.assertj</groupId>
        <artifactId>assertj-core</artifactId>
        <version>${assertj.version}</version>
      </dependency>
      <dependency>
        <groupId>org.awaitility</groupId>
        <artifactId>awaitility</artifactId>
        <version>${awaitility.version}</version>
      </dependency>
      <dependency>
        <groupId>com.tngtech.archunit</groupId>
        <artifactId>archunit-junit5</artifactId>
        <version>${archunit.version}</version>
      </dependency>
      <dependency>
        <groupId>io.etcd</groupId>
        <artifactId>jetcd-core</artifactId>
        <version>${jetcd.version}</version>
      </dependency>
      <dependency>
        <groupId>org.openjdk.jmh</groupId>
        <artifactId>jmh-core</artifactId>
        <version>${jmh.version}</version>
      </dependency>
      <dependency>
        <groupId>org.openjdk.jmh</groupId>
        <artifactId>jmh-generator-annprocess</artifactId>
        <version>${jmh.version}</version>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.assertj</groupId>
      <artifactId>assertj-core</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <pluginManagement>
      <plugins>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-clean-plugin</artifactId>
          <version>3.5.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-resources-plugin</artifactId>
          <version>3.3.1</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-install-plugin</artifactId>
          <version>3.1.4</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-deploy-plugin</artifactId>
          <version>3.1.4</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-compiler-plugin</artifactId>
          <version>3.14.1</version>
          <configuration>
            <parameters>true</parameters>
            <showWarnings>true</showWarnings>
            <compilerArgs>
              <arg>-Xlint:all,-processing,-serial,-classfile,-options</arg>
            </compilerArgs>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-jar-plugin</artifactId>
          <version>3.4.2</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-surefire-plugin</artifactId>
          <version>${surefire-plugin.version}</version>
          <configuration>
            <forkCount>${test.forks}</forkCount>
            <excludedGroups>${test.excluded}</excludedGroups>
            <argLine>${test.jvm.speed} ${test.jvm.opens} ${test.volume} -XX:+ExitOnOutOfMemoryError</argLine>
            <trimStackTrace>false</trimStackTrace>
            <environmentVariables>
              <!-- Marks every process that a test starts; LeftBehindCheck looks for it. -->
              <TEST_BUILD>${maven.multiModuleProjectDirectory}@${maven.build.timestamp}</TEST_BUILD>
            </environmentVariables>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-failsafe-plugin</artifactId>
          <version>${surefire-plugin.version}</version>
          <configuration>
            <forkCount>${test.forks}</forkCount>
            <excludedGroups>${test.excluded}</excludedGroups>
            <argLine>${test.jvm.speed} ${test.jvm.opens} ${test.volume} -XX:+ExitOnOutOfMemoryError</argLine>
            <trimStackTrace>false</trimStackTrace>
            <environmentVariables>
              <!-- Marks every process that a test starts; LeftBehindCheck looks for it. -->
              <TEST_BUILD>${maven.multiModuleProjectDirectory}@${maven.build.timestamp}</TEST_BUILD>
            </environmentVariables>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-shade-plugin</artifactId>
          <version>${shade-plugin.version}</version>
          <dependencies>
            <dependency>
              <!-- Merges the plugin lists of log4j's jars, which plain shading would overwrite. -->
              <groupId>org.apache.logging.log4j</groupId>
              <artifactId>log4j-transform-maven-shade-plugin-extensions</artifactId>
              <version>${log4j-transform.version}</version>
            </dependency>
          </dependencies>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-assembly-plugin</artifactId>
          <version>${assembly-plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>org.vafer</groupId>
          <artifactId>jdeb</artifactId>
          <version>${jdeb.version}</version>
        </plugin>
        <plugin>
          <groupId>org.codehaus.mojo</groupId>
          <artifactId>exec-maven-plugin</artifactId>
          <version>${exec-plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>io.github.ascopes</groupId>
          <artifactId>protobuf-maven-plugin</artifactId>
          <version>${protobuf-plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>com.diffplug.spotless</groupId>
          <artifactId>spotless-maven-plugin</artifactId>
          <version>${spotless-plugin.version}</version>
          <configuration>
            <java>
              <includes>
                <include>src/*/java/**/*.java</include>
              </includes>
              <googleJavaFormat>
                <version>${google-java-format.version}</version>
              </googleJavaFormat>
            </java>
          </configuration>
        </plugin>
      </plugins>
    </pluginManagement>
  </build>

  <profiles>
    <profile>
      <!-- A tarball, a Debian package and a container image, in conf/packages/target. -->
      <id>packages</id>
      <modules>
        <module>conf/packages</module>
      </modules>
    </profile>
    <profile>
      <!-- Everything, as .ci/run has it: the long tests, and more rounds of the random ones. -->
      <id>long</id>
      <properties>
        <test.excluded>faults</test.excluded>
        <rounds>10</rounds>
        <test.volume>-Dmooring.seeds=200 -Dsim.seeds=16 -Dcheck.histories=6000 -Dtck.steps=1000 -Dfuzz.seconds=10</test.volume>
        <errorprone.common>-Xplugin:ErrorProne -XepExcludedPaths:.*/target/generated-.* -XepOpt:NullAway:OnlyNullMarked=true -Xep:MissingSummary:OFF</errorprone.common>
        <errorprone>${errorprone.common} -Xep:NullAway:ERROR</errorprone>
        <!-- Tests need no type annotations: a null fails the test. -->
        <errorprone.tests>${errorprone.common} -Xep:NullAway:OFF</errorprone.tests>
      </properties>
    </profile>
    <profile>
      <!-- The faults F1 to F30 of docs/invariants.md and nothing else; too long for .ci/run. -->
      <id>faults</id>
      <properties>
        <test.excluded>none</test.excluded>
        <test.forks>1</test.forks>
        <test>LogCrashTest,RaftDriverCrashTest</test>
        <it.test>io/mooring/it/cluster/*IT,BadStartIT,CrashIT,FullDiskIT,QuotaIT</it.test>
        <surefire.failIfNoSpecifiedTests>false</surefire.failIfNoSpecifiedTests>
        <failsafe.failIfNoSpecifiedTests>false</failsafe.failIfNoSpecifiedTests>
      </properties>
    </profile>
    <profile>
      <!-- This google-java-format does not run on newer JDKs, and those that do need Java 21. -->
      <id>format-unchecked</id>
      <activation>
        <jdk>[25,)</jdk>
      </activation>
      <properties>
        <spotless.check.skip>true</spotless.check.skip>
      </properties>
    </profile>
    <profile>
      <!-- Formatting and static checks; `-Dfast` leaves them out while a change is being worked on. -->
      <id>checks</id>
      <activation>
        <property>
          <name>!fast</name>
        </property>
      </activation>
      <build>
        <plugins>
          <plugin>
            <groupId>com.diffplug.spotless</groupId>
            <artifactId>spotless-maven-plugin</artifactId>
            <executions>
              <execution>
                <goals>
                  <goal>check</goal>
                </goals>
                <phase>process-sources</phase>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-compiler-plugin</artifactId>
            <configuration>
              <!-- .mvn/jvm.config opens the compiler to these plugins. -->
              <compilerArgs combine.children="append">
                <arg>-XDcompilePolicy=simple</arg>
                <arg>--should-stop=ifError=FLOW</arg>
                <arg>${errorprone}</arg>
              </compilerArgs>
              <annotationProcessorPaths combine.children="append">
                <path>
                  <groupId>com.google.errorprone</groupId>
                  <artifactId>error_prone_core</artifactId>
                  <version>${errorprone.version}</version>
                </path>
                <path>
                  <groupId>com.uber.nullaway</groupId>
                  <artifactId>nullaway</artifactId>
                  <version>${nullaway.version}</version>
                </path>
              </annotationProcessorPaths>
            </configuration>
            <executions>
              <execution>
                <id>default-testCompile</id>
                <configuration>
                  <compilerArgs combine.self="override">
                    <arg>-Xlint:all,-processing,-serial,-classfile,-options</arg>
                    <arg>-XDcompilePolicy=simple</arg>
                    <arg>--should-stop=ifError=FLOW</arg>
                    <arg>${errorprone.tests}</arg>
                  </compilerArgs>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
