package main

import (
	"crypto/sha256"
	"fmt"
	"io"
	"strconv"
)

var (
	godwitGet = tool{"godwit get", []string{"godwit"}, func(p programs, work workload) []string {
		return work.commandLine(p, "godwit", "get", "-q", "--no-progress", "--data-dir", work.state, work.url(), work.to.url+fileName)
	}}
	curlGet = tool{"curl -o", []string{"curl"}, func(p programs, work workload) []string {
		return []string{p["curl"], "-q", "-sSf", "--cacert", work.cert, "-o", work.dest(), work.url()}
	}}
)

// fileTools returns the tools that download one file to disk.
func fileTools() []tool {
	return []tool{
		godwitGet,
		curlGet,
		{"wget2", []string{"wget2"}, func(p programs, work workload) []string {
			return []string{p["wget2"], "-q", "--ca-certificate=" + work.cert, "-O", work.dest(), work.url()}
		}},
		aria2(1), aria2(4), aria2(16),
		{"rclone copyurl", []string{"rclone"}, func(p programs, work workload) []string {
			return []string{p["rclone"], "copyurl", "--ca-cert", work.cert, work.url(), work.dest()}
		}},
		{"rclone copy --multi-thread-streams 4", []string{"rclone"}, rcloneCopy},
	}
}

// checksumTools returns godwit with and without a checksum for the content of [oneFile]. Both get the given flags.
func checksumTools(flags ...string) []tool {
	plain := tool{godwitGet.name, godwitGet.needs, func(p programs, work workload) []string {
		return append(godwitGet.command(p, work), flags...)
	}}
	checked := tool{plain.name + " --checksum sha256", plain.needs, func(p programs, work workload) []string {
		return append(plain.command(p, work), "--checksum", "sha256:"+work.sha256())
	}}
	return []tool{checked, plain}
}

// sha256 returns the checksum of the content of [oneFile].
func (work workload) sha256() string {
	sum := sha256.New()
	_, _ = io.Copy(sum, generated(1, work.source.bytes)) // never fails
	return fmt.Sprintf("%x", sum.Sum(nil))
}

// mirrorTools returns the tools that download the content of [oneFile] from several mirrors, and verify it.
func mirrorTools() []tool {
	tools := []tool{{"godwit get --mirror", godwitGet.needs, func(p programs, work workload) []string {
		argv := append(godwitGet.command(p, work), "--checksum", "sha256:"+work.sha256())
		for _, mirror := range work.from.mirrors {
			argv = append(argv, "--mirror", mirror+fileName)
		}
		return argv
	}}}
	for _, connections := range []int{4, 16} {
		plain := aria2(connections)
		tools = append(tools, tool{plain.name, plain.needs, func(p programs, work workload) []string {
			argv := append(plain.command(p, work), "--checksum=sha-256="+work.sha256())
			for _, mirror := range work.from.mirrors {
				argv = append(argv, mirror+fileName)
			}
			return argv
		}})
	}
	return tools
}

// aria2 returns aria2 with the given number of connections, for files of any size.
func aria2(connections int) tool {
	n := strconv.Itoa(connections)
	return tool{"aria2c -x" + n, []string{"aria2c"}, func(p programs, work workload) []string {
		return []string{
			p["aria2c"], "-q", "--no-conf", "--ca-certificate=" + work.cert, "-x" + n, "-s" + n, "-k1M",
			"-d", work.to.folder, "-o", fileName, work.url(),
		}
	}}
}

func rcloneCopy(p programs, work workload) []string {
	return []string{
		p["rclone"], "copyto", "--ca-cert", work.cert, "--http-url", work.from.url,
		"--multi-thread-streams", "4", "--multi-thread-cutoff", "16M", ":http:" + fileName, work.dest(),
	}
}

// syncedTools returns tools that flush the file to disk after the download, as godwit always does before it exits.
func syncedTools() []tool {
	flushed := func(name, program, script string) tool {
		return tool{name + " && sync", []string{program}, func(p programs, work workload) []string {
			return shell(script+` && exec sync "$3"`, p[program], work.url(), work.dest(), work.cert)
		}}
	}
	return []tool{
		flushed("curl -o", "curl", `"$1" -q -sSf --cacert "$4" -o "$3" "$2"`),
		flushed("wget2", "wget2", `"$1" -q --ca-certificate="$4" -O "$3" "$2"`),
		{"rclone copy --multi-thread-streams 4 && sync", []string{"rclone"}, func(p programs, work workload) []string {
			return shell(`dest=$1; shift; "$@" && exec sync "$dest"`, append([]string{work.dest()}, rcloneCopy(p, work)...)...)
		}},
	}
}
