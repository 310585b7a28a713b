package doctest

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
	"github.com/yacron2/yacron2/test/lib/webhooktest"
)

// djangoProject creates the application of the recipe in the current directory. $0 is a Python that has Django.
const djangoProject = `
"$0" -m venv --system-site-packages --without-pip .venv
.venv/bin/python -m django startproject shop .
echo 'SHOP_NAME="Corner shop"' >.env
echo 'INSTALLED_APPS.append("shop")' >>shop/settings.py
mkdir -p shop/management/commands
cat >shop/management/commands/send_invoices.py <<END
import datetime, os
from django.core.management.base import BaseCommand

class Command(BaseCommand):
    def add_arguments(self, parser):
        parser.add_argument("--date", type=datetime.date.fromisoformat, required=True)

    def handle(self, *args, **options):
        print("invoices of", os.environ["SHOP_NAME"], "for", options["date"])
END
.venv/bin/python manage.py migrate
`

func TestDjangoRecipe(t *testing.T) {
	testutil.Long(t, "it needs Django")
	admin, err := filepath.EvalSymlinks(testutil.Program(t, "django-admin", "python3-django"))
	require.NoError(t, err)
	m := newHost(t, testcluster.Binary(t))
	create := exec.Command("sh", "-ec", djangoProject, filepath.Join(filepath.Dir(admin), "python3"))
	create.Dir = t.TempDir()
	out, err := create.CombinedOutput()
	require.NoError(t, err, "creating the application: %s", out)

	alerts, url := webhooktest.NewNtfy(t)
	m.distribute("/etc/yacron2/notify-url", url)
	blocks := readSection(t, "recipes.md", "Run the jobs of a web application")
	replaceText(blocks, "/srv/shop", create.Dir)
	replaceText(blocks, "  user: www-data\n", "") // That account cannot enter the directories of the test.
	m.follow(host, blocks...)
	assert.Equal(t, 1, alerts.Count(), "test alerts")

	invoices := regexp.MustCompile(`invoices of Corner shop for \d{4}-\d\d-\d\d`)
	m.follow(host, block{text: "yacron2 run -wait shop-invoices", prints: invoices})
}

func TestTwoServersRecipe(t *testing.T) {
	testutil.LongCluster(t)
	t.Parallel()
	m := newMachines(t, testcluster.Binary(t), "app1", "app2", "witness")
	alerts, url := webhooktest.NewNtfy(t)
	blocks := readSection(t, "recipes.md", "Fail over between two servers")
	replaceText(blocks, "ntfy://ntfy.example.org/TOPIC", url)
	// An applied file has the same path on all nodes, so they all read the witness's copy.
	replaceText(blocks, "fromFile: /etc/", "fromFile: "+m.path("witness", "etc")+"/")
	m.follow(workstation, blocks...)
	assert.NotZero(t, alerts.Count(), "test alerts")

	for job, want := range map[string]string{"invoices": "sending invoices on app[12]", "backup": "backing up on app2"} {
		m.follow(workstation, block{text: "ssh witness yacron2 run -wait " + job, prints: regexp.MustCompile(want)})
	}
	onWitness, err := m.shell("witness", "yacron2 jobs -node witness", 0)
	require.NoError(t, err)
	assert.NotRegexp(t, "invoices|clean-cache|backup", onWitness, "the jobs that the witness may run")
}
