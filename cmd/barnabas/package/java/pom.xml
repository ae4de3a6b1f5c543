<?xml version="1.0" encoding="UTF-8"?>
<!-- The JUnit extension of docs/FIXTURES.md. Its jar contains the barnabas binary for the
     platform that builds it, so the build needs Go. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>barnabas</groupId>
  <artifactId>barnabas-junit</artifactId>
  <version>0.10.0</version>
  <description>A Kafka-compatible broker or cluster with fault injection, as a JUnit extension</description>

  <properties>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <maven.compiler.release>25</maven.compiler.release>
    <!-- The tests start brokers, so an installation skips them. -Dmaven.test.skip=false runs them. -->
    <maven.test.skip>true</maven.test.skip>
    <!-- Binary.java derives the same name. -->
    <barnabas.resource>linux-${os.arch}/barnabas</barnabas.resource>
  </properties>

  <profiles>
    <profile>
      <id>mac</id>
      <activation><os><family>mac</family></os></activation>
      <properties><barnabas.resource>mac-${os.arch}/barnabas</barnabas.resource></properties>
    </profile>
    <profile>
      <id>windows</id>
      <activation><os><family>windows</family></os></activation>
      <properties><barnabas.resource>windows-${os.arch}/barnabas.exe</barnabas.resource></properties>
    </profile>
  </profiles>

  <dependencies>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter-api</artifactId>
      <version>6.1.3</version>
      <scope>provided</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-enforcer-plugin</artifactId>
        <version>3.8.0</version>
        <executions>
          <execution>
            <goals><goal>enforce</goal></goals>
            <configuration>
              <rules>
                <requireJavaVersion><version>${maven.compiler.release}</version></requireJavaVersion>
                <requireMavenVersion><version>3.10</version></requireMavenVersion>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <version>3.8.1</version>
        <executions>
          <execution>
            <phase>generate-resources</phase>
            <goals><goal>exec</goal></goals>
            <configuration>
              <executable>go</executable>
              <environmentVariables><CGO_ENABLED>0</CGO_ENABLED></environmentVariables>
              <arguments>
                <argument>build</argument>
                <argument>-trimpath</argument>
                <argument>-ldflags=-s</argument>
                <argument>-o</argument>
                <argument>${project.build.outputDirectory}/barnabas/junit/${barnabas.resource}</argument>
                <argument>barnabas/cmd/barnabas</argument>
              </arguments>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId>
        <version>3.16.0</version>
      </plugin>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <version>3.7.0</version>
      </plugin>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <version>3.5.1</version>
        <configuration>
          <archive>
            <manifestEntries><Automatic-Module-Name>barnabas.junit</Automatic-Module-Name></manifestEntries>
          </archive>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
