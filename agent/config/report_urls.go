package config

import (
	"errors"
	"strconv"

	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/scheduler/report"
)

// maxURLs limits the URLs of one report. The stored state of an alert lists those that have accepted it.
const maxURLs = 10

// urls reads the receivers that are given as URLs. As with other receivers, a secret without a source is ignored.
func (d *decoder) urls(key string, n *tree.Node) (urls []Secret) {
	items := n.Elements()
	if len(items) > maxURLs {
		d.Fail(items[maxURLs].Pos, key, "a report can have at most "+strconv.Itoa(maxURLs)+" URLs", "remove some of them")
		return nil
	}
	for _, item := range items {
		d.disk.warnIfPublic(item.Get("fromFile"), key, item.Str("fromFile"), true)
		if source := secretOf(item); source.IsSet() {
			d.checkURL(key, item.Pos, source)
			urls = append(urls, source)
		}
	}
	return urls
}

// checkURL reports a URL to which nothing can be sent. A file or a variable is checked only if this host has it.
func (d *decoder) checkURL(key string, at tree.Pos, source Secret) {
	isExternal := source.Value == ""
	if isExternal && d.disk.portable {
		return
	}
	_, err := d.checkedURLs.get(source, func(source Secret) (struct{}, error) {
		address, err := source.ResolveForReport()
		if err != nil {
			return struct{}{}, err
		}
		return struct{}{}, report.CheckURL(address)
	})
	invalid, ok := errors.AsType[*report.URLError](err)
	if !ok {
		return
	}
	problem := Diagnostic{Severity: Error, Key: key, Message: invalid.Reason, Hint: invalid.Hint}
	if isExternal {
		problem.Message += " " + source.String()
	}
	// A secret that has changed since the files were applied must not keep the node from loading the jobs.
	isApplied := at.Src != nil && bundleOf(at.Src) != nil
	if isExternal && isApplied && !d.trial {
		problem.Severity = Warning
	}
	d.Add(at, problem)
}
