<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>com.example</groupId>
    <artifactId>moving</artifactId>
    <version>1</version>
  </parent>

  <artifactId>mooring-app</artifactId>

  <dependencies>
    <dependency>
      <groupId>com.example</groupId>
      <artifactId>program</artifactId>
      <version>1</version>
    </dependency>
    <dependency>
      <groupId>io.mooring</groupId>
      <artifactId>mooring-spring-boot-starter</artifactId>
      <version>${mooring.version}</version>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.springframework.boot</groupId>
        <artifactId>spring-boot-maven-plugin</artifactId>
        <configuration>
          <mainClass>com.example.moving.Service</mainClass>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
