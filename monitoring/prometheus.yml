# Scrapes the three nodes of hocon/fleet-*.hocon on one machine. See docs/reference/alerts.md.

global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:

  # Use one job per fleet. The alert rules and the Grafana dashboard identify a fleet by its job.
  - job_name: cluster-actors
    static_configs:
      - targets: ["127.0.0.1:9280", "127.0.0.1:9281", "127.0.0.1:9282"]

    # If viewing the fleet requires a secret. The viewer secret (security.viewerSecretFile) is enough.
    # authorization:
    #   credentials_file: /etc/cluster-actors/viewer.secret

    # If the HTTP port has a certificate (http.certificate):
    # scheme: https

# To send alerts to an Alertmanager:
# alerting:
#   alertmanagers:
#     - static_configs: [{ targets: ["127.0.0.1:9093"] }]
