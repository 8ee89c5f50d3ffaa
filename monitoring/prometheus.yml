# Scrapes a web application, and the three nodes of hocon/fleet-*.hocon. Keep the job that you need. See docs/operate/monitor.md.

global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:

  # Use one job per fleet, and begin its name with cluster-actors. The alert rules and the Grafana dashboard identify a fleet by its job.
  # List each instance, and not the load balancer. On a platform, use its service discovery, so that a replaced instance leaves the list.
  - job_name: cluster-actors-shop
    static_configs:
      - targets: ["shop-1:9464", "shop-2:9464"]

  - job_name: cluster-actors
    static_configs:
      - targets: ["127.0.0.1:9280", "127.0.0.1:9281", "127.0.0.1:9282"]

    # These three nodes have no secret. Nodes with one (security.secretFile) reply with 401 until you name its file here.
    # Prefer a viewer secret (security.viewerSecretFile), which cannot command the fleet.
    # authorization:
    #   credentials_file: /etc/clusteractors/viewer.secret

    # If the HTTP port has a certificate (http.certificate):
    # scheme: https

# To send alerts to an Alertmanager:
# alerting:
#   alertmanagers:
#     - static_configs: [{ targets: ["127.0.0.1:9093"] }]
