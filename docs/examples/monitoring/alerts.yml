groups:
  - name: mete
    rules:
      - alert: MeteNoLeader
        expr: sum(mete_master_leading) < 1 or absent(mete_master_leading)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'No master leads.'
      - alert: MeteAgentMissing
        expr: mete_agents{state!="connected"} > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} agents are {{ $labels.state }}.'
      - alert: MeteQueueStuck
        expr: mete_queue_wait_seconds > 3600
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'A job of the role {{ $labels.role }} has waited for {{ $value | humanizeDuration }}.'
      - alert: MeteServiceFailing
        expr: mete_service_failing == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'The service {{ $labels.name }} keeps crashing.'
      - alert: MeteServiceDegraded
        expr: mete_service_instances_healthy < mete_service_instances_wanted
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'The service {{ $labels.name }} has only {{ $value }} healthy instances.'
      - alert: MeteJobsRefused
        expr: mete_jobs_refused > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} jobs of the role {{ $labels.role }} may not start instances; mete jobs says why.'
      - alert: MeteCertificateExpiring
        expr: mete_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The certificate ({{ $labels.certificate }}) of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}.'
      - alert: MeteReloadFailed
        expr: mete_reload_failed == 1
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} could not reload its {{ $labels.part }}, and uses the former ones.'
      - alert: MeteRegistryFilling
        expr: mete_registry_size_bytes / mete_registry_budget_bytes > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Jobs take {{ $value | humanizePercentage }} of their budget.'
      - alert: MeteRegistryFull
        expr: mete_registry_full == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'The storage of the registry is full.'
      - alert: MeteAgentDiskFilling
        expr: mete_agent_disk_used_ratio > 0.9
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'The disk of {{ $labels.instance }} is {{ $value | humanizePercentage }} full.'
