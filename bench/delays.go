package main

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
)

// delayRows returns the benchmarks that measure how soon a service's clients learn its state.
func delayRows() []row {
	godwit := []tool{{name: "godwit", needs: []string{"godwit"}}}
	return []row{
		{name: "status-queued", title: "status beside a long queue", files: oneFile(kib), from: silent, to: local, tools: godwit, figures: measureStatus},
		{name: "python-wait", title: "The delay of Python's wait", files: oneFile(mib), from: web, to: local, tools: godwit, figures: measurePythonWait},
	}
}

// silent returns a web server that never responds.
func silent(_ context.Context, s *stage, folder string) (*site, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	s.closers = append(s.closers, func() { _ = l.Close() })
	return webSite(folder, "http://"+l.Addr().String()+"/"), nil
}

func measureStatus(ctx context.Context, p programs, work workload, scale float64) ([]figure, error) {
	n := newBusyNode(p, work)
	defer n.close()
	err := n.startEmpty(ctx)
	count := scaledCount(20_000, scale)
	for first := 0; first < count && err == nil; first += transfersPerCall {
		err = n.create(ctx, first, count, nil)
	}
	if err != nil {
		return nil, err
	}
	took, err := measure(ctx, command{argv: []string{n.program, "status", "--server", n.url}, env: environment(work)})
	return []figure{{name: "queued transfers", value: float64(count)}, {name: "status, s", value: took.wall.Seconds(), most: 0.2}}, err
}

// pythonWait downloads a file in about three seconds, and writes how long after the end of the transfer wait returned.
const pythonWait = `
import datetime, os, pathlib, sys, time, godwit
server, url, source, path, result = sys.argv[1:]
client = godwit.Client(server)
done = client.wait(client.download(url, "file://" + path, limit_rate=max(os.path.getsize(source) // 3, 1024))["id"])
pathlib.Path(result).write_text(str(time.time() - datetime.datetime.fromisoformat(done["finishTime"]).timestamp()))
`

func measurePythonWait(ctx context.Context, p programs, work workload, _ float64) ([]figure, error) {
	const library = "clients/python"
	if _, err := os.Stat(library); err != nil || p["python3"] == "" {
		return nil, fmt.Errorf("%w: it needs python3, and must run in the repository's top folder", errSkipped)
	}
	n := newBusyNode(p, work)
	defer n.close()
	if err := n.startEmpty(ctx); err != nil {
		return nil, err
	}
	argv := []string{p["python3"], "-B", "-c", pythonWait, n.url, work.url(), filepath.Join(work.from.folder, fileName), filepath.Join(n.root(), fileName), work.dest()}
	if _, err := measure(ctx, command{argv: argv, dir: library}); err != nil {
		return nil, err
	}
	text, _ := os.ReadFile(work.dest()) // parsing then fails
	delay, err := strconv.ParseFloat(string(text), 64)
	return []figure{{name: "from the end of a download to the return of wait, ms", value: 1000 * delay, most: 50}}, err
}
