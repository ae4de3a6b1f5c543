# Three brokers, each also a controller. Clients on the host use localhost:19092, localhost:29092
# or localhost:39092, and other services use broker1:9092. There is no authentication.
#
#   docker compose -f cmd/barnabas/package/compose.yaml up --wait
x-broker: &broker
  build:
    context: ../../..
    dockerfile: cmd/barnabas/package/Dockerfile
  restart: unless-stopped
  stop_grace_period: 5m

x-environment: &environment
  BARNABAS_CONTROLLER_QUORUM_VOTERS: 1@broker1:9093,2@broker2:9093,3@broker3:9093
  BARNABAS_CONTROLLER_LISTENER_NAMES: CONTROLLER
  BARNABAS_LISTENERS: INSIDE://:9092,OUTSIDE://:19092,CONTROLLER://:9093
  BARNABAS_LISTENER_SECURITY_PROTOCOL_MAP: INSIDE:PLAINTEXT,OUTSIDE:PLAINTEXT,CONTROLLER:PLAINTEXT
  BARNABAS_INTER_BROKER_LISTENER_NAME: INSIDE
  BARNABAS_TOPICS: orders:3

services:
  broker1:
    <<: *broker
    environment:
      <<: *environment
      BARNABAS_NODE_ID: "1"
      BARNABAS_ADVERTISED_LISTENERS: INSIDE://broker1:9092,OUTSIDE://localhost:19092
    ports: ["127.0.0.1:19092:19092"]
    volumes: ["data1:/data"]
  broker2:
    <<: *broker
    environment:
      <<: *environment
      BARNABAS_NODE_ID: "2"
      BARNABAS_ADVERTISED_LISTENERS: INSIDE://broker2:9092,OUTSIDE://localhost:29092
    ports: ["127.0.0.1:29092:19092"]
    volumes: ["data2:/data"]
  broker3:
    <<: *broker
    environment:
      <<: *environment
      BARNABAS_NODE_ID: "3"
      BARNABAS_ADVERTISED_LISTENERS: INSIDE://broker3:9092,OUTSIDE://localhost:39092
    ports: ["127.0.0.1:39092:19092"]
    volumes: ["data3:/data"]

volumes:
  data1:
  data2:
  data3:
