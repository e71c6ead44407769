// Package sample provides helpers shared by the examples: common flags, manager setup and access to transfers from previous runs.
package sample

import (
	"context"
	"flag"
	"fmt"
	"log"
	"net/url"
	"path"
	"path/filepath"

	"godwit"
	"godwit/client"
)

var (
	// State is godwit's state folder. Main makes it absolute after parsing the flags.
	State  = flag.String("state", ".godwit", "keep godwit's state in this `folder`")
	server = flag.String("server", "", "use the godwit service at this `URL`, and no background process")
)

// example is the name of the running example.
var example string

// Main parses the flags and calls run with the remaining arguments. It exits with status 1 if run fails.
func Main(name string, run func(ctx context.Context, args []string) error) {
	example = name
	log.SetFlags(0)
	flag.Parse()
	var err error
	if *State, err = filepath.Abs(*State); err == nil {
		err = run(context.Background(), flag.Args())
	}
	if err != nil {
		log.Fatalf("%s: %v", name, err)
	}
}

// Open returns a manager. This is the only code that depends on whether the example uses a background process or a
// service.
func Open(ctx context.Context, opts *godwit.Options) (*godwit.Manager, error) {
	if *server == "" {
		return godwit.Open(ctx, *State, opts)
	}
	c, err := client.New(client.Config{Servers: []string{*server}})
	if err != nil {
		return nil, err
	}
	return godwit.New(c), nil
}

// Labels returns the labels by which [Mine] recognizes this example's transfers. They are needed because the examples
// share a state folder, and a service may have other users.
func Labels() map[string]string { return map[string]string{"example": example} }

// Downloads returns a request for each URL. The files go to the current folder.
func Downloads(urls []string) ([]godwit.Request, error) {
	var requests []godwit.Request
	for _, link := range urls {
		parsed, err := url.Parse(link)
		if err != nil {
			return nil, err
		}
		file, err := filepath.Abs(path.Base(parsed.Path))
		if err != nil {
			return nil, err
		}
		requests = append(requests, godwit.Request{URL: link, Path: file, Labels: Labels()})
	}
	return requests, nil
}

// Mine returns this example's unacknowledged transfers, including those from earlier runs.
func Mine(ctx context.Context, m *godwit.Manager) ([]*godwit.Transfer, error) {
	var mine []*godwit.Transfer
	for t, err := range m.Transfers(ctx) {
		if err != nil {
			return nil, err
		}
		if t.Labels["example"] == example {
			mine = append(mine, t)
		}
	}
	return mine, nil
}

// Finish waits for each transfer, prints its result, and acknowledges it. See the download example for these steps.
func Finish(ctx context.Context, transfers ...*godwit.Transfer) error {
	for _, t := range transfers {
		t, err := t.Wait(ctx)
		if !t.Status.Ended() {
			return err // the wait failed, not the transfer
		}
		fmt.Println(Result(t))
		if err := t.Acknowledge(ctx); err != nil {
			return err
		}
	}
	return nil
}

// Result describes a finished transfer.
func Result(t *godwit.Transfer) string {
	text := fmt.Sprintf("%s: %s", filepath.Base(t.Path), t.Status)
	switch {
	case t.Err != nil:
		return fmt.Sprintf("%s: %v", text, t.Err)
	case t.Attention != nil:
		return fmt.Sprintf("%s, but with a warning: %v", text, t.Attention)
	}
	return text
}
