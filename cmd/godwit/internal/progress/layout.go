package progress

import (
	"cmp"
	"fmt"
	"strings"
	"time"
	"unicode/utf8"

	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
)

// Column widths of a progress line in characters, including padding.
const (
	percentWidth = 6
	amountWidth  = 21
	paceWidth    = 24
	nodeWidth    = 13
	minNameWidth = 8
	minBarWidth  = 8
	maxBarWidth  = 32
)

// layout holds the column widths of a progress line. On a narrow terminal, the node column is
// dropped first, then the amount, and then the rate.
type layout struct{ name, bar, amount, pace, node int }

func layoutFor(columns int) layout {
	var l layout
	if columns >= 50 {
		l.pace = paceWidth
	}
	if columns >= 76 {
		l.amount = amountWidth
	}
	if columns >= 110 {
		l.node = nodeWidth
	}
	// Leave the last column empty, because some terminals wrap a line that fills the whole width.
	room := columns - 1 - percentWidth - l.amount - l.pace - l.node
	l.bar = min(max(room*2/5, minBarWidth), maxBarWidth)
	l.name = max(room-l.bar, minNameWidth)
	return l
}

// left returns the text before the bar; right returns the text after it. Both have fixed widths,
// which keeps the bars aligned.
func (v *view) left(label string, l layout) string {
	return fmt.Sprintf("%s %s ", fit(label, l.name), Percent(v.t))
}

func (v *view) right(l layout) string {
	amount := ""
	node := ""
	room := l.amount + l.pace + l.node
	if l.amount > 0 {
		amount = fmt.Sprintf(" %-*s", l.amount-1, Amount(v.t))
	}
	if l.node > 0 {
		node = nodeName(v.t.GetOwner().GetNode())
	}
	var text string
	switch v.t.GetStatus() {
	case pb.Transfer_RUNNING:
		pace := fmt.Sprintf("%11s  %s", rateText(&v.meter), etaText(&v.meter, Total(v.t)))
		text = fmt.Sprintf("%s %-*s %s", amount, paceWidth-1, cmp.Or(answerDue(v.t), pace), node)
	case pb.Transfer_COMPLETED:
		text = fmt.Sprintf("%s %11s  %-10s %s", amount, "", "done", node)
	default:
		status := " " + cli.JoinParts(StatusText(v.t), retryText(v.t, time.Now()))
		if text = amount + status; utf8.RuneCountInString(text) > room {
			text = status
		}
	}
	if room == 0 {
		return ""
	}
	return strings.TrimRight(fit(strings.TrimRight(text, " "), room), " ")
}

// fit pads or shortens a text to a width in columns.
func fit(s string, width int) string { return cli.Pad(cli.Shorten(s, width), width) }
