<?xml version="1.0" encoding="UTF-8"?>
<!-- Pins the formatter of Java. `scripts/lib/setup test` copies it, with its libraries, to build/tools/java-format. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.motet</groupId>
    <artifactId>libraries</artifactId>
    <version>0</version>
    <relativePath>../lib/libraries-pom.xml</relativePath>
  </parent>
  <artifactId>style</artifactId>
  <dependencies>
    <dependency>
      <groupId>com.palantir.javaformat</groupId>
      <artifactId>palantir-java-format</artifactId>
      <version>2.103.0</version>
    </dependency>
  </dependencies>
</project>
