# promtool test rules yacron2.rules.test.yml
#
# Each alert has a case in which it fires and one in which it does not.
rule_files:
  - yacron2.rules.yml

evaluation_interval: 15s

tests:
  - name: an agent is down for more than a moment
    interval: 15s
    input_series:
      - {series: 'up{job="yacron2-prod", instance="a:8080"}', values: "1x4 0x20"}
      - {series: 'up{job="yacron2-prod", instance="b:8080"}', values: "1x4 0x4 1x20"}
      - {series: 'up{job="other", instance="c:8080"}', values: "0x24"}
    alert_rule_test:
      - {eval_time: 3m, alertname: Yacron2AgentDown, exp_alerts: []}
      - eval_time: 4m
        alertname: Yacron2AgentDown
        exp_alerts:
          - exp_labels: {severity: critical, job: yacron2-prod, instance: "a:8080"}
            exp_annotations:
              summary: The agent at a:8080 can't be scraped.
              description: It is down, can't be reached, or requires a token. Its EveryNode jobs don't run while it is down.

  - name: an agent starts again and again, another was updated twice
    interval: 1m
    input_series:
      - {series: 'yacron2_start_time_seconds{instance="a:8080"}', values: "100x5 400x5 700x5 1000x5 1300x5"}
      - {series: 'yacron2_start_time_seconds{instance="b:8080"}', values: "100x10 700x10 1000x10"}
    alert_rule_test:
      - {eval_time: 10m, alertname: Yacron2AgentRestarts, exp_alerts: []}
      - eval_time: 28m
        alertname: Yacron2AgentRestarts
        exp_alerts:
          - exp_labels: {severity: warning, instance: "a:8080"}
            exp_annotations:
              summary: The agent at a:8080 has started 4 times in half an hour.
              description: Look at the end of its log before each start.

  - name: files with errors stay, others are put right at once
    interval: 1m
    input_series:
      - {series: 'yacron2_config_last_reload_successful{instance="a:8080"}', values: "1x2 0x20"}
      - {series: 'yacron2_config_last_reload_successful{instance="b:8080"}', values: "1x2 0x2 1x20"}
    alert_rule_test:
      - {eval_time: 5m, alertname: Yacron2ReloadFailed, exp_alerts: []}
      - eval_time: 10m
        alertname: Yacron2ReloadFailed
        exp_alerts:
          - exp_labels: {severity: warning, instance: "a:8080"}
            exp_annotations:
              summary: The configuration files of a:8080 have errors.
              description: The agent keeps its previous configuration. `yacron2 reload` lists the errors.

  - name: certificates end in 15 days, in 10, and in one
    interval: 1m
    input_series:
      - {series: 'yacron2_certificate_expiry_timestamp_seconds{instance="a:8080", use="cluster"}', values: "1296000x120"}
      - {series: 'yacron2_certificate_expiry_timestamp_seconds{instance="b:8080", use="cluster_ca"}', values: "864000x120"}
      - {series: 'yacron2_certificate_expiry_timestamp_seconds{instance="c:8080", use="web"}', values: "86400x120"}
    alert_rule_test:
      - {eval_time: 30m, alertname: Yacron2CertificateExpiresSoon, exp_alerts: []}
      - eval_time: 70m
        alertname: Yacron2CertificateExpiresSoon
        exp_alerts:
          - exp_labels: {severity: warning, instance: "b:8080", use: cluster_ca}
            exp_annotations:
              summary: The certificate `cluster_ca` of b:8080 expires in 9d 22h 50m 0s.
              description: New files are loaded without a restart.
          - exp_labels: {severity: warning, instance: "c:8080", use: web}
            exp_annotations:
              summary: The certificate `web` of c:8080 expires in 22h 50m 0s.
              description: New files are loaded without a restart.
      - eval_time: 70m
        alertname: Yacron2CertificateExpires
        exp_alerts:
          - exp_labels: {severity: critical, instance: "c:8080", use: web}
            exp_annotations:
              summary: The certificate `web` of c:8080 expires in 22h 50m 0s.
              description: Peers reject this node once the certificate has expired.

  - name: a certificate that is good for long
    interval: 1m
    input_series:
      - {series: 'yacron2_certificate_expiry_timestamp_seconds{instance="a:8080", use="cluster"}', values: "7776000x120"}
    alert_rule_test:
      - {eval_time: 110m, alertname: Yacron2CertificateExpiresSoon, exp_alerts: []}
      - {eval_time: 110m, alertname: Yacron2CertificateExpires, exp_alerts: []}

  - name: reports are dropped here, not delivered there, and well elsewhere
    interval: 1m
    input_series:
      - {series: 'yacron2_reports_dropped_total{instance="a:8080"}', values: "0x5 7x40"}
      - {series: 'yacron2_reports_failed_total{instance="a:8080"}', values: "0x45"}
      - {series: 'yacron2_reports_dropped_total{instance="b:8080"}', values: "3x45"}
      - {series: 'yacron2_reports_failed_total{instance="b:8080"}', values: "4x45"}
    alert_rule_test:
      - eval_time: 10m
        alertname: Yacron2ReportsLost
        exp_alerts:
          - exp_labels: {severity: warning, instance: "a:8080"}
            exp_annotations:
              summary: Reports of a:8080 do not arrive.
              description: Job failures may go unnoticed. See the agent's log for the cause.
      - {eval_time: 40m, alertname: Yacron2ReportsLost, exp_alerts: []}

  - name: a scrape leaves something out
    interval: 1m
    input_series:
      - {series: 'yacron2_scrape_errors_total{instance="a:8080"}', values: "0x5 1x40"}
    alert_rule_test:
      - eval_time: 10m
        alertname: Yacron2MetricsIncomplete
        exp_alerts:
          - exp_labels: {severity: warning, instance: "a:8080"}
            exp_annotations:
              summary: The metrics of a:8080 are incomplete.
              description: Some alerts may not fire. See the agent's log for the cause.
      - {eval_time: 40m, alertname: Yacron2MetricsIncomplete, exp_alerts: []}

  - name: two nodes of one cluster lead; two clusters have a leader each; one hands over
    interval: 15s
    input_series:
      - {series: 'yacron2_cluster_is_leader{job="yacron2", instance="a:8080"}', values: "1x24"}
      - {series: 'yacron2_cluster_is_leader{job="yacron2", instance="b:8080"}', values: "0x4 1x20"}
      - {series: 'yacron2_cluster_is_leader{job="yacron2", instance="c:8080"}', values: "0x24"}
      - {series: 'yacron2_cluster_is_leader{job="all", cluster="north", instance="d:8080"}', values: "1x24"}
      - {series: 'yacron2_cluster_is_leader{job="all", cluster="south", instance="e:8080"}', values: "1x24"}
      - {series: 'yacron2_cluster_is_leader{job="moving", instance="f:8080"}', values: "1x6 0x18"}
      - {series: 'yacron2_cluster_is_leader{job="moving", instance="g:8080"}', values: "0x5 1x19"}
    alert_rule_test:
      - {eval_time: 90s, alertname: Yacron2SplitBrain, exp_alerts: []}
      - eval_time: 3m
        alertname: Yacron2SplitBrain
        exp_alerts:
          - exp_labels: {severity: critical, job: yacron2}
            exp_annotations:
              summary: 2 nodes of yacron2 lead at once.
              description: Compare the peers in their configurations, and what `yacron2 members` shows on each.

  - name: no majority, and no store
    interval: 15s
    input_series:
      - {series: 'yacron2_cluster_quorate{job="yacron2", instance="a:8080"}', values: "1x4 0x20"}
      - {series: 'yacron2_cluster_info{job="yacron2", instance="a:8080", backend="gossip", distribution="single-leader", node_name="a"}', values: "1x24"}
      - {series: 'yacron2_cluster_quorate{job="yacron2", instance="b:8080"}', values: "1x24"}
      - {series: 'yacron2_cluster_info{job="yacron2", instance="b:8080", backend="gossip", distribution="single-leader", node_name="b"}', values: "1x24"}
      - {series: 'yacron2_cluster_quorate{job="stored", instance="c:8080"}', values: "1x4 0x20"}
      - {series: 'yacron2_cluster_info{job="stored", instance="c:8080", backend="etcd", distribution="single-leader", node_name="c"}', values: "1x24"}
    alert_rule_test:
      - {eval_time: 2m, alertname: Yacron2NoQuorum, exp_alerts: []}
      - {eval_time: 2m, alertname: Yacron2StoreUnreachable, exp_alerts: []}
      - eval_time: 5m
        alertname: Yacron2NoQuorum
        exp_alerts:
          - exp_labels: {severity: critical, job: yacron2, instance: "a:8080"}
            exp_annotations:
              summary: a:8080 has no quorum.
              description: It runs no Leader jobs. `yacron2 members` shows which nodes are missing, and why.
      - eval_time: 5m
        alertname: Yacron2StoreUnreachable
        exp_alerts:
          - exp_labels: {severity: critical, job: stored, instance: "c:8080"}
            exp_annotations:
              summary: c:8080 can't read the store that elects the leader.
              description: It runs no Leader jobs. `yacron2 leader` shows what is wrong with the store.

  - name: nobody leads here; nobody should under spread, or without election
    interval: 15s
    input_series:
      - {series: 'yacron2_cluster_is_leader{job="yacron2", instance="a:8080"}', values: "1x4 0x20"}
      - {series: 'yacron2_cluster_is_leader{job="yacron2", instance="b:8080"}', values: "0x24"}
      - {series: 'yacron2_cluster_info{job="yacron2", instance="a:8080", backend="gossip", distribution="single-leader", node_name="a"}', values: "1x24"}
      - {series: 'yacron2_cluster_leader_transitions_total{job="yacron2", instance="a:8080"}', values: "1x24"}
      - {series: 'yacron2_cluster_is_leader{job="spread", instance="c:8080"}', values: "0x24"}
      - {series: 'yacron2_cluster_info{job="spread", instance="c:8080", backend="gossip", distribution="spread", node_name="c"}', values: "1x24"}
      - {series: 'yacron2_cluster_leader_transitions_total{job="spread", instance="c:8080"}', values: "0x24"}
      - {series: 'yacron2_cluster_is_leader{job="plain", instance="d:8080"}', values: "0x24"}
      - {series: 'yacron2_cluster_info{job="plain", instance="d:8080", backend="gossip", distribution="single-leader", node_name="d"}', values: "1x24"}
    alert_rule_test:
      - {eval_time: 2m, alertname: Yacron2NoLeader, exp_alerts: []}
      - eval_time: 5m
        alertname: Yacron2NoLeader
        exp_alerts:
          - exp_labels: {severity: critical, job: yacron2}
            exp_annotations:
              summary: No node leads yacron2.
              description: Its Leader jobs do not run.

  - name: a configured cluster does not run; another agent has none
    interval: 15s
    input_series:
      - {series: 'yacron2_cluster_enabled{job="yacron2", instance="a:8080"}', values: "0x24"}
      - {series: 'yacron2_cluster_leader_transitions_total{job="yacron2", instance="a:8080"}', values: "0x24"}
      - {series: 'yacron2_cluster_enabled{job="yacron2", instance="b:8080"}', values: "1x24"}
      - {series: 'yacron2_cluster_leader_transitions_total{job="yacron2", instance="b:8080"}', values: "0x24"}
      - {series: 'yacron2_cluster_enabled{job="alone", instance="c:8080"}', values: "0x24"}
    alert_rule_test:
      - {eval_time: 1m, alertname: Yacron2ClusterNotRunning, exp_alerts: []}
      - eval_time: 5m
        alertname: Yacron2ClusterNotRunning
        exp_alerts:
          - exp_labels: {severity: critical, job: yacron2, instance: "a:8080"}
            exp_annotations:
              summary: a:8080 has not joined its cluster.
              description: Its log says why the cluster could not be started, such as an address that is in use.

  - name: one failure away from losing the quorum, for good and during a restart; a cluster without an election
    interval: 1m
    input_series:
      - {series: 'yacron2_cluster_voters{job="three", instance="a:8080", status="agreed"}', values: "2x4 1x30"}
      - {series: 'yacron2_cluster_voters{job="three", instance="a:8080", status="unreachable"}', values: "0x4 1x30"}
      - {series: 'yacron2_cluster_quorum{job="three", instance="a:8080"}', values: "2x35"}
      - {series: 'yacron2_cluster_leader_transitions_total{job="three", instance="a:8080"}', values: "0x35"}
      - {series: 'yacron2_cluster_voters{job="five", instance="b:8080", status="agreed"}', values: "4x4 2x3 3x30"}
      - {series: 'yacron2_cluster_quorum{job="five", instance="b:8080"}', values: "3x38"}
      - {series: 'yacron2_cluster_leader_transitions_total{job="five", instance="b:8080"}', values: "0x38"}
      - {series: 'yacron2_cluster_voters{job="pair", instance="c:8080", status="agreed"}', values: "1x35"}
      - {series: 'yacron2_cluster_quorum{job="pair", instance="c:8080"}', values: "2x35"}
    alert_rule_test:
      - {eval_time: 8m, alertname: Yacron2NoSpareNode, exp_alerts: []}
      - eval_time: 20m
        alertname: Yacron2NoSpareNode
        exp_alerts:
          - exp_labels: {severity: warning, job: three, instance: "a:8080"}
            exp_annotations:
              summary: "a:8080 is one failure away from losing its quorum."
              description: "2 nodes agree, and all of them are needed for a majority. `yacron2 members` shows which are missing, and why."

  - name: two nodes have one name
    interval: 15s
    input_series:
      - {series: 'yacron2_cluster_conflict{instance="a:8080", kind="nodename"}', values: "0x4 1x20"}
      - {series: 'yacron2_cluster_conflict{instance="a:8080", kind="size"}', values: "0x24"}
      - {series: 'yacron2_cluster_conflict{instance="a:8080", kind="policy"}', values: "0x4 1x2 0x18"}
    alert_rule_test:
      - {eval_time: 1m30s, alertname: Yacron2Conflict, exp_alerts: []}
      - eval_time: 5m
        alertname: Yacron2Conflict
        exp_alerts:
          - exp_labels: {severity: critical, instance: "a:8080", kind: nodename}
            exp_annotations:
              summary: "a:8080 sees conflicting nodes: nodename."
              description: Leader jobs stand down. Two nodes have one name, or the nodes differ in their peers or their rules.

  - name: peers that are not trusted, and peers that are away
    interval: 1m
    input_series:
      - {series: 'yacron2_cluster_voters{instance="a:8080", status="untrusted"}', values: "0x2 1x30"}
      - {series: 'yacron2_cluster_voters{instance="a:8080", status="unreachable"}', values: "0x2 2x30"}
      - {series: 'yacron2_cluster_voters{instance="a:8080", status="agreed"}', values: "2x32"}
      - {series: 'yacron2_cluster_voters{instance="b:8080", status="untrusted"}', values: "0x32"}
      - {series: 'yacron2_cluster_voters{instance="b:8080", status="unreachable"}', values: "0x2 1x5 0x25"}
    alert_rule_test:
      - {eval_time: 5m, alertname: Yacron2PeerUntrusted, exp_alerts: []}
      - {eval_time: 8m, alertname: Yacron2PeerAway, exp_alerts: []}
      - eval_time: 20m
        alertname: Yacron2PeerUntrusted
        exp_alerts:
          - exp_labels: {severity: critical, instance: "a:8080", status: untrusted}
            exp_annotations:
              summary: a:8080 does not trust 1 of its peers.
              description: A certificate has expired, was issued by another CA, or names another host.
      - eval_time: 20m
        alertname: Yacron2PeerAway
        exp_alerts:
          - exp_labels: {severity: warning, instance: "a:8080", status: unreachable}
            exp_annotations:
              summary: a:8080 does not reach 2 of its peers.
              description: The cluster tolerates fewer further failures.

  - name: a rollout that gets stuck, and one that goes through
    interval: 1m
    input_series:
      - {series: 'yacron2_job_set_info{job="yacron2", instance="a:8080", job_set_id="v1:aa"}', values: "1x40"}
      - {series: 'yacron2_job_set_info{job="yacron2", instance="b:8080", job_set_id="v1:bb"}', values: "1x40"}
      - {series: 'yacron2_job_set_info{job="quick", instance="c:8080", job_set_id="v1:aa"}', values: "1x40"}
      - {series: 'yacron2_job_set_info{job="quick", instance="d:8080", job_set_id="v1:bb"}', values: "1x3 stale"}
      - {series: 'yacron2_job_set_info{job="quick", instance="d:8080", job_set_id="v1:aa"}', values: "_x3 1x37"}
    alert_rule_test:
      - {eval_time: 10m, alertname: Yacron2JobSetsDiffer, exp_alerts: []}
      - eval_time: 30m
        alertname: Yacron2JobSetsDiffer
        exp_alerts:
          - exp_labels: {severity: warning, job: yacron2}
            exp_annotations:
              summary: The nodes of yacron2 have 2 different sets of jobs.
              description: Nodes that differ from the majority run no Leader jobs. Finish the rollout.

  - name: a worker with jobs of its own that reaches one voter, and then workers that are away or drifted
    interval: 1m
    input_series:
      - {series: 'yacron2_cluster_is_worker{job="y", instance="a"}', values: "0x45"}
      - {series: 'yacron2_job_set_info{job="y", instance="a", job_set_id="v1:aa"}', values: "1x45"}
      - {series: 'yacron2_cluster_workers{job="y", instance="a", status="unreachable"}', values: "0x20 1x25"}
      - {series: 'yacron2_cluster_workers{job="y", instance="a", status="drifted"}', values: "0x20 2x25"}
      - {series: 'yacron2_cluster_is_worker{job="y", instance="w"}', values: "1x45"}
      - {series: 'yacron2_job_set_info{job="y", instance="w", job_set_id="v1:bb"}', values: "1x45"}
      - {series: 'yacron2_cluster_workers{job="y", instance="w", status="unreachable"}', values: "3x45"}
      - {series: 'yacron2_cluster_voters{job="y", instance="w", status="agreed"}', values: "1x45"}
      - {series: 'yacron2_cluster_quorum{job="y", instance="w"}', values: "2x45"}
      - {series: 'yacron2_cluster_leader_transitions_total{job="y", instance="w"}', values: "0x45"}
    alert_rule_test:
      - {eval_time: 20m, alertname: Yacron2JobSetsDiffer, exp_alerts: []}
      - {eval_time: 20m, alertname: Yacron2NoSpareNode, exp_alerts: []}
      - {eval_time: 25m, alertname: Yacron2WorkerAway, exp_alerts: []}
      - {eval_time: 25m, alertname: Yacron2WorkerDrifted, exp_alerts: []}
      - eval_time: 40m
        alertname: Yacron2WorkerAway
        exp_alerts:
          - exp_labels: {severity: warning, job: "y", status: unreachable}
            exp_annotations:
              summary: A voter of y does not reach 1 of the workers.
              description: Jobs that need those hosts may not run. `yacron2 members` shows which they are.
      - eval_time: 40m
        alertname: Yacron2WorkerDrifted
        exp_alerts:
          - exp_labels: {severity: warning, job: "y"}
            exp_annotations:
              summary: The shared jobs differ on 2 of the workers of y.
              description: They run no Leader or PreferLeader jobs. `yacron2 members` shows the differences.

  - name: a Local job fails on one host, and has recovered on another
    interval: 1m
    input_series:
      - {series: 'yacron2_job_info{instance="a", job_name="rotate", cluster_policy="Local"}', values: "1x70"}
      - {series: 'yacron2_job_last_failure_timestamp_seconds{instance="a", job_name="rotate"}', values: "100x70"}
      - {series: 'yacron2_job_last_success_timestamp_seconds{instance="a", job_name="rotate"}', values: "300x70"}
      - {series: 'yacron2_job_info{instance="w", job_name="rotate", cluster_policy="Local"}', values: "1x70"}
      - {series: 'yacron2_job_last_failure_timestamp_seconds{instance="w", job_name="rotate"}', values: "200x70"}
    alert_rule_test:
      - {eval_time: 30m, alertname: Yacron2LocalJobFailing, exp_alerts: []}
      - eval_time: 65m
        alertname: Yacron2LocalJobFailing
        exp_alerts:
          - exp_labels: {severity: warning, instance: w, job_name: rotate}
            exp_annotations:
              summary: rotate has not succeeded on w since it failed.
              description: It belongs to that host, and has not succeeded for at least an hour.

  - name: a clock is behind
    interval: 1m
    input_series:
      - {series: 'yacron2_cluster_peer_clock_skew_seconds{instance="a:8080", host="b:7946"}', values: "-1.5x30"}
      - {series: 'yacron2_cluster_peer_clock_skew_seconds{instance="a:8080", host="c:7946"}', values: "0.002x30"}
    alert_rule_test:
      - {eval_time: 3m, alertname: Yacron2ClockSkew, exp_alerts: []}
      - eval_time: 10m
        alertname: Yacron2ClockSkew
        exp_alerts:
          - exp_labels: {severity: warning, instance: "a:8080", host: "b:7946"}
            exp_annotations:
              summary: The clocks of a:8080 and b:7946 are 1.5s apart.
              description: With two seconds or more, a node cannot run Leader jobs. Check time synchronisation.

  - name: a job fails for good on one of three nodes, and does not start
    interval: 1m
    input_series:
      - {series: 'yacron2_job_permanent_failures_total{job="yacron2", instance="a:8080", job_name="backup"}', values: "0x5 1x40"}
      - {series: 'yacron2_job_permanent_failures_total{job="yacron2", instance="b:8080", job_name="backup"}', values: "7x45"}
      - {series: 'yacron2_job_start_failures_total{job="yacron2", instance="a:8080", job_name="backup"}', values: "0x5 1x40"}
      - {series: 'yacron2_job_start_failures_total{job="yacron2", instance="b:8080", job_name="other"}', values: "2x45"}
    alert_rule_test:
      - eval_time: 10m
        alertname: Yacron2JobFailed
        exp_alerts:
          - exp_labels: {severity: warning, job: yacron2, job_name: backup}
            exp_annotations:
              summary: backup failed, and no retry is left.
              description: "`yacron2 job history backup` on the node that ran it has the details."
      - eval_time: 10m
        alertname: Yacron2JobDoesNotStart
        exp_alerts:
          - exp_labels: {severity: warning, job: yacron2, job_name: backup}
            exp_annotations:
              summary: backup can't be started.
              description: Its program is missing or not executable, or switching the user failed.
      - {eval_time: 40m, alertname: Yacron2JobFailed, exp_alerts: []}
      - {eval_time: 40m, alertname: Yacron2JobDoesNotStart, exp_alerts: []}

  - name: jobs that fail on and on; one that succeeded on another node since; one that never failed
    interval: 5m
    input_series:
      - {series: 'yacron2_job_last_failure_timestamp_seconds{job="yacron2", instance="a:8080", job_name="backup"}', values: "900x30"}
      - {series: 'yacron2_job_last_success_timestamp_seconds{job="yacron2", instance="b:8080", job_name="backup"}', values: "100x30"}
      - {series: 'yacron2_job_last_failure_timestamp_seconds{job="yacron2", instance="a:8080", job_name="fresh"}', values: "900x30"}
      - {series: 'yacron2_job_last_failure_timestamp_seconds{job="yacron2", instance="a:8080", job_name="moved"}', values: "900x30"}
      - {series: 'yacron2_job_last_success_timestamp_seconds{job="yacron2", instance="b:8080", job_name="moved"}', values: "1000x30"}
      - {series: 'yacron2_job_last_success_timestamp_seconds{job="yacron2", instance="b:8080", job_name="good"}', values: "1000x30"}
    alert_rule_test:
      - {eval_time: 30m, alertname: Yacron2JobFailing, exp_alerts: []}
      - eval_time: 70m
        alertname: Yacron2JobFailing
        exp_alerts:
          - exp_labels: {severity: warning, job: yacron2, job_name: backup}
            exp_annotations:
              summary: backup has not succeeded since it failed.
              description: It has not succeeded on any node for at least an hour.
          - exp_labels: {severity: warning, job: yacron2, job_name: fresh}
            exp_annotations:
              summary: fresh has not succeeded since it failed.
              description: It has not succeeded on any node for at least an hour.

  - name: a job is overdue, as two nodes see it, and another one is not
    interval: 1m
    input_series:
      - {series: 'yacron2_job_late{job="yacron2", instance="a:8080", job_name="backup", check="lateAfter"}', values: "0x5 1x10 0x10"}
      - {series: 'yacron2_job_late{job="yacron2", instance="b:8080", job_name="backup", check="lateAfter"}', values: "0x5 1x10 0x10"}
      - {series: 'yacron2_job_late{job="yacron2", instance="a:8080", job_name="mail", check="maxRuntime"}', values: "0x25"}
    alert_rule_test:
      - {eval_time: 4m, alertname: Yacron2JobLate, exp_alerts: []}
      - eval_time: 10m
        alertname: Yacron2JobLate
        exp_alerts:
          - exp_labels: {severity: warning, job: yacron2, job_name: backup, check: lateAfter}
            exp_annotations:
              summary: "backup is overdue: lateAfter."
              description: It has exceeded a limit of its `sla`. `yacron2 why backup` has the details.
      - {eval_time: 20m, alertname: Yacron2JobLate, exp_alerts: []}

  - name: two nodes show one overdue job, and another job waits for a retry
    interval: 1m
    input_series:
      - {series: 'yacron2_problem{job="yacron2", instance="a:8080", job_name="backup", kind="overdue", notify="true"}', values: "1x10 stale"}
      - {series: 'yacron2_problem{job="yacron2", instance="b:8080", job_name="backup", kind="overdue", notify="true"}', values: "1x10 stale"}
      - {series: 'yacron2_problem{job="yacron2", instance="a:8080", job_name="mail", kind="failing", notify="false"}', values: "1x20"}
    alert_rule_test:
      - {eval_time: 4m, alertname: Yacron2Problem, exp_alerts: []}
      - eval_time: 8m
        alertname: Yacron2Problem
        exp_alerts:
          - exp_labels: {severity: warning, job: yacron2, job_name: backup, kind: overdue}
            exp_annotations:
              summary: "backup has a problem: overdue."
              description: Run `yacron2 status` for the cause and the repair.
      - {eval_time: 15m, alertname: Yacron2Problem, exp_alerts: []}

  - name: a lasting warning does not hide further problems of the same node, of a different node or of the cluster
    interval: 1m
    input_series:
      - {series: 'yacron2_problem{job="yacron2", instance="a:8080", kind="trouble", code="dates-end", node_name="a", notify="true"}', values: "1x20"}
      - {series: 'yacron2_problem{job="yacron2", instance="a:8080", kind="trouble", code="disk-full", node_name="a", notify="true"}', values: "_x10 1x10"}
      - {series: 'yacron2_problem{job="yacron2", instance="b:8080", kind="trouble", code="disk-full", node_name="a", notify="true"}', values: "_x10 1x10"}
      - {series: 'yacron2_problem{job="yacron2", instance="a:8080", kind="trouble", code="disk-full", node_name="b", notify="true"}', values: "_x10 1x10"}
      - {series: 'yacron2_problem{job="yacron2", instance="a:8080", kind="trouble", code="token-expires", notify="true"}', values: "_x10 1x10"}
    alert_rule_test:
      - eval_time: 18m
        alertname: Yacron2Problem
        exp_alerts:
          - exp_labels: {severity: warning, job: yacron2, kind: trouble, code: dates-end, node_name: a}
            exp_annotations:
              summary: "a has a problem: dates-end."
              description: Run `yacron2 status` for the cause and the repair.
          - exp_labels: {severity: warning, job: yacron2, kind: trouble, code: disk-full, node_name: a}
            exp_annotations:
              summary: "a has a problem: disk-full."
              description: Run `yacron2 status` for the cause and the repair.
          - exp_labels: {severity: warning, job: yacron2, kind: trouble, code: disk-full, node_name: b}
            exp_annotations:
              summary: "b has a problem: disk-full."
              description: Run `yacron2 status` for the cause and the repair.
          - exp_labels: {severity: warning, job: yacron2, kind: trouble, code: token-expires}
            exp_annotations:
              summary: "The cluster has a problem: token-expires."
              description: Run `yacron2 status` for the cause and the repair.

  - name: a job that fails on one host does not hide its failure on a second host, even if neither host is scraped
    interval: 1m
    input_series:
      - {series: 'yacron2_problem{job="yacron2", instance="a:8080", job_name="backup", kind="failing", code="failure", node_name="web1", notify="true"}', values: "1x20"}
      - {series: 'yacron2_problem{job="yacron2", instance="a:8080", job_name="backup", kind="failing", code="failure", node_name="web2", notify="true"}', values: "_x10 1x10"}
    alert_rule_test:
      - eval_time: 18m
        alertname: Yacron2Problem
        exp_alerts:
          - exp_labels: {severity: warning, job: yacron2, job_name: backup, kind: failing, node_name: web1}
            exp_annotations:
              summary: "backup has a problem on web1: failing."
              description: Run `yacron2 status` for the cause and the repair.
          - exp_labels: {severity: warning, job: yacron2, job_name: backup, kind: failing, node_name: web2}
            exp_annotations:
              summary: "backup has a problem on web2: failing."
              description: Run `yacron2 status` for the cause and the repair.

  - name: a Leader job fails on a different node and in a different way every three minutes
    interval: 1m
    input_series:
      - {series: 'yacron2_job_info{job="yacron2", instance="a:8080", job_name="mail", cluster_policy="Leader"}', values: "1x20"}
      - {series: 'yacron2_problem{job="yacron2", instance="a:8080", job_name="mail", kind="failing", code="failure", node_name="a", notify="true"}', values: "1x2 stale"}
      - {series: 'yacron2_problem{job="yacron2", instance="a:8080", job_name="mail", kind="failing", code="lost", node_name="b", notify="true"}', values: "_x3 1x2 stale"}
      - {series: 'yacron2_problem{job="yacron2", instance="a:8080", job_name="mail", kind="failing", code="failure", node_name="c", notify="true"}', values: "_x6 1x2"}
    alert_rule_test:
      - eval_time: 7m
        alertname: Yacron2Problem
        exp_alerts:
          - exp_labels: {severity: warning, job: yacron2, job_name: mail, kind: failing}
            exp_annotations:
              summary: "mail has a problem: failing."
              description: Run `yacron2 status` for the cause and the repair.

  - name: firings are missed for the first time, once more, and because of a pause
    interval: 1m
    input_series:
      - {series: 'yacron2_job_firings_missed_total{job="yacron2", instance="a:8080", job_name="backup", reason="no-quorum"}', values: "_x30 1x40"}
      - {series: 'yacron2_job_firings_missed_total{job="yacron2", instance="a:8080", job_name="mail", reason="late"}', values: "3x30 4x40"}
      - {series: 'yacron2_job_firings_missed_total{job="yacron2", instance="a:8080", job_name="paused", reason="paused"}', values: "_x30 1x40"}
    alert_rule_test:
      - {eval_time: 25m, alertname: Yacron2FiringsMissed, exp_alerts: []}
      - eval_time: 35m
        alertname: Yacron2FiringsMissed
        exp_alerts:
          - exp_labels: {severity: warning, job: yacron2, job_name: backup, reason: no-quorum}
            exp_annotations:
              summary: "Firings of backup did not run: no-quorum."
              description: "`yacron2 why backup` on the node that missed them has the details."
          - exp_labels: {severity: warning, job: yacron2, job_name: mail, reason: late}
            exp_annotations:
              summary: "Firings of mail did not run: late."
              description: "`yacron2 why mail` on the node that missed them has the details."
      - {eval_time: 60m, alertname: Yacron2FiringsMissed, exp_alerts: []}

  - name: a failed scrape is not a miss, but the same count after a restart is
    interval: 1m
    input_series:
      - {series: 'yacron2_job_firings_missed_total{job="yacron2", instance="a:8080", job_name="old", reason="late"}', values: "3x29 stale 3x40"}
      - {series: 'yacron2_start_time_seconds{job="yacron2", instance="a:8080"}', values: "0x29 stale 0x40"}
      - {series: 'yacron2_job_firings_missed_total{job="yacron2", instance="b:8080", job_name="mail", reason="late"}', values: "1x19 stale _x19 1x30"}
      - {series: 'yacron2_start_time_seconds{job="yacron2", instance="b:8080"}', values: "0x19 1200x50"}
    alert_rule_test:
      - eval_time: 45m
        alertname: Yacron2FiringsMissed
        exp_alerts:
          - exp_labels: {severity: warning, job: yacron2, job_name: mail, reason: late}
            exp_annotations:
              summary: "Firings of mail did not run: late."
              description: "`yacron2 why mail` on the node that missed them has the details."

  - name: runs start late, elsewhere they start in time
    interval: 1m
    input_series:
      - {series: 'yacron2_firing_delay_seconds_bucket{job="yacron2", trigger="schedule", le="5"}', values: "0x60"}
      - {series: 'yacron2_firing_delay_seconds_bucket{job="yacron2", trigger="schedule", le="10"}', values: "0+10x60"}
      - {series: 'yacron2_firing_delay_seconds_bucket{job="yacron2", trigger="schedule", le="+Inf"}', values: "0+10x60"}
      - {series: 'yacron2_firing_delay_seconds_bucket{job="quick", trigger="schedule", le="5"}', values: "0+10x60"}
      - {series: 'yacron2_firing_delay_seconds_bucket{job="quick", trigger="schedule", le="10"}', values: "0+10x60"}
      - {series: 'yacron2_firing_delay_seconds_bucket{job="quick", trigger="schedule", le="+Inf"}', values: "0+10x60"}
    alert_rule_test:
      - {eval_time: 5m, alertname: Yacron2FiringsLate, exp_alerts: []}
      - eval_time: 30m
        alertname: Yacron2FiringsLate
        exp_alerts:
          - exp_labels: {severity: warning, job: yacron2}
            exp_annotations:
              summary: Jobs of yacron2 start up to 9.95s late.
              description: The nodes are overloaded, or the cluster is slow to store the states of jobs.
