# Three members, Prometheus and Grafana on one machine: docker compose -f conf/compose/compose.yml up
# Clients use ports 2379, 22379 and 32379. Prometheus is on port 9090, Grafana on port 3000.
name: mooring

x-member: &member
  image: mooring:${MOORING_VERSION:-0.5.0-SNAPSHOT}
  pull_policy: never
  restart: on-failure
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  tmpfs: ["/tmp:mode=1777"]
  stop_grace_period: 60s

x-cluster: &cluster
  MOORING_INITIAL_CLUSTER: m1=http://m1:2380,m2=http://m2:2380,m3=http://m3:2380
  # A member whose volume was removed joins again by itself.
  MOORING_INITIAL_CLUSTER_STATE: auto
  # Admits new members, which the default token does not. Set a secret one before you publish the
  # peer ports or attach other containers to this network.
  MOORING_INITIAL_CLUSTER_TOKEN: ${MOORING_INITIAL_CLUSTER_TOKEN:-mooring-compose}
  MOORING_PRESET: registry
  # For 10,000 instances; see docs/reference/sizing.md.
  MOORING_JAVA_OPTS: -Xmx1g
  MOORING_QUOTA_BACKEND_BYTES: "2147483648"
  MOORING_LISTEN_PEER_URLS: http://0.0.0.0:2380

services:
  m1:
    <<: *member
    # Builds the image for all three, unless one of its name is there.
    build: ../..
    environment:
      <<: *cluster
      MOORING_NAME: m1
      MOORING_INITIAL_ADVERTISE_PEER_URLS: http://m1:2380
      MOORING_ADVERTISE_CLIENT_URLS: http://localhost:2379
    ports: ["127.0.0.1:2379:2379"]
    volumes: ["m1:/var/lib/mooring"]
  m2:
    <<: *member
    environment:
      <<: *cluster
      MOORING_NAME: m2
      MOORING_INITIAL_ADVERTISE_PEER_URLS: http://m2:2380
      MOORING_ADVERTISE_CLIENT_URLS: http://localhost:22379
    ports: ["127.0.0.1:22379:2379"]
    volumes: ["m2:/var/lib/mooring"]
  m3:
    <<: *member
    environment:
      <<: *cluster
      MOORING_NAME: m3
      MOORING_INITIAL_ADVERTISE_PEER_URLS: http://m3:2380
      MOORING_ADVERTISE_CLIENT_URLS: http://localhost:32379
    ports: ["127.0.0.1:32379:2379"]
    volumes: ["m3:/var/lib/mooring"]

  prometheus:
    image: prom/prometheus:v2.55.1
    command: [--config.file=/etc/prometheus/prometheus.yml]
    ports: ["127.0.0.1:9090:9090"]
    volumes:
      - ./prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ../monitoring:/monitoring:ro
  grafana:
    image: grafana/grafana:11.3.1
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "true"
    ports: ["127.0.0.1:3000:3000"]
    volumes:
      - ./grafana.yml:/etc/grafana/provisioning/datasources/mooring.yml:ro
      - ./dashboards.yml:/etc/grafana/provisioning/dashboards/mooring.yml:ro
      - ../monitoring:/monitoring:ro

volumes:
  m1:
  m2:
  m3:
