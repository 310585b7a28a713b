# Scrapes three agents. Use one scrape job per cluster: the rules compare series within a job.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - yacron2.rules.yml

# alerting:
#   alertmanagers:
#     - static_configs: [{targets: ["127.0.0.1:9093"]}]

scrape_configs:
  - job_name: yacron2
    # Prometheus needs a token with the scope read, unless the agents set web.metrics.public.
    # authorization: {credentials_file: /etc/prometheus/yacron2.token}
    static_configs:
      - targets: ["127.0.0.1:8080", "127.0.0.1:8081", "127.0.0.1:8082"]
