# Scrapes the dgt nodes listed in targets/*.json. Prometheus reloads those files when they change.
global:
  scrape_interval: 5s
  evaluation_interval: 5s

rule_files:
  - alerts.yml

scrape_configs:
  - job_name: dgt
    file_sd_configs:
      - files:
          - targets/*.json
