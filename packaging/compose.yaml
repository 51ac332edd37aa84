# Three Terrarium servers: docker compose -f packaging/compose.yaml up --build
# Clients connect to localhost:2181, localhost:2182 and localhost:2183.
name: terrarium

x-server: &server
  image: terrarium
  pull_policy: never
  restart: unless-stopped
  stop_grace_period: 10s # Docker's default; through podman's socket, there would be none

x-environment: &environment
  ZOO_SERVERS: server.1=zoo1:2888:3888;2181 server.2=zoo2:2888:3888;2181 server.3=zoo3:2888:3888;2181

services:
  zoo1:
    <<: *server
    build: {context: .., dockerfile: packaging/Dockerfile}
    environment: {<<: *environment, ZOO_MY_ID: 1}
    ports: ["127.0.0.1:2181:2181"]
    volumes: ["data1:/data", "datalog1:/datalog"]
  zoo2:
    <<: *server
    environment: {<<: *environment, ZOO_MY_ID: 2}
    ports: ["127.0.0.1:2182:2181"]
    volumes: ["data2:/data", "datalog2:/datalog"]
  zoo3:
    <<: *server
    environment: {<<: *environment, ZOO_MY_ID: 3}
    ports: ["127.0.0.1:2183:2181"]
    volumes: ["data3:/data", "datalog3:/datalog"]

volumes:
  data1:
  datalog1:
  data2:
  datalog2:
  data3:
  datalog3:
