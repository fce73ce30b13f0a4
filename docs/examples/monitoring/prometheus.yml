global: { scrape_interval: 15s, evaluation_interval: 15s }
rule_files: [alerts.yml]
scrape_configs:
  - job_name: mete
    scheme: https
    tls_config: { ca_file: ca.crt, cert_file: tls.crt, key_file: tls.key }
    static_configs:
      - targets: ['10.77.0.1:5050', '10.77.0.2:5050', '10.77.0.3:5050'] # masters
      - targets: ['10.77.0.4:5051', '10.77.0.5:5051'] # agents
