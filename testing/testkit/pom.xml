<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.mooring</groupId>
    <artifactId>mooring-parent</artifactId>
    <version>0.5.0-SNAPSHOT</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>

  <artifactId>mooring-testkit</artifactId>
  <name>Mooring test kit</name>
  <description>A cluster inside a test, with faults and a clock to advance; it brings no dependencies</description>

  <properties>
    <bundled.licenses>licenses/*</bundled.licenses>
    <!-- This module's tests run the kit on JUnit 5, and those of the other modules on JUnit 6. -->
    <junit.version>${junit5.version}</junit.version>
  </properties>

  <!-- No dependency may have the scope compile or runtime: users get this one jar. -->
  <dependencies>
    <dependency>
      <!-- The driver is compiled against the server, and runs inside its mooring.jar. -->
      <groupId>io.mooring</groupId>
      <artifactId>mooring-cli</artifactId>
      <version>${project.version}</version>
      <scope>provided</scope>
      <exclusions>
        <exclusion>
          <!-- Javadoc takes each jar for a module, and no module may be called "native". -->
          <groupId>org.lmdbjava</groupId>
          <artifactId>native</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <!-- Where a test has the client, the kit closes its registrations at a reset. -->
      <groupId>io.mooring</groupId>
      <artifactId>mooring-client</artifactId>
      <version>${project.version}</version>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter-api</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>org.junit.platform</groupId>
      <artifactId>junit-platform-launcher</artifactId>
      <scope>provided</scope>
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
        <!-- The server is a jar inside this jar, where it is on nobody's class path. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <phase>prepare-package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <copy file="${project.basedir}/../../cli/target/mooring.jar" overwrite="true"
                      tofile="${project.build.outputDirectory}/META-INF/mooring/server.jar"/>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <archive>
            <!-- The server is compressed already, and every test JVM unpacks it. -->
            <compress>false</compress>
            <manifestEntries>
              <Automatic-Module-Name>io.mooring.testkit</Automatic-Module-Name>
            </manifestEntries>
          </archive>
        </configuration>
      </plugin>
      <plugin>
        <!-- Tests of the packed jar, *IT: in one JVM, and without the flags that open the JDK. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-failsafe-plugin</artifactId>
        <configuration>
          <forkCount>1</forkCount>
          <argLine>${test.jvm.speed} "-Djava.io.tmpdir=${project.build.directory}"</argLine>
        </configuration>
        <executions>
          <execution>
            <goals>
              <goal>integration-test</goal>
              <goal>verify</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
