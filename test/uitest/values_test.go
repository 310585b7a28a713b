package uitest

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/test/lib/browser"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// A round is started with values, polls, passes a value on, fails, and is repeated with the same values.
func TestPipeline(t *testing.T) {
	t.Parallel()
	browser.Require(t)
	arrived, fixed := newGate(t), newGate(t)
	c := testcluster.New(t, testcluster.Options{Names: []string{"solo"}, Durable: true})
	n := c.Nodes[0]
	n.WriteFile("jobs.yaml", fmt.Sprintf(`jobs:
  - name: await-orders
    schedule: manual
    command: test -e %s
    poll: {every: 1s, for: 4h}
    parameters:
      - {name: CUSTOMER, description: Customer number, pattern: "[0-9]+", required: true}
      - {name: NOTE}
  - name: load
    after: await-orders
    command: echo "ROWS=<b>42" >>"$YACRON2_OUTPUT"
  - name: announce
    after: load
    command: test -e %s
    parameters: [{name: ROWS, from: load}, {name: CUSTOMER, from: await-orders}]
`, arrived, fixed))
	c.Start()
	p := openAt(t, n, "/#chain/await-orders", browser.Options{})
	const page = "chain-page"

	p.ClickButton(page, "Run the chain")
	p.SeeText("label:has(#parameter-CUSTOMER:required)", "Required")
	p.SeeText("label:has(#parameter-NOTE:optional)", "Optional")
	p.Expect(`status (of )?400`)
	p.Type("#parameter-CUSTOMER", "all\r")
	p.SeeText("dialog [role=alert]", "Not started", "CUSTOMER")
	examineEverywhere(t, p, "chain-start")
	p.Type("#parameter-CUSTOMER", "4711\r")
	p.SeeText(step("await-orders", "waiting"), "polling until about", "attempt", "CUSTOMER=4711")
	examineEverywhere(t, p, "chain-polling")

	p.Press("1")
	p.SeeText(chainRow("await-orders"), "Waiting: polling until about")
	unfold(p, "await-orders")
	p.SeeText(headline, "All is well")
	p.Click(row("await-orders"))
	p.SeeText(jobPage, "Waiting: polling until about", "Waits until this succeeds: test -e", "not ready after")
	assert.Zero(t, browser.Eval[int](p, "document.querySelectorAll('job-page .is-failed').length"), "red elements of a polling job")
	examineEverywhere(t, p, "job-polling")
	p.Click(browser.TestID("tab-firings"))
	p.SeeText("job-firings tbody", "Not yet")
	assert.Equal(t, 1, browser.Eval[int](p, "document.querySelectorAll('job-firings tbody tr').length"), "rows for the polls")

	arrived.open(t)
	p.Click(browser.TestID("chain-link"))
	p.SeeText(step("load", "succeeded"), "Wrote", "ROWS=<b>42")
	p.SeeText(step("announce", "failed"), "CUSTOMER=4711 (from await-orders)", "ROWS=<b>42 (from load)")
	examineEverywhere(t, p, "chain-values")

	fixed.open(t)
	p.ClickButton(step("announce", "failed"), "Retry from here")
	p.SeeText("label:has(#parameter-ROWS:optional)", "comes from load")
	p.ClickButton("dialog", "Retry")
	p.SeeText(step("announce", "succeeded"), "CUSTOMER=4711", "ROWS=<b>42")
}

// The forms that repeat a failed run begin with its values, and ask for a secret value again.
func TestRepeatWithValues(t *testing.T) {
	t.Parallel()
	n := alone(t,
		testcluster.Job{Name: "refund", Schedule: "manual", Command: "false", More: "parameters: [{name: CUSTOMER, default: all}, {name: API_TOKEN}]"},
		testcluster.Job{Name: "mail", Command: "true", After: "refund"})
	command(t, n, "chain", "run", "refund", "-set", "CUSTOMER=4711", "-set", "API_TOKEN=first-secret")
	p := openAt(t, n, "/#job/refund", browser.Options{})
	showsTheValues := func(form string) {
		t.Helper()
		p.SeeText(form+" label:has(#parameter-API_TOKEN:required)", "Enter it again")
		assert.Equal(t, "4711", browser.Eval[string](p, "one('"+form+" #parameter-CUSTOMER').value"), "CUSTOMER in the %s", form)
	}

	p.SeeText(jobPage, "Failed", "CUSTOMER=4711", "API_TOKEN (not recorded)")
	p.Click(browser.TestID("retry-button"))
	showsTheValues("dialog")
	examineEverywhere(t, p, "retry-values")
	p.ClickButton("dialog", "Cancel")

	fromJobMenu(p, "extra-run-button")
	showsTheValues("start-page")
	p.SeeText("start-page", "values of an earlier run", "-set CUSTOMER=4711")
	examineEverywhere(t, p, "start-values")
	p.Click("start-page .remark a:last-child")
	p.SeeText("start-page", "CUSTOMER=all")
}
