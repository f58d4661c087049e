# Runs five nodes on one machine, for trying Parley: docker compose -f packaging/compose.yaml up (or podman-compose).
# The web app is at http://localhost:8080 to 8084. The nodes do not use TLS; they talk over a private network.
name: parley

x-node: &node
  build: {context: .., dockerfile: packaging/Containerfile}
  restart: on-failure
  read_only: true
  cap_drop: [ALL]
  entrypoint:
    - parleyd
    - --data=/var/lib/parley
    - --cluster=1=node1:7701,2=node2:7701,3=node3:7701,4=node4:7701,5=node5:7701
    - --client=0.0.0.0:7700
    - --http=0.0.0.0:8080
    - --insecure

services:
  node1:
    <<: *node
    command: --id=1 --advertise-client=node1:7700 --advertise-http=localhost:8080
    ports: ["127.0.0.1:8080:8080"]
    volumes: ["node1:/var/lib/parley"]
  node2:
    <<: *node
    command: --id=2 --advertise-client=node2:7700 --advertise-http=localhost:8081
    ports: ["127.0.0.1:8081:8080"]
    volumes: ["node2:/var/lib/parley"]
  node3:
    <<: *node
    command: --id=3 --advertise-client=node3:7700 --advertise-http=localhost:8082
    ports: ["127.0.0.1:8082:8080"]
    volumes: ["node3:/var/lib/parley"]
  node4:
    <<: *node
    command: --id=4 --advertise-client=node4:7700 --advertise-http=localhost:8083
    ports: ["127.0.0.1:8083:8080"]
    volumes: ["node4:/var/lib/parley"]
  node5:
    <<: *node
    command: --id=5 --advertise-client=node5:7700 --advertise-http=localhost:8084
    ports: ["127.0.0.1:8084:8080"]
    volumes: ["node5:/var/lib/parley"]

volumes: {node1: {}, node2: {}, node3: {}, node4: {}, node5: {}}
