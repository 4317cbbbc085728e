# Prometheus for the planet of `./dev run`. docs/operate/monitoring.md has the settings for a real
# cluster, with a login and TLS.
global:
  scrape_interval: 2s  # A failover takes about 4 s, and you want to see it.
  evaluation_interval: 2s

rule_files: [alerts.yml]

scrape_configs:
  # Each node has its own port. Port 8009 would answer for another node when one dies.
  - job_name: distkv
    static_configs:
      - {targets: ["127.0.0.1:8010"], labels: {region: us-east}}
      - {targets: ["127.0.0.1:8011"], labels: {region: eu-west}}
      - {targets: ["127.0.0.1:8012"], labels: {region: asia-pac}}
