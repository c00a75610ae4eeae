<?xml version="1.0" encoding="UTF-8"?>
<!-- Pins the linter of Java. `scripts/lib/setup lint` copies it, with its libraries, to build/tools/error-prone. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.motet</groupId>
    <artifactId>libraries</artifactId>
    <version>0</version>
    <relativePath>../../lib/libraries-pom.xml</relativePath>
  </parent>
  <artifactId>error-prone</artifactId>
  <dependencies>
    <dependency>
      <groupId>com.google.errorprone</groupId>
      <artifactId>error_prone_core</artifactId>
      <version>2.53.0</version>
    </dependency>
  </dependencies>
</project>
