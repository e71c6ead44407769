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

// parallelTools returns tools that fetch 64 files at a time. godwit uses a node with 64 slots.
func parallelTools() []tool {
	script := `"$1" serve --slots 64 --data-dir "$2" --file-root "$3" --egress-allow 127.0.0.0/8 --api-addr 127.0.0.1:0 >"$2/address" &
		node=$!
		until [ -s "$2/address" ]; do sleep 0.01; done
		"$1" get -q --no-progress --server "$(cat "$2/address")" -i "$4" "$3/"
		status=$?
		kill $node && wait $node && exit $status`
	return append([]tool{{"godwit serve --slots 64", []string{"godwit"}, func(p programs, work workload) []string {
		return shell(script, p["godwit"], work.state, work.to.folder, work.lists["godwit"])
	}}}, batchTools(64)[1:]...)
}

// listFormats has the functions that format a line of an input file from a URL, a name and the
// output folder.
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
	lists := make(map[string]string)
	for program, format := range listFormats {
		path := filepath.Join(dir, program+".list")
		lists[program] = path
		f, err := os.Create(path)
		if err != nil {
			return nil, fmt.Errorf("make input files: %w", err)
		}
		w := bufio.NewWriter(f)
		for _, file := range work.source.files {
			fmt.Fprintln(w, format(work.from.url+file.path, file.path, work.to.folder))
		}
		if err := errors.Join(w.Flush(), f.Close()); err != nil {
			return nil, fmt.Errorf("make input files: %w", err)
		}
	}
	return lists, nil
}
