package uitest

import (
	"math"
	"regexp"
	"strconv"
	"time"

	"github.com/chromedp/chromedp"
)

// maxLoadCost is the processor time that one load of Activity may take on the node. Reading 100,000
// records takes several seconds.
const maxLoadCost = 250 * time.Millisecond

var processorTime = regexp.MustCompile(`(?m)^process_cpu_seconds_total (\S+)$`)

// nodeSeconds returns the processor time of the node so far.
func (p *tab) nodeSeconds() float64 {
	p.t.Helper()
	found := processorTime.FindStringSubmatch(value[string](p, `fetch('../metrics').then((response) => response.text())`))
	if found == nil {
		p.t.Fatal("the node's metrics lack its processor time")
	}
	seconds, err := strconv.ParseFloat(found[1], 64)
	check(p.t, err)
	return seconds
}

// wantCheapLoad checks what it costs the node to serve the page until an expression is true. It takes the best
// of some loads, because the node may collect garbage during any of them.
func (p *tab) wantCheapLoad(loaded string) {
	p.t.Helper()
	least := math.Inf(1)
	for range 3 {
		before := p.nodeSeconds()
		p.do(chromedp.Reload())
		p.until("%s", loaded)
		least = min(least, p.nodeSeconds()-before)
	}
	p.t.Logf("a load of the page took %.2f s of the node's processor time", least)
	if least > maxLoadCost.Seconds() {
		p.t.Errorf("that is more than %v", maxLoadCost)
	}
}
