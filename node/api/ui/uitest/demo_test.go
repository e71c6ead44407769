//go:build integration

package uitest

import (
	"bufio"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"godwit/internal/cloudtest"
	"godwit/internal/speedtest"
)

// startDemo builds and runs "godwit demo --ui" until the test ends, and returns the node that has its page.
func startDemo(t *testing.T) *server {
	t.Helper()
	program := filepath.Join(t.TempDir(), "godwit")
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-o", program, "godwit/cmd/godwit").CombinedOutput(); err != nil {
		t.Fatalf("godwit cannot be built: %v\n%s", err, out)
	}
	demo := exec.Command(program, "demo", "--ui", "--no-progress") //nolint:noctx // it is interrupted, so that it cleans up
	// In a graphical session the demo would open the user's browser.
	demo.Env = slices.DeleteFunc(cloudtest.Environ(os.Environ()), func(v string) bool {
		return strings.HasPrefix(v, "DISPLAY=") || strings.HasPrefix(v, "WAYLAND_DISPLAY=")
	})
	log, err := demo.StderrPipe()
	check(t, err)
	check(t, demo.Start())
	lines := bufio.NewScanner(log)
	t.Cleanup(func() {
		_ = demo.Process.Signal(os.Interrupt) // fails only if the demo has ended
		for lines.Scan() {
			t.Log(lines.Text())
		}
		_ = demo.Wait() // the tests of the demo check its result
	})
	address := regexp.MustCompile(`(http://\S+)/ui/`)
	for lines.Scan() {
		t.Log(lines.Text())
		if found := address.FindStringSubmatch(lines.Text()); found != nil {
			return &server{url: found[1]}
		}
	}
	t.Fatal("the demo ended without printing the address of its page")
	return nil
}

// illustrate saves the window as a picture of the manual, if WRITE_PICTURES is set.
func (p *tab) illustrate(name string) {
	p.t.Helper()
	if os.Getenv("WRITE_PICTURES") == "" {
		return
	}
	picture := run(p, "screenshot", chromedp.CaptureScreenshot())
	check(p.t, os.WriteFile(filepath.Join("../../../../docs/images", name+".png"), picture, 0o600))
}

// The demo's page shows a group, the death of a node, the takeover and the group's task.
func TestDemoTellsItsStory_Long(t *testing.T) {
	speedtest.Long(t)
	browser.start(t)
	p := visit(t, startDemo(t), "", theme("light"))
	defer p.do(theme(""))
	p.do(chromedp.EmulateViewport(1366, 470))
	p.shows("tbody", "Calls 127.0.0.1")
	p.shows("main", "down, jobs taken over")
	p.press("Members of dataset")
	const takeover = `document.querySelector('tbody [title*="took over from"]')`
	p.until(takeover)
	taken := value[string](p, takeover+`.closest('tr').querySelector('a[href*="transfers/"]').hash`)
	// The charts need a few values after the takeover.
	p.until(takeover + `?.closest('tr').querySelector('progress')?.position > 0.65`)
	p.illustrate("activity")

	p.do(chromedp.EmulateViewport(1366, 800))
	p.goTo(taken)
	p.shows("main", "Taken over from")
	p.shows("main", "Stopped answering")
	p.illustrate("transfer")

	p.do(chromedp.EmulateViewport(1366, 570))
	p.goTo("#/cluster")
	p.shows("main", "stopped answering at")
	p.illustrate("cluster")

	p.goTo("#/activity")
	p.shows("tbody", "Called 127.0.0.1")
}
