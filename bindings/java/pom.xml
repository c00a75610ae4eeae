<?xml version="1.0" encoding="UTF-8"?>
<!-- The Java part of Motet. CMake, or the script `package`, generates the SWIG layer and builds the native library before it
     calls Maven; motet.build says where they are: build/<preset>/java. Everything that Maven makes goes there too. -->
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <groupId>dev.motet</groupId>
  <artifactId>motet</artifactId>
  <version>0.2.0</version>
  <name>Motet for Java</name>
  <description>Actors that form a cluster, in C, C++, Python, Java and Go</description>
  <url>https://motet.dev</url>
  <licenses>
    <license>
      <name>Apache-2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0.txt</url>
      <comments>The license of Motet. The others are not alternatives: they apply to the libraries in META-INF/LICENSES-OF-LIBRARIES.</comments>
    </license>
    <license><name>MPL-2.0</name><url>https://spdx.org/licenses/MPL-2.0.html</url></license>
    <license><name>ISC</name><url>https://spdx.org/licenses/ISC.html</url></license>
    <license><name>curl</name><url>https://spdx.org/licenses/curl.html</url></license>
    <license><name>blessing</name><url>https://spdx.org/licenses/blessing.html</url></license>
    <license><name>GPL-2.0-or-later WITH eCos-exception-2.0</name><url>https://spdx.org/licenses/eCos-exception-2.0.html</url></license>
    <license><name>MIT</name><url>https://spdx.org/licenses/MIT.html</url></license>
    <license><name>BSD-3-Clause</name><url>https://spdx.org/licenses/BSD-3-Clause.html</url></license>
    <license><name>BSL-1.0</name><url>https://spdx.org/licenses/BSL-1.0.html</url></license>
    <license><name>Apache-2.0 WITH LLVM-exception</name><url>https://spdx.org/licenses/LLVM-exception.html</url></license>
  </licenses>
  <developers>
    <developer>
      <name>The Motet maintainers</name>
      <url>https://motet.dev</url>
    </developer>
  </developers>
  <scm>
    <connection>scm:git:https://motet.dev/motet</connection>
    <url>https://motet.dev/motet</url>
  </scm>

  <properties>
    <motet.build>${project.basedir}/../../build/dev/java</motet.build>
    <motet.jit>-XX:TieredStopAtLevel=4</motet.jit>
    <maven.compiler.release>25</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <project.build.outputTimestamp>2026-01-01T00:00:00Z</project.build.outputTimestamp>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.opentelemetry</groupId>
      <artifactId>opentelemetry-api</artifactId>
      <version>1.69.1</version>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <version>6.1.3</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.xerial</groupId>
      <artifactId>sqlite-jdbc</artifactId>
      <version>3.55.0.0</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.postgresql</groupId>
      <artifactId>postgresql</artifactId>
      <version>42.7.15</version>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <directory>${motet.build}/target</directory>
    <resources>
      <resource>
        <directory>${motet.build}/native</directory>
      </resource>
    </resources>
    <plugins>
      <plugin>
        <artifactId>maven-enforcer-plugin</artifactId>
        <version>3.8.0</version>
        <executions>
          <execution>
            <goals>
              <goal>enforce</goal>
            </goals>
            <configuration>
              <rules>
                <requireJavaVersion><version>25</version></requireJavaVersion>
                <requireMavenVersion><version>3.10</version></requireMavenVersion>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>build-helper-maven-plugin</artifactId>
        <version>3.9.1</version>
        <executions>
          <execution>
            <goals>
              <goal>add-source</goal>
            </goals>
            <configuration>
              <sources>
                <source>${motet.build}/generated</source>
                <source>src/generated/java</source>
              </sources>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-resources-plugin</artifactId>
        <version>3.5.0</version>
      </plugin>
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId>
        <version>3.16.0</version>
        <configuration>
          <compilerArgs>
            <arg>-Xlint:all</arg>
            <arg>-Werror</arg>
          </compilerArgs>
        </configuration>
        <executions>
          <execution>
            <id>default-testCompile</id>
            <configuration>
              <parameters>true</parameters>
              <compilerArgs combine.children="append">
                <arg>--add-modules=java.sql</arg>
                <arg>--add-reads=dev.motet=java.sql</arg>
              </compilerArgs>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <version>3.7.0</version>
        <configuration>
          <trimStackTrace>false</trimStackTrace>
          <argLine>${motet.jit} -Xcheck:jni --enable-native-access=dev.motet,ALL-UNNAMED --add-modules=java.sql --add-reads=dev.motet=java.sql</argLine>
          <!-- Over a socket, so that what -Xcheck:jni prints is seen. -->
          <forkNode implementation="org.apache.maven.plugin.surefire.extensions.SurefireForkNodeFactory"/>
        </configuration>
      </plugin>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <version>3.5.1</version>
        <configuration>
          <outputDirectory>${motet.build}/lib</outputDirectory>
        </configuration>
      </plugin>
      <plugin>
        <artifactId>maven-deploy-plugin</artifactId>
        <version>3.2.0</version>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- What a published package has beside the jar. -->
    <profile>
      <id>release</id>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-source-plugin</artifactId>
            <version>3.5.0</version>
            <executions>
              <execution>
                <goals>
                  <goal>jar-no-fork</goal>
                </goals>
              </execution>
            </executions>
            <configuration>
              <excludeResources>true</excludeResources>
            </configuration>
          </plugin>
          <plugin>
            <artifactId>maven-javadoc-plugin</artifactId>
            <version>3.12.0</version>
            <executions>
              <execution>
                <goals>
                  <goal>jar</goal>
                </goals>
              </execution>
            </executions>
            <configuration>
              <doclint>all,-missing</doclint>
              <failOnWarnings>true</failOnWarnings>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
