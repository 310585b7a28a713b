package config

import (
	"fmt"
	"maps"

	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/jobset"
)

// labels reads and checks a mapping of labels. key is its path, for diagnostics. A label whose value is empty or null is
// left out, so that a job can remove a label of its defaults. The result is nil if no label remains.
func (d *decoder) labels(n *tree.Node, key string) map[string]string {
	var labels map[string]string
	for _, e := range n.Members() {
		if err := jobset.CheckKey(e.Key); err != nil {
			d.Fail(e.Pos, key, err.Error(), jobset.KeyHint)
			break
		}
		if !e.Value.Is(tree.Scalar) || e.Value.Text == "" || e.Value.Null {
			continue
		}
		if err := jobset.CheckValue(e.Value.Text); err != nil {
			d.Fail(e.Value.Pos, key+"."+e.Key, err.Error(), "write a short text on one line")
		}
		if len(labels) == jobset.MaxLabels {
			d.Fail(e.Pos, key, fmt.Sprintf("at most %d labels are allowed, including inherited labels", jobset.MaxLabels), "remove some of them")
			break
		}
		if labels == nil {
			labels = map[string]string{}
		}
		labels[e.Key] = e.Value.Text
	}
	return labels
}

// writtenLabels returns jobspec.Implied.WrittenLabels for the labels that were read from n.
func writtenLabels(n *tree.Node, labels map[string]string) (written map[string]string) {
	for _, e := range n.Members() {
		if !e.Value.Null || e.Value.Text == "" {
			continue
		}
		if written == nil {
			written = make(map[string]string)
			maps.Copy(written, labels)
		}
		written[e.Key] = e.Value.Text
	}
	return written
}
