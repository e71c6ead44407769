package main

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
)

// batchTools returns tools that fetch many files in one batch, with the given parallelism.
func batchTools(parallel int) []tool {
	n := strconv.Itoa(parallel)
	curl := tool{"curl -Z --parallel-max " + n, []string{"curl"}, func(p programs, work workload) []string {
		return []string{p["curl"], "-q", "-sSf", "-Z", "--parallel-max", n, "-K", work.lists["curl"]}
	}}
	return []tool{
		{"godwit get -i", []string{"godwit"}, func(p programs, work workload) []string {
			return []string{p["godwit"], "get", "-q", "--no-progress", "--data-dir", work.state, "-i", work.lists["godwit"], work.to.url}
		}},
		curl,
		synced(curl),
		{curl.name + " && sync of each", curl.needs, func(p programs, work workload) []string {
			script := `out=$1; shift; "$@" && find "$out" -type f -print0 | xargs -0 sync`
			return shell(script, append([]string{work.to.folder}, curl.command(p, work)...)...)
		}},
		{"aria2c -j" + n, []string{"aria2c"}, func(p programs, work workload) []string {
			return []string{p["aria2c"], "-q", "--no-conf", "-j" + n, "-d", work.to.folder, "-i", work.lists["aria2c"]}
		}},
		{"wget2 --max-threads " + n, []string{"wget2"}, func(p programs, work workload) []string {
			return []string{p["wget2"], "-q", "--max-threads=" + n, "-P", work.to.folder, "-i", work.lists["wget2"]}
		}},
		{"rclone copy --transfers " + n, []string{"rclone"}, func(p programs, work workload) []string {
			return []string{
				p["rclone"], "copy", "--http-url", work.from.url, "--transfers", n, "--checkers", n, ":http:", work.to.folder,
			}
		}},
	}
}

// manyHostTools returns godwit with its default settings, and curl tuned for many hosts, some of them dead.
func manyHostTools() []tool {
	tools := batchTools(256)
	curl := tools[1]
	tuned := tool{curl.name, curl.needs, func(p programs, work workload) []string {
		return append(curl.command(p, work), "--parallel-immediate", "--max-time", "10")
	}}
	return []tool{tools[0], tuned}
}

// parallelTools returns tools that fetch 64 files at a time. godwit uses a node with 64 slots.
func parallelTools() []tool {
	served := tool{"godwit serve --slots 64", []string{"godwit"}, func(p programs, work workload) []string {
		return withService(p, work, 64, p["godwit"], "get", "-q", "--no-progress", "-i", "-", work.to.url)
	}}
	return append([]tool{served}, batchTools(64)[1:]...)
}

// apiTool returns a tool that creates downloads through the API of a godwit service, in batches of perCall.
func apiTool(method string, perCall int) tool {
	return tool{"godwit serve, " + method, []string{"godwit"}, func(p programs, work workload) []string {
		return withService(p, work, 32, work.self, "-call-api", strconv.Itoa(perCall))
	}}
}

// withService returns a command line that starts a node, runs the client command caller and stops the node. The client
// gets the node's address in GODWIT_SERVER and the download list on standard input.
func withService(p programs, work workload, slots int, caller ...string) []string {
	script := `godwit=$1 state=$2 out=$3 list=$4 slots=$5
		shift 5
		"$godwit" serve --slots "$slots" --data-dir "$state" --file-root "$out" --egress-allow 127.0.0.0/8 \
			--api-addr 127.0.0.1:0 >"$state/address" 2>"$state/node.log" &
		node=$!
		until [ -s "$state/address" ]; do kill -0 $node && sleep 0.01 || exit; done
		GODWIT_SERVER=$(cat "$state/address") "$@" <"$list"
		status=$?
		kill $node && wait $node && exit $status`
	args := []string{p["godwit"], work.state, work.to.folder, work.lists["godwit"], strconv.Itoa(slots)}
	return shell(script, append(args, caller...)...)
}

// listFormats maps each program to a function that formats one entry of its input file.
var listFormats = map[string]func(url, name, out string) string{
	"godwit": func(url, name, out string) string { return url + "\t" + filepath.Join(out, name) },
	"curl": func(url, name, out string) string {
		return fmt.Sprintf("url = %q\noutput = %q", url, filepath.Join(out, name))
	},
	"aria2c": func(url, name, _ string) string { return url + "\n  out=" + name },
	"wget2":  func(url, _, _ string) string { return url },
}

// makeLists writes the input file of every tool into dir.
func makeLists(dir string, work workload) (map[string]string, error) {
	entries := work.from.list
	if entries == nil {
		for _, file := range work.source.files {
			entries = append(entries, listEntry{work.from.url + file.path, file.path})
		}
	}
	lists := make(map[string]string)
	for program, format := range listFormats {
		path := filepath.Join(dir, program+".list")
		lists[program] = path
		f, err := os.Create(path)
		if err != nil {
			return nil, fmt.Errorf("make input files: %w", err)
		}
		w := bufio.NewWriter(f)
		for _, entry := range entries {
			fmt.Fprintln(w, format(entry.url, entry.name, work.to.folder))
		}
		if err := errors.Join(w.Flush(), f.Close()); err != nil {
			return nil, fmt.Errorf("make input files: %w", err)
		}
	}
	return lists, nil
}
