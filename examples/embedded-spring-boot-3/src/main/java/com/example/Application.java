package com.example;

import io.mooring.MooringMember;
import java.nio.file.Path;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;

/** An application with a store of its own. Spring closes the member when it shuts down. */
@SpringBootApplication
public class Application {

  public static void main(String[] args) {
    SpringApplication.run(Application.class, args);
  }

  @Bean
  MooringMember member(
      @Value("${store.dir:data}") String dir, ConfigurableApplicationContext context) {
    return MooringMember.builder().dataDir(Path.of(dir)).onFatal(fault -> context.close()).start();
  }
}
