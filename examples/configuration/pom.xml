<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <groupId>com.example</groupId>
  <artifactId>configuration</artifactId>
  <version>1</version>
  <description>Tests configuration and weights on the newest Boot, with -Pboot4.0 on 4.0, and with -Pboot3 on 3.5</description>

  <properties>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <maven.compiler.release>25</maven.compiler.release>
    <mooring.version>0.5.0-SNAPSHOT</mooring.version>
    <spring-boot.version>4.2.1</spring-boot.version>
    <spring-cloud.version>2026.0.1</spring-cloud.version>
    <jasypt.version>7.3.0</jasypt.version>
    <other-boot>Boot3</other-boot>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>org.springframework.boot</groupId>
        <artifactId>spring-boot-dependencies</artifactId>
        <version>${spring-boot.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>org.springframework.cloud</groupId>
        <artifactId>spring-cloud-dependencies</artifactId>
        <version>${spring-cloud.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency>
      <groupId>io.mooring</groupId>
      <artifactId>mooring-spring-boot-starter</artifactId>
      <version>${mooring.version}</version>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-starter-web</artifactId>
    </dependency>
    <dependency>
      <groupId>com.github.ulisesbocchio</groupId>
      <artifactId>jasypt-spring-boot-starter</artifactId>
      <version>${jasypt.version}</version>
    </dependency>
    <dependency>
      <!-- Encrypts the test values in a format that every version of the Jasypt starter reads. -->
      <groupId>org.jasypt</groupId>
      <artifactId>jasypt</artifactId>
      <version>1.9.3</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.mooring</groupId>
      <artifactId>mooring-testkit</artifactId>
      <version>${mooring.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.awaitility</groupId>
      <artifactId>awaitility</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-enforcer-plugin</artifactId>
        <!-- Held back: 3.8 does not run on Maven 3.8, whose users need this message. -->
        <version>3.7.0</version>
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
        <artifactId>maven-compiler-plugin</artifactId>
        <version>3.16.0</version>
        <configuration>
          <!-- The interface of a post-processor is in another package in each version. -->
          <testExcludes>
            <testExclude>**/${other-boot}PostProcessor.java</testExclude>
          </testExcludes>
        </configuration>
      </plugin>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <version>3.7.0</version>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <id>boot4.0</id>
      <properties>
        <spring-boot.version>4.0.11</spring-boot.version>
        <!-- Held back: spring-cloud-loadbalancer does not resolve under 2025.1.6. -->
        <spring-cloud.version>2025.1.5</spring-cloud.version>
        <!-- It still has the old interface, and loads the post-processors of both. -->
        <other-boot>None</other-boot>
      </properties>
    </profile>
    <profile>
      <id>boot3</id>
      <properties>
        <spring-boot.version>3.5.16</spring-boot.version>
        <!-- Held back: later 2025.0 releases do not resolve completely. -->
        <spring-cloud.version>2025.0.0</spring-cloud.version>
        <!-- Held back: the last release that is built for Boot 3.5. -->
        <jasypt.version>4.0.4</jasypt.version>
        <other-boot>Boot4</other-boot>
      </properties>
    </profile>
  </profiles>
</project>
