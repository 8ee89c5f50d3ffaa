# Identical instances without a disk, on PostgreSQL. Create their secret and the database's password once, then start them:
#   (umask 077; head -c 32 /dev/urandom | base64 > docker/fleet.secret; echo "POSTGRES_PASSWORD=$(openssl rand -hex 24)" > docker/.env)
#   [ "$(uname)" != Linux ] || sudo chown 1654 docker/fleet.secret    # the user in the containers; a Mac shares files as you
#   docker compose -f docker/compose.postgresql.yaml up --build
# To change the number of instances, up to 10:
#   docker compose -f docker/compose.postgresql.yaml up -d --scale node=5
# To show the fleet's status or send commands:
#   docker compose -f docker/compose.postgresql.yaml exec node clusteractors status
#
# Each instance publishes one client port from 9090 to 9099, and one dashboard port from 9280 to 9289. "docker compose ps" shows which.
# A client can connect to any instance. All data is in the volume of the database.
# The client ports are published on loopback only, because OPEN_DATA lets every client use the data. Remove it before you publish
# them to other machines, as README.md describes.
name: clusteractors-postgresql

services:
  node:
    image: clusteractors
    build:
      context: ..
      dockerfile: docker/Dockerfile
    deploy:
      replicas: 3
    read_only: true
    environment:
      ClusterActors__postgreSql__connectionString: "Host=postgres;Database=fleet;Username=fleet;Password=${POSTGRES_PASSWORD:?set it in docker/.env}"
      HANDLER: "store" # the default, data, needs a disk
      OPEN_DATA: "on"
      PUBLIC_ADDRESS: "127.0.0.1"
      SECRET_FILE: "/run/secrets/fleet"
      CLUSTERACTORS_SECRET_FILE: "/run/secrets/fleet" # for operators' commands in the container
      DOTNET_EnableDiagnostics: "0" # they need a writable /tmp
    ports: ["127.0.0.1:9090-9099:9090", "127.0.0.1:9280-9289:9280"]
    secrets: [fleet]
    depends_on: [postgres]
    restart: unless-stopped
    stop_grace_period: 45s # a graceful shutdown takes at most 40 s
    ulimits:
      nofile: 65536 # each client needs a file descriptor

  postgres:
    image: postgres:17
    command: [postgres, -c, max_connections=150] # an instance uses up to 10
    environment:
      POSTGRES_USER: fleet
      POSTGRES_PASSWORD: "${POSTGRES_PASSWORD:?set it in docker/.env}"
    volumes: ["postgres:/var/lib/postgresql/data"]
    restart: unless-stopped

secrets:
  fleet:
    file: fleet.secret

volumes:
  postgres:
