<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>org.springframework.boot</groupId>
    <artifactId>spring-boot-starter-parent</artifactId>
    <version>3.5.16</version>
    <relativePath/>
  </parent>

  <groupId>com.example</groupId>
  <artifactId>embedded-spring-boot-3</artifactId>
  <version>1.0</version>
  <description>A member as a bean of a Spring Boot 3.5 application</description>

  <properties>
    <java.version>25</java.version>
    <!-- Spring Boot 3.5 manages older versions than a member needs. -->
    <netty.version>4.2.22.Final</netty.version>
    <prometheus-client.version>1.10.0</prometheus-client.version>
  </properties>

  <dependencies>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-starter-web</artifactId>
    </dependency>
    <dependency>
      <groupId>io.mooring</groupId>
      <artifactId>mooring-node</artifactId>
      <version>0.5.0-SNAPSHOT</version>
    </dependency>
    <dependency>
      <groupId>io.mooring</groupId>
      <artifactId>mooring-storage-lmdb</artifactId>
      <version>0.5.0-SNAPSHOT</version>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-starter-test</artifactId>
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
    </plugins>
  </build>
</project>
