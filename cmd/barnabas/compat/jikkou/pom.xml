<?xml version="1.0" encoding="UTF-8"?>
<!-- Jikkou's library, for ../kafka/kafka.bash. jars.sha256 pins the resulting jars. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>barnabas</groupId>
  <artifactId>jikkou</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <dependencies>
    <!-- Maven finds no later release of the library. -->
    <dependency>
      <groupId>io.streamthoughts</groupId>
      <artifactId>jikkou-provider-kafka</artifactId>
      <version>0.34.0</version>
    </dependency>
  </dependencies>
</project>
