# Installs or upgrades yacron2 on Debian or Ubuntu, builds a cluster and deploys its jobs. A second run changes nothing.
#
#     ansible-playbook -i inventory.ini playbook.yml -e yacron2_package=/path/to/yacron2.deb
#
# To be notified of problems, set yacron2_slack_url to a Slack webhook, preferably in an Ansible vault.
#
# A reinstalled host has lost its key, so the playbook fails there. To revoke the old key and let the
# host join again, add -e yacron2_replace=HOST. Do not use --limit unless it includes a working voter.
- name: Prepare the hosts
  hosts: voters:workers
  gather_facts: false
  tasks:
    - name: Copy the package
      ansible.builtin.copy:
        src: "{{ yacron2_package }}"
        dest: /var/cache/yacron2.deb
        mode: "0644"

    - name: Look for the node's key
      ansible.builtin.stat:
        path: /var/lib/yacron2/cluster.json
      register: node_key

    # Stop if a voter is unreachable, because that voter may belong to an existing cluster.
    - name: Check that all voters respond
      ansible.builtin.assert:
        that: groups.voters | intersect(ansible_play_hosts_all) is subset(ansible_play_hosts)
        fail_msg: A voter has failed. To continue without that voter, use --limit.
        quiet: true

# The cluster keeps its quorum, and the playbook stops at the first voter that fails.
- name: Install or upgrade one voter at a time
  hosts: voters
  gather_facts: false
  serial: 1
  tasks:
    # A stopped voter cannot have a quorum. The last play starts it.
    - name: Check whether the agent is running
      ansible.builtin.command: systemctl show -p ActiveState yacron2
      register: service
      changed_when: false
      check_mode: false

    - name: Install or upgrade the voter
      block: &install
        - name: Install the package
          ansible.builtin.apt:
            deb: /var/cache/yacron2.deb
          register: package
          # The installation also succeeds if the running agent refuses the upgrade.
          failed_when: package is failed or 'was not upgraded' in package.stderr | default('')

        # After a refused upgrade, the package is installed, but the old agent still runs.
        # dpkg-reconfigure repeats the package's upgrade in place.
        - name: Make the running agent execute the installed file
          ansible.builtin.shell: |
            is_outdated() {
              running=/proc/$(systemctl show --value -p MainPID yacron2)/exe
              [ -e "$running" ] && ! [ "$running" -ef /usr/bin/yacron2 ]
            }
            is_outdated || exit 0
            echo "The agent does not execute the installed file."
            dpkg-reconfigure --frontend noninteractive yacron2 && ! is_outdated
          register: upgrade
          changed_when: upgrade.stdout != ''
          failed_when: upgrade is failed or 'was not upgraded' in upgrade.stderr

    # This also runs if nothing has changed, because an earlier run may have stopped here.
    - name: Wait until the voter has a quorum
      ansible.builtin.command: yacron2 leader
      when:
        - node_key.stat.exists
        - service.stdout is not search('ActiveState=(inactive|failed)')
      register: leader
      until: leader is succeeded
      retries: 60
      delay: 2
      changed_when: false

- name: Run yacron2 as a cluster
  hosts: voters:workers
  gather_facts: false
  vars:
    node_options: >-
      -if-needed -config-dir /etc/yacron2.d -name {{ inventory_hostname }}
      -advertise {{ ansible_host | default(inventory_hostname) }}
    # The first voter that is already a member invites the other hosts.
    inviter: "{{ (groups.voters | select('in', groups.members | default([])) | list + groups.voters) | first }}"
    replaces: "{{ inventory_hostname == yacron2_replace | default('') and not node_key.stat.exists }}"

  tasks:
    - name: Install or upgrade the workers
      when: inventory_hostname not in groups.voters
      block: *install

    - name: Collect the existing members
      ansible.builtin.group_by:
        key: members
      when: node_key.stat.exists
      changed_when: false

    - name: Create the cluster
      ansible.builtin.command: yacron2 cluster init {{ node_options }}
      when: inventory_hostname == inviter
      register: init
      changed_when: "'Nothing was changed' not in init.stdout"
      any_errors_fatal: true

    - name: Start the first agent
      ansible.builtin.systemd: {name: yacron2, state: started}
      when: inventory_hostname == inviter

    # Without no_log, Ansible would write the token to its output and to the host's syslog.
    # no_log also hides errors, so the rescue task shows them.
    - name: Add the other hosts
      when: inventory_hostname != inviter
      block:
        - name: Invite the host
          ansible.builtin.command: >-
            yacron2 cluster invite {{ '-replace' if replaces | bool else '-if-needed' }}
            {{ '-worker -tags worker' if 'workers' in group_names else '' }} {{ inventory_hostname }}
          delegate_to: "{{ inviter }}"
          throttle: 1
          register: token
          changed_when: false
          no_log: true

        - name: Join the cluster
          ansible.builtin.command:
            cmd: yacron2 cluster join {{ node_options }} -
            stdin: "{{ token.stdout }}"
          throttle: 1
          register: join
          changed_when: "'Nothing was changed' not in join.stdout"
          no_log: true
      rescue:
        - name: Show why the host could not join
          ansible.builtin.fail:
            msg: "{{ ansible_failed_result.stderr | default(ansible_failed_result.msg, true) }}"

    # This must follow the join, because an agent outside the cluster would run all jobs itself.
    - name: Deploy the jobs
      ansible.builtin.copy:
        src: jobs.yaml
        dest: /etc/yacron2.d/jobs.yaml
        mode: "0644"
        validate: yacron2 validate -as /etc/yacron2.d/jobs.yaml %s
      notify: Reload the agent

    # One of the voters sends the notifications for all hosts.
    - name: Set up notifications
      when: yacron2_slack_url is defined and 'voters' in group_names
      block:
        - name: Create the directory for secrets
          ansible.builtin.file: {path: /etc/yacron2, state: directory}

        - name: Store the Slack webhook
          ansible.builtin.copy:
            content: "{{ yacron2_slack_url }}"
            dest: /etc/yacron2/slack-url
            mode: "0600"
          diff: false # --diff would print the secret

        - name: Deploy the notification settings
          ansible.builtin.copy:
            src: problems.yaml
            dest: /etc/yacron2.d/problems.yaml
            mode: "0644"
            validate: yacron2 validate -as /etc/yacron2.d/problems.yaml %s
          notify: Reload the agent

    - name: Start and enable the agent
      ansible.builtin.systemd: {name: yacron2, state: started, enabled: true}

  handlers:
    # Do not restart the agent: on most kernels, a restart loses the exit codes of running jobs.
    - name: Reload the agent
      ansible.builtin.command: yacron2 reload
      changed_when: true
