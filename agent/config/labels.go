package config

import (
	"fmt"
	"maps"

	"github.com/yacron2/yacron2/internal/jobset"
)

// labels reads and checks a mapping of labels. key is its path, for diagnostics. A label whose value is empty or null is
// left out, so that a job can remove a label of its defaults. The result is nil if no label remains.
func (d *decoder) labels(n *node, key string) map[string]string {
	var labels map[string]string
	for _, e := range n.members() {
		if err := jobset.CheckKey(e.key); err != nil {
			d.fail(e.pos, key, err.Error(), jobset.KeyHint)
			break
		}
		if !e.value.is(scalar) || e.value.text == "" || e.value.null {
			continue
		}
		if err := jobset.CheckValue(e.value.text); err != nil {
			d.fail(e.value.pos, key+"."+e.key, err.Error(), "write a short text on one line")
		}
		if len(labels) == jobset.MaxLabels {
			d.fail(e.pos, key, fmt.Sprintf("at most %d labels are allowed, including inherited labels", jobset.MaxLabels), "remove some of them")
			break
		}
		if labels == nil {
			labels = map[string]string{}
		}
		labels[e.key] = e.value.text
	}
	return labels
}

// writtenLabels returns jobspec.Implied.WrittenLabels for the labels that were read from n.
func writtenLabels(n *node, labels map[string]string) (written map[string]string) {
	for _, e := range n.members() {
		if !e.value.null || e.value.text == "" {
			continue
		}
		if written == nil {
			written = make(map[string]string)
			maps.Copy(written, labels)
		}
		written[e.key] = e.value.text
	}
	return written
}
