package uitest

import (
	"testing"

	"github.com/yacron2/yacron2/test/browser"
	"github.com/yacron2/yacron2/test/testcluster"
)

var (
	silenceForm = browser.TestID("silence-dialog")
	silenceList = browser.TestID("silences-dialog")
)

func TestSilenceOfAJob(t *testing.T) {
	t.Parallel()
	for name, screen := range map[string]browser.Options{"wide": {}, "phone": {Size: browser.Phone, Touch: true}} {
		t.Run(name, func(t *testing.T) {
			const note = "the <b>vendor</b> is fixing it"
			n := start(t, testcluster.Options{Names: []string{"solo"}, Durable: true},
				testcluster.Job{Name: "invoice", Schedule: never, Command: "exit 1"},
				testcluster.Job{Name: "mirror", Schedule: never, Command: "exit 2"}).Nodes[0]
			p := open(t, n, screen)
			check := func(view string) {
				p.Await(view+" fits", fitsTheScreen)
				examine(t, p, name+"-"+view, "light")
			}
			command(t, n, "job", "run", "invoice")
			p.SeeText(headline, "1 job needs attention")
			p.Click(row("invoice"))
			p.Click(button(jobPage, "silence-button"))
			p.SeeText(silenceForm, "Covers 1 job.")
			p.Choose(silenceForm+" [name=length]", "1209600")
			p.Type(silenceForm+" [name=note]", note)
			check("silence-form")
			p.ClickButton(silenceForm, "Silence")
			p.SeeText(jobPage, "Silenced. Failed at")
			check("silenced-job")
			command(t, n, "status")

			p.Visit(n.API()) // A new page knows the silence too.
			p.SeeText(row("invoice"), "Silenced.", "exited with code 1")
			p.SeeText(headline, "All is well")
			command(t, n, "job", "run", "mirror")
			p.SeeText(headline, "1 job needs attention")
			seeInOrder(p, anyRow+" .name", "mirror", "invoice")
			check("silenced-list")

			p.ClickButton(banner("silence"), "Show")
			p.SeeText(silenceList, "invoice is silenced until", note)
			check("silences")
			p.ClickButton(silenceList, "End")
			p.SeeText(silenceList, "Nothing is silenced")
			p.SeeText(headline, "2 jobs need attention")
		})
	}
}

func TestSilenceOfAHost(t *testing.T) {
	t.Parallel()
	c := three(t, testcluster.Job{Name: "backup", Schedule: never, Command: "true"})
	p := open(t, c.Nodes[0], browser.Options{})
	c.Nodes[2].Stop()
	p.SeeText(headline, "1 node needs attention")
	p.Click(browser.TestID("view-nodes"))
	p.ClickButton(panel, "Silence")
	p.SeeText(silenceForm, "Covers the problems of yacron-c itself")
	p.ClickButton(silenceForm, "Silence")
	p.SeeText(toast, "has not yet reached yacron-c")
	p.SeeText(panel, "yacron-c (silenced)")
	p.Gone(banner("problem"))
	examineEverywhere(t, p, "silenced-node")
	p.Press("1")
	p.SeeText(headline, "All is well")
	p.SeeText(".rows", "Silenced", "yacron-c")

	command(t, c.Nodes[1], "unsilence", "-node", "yacron-c")
	p.SeeText(headline, "1 node needs attention")
	p.Press("3")
	p.SeeText(browser.TestID("maintenance"), "A pause does not stop alerts")
	examineEverywhere(t, p, "pause-and-alerts")
	p.ClickButton(browser.TestID("maintenance"), "Silence")
	p.SeeText(silenceForm, "Enter a job or a pattern")
}
