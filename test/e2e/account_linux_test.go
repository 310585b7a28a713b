package e2e

import (
	"context"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// privateMachine gives a script its own accounts and default places, and the programs yacron2 and previous.
const privateMachine = `
exec 3<"$1" 4<"$2"
ip link set lo up
for dir in /mnt /run /home /var/lib /var/cache; do mount -t tmpfs -o mode=755 none $dir; done
mount -t tmpfs none /tmp
cd /mnt
umask 022
cat <&3 >yacron2; cat <&4 >previous; chmod +x yacron2 previous
printf '%s\n' root:x:0:0::/home/root: alice:x:4001:4001::/home/alice: >passwd
mount --bind passwd /etc/passwd
mkdir -m 700 /home/root /home/alice; chown 4001 /home/alice
echo 'jobs: [{name: bill, schedule: "@yearly", command: "true"}]' >jobs.yaml

# as UID [VARIABLE=VALUE ...] COMMAND ...
as() { uid=$1; shift; setpriv --reuid $uid --regid $uid --clear-groups env "$@"; }
await() { until "$@"; do sleep 0.1; done; }
prints() { text=$1; shift; "$@" 2>&1 | tee /dev/stderr | grep -F -- "$text" >/dev/null; }
set -x
`

func TestAccountHasOneAgent(t *testing.T) {
	t.Parallel()
	testutil.Namespaces(t)
	for name, script := range map[string]string{
		"the HOME of root": `
			as 4001 HOME=/home/root yacron2 agent jobs.yaml &
			await as 4001 HOME=/home/alice yacron2 job list
			test -e /home/alice/.local/state/yacron2/default/history.db
			prints "in use by another process" as 4001 HOME=/home/alice yacron2 agent jobs.yaml`,
		"XDG_STATE_HOME only in the shell": `
			yacron2 agent jobs.yaml &
			export XDG_STATE_HOME=/home/root/.local/state
			await yacron2 job list
			prints 'already runs the job "bill"' yacron2 agent jobs.yaml`,
		"no home directory": `
			as 100123 HOME=/ yacron2 agent -data-dir /tmp/data jobs.yaml &
			await as 100123 HOME=/ yacron2 job list`,
		"a volume that root has provided": `
			mkdir -p /mnt/state/yacron2; mkdir -m 777 /mnt/state/yacron2/default
			as 4001 XDG_STATE_HOME=/mnt/state yacron2 agent jobs.yaml &
			await as 4001 yacron2 job list
			test -e /mnt/state/yacron2/default/history.db`,
		"two agents": `
			yacron2 agent jobs.yaml &
			await yacron2 job list
			yacron2 agent -data-dir shop jobs.yaml &
			await prints "another agent is running" yacron2 status
			prints "choose one with -address" yacron2 pause bill -for 1h`,
		"a command of the previous release": `
			as 4001 yacron2 agent jobs.yaml &
			# The command finds the agent, and then refuses it as too new.
			await prints "the agent has version" as 4001 previous job list`,
		"an agent of the previous release": `
			as 4001 previous agent jobs.yaml &
			await as 4001 yacron2 pause bill -for 1h`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			binary, previous := testcluster.Binary(t), testcluster.PreviousBinary(t)
			ctx, cancel := context.WithTimeout(t.Context(), testcluster.Patience)
			defer cancel()
			cmd := exec.CommandContext(ctx, "unshare", "--net", "--mount", "--pid", "--kill-child", "--mount-proc",
				"sh", "-ec", privateMachine+script, "sh", binary, previous)
			cmd.Env = []string{"PATH=/mnt:/usr/sbin:/usr/bin:/sbin:/bin", testutil.NoSendmail}
			out, err := cmd.CombinedOutput()
			require.NoError(t, err, "%s", out)
		})
	}
}
