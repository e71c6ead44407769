package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/performance"
	"github.com/chromedp/chromedp"

	"godwit/client"
	pb "godwit/protos/godwit/v1"
)

const (
	// pageTransfers and pageSyncs are the numbers of transfers and syncs on the node under test, at scale 1.
	pageTransfers = 100_000
	pageSyncs     = 200
	// pageLines is the number of table rows that the web UI initially shows. Half are transfers and half are syncs.
	pageLines = 20
	// transfersPerCall is the number of transfers created per API call.
	transfersPerCall = 1000
)

// pageRows returns the benchmark that loads the web UI in a browser.
func pageRows() []row {
	return []row{{
		name:   "page",
		title:  "The web page of a node with many transfers, until it shows them",
		files:  func(context.Context, string, float64) error { return nil },
		from:   web,
		to:     local,
		tools:  []tool{{name: "godwit", needs: []string{"godwit", "chromium"}}},
		direct: measurePage,
		gauge: &gauge{
			title: "CPU s of the node",
			cell:  func(used int64, _ tree) string { return seconds(time.Duration(used)) },
		},
	}}
}

// measurePage starts a node, fills it with idle transfers and syncs, and loads its web UI once.
func measurePage(ctx context.Context, p programs, work workload, scale float64) (sample, error) {
	addr, err := freeAddr()
	if err != nil {
		return sample{}, err
	}
	serve := []string{
		p["godwit"], "serve", "--data-dir", filepath.Join(work.state, "data"), "--file-root", work.to.folder,
		"--api-addr", addr, "--egress-allow", "127.0.0.1",
	}
	node, err := startServer(ctx, "node", addr, work.state, command{argv: serve, env: environment(work)})
	if err != nil {
		return sample{}, err
	}
	defer node.stop()
	if err := createIdleWork(ctx, "http://"+addr, work, scale); err != nil {
		return sample{}, fmt.Errorf("create the work: %w", err)
	}
	options := append(chromedp.DefaultExecAllocatorOptions[:],
		chromedp.ExecPath(p["chromium"]), chromedp.NoSandbox, chromedp.DisableGPU, chromedp.WSURLReadTimeout(time.Minute))
	browser, stop := chromedp.NewExecAllocator(ctx, options...)
	defer stop()
	tab, closeTab := chromedp.NewContext(browser)
	defer closeTab()
	if err := chromedp.Do(tab, chromedp.EmulateViewport(1366, 768)); err != nil {
		return sample{}, fmt.Errorf("start the browser: %w", err)
	}
	before := node.cpu()
	took, err := chromedp.Run(tab, loadPage("http://"+addr+"/ui/"))
	if err != nil {
		return sample{}, fmt.Errorf("load the page: %w", err)
	}
	took.counted = int64(node.cpu() - before)
	return took, nil
}

// createIdleWork creates jobs that will not run: downloads that are never started, and syncs scheduled only for
// February 29.
func createIdleWork(ctx context.Context, server string, work workload, scale float64) error {
	c, err := client.New(client.Config{Servers: []string{server}})
	if err != nil {
		return err
	}
	copyOf := func(name string) *pb.Transfer {
		return &pb.Transfer{
			Source:      &pb.Endpoint{Url: work.from.url + name},
			Destination: &pb.Endpoint{Url: "file://" + work.to.url + name},
		}
	}
	count := max(scaledCount(pageTransfers, scale), pageLines)
	for first := 0; first < count; first += transfersPerCall {
		req := &pb.CreateTransfersRequest{Start: new(false)}
		for i := first; i < min(first+transfersPerCall, count); i++ {
			req.Transfers = append(req.Transfers, copyOf(fmt.Sprint("file-", i)))
		}
		if err := createMany(ctx, c, req); err != nil {
			return err
		}
	}
	for i := range max(scaledCount(pageSyncs, scale), pageLines) {
		name := fmt.Sprint("sync-", i)
		sync := &pb.Sync{Name: name, Cron: "0 3 29 2 *", Template: copyOf(name + "/")}
		if _, err := c.CreateSync(ctx, &pb.CreateSyncRequest{Sync: sync}); err != nil {
			return err
		}
	}
	return nil
}

// loadPage opens the page and waits for its table rows. The sample reports the main thread's CPU time and the
// JavaScript heap size.
func loadPage(url string) chromedp.Action[sample] {
	hasRows := fmt.Sprintf(`new Promise((found) => {
		const look = () => { document.querySelectorAll('tbody tr').length >= %d ? found(true) : setTimeout(look, 20); };
		look();
	})`, pageLines)
	return func(ctx context.Context, target *chromedp.Target) (took sample, err error) {
		inCPUTime := performance.EnableParams{TimeDomain: performance.EnableTimeDomainThreadTicks}
		if _, err := cdp.Call(ctx, target, performance.Enable, inCPUTime); err != nil {
			return sample{}, err
		}
		started := time.Now()
		if _, err := chromedp.Navigate(url)(ctx, target); err != nil {
			return sample{}, err
		}
		if _, err := chromedp.Evaluate[bool](hasRows, chromedp.EvalAwaitPromise)(ctx, target); err != nil {
			return sample{}, err
		}
		took.wall = time.Since(started)
		result, err := cdp.Call(ctx, target, performance.GetMetrics, cdp.Empty{})
		if err != nil {
			return sample{}, err
		}
		for _, m := range result.Metrics {
			switch m.Name {
			case "TaskDuration":
				took.cpu = time.Duration(m.Value * float64(time.Second))
			case "JSHeapTotalSize":
				took.rss = int64(m.Value)
			}
		}
		if took.cpu == 0 {
			return sample{}, errors.New("the browser reports no CPU time")
		}
		return took, nil
	}
}
