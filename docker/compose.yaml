# Two managers and two workers. Create their shared secret once, then start them:
#   (umask 077; head -c 32 /dev/urandom | base64 > docker/fleet.secret)
#   [ "$(uname)" != Linux ] || sudo chown 1654 docker/fleet.secret    # the user in the containers; a Mac shares files as you
#   docker compose -f docker/compose.yaml up --build
# To show the fleet's status or send commands:
#   docker compose -f docker/compose.yaml exec manager-1 clusteractors status
# README.md shows how to upgrade the fleet and how to back it up.
# The dashboard is at http://127.0.0.1:9280/ and http://127.0.0.1:9281/. Sign in with the content of docker/fleet.secret.
#
# The fleet survives the loss of either manager, because worker-1 is the third voter (CLUSTERS_WITNESS). Votes are stored
# in the volumes, so keep them (docker compose down without -v). A voter that loses its volume must be readmitted.
#
# The client ports are published on loopback only, because OPEN_DATA lets every client use the data. Remove it before you publish
# them to other machines, as README.md describes. The cluster ports are not published, because all nodes share a network.
name: clusteractors

x-node: &node
  image: clusteractors
  pull_policy: never # manager-1 builds it, because simultaneous builds of one tag can fail
  networks: [fleet]
  secrets: [fleet]
  restart: unless-stopped
  stop_grace_period: 45s # a graceful shutdown takes at most 40 s
  ulimits:
    nofile: 65536 # each client needs a file descriptor

x-fleet: &fleet
  CLUSTERS_SERVER: manager-1:9292,manager-2:9292
  CLUSTERS_WITNESS: worker-1:9292
  SECRET_FILE: /run/secrets/fleet
  CLUSTERACTORS_SECRET_FILE: /run/secrets/fleet # for operators' commands in the container

services:
  manager-1:
    <<: *node
    build:
      context: ..
      dockerfile: docker/Dockerfile
    environment:
      <<: *fleet
      NODE: manager-1
      HOST: manager-1
      CLUSTERS_ROLE: "2"
    ports: ["127.0.0.1:9090:9090", "127.0.0.1:9280:9280"]
    volumes: ["manager-1:/data"]

  manager-2:
    <<: *node
    environment:
      <<: *fleet
      NODE: manager-2
      HOST: manager-2
      CLUSTERS_ROLE: "2"
    ports: ["127.0.0.1:9091:9090", "127.0.0.1:9281:9280"]
    volumes: ["manager-2:/data"]

  # Clients are sent to PUBLIC_ADDRESS and PORT, and other nodes to CLUSTERS_HOST.
  worker-1:
    <<: *node
    environment:
      <<: *fleet
      NODE: worker-1
      HOST: 127.0.0.1
      PUBLIC_ADDRESS: 127.0.0.1
      CLUSTERS_HOST: worker-1
      PORT: "9101"
      CLUSTERS_ROLE: "1"
      OPEN_DATA: "on"
    ports: ["127.0.0.1:9101:9101"]
    volumes: ["worker-1:/data"]

  worker-2:
    <<: *node
    environment:
      <<: *fleet
      NODE: worker-2
      HOST: 127.0.0.1
      PUBLIC_ADDRESS: 127.0.0.1
      CLUSTERS_HOST: worker-2
      PORT: "9102"
      CLUSTERS_ROLE: "1"
      OPEN_DATA: "on"
    ports: ["127.0.0.1:9102:9102"]
    volumes: ["worker-2:/data"]

networks:
  fleet:

secrets:
  fleet:
    file: fleet.secret

volumes:
  manager-1:
  manager-2:
  worker-1:
  worker-2:
