package roster

import (
	"context"
	"slices"

	"github.com/yacron2/yacron2/election"
)

// checkTags returns an error if the tags are too long, malformed or repeated.
func checkTags(tags []string) error {
	if !election.TagsFit(tags) {
		return refuse("the tags have more than %d bytes in total", election.MaxTagsLength)
	}
	for i, tag := range tags {
		if !election.ValidTag(tag) {
			return refuse("the tag %q must have 1 to %d printable characters, must not contain spaces, and must not begin with !", tag, election.MaxTagLength)
		}
		if slices.Contains(tags[:i], tag) {
			return refuse("the tag %s is listed twice", tag)
		}
	}
	return nil
}

// Tag replaces the tags that a member has in the roster. See Invite for the errors.
func (n *Node) Tag(ctx context.Context, name string, tags []string) error {
	if _, err := n.voter(); err != nil {
		return err
	}
	if err := checkTags(tags); err != nil {
		return err
	}
	return n.change(ctx, func(r *Roster) error {
		m := r.byName(name)
		if m == nil {
			return refuse("the cluster has no member %q", name)
		}
		m.Tags = tags
		return nil
	})
}
