<?xml version="1.0" encoding="UTF-8"?>
<!-- Older classes of Mesos, with protobuf's own package names: 1.7 as in Flink 1.13, 0.21 as in Spark 2.0. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>mete.test</groupId>
  <artifactId>older-mesos</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <properties>
    <mesos.version>1.7.0</mesos.version>
  </properties>
  <dependencies>
    <dependency>
      <groupId>org.apache.mesos</groupId>
      <artifactId>mesos</artifactId>
      <version>${mesos.version}</version>
      <scope>provided</scope>
    </dependency>
  </dependencies>
</project>
