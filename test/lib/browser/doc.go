// Package browser drives pages in a headless Chromium with mouse and keyboard. A console error, a content
// security policy violation or a failed request fails the test that opened the page. Start with [Open], which
// returns a [Page].
package browser
