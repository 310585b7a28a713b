# Installs yacron2 on Debian or Ubuntu, builds a cluster and deploys its jobs. A second run changes nothing.
#
#     ansible-playbook -i inventory.ini playbook.yml -e yacron2_package=/path/to/yacron2.deb
#
# A reinstalled host has lost its key, so the playbook fails there. To revoke the old key and let the
# host join again, add -e yacron2_replace=HOST. Do not use --limit unless it includes a working voter.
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
    - name: Copy the package
      ansible.builtin.copy:
        src: "{{ yacron2_package }}"
        dest: /var/cache/yacron2.deb
        mode: "0644"

    - name: Install the package
      ansible.builtin.apt:
        deb: /var/cache/yacron2.deb

    # Stop if a voter is unreachable, because that voter may belong to an existing cluster.
    - name: Check that all voters respond
      ansible.builtin.assert:
        that: groups.voters | intersect(ansible_play_hosts_all) is subset(ansible_play_hosts)
        fail_msg: A voter has failed. To continue without that voter, use --limit.
        quiet: true

    - name: Look for the node's key
      ansible.builtin.stat:
        path: /var/lib/yacron2/cluster.json
      register: node_key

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

    - name: Invite the other hosts
      ansible.builtin.command: >-
        yacron2 cluster invite {{ '-replace' if replaces | bool else '-if-needed' }}
        {{ '-worker -tags worker' if 'workers' in group_names else '' }} {{ inventory_hostname }}
      when: inventory_hostname != inviter
      delegate_to: "{{ inviter }}"
      throttle: 1
      register: token
      changed_when: false
      no_log: "{{ ansible_verbosity > 0 }}" # -v would print the token

    - name: Join the cluster
      ansible.builtin.command:
        cmd: yacron2 cluster join {{ node_options }} -
        stdin: "{{ token.stdout }}"
      when: inventory_hostname != inviter
      throttle: 1
      register: join
      changed_when: "'Nothing was changed' not in join.stdout"

    # This must follow the join, because an agent outside the cluster would run all jobs itself.
    - name: Deploy the jobs
      ansible.builtin.copy:
        src: jobs.yaml
        dest: /etc/yacron2.d/jobs.yaml
        mode: "0644"
        validate: yacron2 validate -as /etc/yacron2.d/jobs.yaml %s
      notify: Reload the agent

    - name: Start and enable the agent
      ansible.builtin.systemd: {name: yacron2, state: started, enabled: true}

  handlers:
    # Do not restart the agent: on most kernels, a restart loses the exit codes of running jobs.
    - name: Reload the agent
      ansible.builtin.command: yacron2 reload
      changed_when: true
