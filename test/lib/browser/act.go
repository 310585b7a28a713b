package browser

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

const (
	// patience is the timeout for a condition on a page. It is generous, because only benchmarks measure
	// speed.
	patience = 90 * time.Second
	// The pause between two checks doubles from minPause to maxPause: each check costs CPU.
	minPause = 20 * time.Millisecond
	maxPause = 320 * time.Millisecond
)

// helpers are the functions available to conditions. They also search open shadow roots.
const helpers = `
const all = (selector, root = document) => {
	const found = [...root.querySelectorAll(selector)];
	for (const e of root.querySelectorAll('*')) if (e.shadowRoot) found.push(...all(selector, e.shadowRoot));
	return found;
};
const visible = (e) => e.checkVisibility({opacityProperty: true, visibilityProperty: true}) && e.getBoundingClientRect().width > 0;
const one = (selector) => all(selector).find(visible) ?? null;
const text = (selector) => all(selector).filter(visible).map((e) => e.innerText).join('\n');
const focused = () => { let e = document.activeElement; while (e?.shadowRoot?.activeElement) e = e.shadowRoot.activeElement; return e; };
const hit = (x, y) => { let e = document.elementFromPoint(x, y); while (e?.shadowRoot) { const inner = e.shadowRoot.elementFromPoint(x, y); if (!inner || inner === e) break; e = inner; } return e; };
const inside = (e, outer) => { for (; e; e = e.parentNode ?? e.host) if (e === outer) return true; return false; };
`

// Quote returns s as a JavaScript string literal.
func Quote(s string) string {
	data, _ := json.Marshal(s) // encoding a string cannot fail
	return string(data)
}

// TestID returns the selector for a data-testid. Additional attributes are name-value pairs.
func TestID(id string, attributes ...string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "[data-testid=%s]", attribute(id))
	for i := 0; i+1 < len(attributes); i += 2 {
		fmt.Fprintf(&b, "[%s=%s]", attributes[i], attribute(attributes[i+1]))
	}
	return b.String()
}

// attribute returns s as a CSS string.
func attribute(s string) string {
	var b strings.Builder
	b.WriteByte('"')
	for _, r := range s {
		if r < ' ' || r == '"' || r == '\\' {
			fmt.Fprintf(&b, `\%x `, r)
		} else {
			b.WriteRune(r)
		}
	}
	b.WriteByte('"')
	return b.String()
}

// Eval evaluates a JavaScript expression, which may call the helpers and may be a
// promise, and returns its value.
func Eval[T any](p *Page, expression string) T {
	p.tb.Helper()
	v, err := eval[T](p, expression)
	if err != nil {
		p.tb.Fatalf("%s: %v", expression, err)
	}
	return v
}

func eval[T any](p *Page, expression string) (T, error) {
	ctx, cancel := context.WithTimeout(p.ctx, stepLimit)
	defer cancel()
	return chromedp.Run(ctx, chromedp.Evaluate[T]("(async () => {"+helpers+"return ("+expression+");})()", chromedp.EvalAwaitPromise))
}

// Await waits until a JavaScript expression is true; it may call all, one, text and
// focused with selectors.
func (p *Page) Await(what, condition string) {
	p.tb.Helper()
	p.poll(what, func() (bool, error) {
		ok, err := eval[bool](p, "!!("+condition+")")
		return ok, err
	}, func() string { return condition })
}

// poll calls check until it reports true.
func (p *Page) poll(what string, check func() (bool, error), state func() string) {
	p.tb.Helper()
	var err error
	passed := testutil.Within(patience, testutil.Backoff(minPause, maxPause)).Until(func() (ok bool) {
		ok, err = check()
		return ok
	})
	if passed {
		return
	}
	if err != nil {
		p.tb.Fatalf("%s: not within %v: %v", what, patience, err)
	}
	p.tb.Fatalf("%s: not within %v: %s", what, patience, state())
}

// See waits until an element is visible.
func (p *Page) See(selector string) {
	p.tb.Helper()
	p.Await(selector+" can be seen", "one("+Quote(selector)+")")
}

// Gone waits until no matching element is visible.
func (p *Page) Gone(selector string) {
	p.tb.Helper()
	p.Await(selector+" is gone", "!one("+Quote(selector)+")")
}

// SeeText waits until the matching elements together show all these words, ignoring case.
func (p *Page) SeeText(selector string, words ...string) {
	p.tb.Helper()
	shown := ""
	p.poll(fmt.Sprintf("%s shows %q", selector, words), func() (bool, error) {
		var err error
		if shown, err = eval[string](p, "text("+Quote(selector)+")"); err != nil {
			return false, err
		}
		for _, w := range words {
			if !strings.Contains(strings.ToLower(shown), strings.ToLower(w)) {
				return false, nil
			}
		}
		return true, nil
	}, func() string { return fmt.Sprintf("it shows %q", shown) })
}

// Text returns the text of the visible matching elements.
func (p *Page) Text(selector string) string {
	p.tb.Helper()
	return Eval[string](p, "text("+Quote(selector)+")")
}

// spot is the position of an element, and the reason if it cannot be clicked there.
type spot struct {
	X, Y    float64
	Problem string
}

// Click clicks the centre of an element once it is visible, stationary and not covered. If the element has
// moved or was replaced, the click is discarded and repeated.
func (p *Page) Click(selector string) {
	p.tb.Helper()
	p.click("a click on "+selector, "one("+Quote(selector)+")", mouseClick)
}

// Tap is like Click, but uses a finger. The page needs Options.Touch.
func (p *Page) Tap(selector string) {
	p.tb.Helper()
	p.click("a tap on "+selector, "one("+Quote(selector)+")", tap)
}

func mouseClick(at spot) chromedp.Action[chromedp.Void] { return chromedp.MouseClickXY(at.X, at.Y) }

func tap(at spot) chromedp.Action[chromedp.Void] {
	return chromedp.Func(func(ctx context.Context, _ *chromedp.Target) error {
		for _, event := range []input.DispatchTouchEventParams{
			{Type: "touchStart", TouchPoints: []*input.TouchPoint{{X: at.X, Y: at.Y}}},
			{Type: "touchEnd", TouchPoints: []*input.TouchPoint{}},
		} {
			if _, err := chromedp.Call(ctx, input.DispatchTouchEvent, event); err != nil {
				return err
			}
		}
		return nil
	})
}

// ClickButton clicks the button with the given label inside an element.
func (p *Page) ClickButton(within, words string) {
	p.tb.Helper()
	p.click("a click on "+words, "all("+Quote(within+" button")+").find((b) => visible(b) && b.innerText.trim() === "+Quote(words)+")", mouseClick)
}

// click clicks the centre of the element that a JavaScript expression returns.
func (p *Page) click(what, element string, gesture func(spot) chromedp.Action[chromedp.Void]) {
	p.tb.Helper()
	var at spot
	p.poll(what, func() (bool, error) {
		before := at
		var err error
		at, err = eval[spot](p, `(() => {
			const e = `+element+`;
			if (!e) return {X: 0, Y: 0, Problem: 'it cannot be seen'};
			e.scrollIntoView({block: 'nearest', inline: 'nearest', behavior: 'instant'});
			const r = e.getBoundingClientRect(), X = r.x + r.width / 2, Y = r.y + r.height / 2, top = hit(X, Y);
			window.reached = false;
			window.addEventListener('click', (event) => {
				const now = `+element+`;
				if (now && inside(event.composedPath()[0], now)) now.addEventListener('click', () => { window.reached = true; }, {capture: true, once: true});
				else { event.stopPropagation(); event.preventDefault(); }
			}, {capture: true, once: true});
			return {X, Y, Problem: top && inside(top, e) ? '' : 'covered by ' + (top ? top.outerHTML.slice(0, 200) : 'the edge')};
		})()`)
		if err == nil && at.Problem == "" && at != before {
			return false, nil // it may still move
		}
		if err != nil || at.Problem != "" {
			return false, err
		}
		if err := p.try(gesture(at)); err != nil {
			return false, err
		}
		reached, err := eval[bool](p, "window.reached !== false")
		if err == nil && !reached {
			at = spot{Problem: "the click did not reach it"}
			return false, nil
		}
		return true, nil // or it leads to another page, which is loading
	}, func() string { return fmt.Sprintf("%+v", at) })
}

// Press sends keys to the focused element. Special keys are in chromedp's package kb.
func (p *Page) Press(keys string) { p.tb.Helper(); p.do(press(keys, chromedp.ModifierNone)) }

// PressControl presses one key while the control key is held.
func (p *Page) PressControl(key string) { p.tb.Helper(); p.do(press(key, chromedp.ModifierCtrl)) }

// press sends a key and its character as one event, unlike chromedp.KeyEvent. As with a real keyboard,
// preventDefault then suppresses the character.
func press(keys string, held chromedp.Modifier) chromedp.Action[chromedp.Void] {
	return chromedp.Func(func(ctx context.Context, _ *chromedp.Target) error {
		for _, r := range keys {
			var down *input.DispatchKeyEventParams
			for _, event := range kb.Encode(r) {
				event.Modifiers |= int64(held)
				switch event.Type {
				case kb.KeyDown:
					down = event
					continue
				case kb.KeyChar:
					if held == chromedp.ModifierNone {
						down.Text, down.UnmodifiedText = event.Text, event.UnmodifiedText
					}
					continue
				}
				for _, e := range []*input.DispatchKeyEventParams{down, event} {
					if _, err := chromedp.Call(ctx, input.DispatchKeyEvent, *e); err != nil {
						return err
					}
				}
			}
		}
		return nil
	})
}

// Type clicks into a field and replaces its content in one step, like pasting. A final
// "\r" presses Enter.
func (p *Page) Type(selector, text string) {
	p.tb.Helper()
	p.Click(selector)
	Eval[bool](p, `(() => { const e = focused(); e.select?.(); return true; })()`)
	text, enter := strings.CutSuffix(text, kb.Enter)
	p.do(chromedp.Func(func(ctx context.Context, _ *chromedp.Target) error {
		_, err := chromedp.Call(ctx, input.InsertText, input.InsertTextParams{Text: text})
		return err
	}))
	if enter {
		p.Press(kb.Enter)
	}
}

// Choose chooses an option of a select element by its value.
func (p *Page) Choose(selector, value string) {
	p.tb.Helper()
	p.See(selector)
	chosen := Eval[string](p, `(() => {
		let e = one(`+Quote(selector)+`);
		if (!(e instanceof HTMLSelectElement)) e = e.querySelector('select');
		e.value = `+Quote(value)+`;
		e.dispatchEvent(new Event('input', {bubbles: true, composed: true}));
		e.dispatchEvent(new Event('change', {bubbles: true, composed: true}));
		return e.value;
	})()`)
	if chosen != value {
		p.tb.Fatalf("%s has no option %q", selector, value)
	}
}

// describe returns the page's URL and text.
func (p *Page) describe() string {
	shown, err := eval[string](p, `location.href + '\n' + document.body.innerText.slice(0, 4000)`)
	if err != nil {
		return err.Error()
	}
	return shown
}
