# Alerts for yacron2. Each cluster must be a scrape job, or have a label "cluster", of its
# own: the rules compare series that share both labels.
groups:
  - name: yacron2-agents
    rules:
      - alert: Yacron2AgentDown
        expr: up{job=~"yacron2.*"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: The agent at {{ $labels.instance }} can't be scraped.
          description: It is down, can't be reached, or requires a token. Its EveryNode jobs don't run while it is down.

      - alert: Yacron2AgentRestarts
        expr: changes(yacron2_start_time_seconds[30m]) > 3
        labels: {severity: warning}
        annotations:
          summary: The agent at {{ $labels.instance }} has started {{ $value }} times in half an hour.
          description: Look at the end of its log before each start.

      - alert: Yacron2ReloadFailed
        expr: yacron2_config_last_reload_successful == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The configuration files of {{ $labels.instance }} have errors.
          description: The agent keeps its previous configuration. `yacron2 reload` lists the errors.

      - alert: Yacron2CertificateExpiresSoon
        expr: yacron2_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: The certificate `{{ $labels.use }}` of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}.
          description: New files are loaded without a restart.

      - alert: Yacron2CertificateExpires
        expr: yacron2_certificate_expiry_timestamp_seconds - time() < 2 * 86400
        labels: {severity: critical}
        annotations:
          summary: The certificate `{{ $labels.use }}` of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}.
          description: Peers reject this node once the certificate has expired.

      - alert: Yacron2ReportsLost
        expr: increase(yacron2_reports_dropped_total[15m]) + increase(yacron2_reports_failed_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: Reports of {{ $labels.instance }} do not arrive.
          description: Job failures may go unnoticed. See the agent's log for the cause.

      - alert: Yacron2MetricsIncomplete
        expr: increase(yacron2_scrape_errors_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: The metrics of {{ $labels.instance }} are incomplete.
          description: Some alerts may not fire. See the agent's log for the cause.

  - name: yacron2-cluster
    rules:
      # One cluster cannot have two leaders. This detects nodes that do not list each other, and so
      # form two clusters that both run the jobs.
      - alert: Yacron2SplitBrain
        expr: sum by (job, cluster) (yacron2_cluster_is_leader) > 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} nodes of {{ $labels.job }} lead at once."
          description: Compare the peers in their configurations, and what `yacron2 members` shows on each.

      - alert: Yacron2NoQuorum
        expr: yacron2_cluster_quorate == 0 and on (job, instance) yacron2_cluster_info{backend="gossip"}
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has no quorum."
          description: It runs no Leader jobs. `yacron2 members` shows which nodes are missing, and why.

      - alert: Yacron2NoSpareNode
        expr: >-
          yacron2_cluster_voters{status="agreed"} + 1 == ignoring (status) yacron2_cluster_quorum
          and on (job, instance) yacron2_cluster_leader_transitions_total
          unless on (job, instance) yacron2_cluster_is_worker == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is one failure away from losing its quorum."
          description: "{{ $value }} nodes agree, and all of them are needed for a majority. `yacron2 members` shows which are missing, and why."

      - alert: Yacron2StoreUnreachable
        expr: yacron2_cluster_quorate == 0 and on (job, instance) yacron2_cluster_info{backend!="gossip"}
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} can't read the store that elects the leader."
          description: It runs no Leader jobs. `yacron2 leader` shows what is wrong with the store.

      - alert: Yacron2NoLeader
        expr: >-
          max by (job, cluster) (yacron2_cluster_is_leader) == 0
          and on (job, cluster) count by (job, cluster) (yacron2_cluster_info{distribution="single-leader"})
          and on (job, cluster) count by (job, cluster) (yacron2_cluster_leader_transitions_total)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: No node leads {{ $labels.job }}.
          description: Its Leader jobs do not run.

      - alert: Yacron2ClusterNotRunning
        expr: yacron2_cluster_enabled == 0 and on (job, instance) yacron2_cluster_leader_transitions_total
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has not joined its cluster."
          description: Its log says why the cluster could not be started, such as an address that is in use.

      - alert: Yacron2Conflict
        expr: yacron2_cluster_conflict == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} sees conflicting nodes: {{ $labels.kind }}."
          description: Leader jobs stand down. Two nodes have one name, or the nodes differ in their peers or their rules.

      - alert: Yacron2PeerUntrusted
        expr: yacron2_cluster_voters{status="untrusted"} > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not trust {{ $value }} of its peers."
          description: A certificate has expired, was issued by another CA, or names another host.

      - alert: Yacron2PeerAway
        expr: yacron2_cluster_voters{status=~"unreachable|unknown"} > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not reach {{ $value }} of its peers."
          description: The cluster tolerates fewer further failures.

      - alert: Yacron2WorkerAway
        expr: >-
          max by (job, cluster, status) (yacron2_cluster_workers{status=~"unreachable|unknown|untrusted"}
          unless on (job, instance) yacron2_cluster_is_worker == 1) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: A voter of {{ $labels.job }} does not reach {{ $value }} of the workers.
          description: Jobs that need those hosts may not run. `yacron2 members` shows which they are.

      - alert: Yacron2WorkerDrifted
        expr: >-
          max by (job, cluster) (sum without (status) (yacron2_cluster_workers{status=~"syncing|drifted"})
          unless on (job, instance) yacron2_cluster_is_worker == 1) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: The shared jobs differ on {{ $value }} of the workers of {{ $labels.job }}.
          description: They run no Leader or PreferLeader jobs. `yacron2 members` shows the differences.

      # A healthy worker can have another job-set ID than the voters.
      - alert: Yacron2JobSetsDiffer
        expr: >-
          count by (job, cluster) (count by (job, cluster, job_set_id) (
          yacron2_job_set_info unless on (job, instance) yacron2_cluster_is_worker == 1)) > 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: The nodes of {{ $labels.job }} have {{ $value }} different sets of jobs.
          description: Nodes that differ from the majority run no Leader jobs. Finish the rollout.

      - alert: Yacron2ClockSkew
        expr: abs(yacron2_cluster_peer_clock_skew_seconds) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The clocks of {{ $labels.instance }} and {{ $labels.host }} are {{ $value | humanizeDuration }} apart.
          description: With two seconds or more, a node cannot run Leader jobs. Check time synchronisation.

  - name: yacron2-jobs
    rules:
      - alert: Yacron2JobFailed
        expr: sum by (job, cluster, job_name) (increase(yacron2_job_permanent_failures_total[10m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job_name }} failed, and no retry is left."
          description: "`yacron2 job history {{ $labels.job_name }}` on the node that ran it has the details."

      - alert: Yacron2JobFailing
        expr: >-
          max by (job, cluster, job_name) (yacron2_job_last_failure_timestamp_seconds)
          > (max by (job, cluster, job_name) (yacron2_job_last_success_timestamp_seconds)
          or max by (job, cluster, job_name) (yacron2_job_last_failure_timestamp_seconds) * 0)
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job_name }} has not succeeded since it failed."
          description: It has not succeeded on any node for at least an hour.

      # Hosts often have Local jobs or crontab entries with the same name. A success on one hides a failure on another
      # from Yacron2JobFailing.
      - alert: Yacron2LocalJobFailing
        expr: >-
          yacron2_job_last_failure_timestamp_seconds
          and on (job, instance, job_name) yacron2_job_info{cluster_policy="Local"}
          unless yacron2_job_last_success_timestamp_seconds > yacron2_job_last_failure_timestamp_seconds
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job_name }} has not succeeded on {{ $labels.instance }} since it failed."
          description: It belongs to that host, and has not succeeded for at least an hour.

      # This alert fires for everything that onProblem would send. If you use it, the other alerts on jobs are optional.
      # Alertmanager tells alerts apart by their labels, so each problem of a node, and each host's copy of a job, keeps its
      # own labels. Leader and PreferLeader jobs move between nodes, which must not restart the five minutes.
      - alert: Yacron2Problem
        expr: >-
          max by (job, cluster, kind, code, node_name) (yacron2_problem{notify="true", job_name=""})
          or max by (job, cluster, kind, job_name, node_name) (yacron2_problem{notify="true", job_name!=""}
          unless on (job, cluster, job_name) yacron2_job_info{cluster_policy=~"Leader|PreferLeader"})
          or max by (job, cluster, kind, job_name) (yacron2_problem{notify="true"}
          and on (job, cluster, job_name) yacron2_job_info{cluster_policy=~"Leader|PreferLeader"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ or $labels.job_name $labels.node_name "The cluster" }} has a problem
            {{- if and $labels.job_name $labels.node_name }} on {{ $labels.node_name }}{{ end }}: {{ or $labels.code $labels.kind }}.
          description: Run `yacron2 status` for the cause and the repair.

      - alert: Yacron2JobLate
        expr: max by (job, cluster, job_name, check) (yacron2_job_late) == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job_name }} is overdue: {{ $labels.check }}."
          description: It has exceeded a limit of its `sla`. `yacron2 why {{ $labels.job_name }}` has the details.

      - alert: Yacron2JobDoesNotStart
        expr: sum by (job, cluster, job_name) (increase(yacron2_job_start_failures_total[15m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job_name }} can't be started."
          description: Its program is missing or not executable, or switching the user failed.

      # The series of a reason begins with the first firing that is missed for it, so a new series counts as a miss.
      # A failed scrape also interrupts a series. It is not new if it returns unchanged and its agent has not restarted.
      - alert: Yacron2FiringsMissed
        expr: >-
          sum by (job, cluster, job_name, reason) (
          (yacron2_job_firings_missed_total{reason!="paused"} unless yacron2_job_firings_missed_total offset 15m
          unless (yacron2_job_firings_missed_total == last_over_time(yacron2_job_firings_missed_total[1h] offset 15m)
          unless on (job, cluster, instance) changes(yacron2_start_time_seconds[75m]) > 0))
          or increase(yacron2_job_firings_missed_total{reason!="paused"}[15m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "Firings of {{ $labels.job_name }} did not run: {{ $labels.reason }}."
          description: "`yacron2 why {{ $labels.job_name }}` on the node that missed them has the details."

      - alert: Yacron2FiringsLate
        expr: >-
          histogram_quantile(0.99, sum by (job, cluster, le) (
          rate(yacron2_firing_delay_seconds_bucket{trigger="schedule"}[10m]))) > 5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Jobs of {{ $labels.job }} start up to {{ $value | humanizeDuration }} late.
          description: The nodes are overloaded, or the cluster is slow to store the states of jobs.
