<?xml version="1.0" encoding="UTF-8"?>
<!-- What the script `run` needs: the Kotlin compiler, and the annotations of Jackson. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.motet</groupId>
    <artifactId>libraries</artifactId>
    <version>0</version>
    <relativePath>../../../scripts/lib/libraries-pom.xml</relativePath>
  </parent>
  <artifactId>kotlin-test</artifactId>
  <dependencies>
    <dependency>
      <groupId>org.jetbrains.kotlin</groupId>
      <artifactId>kotlin-compiler-embeddable</artifactId>
      <version>2.5.0</version>
    </dependency>
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-annotations</artifactId>
      <version>2.23</version>
    </dependency>
  </dependencies>
</project>
