<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.mooring</groupId>
    <artifactId>mooring-parent</artifactId>
    <version>0.2.0-SNAPSHOT</version>
  </parent>

  <artifactId>mooring-cli</artifactId>
  <name>Mooring program</name>
  <description>The server as a process and the commands beside it, as mooring.jar</description>

  <properties>
    <unpublished>true</unpublished>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.mooring</groupId>
      <artifactId>mooring-client</artifactId>
    </dependency>
    <dependency>
      <groupId>io.mooring</groupId>
      <artifactId>mooring-node</artifactId>
    </dependency>
    <dependency>
      <groupId>io.mooring</groupId>
      <artifactId>mooring-sim</artifactId>
    </dependency>
    <dependency>
      <groupId>io.mooring</groupId>
      <artifactId>mooring-bench</artifactId>
    </dependency>
    <dependency>
      <groupId>io.mooring</groupId>
      <artifactId>mooring-storage-memory</artifactId>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>io.mooring</groupId>
      <artifactId>mooring-storage-lmdb</artifactId>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>io.mooring</groupId>
      <artifactId>mooring-storage-rocksdb</artifactId>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <!-- Arguments, help and completion of the commands. The start of a member does not load it. -->
      <groupId>info.picocli</groupId>
      <artifactId>picocli</artifactId>
    </dependency>
    <dependency>
      <!-- Reads the classes of plug-ins, to refuse one that is built for another SPI. -->
      <groupId>org.ow2.asm</groupId>
      <artifactId>asm</artifactId>
    </dependency>
    <dependency>
      <groupId>org.apache.logging.log4j</groupId>
      <artifactId>log4j-api</artifactId>
    </dependency>
    <dependency>
      <groupId>org.apache.logging.log4j</groupId>
      <artifactId>log4j-core</artifactId>
    </dependency>
    <dependency>
      <groupId>org.apache.logging.log4j</groupId>
      <artifactId>log4j-layout-template-json</artifactId>
    </dependency>
    <dependency>
      <groupId>org.apache.logging.log4j</groupId>
      <artifactId>log4j-slf4j2-impl</artifactId>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>io.mooring</groupId>
      <artifactId>mooring-api</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.mooring</groupId>
      <artifactId>mooring-node</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.junit.platform</groupId>
      <artifactId>junit-platform-launcher</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.awaitility</groupId>
      <artifactId>awaitility</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.etcd</groupId>
      <artifactId>jetcd-core</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <!-- The commit, for `mooring version`. Without Git the file is empty. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <phase>process-classes</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <exec executable="git" dir="${project.basedir}" failifexecutionfails="false"
                      output="${project.build.outputDirectory}/io/mooring/cli/process/commit"
                      errorproperty="git.error">
                  <arg line="--git-dir=../.git --work-tree=.. describe --always --dirty --abbrev=8 --exclude=*"/>
                </exec>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!-- The program: one jar, target/mooring.jar, beside the plain one that others build on. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-shade-plugin</artifactId>
        <executions>
          <execution>
            <phase>package</phase>
            <goals>
              <goal>shade</goal>
            </goals>
            <configuration>
              <outputFile>${project.build.directory}/mooring.jar</outputFile>
              <createDependencyReducedPom>false</createDependencyReducedPom>
              <filters>
                <filter>
                  <!-- The benchmarks of single engines need JMH, which stays out of the program. -->
                  <artifact>io.mooring:mooring-bench</artifact>
                  <excludes>
                    <exclude>io/mooring/bench/engine/**</exclude>
                    <exclude>META-INF/BenchmarkList</exclude>
                    <exclude>META-INF/CompilerHints</exclude>
                  </excludes>
                </filter>
                <filter>
                  <!-- The console and the report of `mooring bench` take these two of the 17 files. -->
                  <artifact>org.webjars.npm:uplot</artifact>
                  <includes>
                    <include>**/uPlot.iife.min.js</include>
                    <include>**/uPlot.min.css</include>
                    <include>**/LICENSE</include>
                  </includes>
                </filter>
                <filter>
                  <!-- Of Lit, only what the console may import; see .ci/console/eslint.config.js. -->
                  <artifact>org.webjars.npm:lit</artifact>
                  <includes>
                    <include>META-INF/resources/webjars/*/*/index.js</include>
                    <include>META-INF/resources/webjars/*/*/LICENSE</include>
                  </includes>
                </filter>
                <filter>
                  <artifact>org.webjars.npm:lit-element</artifact>
                  <includes>
                    <include>META-INF/resources/webjars/*/*/lit-element.js</include>
                    <include>META-INF/resources/webjars/*/*/LICENSE</include>
                  </includes>
                </filter>
                <filter>
                  <artifact>org.webjars.npm:lit__reactive-element</artifact>
                  <includes>
                    <include>META-INF/resources/webjars/*/*/reactive-element.js</include>
                    <include>META-INF/resources/webjars/*/*/css-tag.js</include>
                    <include>META-INF/resources/webjars/*/*/LICENSE</include>
                  </includes>
                </filter>
                <filter>
                  <artifact>org.webjars.npm:lit-html</artifact>
                  <includes>
                    <include>META-INF/resources/webjars/*/*/lit-html.js</include>
                    <include>META-INF/resources/webjars/*/*/is-server.js</include>
                    <include>META-INF/resources/webjars/*/*/*directive*.js</include>
                    <include>META-INF/resources/webjars/*/*/directives/class-map.js</include>
                    <include>META-INF/resources/webjars/*/*/directives/keyed.js</include>
                    <include>META-INF/resources/webjars/*/*/directives/live.js</include>
                    <include>META-INF/resources/webjars/*/*/directives/ref.js</include>
                    <include>META-INF/resources/webjars/*/*/directives/repeat.js</include>
                    <include>META-INF/resources/webjars/*/*/LICENSE</include>
                  </includes>
                </filter>
                <filter>
                  <!-- 64-bit Intel and ARM with glibc are what we run on; each library is 15 MB. -->
                  <artifact>org.rocksdb:rocksdbjni</artifact>
                  <excludes>
                    <exclude>librocksdbjni-linux-ppc64le.so</exclude>
                    <exclude>librocksdbjni-linux-s390x.so</exclude>
                    <exclude>librocksdbjni-linux-riscv64.so</exclude>
                  </excludes>
                </filter>
                <filter>
                  <artifact>*:*</artifact>
                  <excludes>
                    <exclude>META-INF/*.SF</exclude>
                    <exclude>META-INF/*.DSA</exclude>
                    <exclude>META-INF/*.RSA</exclude>
                    <exclude>META-INF/MANIFEST.MF</exclude>
                    <exclude>META-INF/DEPENDENCIES</exclude>
                    <exclude>META-INF/maven/**</exclude>
                    <exclude>module-info.class</exclude>
                    <exclude>META-INF/versions/*/module-info.class</exclude>
                    <exclude>**/*.proto</exclude>
                  </excludes>
                </filter>
              </filters>
              <transformers>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ServicesResourceTransformer"/>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ApacheLicenseResourceTransformer"/>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ApacheNoticeResourceTransformer">
                  <addHeader>false</addHeader>
                </transformer>
                <transformer implementation="org.apache.logging.log4j.maven.plugins.shade.transformer.Log4j2PluginCacheFileTransformer"/>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ManifestResourceTransformer">
                  <manifestEntries>
                    <Main-Class>io.mooring.server.Main</Main-Class>
                    <Implementation-Title>Mooring</Implementation-Title>
                    <Implementation-Version>${project.version}</Implementation-Version>
                    <Multi-Release>true</Multi-Release>
                    <Add-Opens>java.base/java.nio</Add-Opens>
                    <Add-Exports>java.base/sun.nio.ch</Add-Exports>
                    <Enable-Native-Access>ALL-UNNAMED</Enable-Native-Access>
                  </manifestEntries>
                </transformer>
              </transformers>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!-- A stand-in for systemd also serves the tests with real processes. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <execution>
            <goals>
              <goal>test-jar</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
