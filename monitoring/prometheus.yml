# Scrapes nodes of risknet over mutual TLS. For a Prometheus of its own, copy this file with
# alerts.yml to /etc/prometheus and write your nodes under targets; otherwise add the parts to the
# configuration that there is. docs/operate/monitor.md says where the certificate comes from. Relative
# paths begin at the directory of this file.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yml
  # - export.yml # for risknet-export

scrape_configs:
  - job_name: risknet # alerts.yml and the dashboard go by this name
    scheme: https
    tls_config:
      ca_file: risknet/ca.pem
      cert_file: risknet/tls.pem
      key_file: risknet/tls.key
    static_configs:
      - targets:
          - n1.example:7003 # listen.http of each node, at a host that its certificate names
        # For several networks, repeat the entry targets, and give each its own name:
        # labels: {network: production}
  # - job_name: risknet-export # export.yml goes by this name
  #   static_configs:
  #     - targets: [127.0.0.1:7010] # its flag --metrics
