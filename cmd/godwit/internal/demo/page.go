package demo

import (
	"context"
	"os/exec"
	"runtime"
	"time"

	"godwit/cmd/godwit/internal/cli"
)

const (
	// pagePace is how long the demo's web server takes to send a file with --ui. The speed chart is sampled every five
	// seconds and needs several samples before a node is killed.
	pagePace = 45 * time.Second
	// pageTimeout is how long the web UI stays available.
	pageTimeout = 24 * time.Hour
)

// openPage opens the web UI of a node that will not be killed.
func (p *demoRun) openPage(ctx context.Context) {
	if !p.ui {
		return
	}
	victim, _ := p.busiest()
	for _, n := range p.cluster {
		if n != victim {
			p.page = n
		}
	}
	address := p.page.url + "/ui/"
	p.notef("Watch the demo at %s", address)
	openBrowser(ctx, p.a, address)
}

// keepPage keeps the web UI running until the user interrupts the command.
func (p *demoRun) keepPage(ctx context.Context) {
	if p.ui {
		p.notef("The demo finished and the completion group called its webhook. Press Ctrl-C to stop the web UI.")
		<-ctx.Done()
	}
}

// openBrowser opens address in a browser. Without a graphical session it does nothing; the caller has already printed
// the address.
func openBrowser(ctx context.Context, a *cli.App, address string) {
	program := "xdg-open"
	if runtime.GOOS == "darwin" {
		program = "open"
	} else if _, x := a.Lookup("DISPLAY"); !x {
		if _, wayland := a.Lookup("WAYLAND_DISPLAY"); !wayland {
			return
		}
	}
	_ = exec.CommandContext(ctx, program, address).Start()
}
