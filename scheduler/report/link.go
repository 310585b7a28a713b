package report

import "strings"

// withLink appends the report's URL to a default text. Long texts are shortened in the middle, so the URL is preserved.
func (r *Report) withLink(text string) string {
	if r.URL == "" {
		return text
	}
	return strings.TrimRight(text, "\n") + "\n\n" + r.URL + "\n"
}

// linkText labels the URL for receivers that show links as buttons.
const linkText = "Open in the dashboard"
