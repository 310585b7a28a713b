package uitest

import (
	"testing"

	"github.com/yacron2/yacron2/test/lib/browser"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

var (
	jobSilences = browser.TestID("job-silences")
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
			fromJobMenu(p, "silence-button")
			p.SeeText(silenceForm, "Covers 1 job.")
			p.Choose(silenceForm+" [name=length]", "1209600")
			p.Type(silenceForm+" [name=note]", note)
			check("silence-form")
			p.ClickButton(silenceForm, "Silence")
			p.SeeText(jobPage, "Silenced. Failed at")
			p.SeeText(jobSilences, "invoice is silenced until", note, "Unsilence")
			check("silenced-job")
			command(t, n, "status")

			p.Visit(n.API()) // A new page knows the silence too.
			p.SeeText(row("invoice"), "Silenced.", "exited with code 1")
			p.SeeText(headline, "All is well")
			command(t, n, "job", "run", "mirror")
			p.SeeText(headline, "1 job needs attention")
			seeInOrder(p, anyRow+" .name", "mirror", "invoice")
			check("silenced-list")

			p.Press("w")
			seeInOrder(p, ".wall-tile .name", "mirror", "invoice")
			p.See(tile("invoice") + ".silenced")
			check("silenced-wallboard")
			p.ClickButton(browser.TestID("wallboard"), "Close")

			p.Click(silenceIndicator)
			p.SeeText(silenceList, "invoice is silenced until", note)
			check("silences")
			p.ClickButton(silenceList, "Unsilence")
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
	p.SeeText(toast, "Not in effect on these nodes: yacron-c")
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

func TestUnsilenceOnThePageOfAJob(t *testing.T) {
	t.Parallel()
	n := start(t, testcluster.Options{Names: []string{"solo"}, Durable: true},
		testcluster.Job{Name: "db-dump", Schedule: never, Command: "true"},
		testcluster.Job{Name: "db-check", Schedule: never, Command: "true"},
		testcluster.Job{Name: "mirror", Schedule: never, Command: "true"}).Nodes[0]
	command(t, n, "silence", "-for", "1h", "db-*")
	command(t, n, "silence", "-for", "1h", "mirror")
	p := openAt(t, n, "/#job/mirror", browser.Options{})
	seeCount(p, jobSilences+" li", 1)
	p.ClickButton(jobSilences, "Unsilence")
	p.Gone(jobSilences)

	p.Visit(n.API() + "/#job/db-dump")
	p.ClickButton(jobSilences, "Unsilence")
	p.SeeText("dialog", "End the whole silence?", "Covers 2 jobs")
	p.ClickButton("dialog", "Unsilence")
	p.Gone(silenceIndicator)
}

// seeLeftToRight checks where the browser draws the letters of some words, which must be on one line.
func seeLeftToRight(p *browser.Page, selector, words string) {
	p.SeeText(selector, words)
	p.Await(words+" reads from left to right", `((root, words) => {
		const texts = document.createTreeWalker(root, NodeFilter.SHOW_TEXT);
		while (texts.nextNode() && !texts.currentNode.data.includes(words));
		const text = texts.currentNode;
		const lefts = [...words].map((_, i) => {
			const letter = new Range();
			letter.setStart(text, text.data.indexOf(words) + i);
			letter.setEnd(text, letter.startOffset + 1);
			return letter.getBoundingClientRect().left;
		});
		return lefts.every((left, i) => i === 0 || left > lefts[i - 1]);
	})(one(`+browser.Quote(selector)+`), `+browser.Quote(words)+`)`)
}

func TestDirectionMarksInANote(t *testing.T) {
	t.Parallel()
	const note = "שלום \u2069\u202e disks"
	n := start(t, testcluster.Options{Names: []string{"solo"}, Durable: true},
		testcluster.Job{Name: "backup", Schedule: never, Command: "true"}).Nodes[0]
	command(t, n, "silence", "-for", "1h", "-by", "ops", "-note", note, "backup")
	command(t, n, "job", "pause", "-for", "1h", "-by", "ops", "-note", note, "backup")
	p := openAt(t, n, "/#job/backup", browser.Options{})
	seeLeftToRight(p, jobSilences, "Set by")
	p.Click(browser.TestID("tab-firings"))
	seeLeftToRight(p, "job-verdict .verdict", "disks")
	examine(t, p, "direction-marks", "light")
	p.Click(pauseIndicator)
	seeLeftToRight(p, browser.TestID("pauses"), "Set by")
}
