groups:
  - name: mete
    rules:
      - alert: MeteNoLeader
        expr: sum(mete_master_leading) < 1 or absent(mete_master_leading)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'No master leads.'
      - alert: MeteTargetDown
        expr: up{job="mete"} == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The master or agent {{ $labels.instance }} does not respond.'
      - alert: MeteNoStandby
        expr: mete_master_standbys == 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: 'No master could take over from the leader.'
      - alert: MeteMasterNotContending
        expr: mete_master_contending == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The master {{ $labels.instance }} runs, but is not in the election.'
      - alert: MeteElectionServerDown
        expr: min by (server) (mete_election_server_up) == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'A master cannot use the member {{ $labels.server }} of etcd.'
      - alert: MeteAclsDiffer
        expr: mete_master_acls_differ == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'The ACLs of {{ $labels.master }} differ from those of the leader.'
      - alert: MeteNoAgents
        expr: sum(mete_agents{state="connected"}) == 0
        for: 3m
        labels: { severity: critical }
        annotations:
          summary: 'No agent is connected to the leader.'
      - alert: MeteAgentConflict
        expr: mete_agent_conflicts > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'An agent is a copy, or belongs to another cluster; mete agents names it.'
      - alert: MeteAgentMissing
        expr: mete_agents{state!="connected"} > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} agents are {{ $labels.state }}.'
      - alert: MeteJobAwaitsAgent
        expr: mete_instances_awaiting_agent > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} instances of the role {{ $labels.role }} wait for an unreachable agent; mete jobs names them.'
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
      - alert: MeteServiceDown
        expr: max by (name) (mete_service_instances_healthy == 0 and mete_service_instances_wanted > 0)
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: 'The service {{ $labels.name }} has no healthy instance.'
      - alert: MeteServiceDegraded
        expr: mete_service_instances_healthy < mete_service_instances_wanted
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'The service {{ $labels.name }} has only {{ $value }} healthy instances.'
      - alert: MeteScheduleFailing
        expr: mete_schedule_failing == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The last run of {{ $labels.name }} has failed or did not start; mete job says why.'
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
      - alert: MetePrincipalBudgetFilling
        expr: mete_principal_jobs_size_bytes / ignoring (principal) group_left mete_principal_jobs_budget_bytes > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The jobs of {{ $labels.principal }} take {{ $value | humanizePercentage }} of their budget.'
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
      - alert: MeteAgentDiskFull
        expr: mete_agent_disk_pressure == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The agent {{ $labels.instance }} gets no new tasks, because its disk is nearly full.'
      - alert: MeteMasterDiskFilling
        expr: mete_master_disk_used_ratio > 0.85
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'The disk of {{ $labels.setting }} on {{ $labels.instance }} is {{ $value | humanizePercentage }} full.'
      - alert: MeteFileSystemHung
        expr: mete_file_system_hung == 1
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: 'A disk or shared folder of {{ $labels.instance }} does not respond.'
      - alert: MeteStoreFailing
        expr: mete_store_failing == 1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} cannot use the file store; its log says why.'
      - alert: MeteBackupOld
        expr: time() - max(mete_backup_last_success_timestamp_seconds) > 2 * 86400
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: 'No backup has succeeded in the last two days.'
