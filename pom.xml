<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd"
         child.project.url.inherit.append.path="false">
  <modelVersion>4.0.0</modelVersion>

  <groupId>io.mooring</groupId>
  <artifactId>mooring-parent</artifactId>
  <version>0.5.0-SNAPSHOT</version>
  <packaging>pom</packaging>
  <name>Mooring</name>
  <description>A strongly consistent, replicated key-value store for the JVM with etcd's v3 API, built for service registries</description>

  <licenses>
    <license>
      <name>Apache-2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0</url>
    </license>
  </licenses>

  <!-- The publisher sets these properties; see "Making a release" in docs/internals/maintenance.md. -->
  <url>${release.url}</url>
  <developers>
    <developer>
      <name>${release.developer.name}</name>
      <email>${release.developer.email}</email>
    </developer>
  </developers>
  <scm child.scm.url.inherit.append.path="false" child.scm.connection.inherit.append.path="false">
    <url>${release.scm.url}</url>
    <connection>${release.scm.connection}</connection>
  </scm>

  <modules>
    <module>conf/bom</module>
    <module>api</module>
    <module>testing/storage-tck</module>
    <module>storage-common</module>
    <module>storage-memory</module>
    <module>storage-lmdb</module>
    <module>storage-rocksdb</module>
    <module>client</module>
    <module>node/base</module>
    <module>testing/simulated</module>
    <module>node/consensus</module>
    <module>node/store</module>
    <module>node/server</module>
    <module>node/registry</module>
    <module>node/console</module>
    <module>node</module>
    <module>node/dialect-eureka</module>
    <module>node/dialect-consul</module>
    <module>testing/sim</module>
    <module>bench</module>
    <module>cli</module>
    <module>testing/testkit</module>
    <module>client/shaded</module>
    <module>client/vertx</module>
    <module>client/grpc</module>
    <module>client/spring</module>
    <module>testing/cpu-times</module>
    <module>testing/tests</module>
  </modules>

  <properties>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <project.build.outputTimestamp>2026-11-22T00:00:00Z</project.build.outputTimestamp>
    <maven.compiler.release>25</maven.compiler.release>

    <!-- Libraries of several modules. The pom of a module has those that it uses alone. -->
    <!-- Held back: vertx-grpc-server does not resolve at 5.2.4 or 5.2.5. -->
    <vertx.version>5.2.3</vertx.version>
    <!-- Newer than the releases that Vert.x is built with. -->
    <netty.version>4.2.22.Final</netty.version>
    <jackson.version>2.23.1</jackson.version>
    <!-- The grpc-java flavour, which only jetcd in the tests needs. It has no 5.2.3. -->
    <vertx-grpc.version>5.2.4</vertx-grpc.version>
    <protobuf.version>4.37.1</protobuf.version>
    <!--
      Held back: generated code rejects an older runtime, and Spring Boot 4.1 and 4.2 manage this one.
      It is the minimum that docs/guides/client.md and embedding.md state.
    -->
    <protoc.version>4.36.2</protoc.version>
    <snakeyaml.version>2.7</snakeyaml.version>
    <prometheus.version>1.10.0</prometheus.version>
    <slf4j.version>2.0.20</slf4j.version>
    <log4j.version>2.26.1</log4j.version>
    <picocli.version>4.7.7</picocli.version>
    <!-- Optional: the meters of the client. -->
    <micrometer.version>1.18.1</micrometer.version>
    <jspecify.version>1.0.1</jspecify.version>
    <!-- The charts of the console and of `mooring bench`; one file of 50 KB without dependencies. -->
    <uplot.version>1.6.30</uplot.version>

    <!-- Tests. -->
    <junit.version>6.1.3</junit.version>
    <!-- The test kit and the conformance kit are compiled against JUnit 5, so that they run on 5 and 6. -->
    <junit5.version>5.14.5</junit5.version>
    <assertj.version>3.27.7</assertj.version>
    <awaitility.version>4.4.1</awaitility.version>
    <dnsjava.version>3.7.1</dnsjava.version>
    <!-- Held back: 0.8.8 is built for Vert.x 4, and fails on our class path. -->
    <jetcd.version>0.8.7</jetcd.version>

    <!-- Build. -->
    <errorprone.version>2.54.0</errorprone.version>
    <nullaway.version>0.14.4</nullaway.version>
    <google-java-format.version>2.0.0</google-java-format.version>
    <spotless-plugin.version>3.12.0</spotless-plugin.version>
    <jacoco.version>0.8.16</jacoco.version>
    <surefire-plugin.version>3.7.0</surefire-plugin.version>
    <shade-plugin.version>3.6.2</shade-plugin.version>
    <exec-plugin.version>3.8.1</exec-plugin.version>
    <!-- Publishing: jars of sources and Javadoc; the comparison with the released API. -->
    <source-plugin.version>3.5.0</source-plugin.version>
    <javadoc-plugin.version>3.12.0</javadoc-plugin.version>
    <japicmp.version>1.1.0</japicmp.version>
    <!-- Held back, also in the examples: 3.8 does not run on Maven 3.8, whose users need its message. -->
    <enforcer-plugin.version>3.7.0</enforcer-plugin.version>
    <!-- A release: property values in the poms, signatures. conf/bom/pom.xml repeats these and the enforcer. -->
    <flatten-plugin.version>1.10.2</flatten-plugin.version>
    <gpg-plugin.version>3.2.8</gpg-plugin.version>

    <!-- True in the modules that only make or test the program. All others are in conf/bom/pom.xml. -->
    <unpublished>false</unpublished>
    <maven.deploy.skip>${unpublished}</maven.deploy.skip>
    <japicmp.skip>${unpublished}</japicmp.skip>
    <maven.source.skip>${unpublished}</maven.source.skip>
    <maven.javadoc.skip>${unpublished}</maven.javadoc.skip>
    <!-- The phase that builds the source and Javadoc jars. The launcher and `mvn verify` stop before it. -->
    <sources.phase>install</sources.phase>
    <!-- Only the publish profile lints Javadoc, so that a newer JDK's checks cannot fail a user's build. -->
    <doclint>none</doclint>
    <!-- The licence texts that go into a jar. Only a jar that bundles libraries has any. -->
    <bundled.licenses>none</bundled.licenses>

    <!-- JVMs for the tests of a module. A small one takes one, since .mvn/maven.config builds others beside it. -->
    <test.forks>2</test.forks>
    <!-- The tests to run, as an expression of JUnit. CONTRIBUTING.md has the tags. -->
    <test.tags>none()</test.tags>
    <!-- A test that -Dtest or -Dit.test names is in one module; the others have nothing to run. -->
    <surefire.failIfNoSpecifiedTests>false</surefire.failIfNoSpecifiedTests>
    <failsafe.failIfNoSpecifiedTests>false</failsafe.failIfNoSpecifiedTests>
    <!-- Marks every process that a test starts; LeftBehindCheck looks for it. -->
    <test.mark>${maven.multiModuleProjectDirectory}@${maven.build.timestamp}</test.mark>
    <!-- How much the random tests try; the long ones say more. -->
    <test.volume>-Dvolume=short</test.volume>
    <!-- The short form spends much of its time loading classes. The others verify bytecode. -->
    <test.jvm.short>-XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote</test.jvm.short>
    <!-- No test lives long enough for the optimizing compiler, or for unloading classes. -->
    <test.jvm.speed>-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:MetaspaceSize=256m ${test.jvm.short}</test.jvm.speed>
    <!-- Tests block in supplyAsync, and on two cores the common pool has only one thread. -->
    <test.jvm.pool>-Djava.util.concurrent.ForkJoinPool.common.parallelism=64</test.jvm.pool>
    <test.jvm.coverage />
    <!-- Native engines use direct memory through the JDK's internals for speed; all work without it. -->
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
        <!-- The first import that names a library decides, so these two precede that of Vert.x. -->
        <groupId>io.netty</groupId>
        <artifactId>netty-bom</artifactId>
        <version>${netty.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>com.fasterxml.jackson</groupId>
        <artifactId>jackson-bom</artifactId>
        <version>${jackson.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>io.vertx</groupId>
        <artifactId>vertx-dependencies</artifactId>
        <version>${vertx.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>io.vertx</groupId>
        <artifactId>vertx-core</artifactId>
        <version>${vertx.version}</version>
        <exclusions>
          <exclusion>
            <!-- Vert.x depends on both Jackson 2 and 3. We use and bundle only Jackson 2. -->
            <groupId>tools.jackson.core</groupId>
            <artifactId>*</artifactId>
          </exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>io.micrometer</groupId>
        <artifactId>micrometer-core</artifactId>
        <version>${micrometer.version}</version>
      </dependency>
      <dependency>
        <groupId>org.jspecify</groupId>
        <artifactId>jspecify</artifactId>
        <version>${jspecify.version}</version>
      </dependency>
      <dependency>
        <groupId>info.picocli</groupId>
        <artifactId>picocli</artifactId>
        <version>${picocli.version}</version>
      </dependency>
      <dependency>
        <!-- Vert.x would pin an older one in all modules above node/server. -->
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
        <groupId>dnsjava</groupId>
        <artifactId>dnsjava</artifactId>
        <version>${dnsjava.version}</version>
      </dependency>
      <dependency>
        <groupId>io.etcd</groupId>
        <artifactId>jetcd-core</artifactId>
        <version>${jetcd.version}</version>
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
    <!-- A module with resources of its own repeats these. -->
    <resources>
      <resource>
        <directory>src/main/resources</directory>
      </resource>
      <resource>
        <directory>${maven.multiModuleProjectDirectory}</directory>
        <targetPath>META-INF</targetPath>
        <includes>
          <include>LICENSE</include>
          <include>NOTICE</include>
        </includes>
      </resource>
      <resource>
        <directory>${maven.multiModuleProjectDirectory}/conf</directory>
        <targetPath>META-INF</targetPath>
        <includes>
          <include>${bundled.licenses}</include>
        </includes>
      </resource>
    </resources>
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
          <version>3.5.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-install-plugin</artifactId>
          <version>3.2.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-deploy-plugin</artifactId>
          <version>3.2.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-compiler-plugin</artifactId>
          <version>3.16.0</version>
          <configuration>
            <parameters>true</parameters>
            <showWarnings>true</showWarnings>
            <compilerArgs>
              <arg>-Xlint:all,-processing,-serial,-classfile,-options,-try</arg>
            </compilerArgs>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-antrun-plugin</artifactId>
          <version>3.2.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-jar-plugin</artifactId>
          <version>3.5.1</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-surefire-plugin</artifactId>
          <version>${surefire-plugin.version}</version>
          <configuration>
            <forkCount>${test.forks}</forkCount>
            <groups>${test.tags}</groups>
            <argLine>${test.jvm.speed} ${test.jvm.pool} ${test.jvm.opens} ${test.jvm.coverage} ${test.volume} -XX:+ExitOnOutOfMemoryError</argLine>
            <trimStackTrace>false</trimStackTrace>
            <environmentVariables>
              <TEST_BUILD>${test.mark}</TEST_BUILD>
            </environmentVariables>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-failsafe-plugin</artifactId>
          <version>${surefire-plugin.version}</version>
          <configuration>
            <!-- Test the jar even if an earlier Maven invocation packaged it, as in CI. -->
            <classesDirectory>${project.build.directory}/${project.build.finalName}.jar</classesDirectory>
            <forkCount>${test.forks}</forkCount>
            <groups>${test.tags}</groups>
            <argLine>${test.jvm.speed} ${test.jvm.pool} ${test.jvm.opens} ${test.jvm.coverage} ${test.volume} -XX:+ExitOnOutOfMemoryError</argLine>
            <trimStackTrace>false</trimStackTrace>
            <environmentVariables>
              <TEST_BUILD>${test.mark}</TEST_BUILD>
            </environmentVariables>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-shade-plugin</artifactId>
          <version>${shade-plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>org.codehaus.mojo</groupId>
          <artifactId>exec-maven-plugin</artifactId>
          <version>${exec-plugin.version}</version>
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
    <plugins>
      <plugin>
        <!-- Runs before any plugin that would fail less clearly on an older JDK or Maven. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-enforcer-plugin</artifactId>
        <version>${enforcer-plugin.version}</version>
        <executions>
          <execution>
            <id>required-versions</id>
            <goals>
              <goal>enforce</goal>
            </goals>
            <configuration>
              <failFast>true</failFast>
              <rules>
                <requireJavaVersion>
                  <version>25</version>
                  <message>Mooring requires Java 25 or later. Install JDK 25, and set JAVA_HOME to it.</message>
                </requireJavaVersion>
                <requireMavenVersion>
                  <version>3.10</version>
                  <message>Mooring requires Maven 3.10 or later. Install it from https://maven.apache.org/download.cgi.</message>
                </requireMavenVersion>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!--
          The commit, which the module cli packs; without Git the file is empty. This plugin makes
          Maven resolve a module's test dependencies, so it cannot run in cli: the launcher's build
          makes no jars of tests.
        -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <id>commit</id>
            <inherited>false</inherited>
            <phase>generate-resources</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target xmlns:if="ant:if">
                <echo file="${project.build.directory}/commit/commit" message=""/>
                <available file="${project.basedir}/.git" property="has.git"/>
                <exec if:set="has.git" executable="git" dir="${project.basedir}" failifexecutionfails="false"
                      output="${project.build.directory}/commit/commit" errorproperty="git.error"
                      resultproperty="git.status">
                  <arg line="--git-dir=.git --work-tree=. describe --always --dirty --abbrev=8 --exclude=*"/>
                </exec>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-source-plugin</artifactId>
        <version>${source-plugin.version}</version>
        <executions>
          <execution>
            <phase>${sources.phase}</phase>
            <goals>
              <goal>jar-no-fork</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-javadoc-plugin</artifactId>
        <version>${javadoc-plugin.version}</version>
        <configuration>
          <quiet>true</quiet>
          <additionalJOptions>
            <option>-J-XX:TieredStopAtLevel=1</option>
            <option>-J-XX:+UseSerialGC</option>
          </additionalJOptions>
          <use>false</use>
          <notimestamp>true</notimestamp>
          <detectOfflineLinks>false</detectOfflineLinks>
          <sourceFileIncludes>
            <include>io/mooring/*.java</include>
            <include>io/mooring/api/storage/*.java</include>
            <include>io/mooring/api/storage/ordered/*.java</include>
            <include>io/mooring/api/storage/tck/*.java</include>
            <include>io/mooring/client/*.java</include>
            <include>io/mooring/client/grpc/*.java</include>
            <include>io/mooring/client/spring/*.java</include>
            <include>io/mooring/client/vertx/*.java</include>
            <include>io/mooring/testkit/*.java</include>
            <!-- Of an engine, only its provider is public. -->
            <include>io/mooring/storage/*/*Provider.java</include>
          </sourceFileIncludes>
        </configuration>
        <executions>
          <execution>
            <phase>${sources.phase}</phase>
            <goals>
              <goal>jar</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!-- A default execution runs first in its phase, so it would miss the two jars above. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-install-plugin</artifactId>
        <executions>
          <execution>
            <id>default-install</id>
            <phase>none</phase>
          </execution>
          <execution>
            <id>install-with-sources</id>
            <phase>install</phase>
            <goals>
              <goal>install</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- The launcher's build of mooring.jar: tests are not compiled, and their libraries not fetched. -->
      <id>program</id>
      <build>
        <pluginManagement>
          <plugins>
            <plugin>
              <groupId>org.apache.maven.plugins</groupId>
              <artifactId>maven-resources-plugin</artifactId>
              <executions>
                <execution>
                  <id>default-testResources</id>
                  <phase>none</phase>
                </execution>
              </executions>
            </plugin>
            <plugin>
              <groupId>org.apache.maven.plugins</groupId>
              <artifactId>maven-compiler-plugin</artifactId>
              <executions>
                <execution>
                  <id>default-testCompile</id>
                  <phase>none</phase>
                </execution>
              </executions>
            </plugin>
            <plugin>
              <groupId>org.apache.maven.plugins</groupId>
              <artifactId>maven-surefire-plugin</artifactId>
              <executions>
                <execution>
                  <id>default-test</id>
                  <phase>none</phase>
                </execution>
              </executions>
            </plugin>
            <plugin>
              <groupId>org.apache.maven.plugins</groupId>
              <artifactId>maven-jar-plugin</artifactId>
              <executions>
                <execution>
                  <!-- The test-jar of a module. -->
                  <id>default</id>
                  <phase>none</phase>
                </execution>
              </executions>
            </plugin>
          </plugins>
        </pluginManagement>
        <plugins>
          <plugin>
            <!-- Only in the root: in a module, it would fetch the poms of the test libraries. -->
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-enforcer-plugin</artifactId>
            <executions>
              <execution>
                <id>required-versions</id>
                <inherited>false</inherited>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- A tarball, a Debian package and a container image, in conf/packages/target. -->
      <id>packages</id>
      <modules>
        <module>conf/packages</module>
      </modules>
    </profile>
    <profile>
      <!-- Lints the Javadoc, and builds the source and Javadoc jars early enough to be signed. -->
      <id>publish</id>
      <properties>
        <sources.phase>package</sources.phase>
        <!-- "missing" would require a tag for each parameter; PublishedApiTest requires the comments. -->
        <doclint>all,-missing</doclint>
        <maven.javadoc.failOnWarnings>true</maven.javadoc.failOnWarnings>
      </properties>
      <build>
        <plugins>
          <plugin>
            <!-- Maven Central wants a jar of Javadoc also of a module without a supported package. -->
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-resources-plugin</artifactId>
            <executions>
              <execution>
                <id>javadoc-license</id>
                <phase>prepare-package</phase>
                <goals>
                  <goal>copy-resources</goal>
                </goals>
                <configuration>
                  <outputDirectory>${project.build.directory}/reports/apidocs/META-INF</outputDirectory>
                  <resources>
                    <resource>
                      <directory>${maven.multiModuleProjectDirectory}</directory>
                      <includes>
                        <include>LICENSE</include>
                      </includes>
                    </resource>
                  </resources>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!--
        With "publish": all that Maven Central asks for, signed. `deploy` writes it to target/staging,
        and uploads nothing.
      -->
      <id>release</id>
      <properties>
        <altDeploymentRepository>staging::file://${maven.multiModuleProjectDirectory}/target/staging</altDeploymentRepository>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-enforcer-plugin</artifactId>
            <executions>
              <execution>
                <goals>
                  <goal>enforce</goal>
                </goals>
                <configuration>
                  <rules>
                    <requireProperty>
                      <property>release.url</property>
                      <message>A release needs the property release.url: the project's home page, as an https URL.</message>
                      <regex>https://\S+</regex>
                    </requireProperty>
                    <requireProperty>
                      <property>release.scm.url</property>
                      <message>A release needs the property release.scm.url: the repository's web page, as an https URL.</message>
                      <regex>https://\S+</regex>
                    </requireProperty>
                    <requireProperty>
                      <property>release.scm.connection</property>
                      <message>A release needs the property release.scm.connection: scm:git: and the URL to clone.</message>
                      <regex>scm:git:\S+</regex>
                    </requireProperty>
                    <requireProperty>
                      <property>release.developer.name</property>
                      <message>A release needs the property release.developer.name: the name of a person or a team.</message>
                      <regex>.*\S.*</regex>
                    </requireProperty>
                    <requireProperty>
                      <property>release.developer.email</property>
                      <message>A release needs the property release.developer.email: their mail address.</message>
                      <regex>\S+@\S+</regex>
                    </requireProperty>
                    <requireActiveProfile>
                      <profiles>publish</profiles>
                      <message>A release needs the jars of sources and Javadoc: -Ppublish,release.</message>
                    </requireActiveProfile>
                  </rules>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <!-- Writes the values of those properties into the published poms, and changes nothing else. -->
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>flatten-maven-plugin</artifactId>
            <version>${flatten-plugin.version}</version>
            <configuration>
              <flattenMode>resolveCiFriendliesOnly</flattenMode>
              <updatePomFile>true</updatePomFile>
              <pomElements>
                <description>expand</description>
                <url>expand</url>
                <developers>expand</developers>
                <scm>expand</scm>
              </pomElements>
            </configuration>
            <executions>
              <execution>
                <phase>process-resources</phase>
                <goals>
                  <goal>flatten</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-gpg-plugin</artifactId>
            <version>${gpg-plugin.version}</version>
            <configuration>
              <skip>${unpublished}</skip>
            </configuration>
            <executions>
              <execution>
                <goals>
                  <goal>sign</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!--
        Fails if a program that was written for the released API, which .ci/releases has built, may
        no longer link or compile.
      -->
      <id>released-api</id>
      <activation>
        <file>
          <exists>${releases}/api</exists>
        </file>
      </activation>
      <build>
        <plugins>
          <plugin>
            <groupId>com.github.siom79.japicmp</groupId>
            <artifactId>japicmp-maven-plugin</artifactId>
            <version>${japicmp.version}</version>
            <configuration>
              <skip>${japicmp.skip}</skip>
              <oldVersion>
                <file>
                  <path>${releases}/api/${project.artifactId}.jar</path>
                </file>
              </oldVersion>
              <parameter>
                <!-- The supported packages, without their subpackages. -->
                <includes>
                  <include>io.mooring</include>
                  <include>io.mooring.api.storage</include>
                  <include>io.mooring.api.storage.ordered</include>
                  <include>io.mooring.api.storage.tck</include>
                  <include>io.mooring.client</include>
                  <include>io.mooring.client.grpc</include>
                  <include>io.mooring.client.spring</include>
                  <include>io.mooring.client.vertx</include>
                  <include>io.mooring.testkit</include>
                </includes>
                <!-- An anonymous class of the release may implement an internal type that is gone. -->
                <ignoreMissingClassesByRegularExpressions>
                  <ignoreMissingClassesByRegularExpression>io\.mooring\..*</ignoreMissingClassesByRegularExpression>
                </ignoreMissingClassesByRegularExpressions>
                <includeExclusively>true</includeExclusively>
                <onlyModified>true</onlyModified>
                <skipPomModules>true</skipPomModules>
                <breakBuildOnBinaryIncompatibleModifications>true</breakBuildOnBinaryIncompatibleModifications>
                <breakBuildOnSourceIncompatibleModifications>true</breakBuildOnSourceIncompatibleModifications>
              </parameter>
            </configuration>
            <executions>
              <execution>
                <goals>
                  <goal>cmp</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- The full form of each test, as in the runs of .ci/long. -->
      <id>long</id>
      <properties>
        <test.jvm.short />
        <test.volume>-Dmooring.seeds=80 -Dsim.seeds=10 -Dcheck.histories=2000 -Dfuzz.factor=3</test.volume>
      </properties>
    </profile>
    <profile>
      <!-- Records what the JVMs of the tests run. testing/tests joins the records into one report. -->
      <id>coverage</id>
      <properties>
        <test.jvm.coverage>@{jacoco.agent}</test.jvm.coverage>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.jacoco</groupId>
            <artifactId>jacoco-maven-plugin</artifactId>
            <version>${jacoco.version}</version>
            <executions>
              <execution>
                <goals>
                  <goal>prepare-agent</goal>
                </goals>
                <configuration>
                  <propertyName>jacoco.agent</propertyName>
                  <includes>
                    <include>io.mooring.*</include>
                  </includes>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- -Dit.test=EtcdctlIT runs that test and no other. -->
      <id>one-integration-test</id>
      <activation>
        <property>
          <name>it.test</name>
        </property>
      </activation>
      <properties>
        <test>none</test>
        <test.tags>any() | none()</test.tags>
      </properties>
    </profile>
    <profile>
      <!-- -Dtest=KvServiceTest runs that test and no other. -->
      <id>one-unit-test</id>
      <activation>
        <property>
          <name>test</name>
        </property>
      </activation>
      <properties>
        <skipITs>true</skipITs>
        <test.tags>any() | none()</test.tags>
      </properties>
    </profile>
    <profile>
      <!-- Failsafe itself does not follow -DskipTests. -->
      <id>no-tests</id>
      <activation>
        <property>
          <name>skipTests</name>
        </property>
      </activation>
      <properties>
        <skipITs>${skipTests}</skipITs>
      </properties>
    </profile>
    <profile>
      <!-- Format, Error Prone and NullAway. -->
      <id>checks</id>
      <properties>
        <maven.compiler.failOnWarning>true</maven.compiler.failOnWarning>
        <!-- Keys are frozen arrays, enums index arrays, and statistics round. -->
        <errorprone.design>-Xep:ArrayRecordComponent:OFF -Xep:EnumOrdinal:OFF -Xep:ImmutableEnumChecker:OFF -Xep:LongDoubleConversion:OFF</errorprone.design>
        <errorprone.taste>-Xep:CanonicalDuration:OFF -Xep:MissingSummary:OFF -Xep:NonApiType:OFF -Xep:OperatorPrecedence:OFF -Xep:StringConcatToTextBlock:OFF -Xep:StringSplitter:OFF -Xep:UnnecessaryLambda:OFF</errorprone.taste>
        <!-- Nothing depends on the machine's locale, charset or time zone. %s formats a whole number without them. -->
        <errorprone.portable>-Xep:DefaultLocale:WARN -Xep:StringCaseLocaleUsage:WARN -Xep:DefaultCharset:WARN -Xep:JavaTimeDefaultTimeZone:WARN</errorprone.portable>
        <errorprone.excluded>.*/target/generated-.*</errorprone.excluded>
        <errorprone.common>-Xplugin:ErrorProne -XepExcludedPaths:${errorprone.excluded} -XepOpt:NullAway:OnlyNullMarked=true ${errorprone.design} ${errorprone.taste} ${errorprone.portable}</errorprone.common>
        <errorprone>${errorprone.common} -Xep:NullAway:ERROR</errorprone>
        <!-- Tests need no type annotations: a null fails the test. Their numbers are small, and their host is loopback. -->
        <errorprone.tests>${errorprone.common} -Xep:NullAway:OFF -Xep:AddressSelection:OFF -Xep:IntLongMath:OFF -Xep:NarrowCalculation:OFF</errorprone.tests>
      </properties>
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
                    <arg>-Xlint:all,-processing,-serial,-classfile,-options,-try</arg>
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
