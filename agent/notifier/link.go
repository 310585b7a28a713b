package notifier

import (
	"net/url"
	"strings"
)

// linkEscapes rewrites the result of url.QueryEscape with ~ in place of %. Some sign-in services decode the address to
// which they return the user, and that leaves this form unchanged.
var linkEscapes = strings.NewReplacer("~", "~7E", "+", "~20", "%", "~")

// link returns the URL of a page of the dashboard; "" without web.externalUrl. The page is named in the query, because
// a fragment is lost at a sign-in. ui/links.js reads it.
func (r Sender) link(segments ...string) string {
	web := r.Config().Web
	if web == nil || web.ExternalURL == "" {
		return ""
	}
	for i, segment := range segments {
		// PathEscape would leave characters such as @ and &, which chat services interpret.
		segments[i] = linkEscapes.Replace(url.QueryEscape(segment))
	}
	return web.ExternalURL + "/?open=" + strings.Join(segments, "/")
}

// whyLink returns the URL of the decisions about a job. It opens the node's own job of that name, if there is one.
func (r Sender) whyLink(job, node string) string {
	if node == "" {
		return r.link("job", job, "why")
	}
	return r.link("job", job, "why", node)
}
