<?xml version="1.0" encoding="UTF-8"?>
<!-- `mvn install` in this folder builds the engine and the jar dev.motet:motet. This project itself is not installed. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>dev.motet</groupId>
  <artifactId>repository</artifactId>
  <version>0</version>
  <packaging>pom</packaging>
  <modules>
    <module>bindings/java</module>
  </modules>
  <build>
    <plugins>
      <plugin>
        <artifactId>maven-install-plugin</artifactId>
        <version>3.2.0</version>
        <configuration>
          <skip>true</skip>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
