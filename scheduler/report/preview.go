package report

// Preview is a report that would go to one receiver.
type Preview struct {
	Hook     Hook
	Route    string // as in Problem
	Reporter string // as the configuration calls it
	Problem  string // why the report cannot be sent, without secrets; "" if no problem was found
}

// NotifiesPeople is like Hooks.NotifiesPeople.
func (p Preview) NotifiesPeople() bool { return p.Reporter != shellName }

// Preview renders a report for each reporter of hooks, and sends nothing. It omits the reporters that have nothing to
// send.
func (r *Reporter) Preview(hooks *Hooks, report *Report) (previews []Preview) {
	for _, d := range hooks.deliveries(report.Job) {
		o := &outgoing{delivery: d, reporter: r, report: report}
		preview := Preview{Hook: report.Hook, Route: report.route(), Reporter: d.kind}
		if err := o.render(); err != nil {
			preview.Problem = o.errorText(err)
		} else if o.send == nil {
			continue
		}
		previews = append(previews, preview)
	}
	return previews
}
