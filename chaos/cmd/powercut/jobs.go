//go:build linux

package main

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
)

// content describes a file's content: Text if it is set, and otherwise Size pseudorandom bytes.
type content struct {
	Text string
	Seed uint64
	Size int
}

func (c content) bytes() []byte {
	if c.Text != "" {
		return []byte(c.Text)
	}
	random := rand.NewPCG(c.Seed, uint64(c.Size))
	data := make([]byte, 0, c.Size+8)
	for len(data) < c.Size {
		data = binary.LittleEndian.AppendUint64(data, random.Uint64())
	}
	return data[:c.Size]
}

// tree maps file paths to contents.
type tree map[string]content

// under returns a copy of the tree with all paths prefixed by folder.
func (t tree) under(folder string) tree {
	moved := tree{}
	for path, c := range t {
		moved[folder+"/"+path] = c
	}
	return moved
}

func merge(trees ...tree) tree {
	all := tree{}
	for _, t := range trees {
		maps.Copy(all, t)
	}
	return all
}

// photos returns 16 small files and one that is large enough to be written in parts. Each seed yields the same names
// but different sizes, because a first sync skips files whose size and modification time match.
func photos(seed uint64) tree {
	random := rand.New(rand.NewPCG(seed, 0))
	t := tree{"video.mp4": {Seed: seed, Size: 1<<20 + random.IntN(200_000)}}
	for i := range 16 {
		t[fmt.Sprintf("photo-%02d.jpg", i)] = content{Seed: random.Uint64(), Size: 100 + random.IntN(20_000)}
	}
	return t
}

// job is a command and its expected effect. /card is the file system under test, and /home is a separate ext4 disk.
type job struct {
	name string
	// control marks the negative control: a job that is expected to lose data, which proves that the test can detect a
	// loss.
	control bool
	// unattended is set if the job resumes automatically after a reboot, so fsck is not run.
	unattended bool
	// midway is set if the command only starts the job in the background and returns when it is partly done. The power
	// is cut as soon as the command returns. Such jobs run only on FAT.
	midway bool
	// damage frees the first cluster of each partial file after the power cut.
	damage bool
	// failure, if not empty, is a substring of the error with which the rerun must fail.
	failure string
	// setup, command and repeat are shell scripts. The power is never cut during setup. repeat resumes the job after a
	// power cut, and defaults to command.
	setup, command, repeat string
	// origin holds the files served at $ORIGIN.
	origin tree
	// before and after list all files on both disks, except godwit's state, before and after the job.
	before, after tree
}

func (j *job) repeatCommand() string { return cmp.Or(j.repeat, j.command) }

func control() *job {
	source := photos(1).under("/home/src")
	return &job{
		name:    "cp",
		control: true,
		command: "cp -r /home/src /card/out",
		before:  source,
		after:   merge(source, photos(1).under("/card/out")),
	}
}

const (
	// service is the flag that points a command at the local service.
	service = " --server http://127.0.0.1:7480"
	// orShowLog is a shell suffix that prints the service's log and exits if the command fails.
	orShowLog = " || { cat /tmp/service.log; exit 1; }"
)

// startService returns a script that starts a service with its state store on stateDisk.
func startService(stateDisk, flags string) string {
	return `mkdir -p /card/out
godwit serve --state-store dir://` + stateDisk + "/" + stateFolder + flags + ` --file-root /card/out --egress-allow 127.0.0.1/32 >/tmp/service.log 2>&1 &
until grep -qs ^http /tmp/service.log; do kill -0 $!` + orShowLog + `; sleep 0.2; done
`
}

// midDownload sets up j to cut the power while a service has a partially downloaded file on disk.
func midDownload(j job, stateDisk string, size int) *job {
	j.unattended = true
	j.midway = true
	j.origin = tree{"file.bin": {Size: size}}
	j.after = j.origin.under("/card/out")
	j.setup = startService(stateDisk, " --limit-rate 100K")
	j.command = "godwit get $ORIGIN/file.bin /card/out/ --id file --connections 1 --detach" + service +
		"\nuntil [ -s /card/out/.*-journal ]; do sleep 0.2; done; busybox sync"
	j.repeat = startService(stateDisk, "") + "godwit transfer watch file" + service
	return &j
}

func jobs() []*job {
	flat := photos(1)
	nested := merge(flat.under("a"), tree{"b/c/notes.txt": {Text: "notes"}, "readme.txt": {Text: "readme"}})
	old := photos(2).under("a")
	obsolete := tree{"obsolete.txt": {Text: "obsolete"}}
	other := tree{"a/other.txt": {Text: "other"}}
	large := tree{"large.bin": {Size: 5 << 20}}
	var urls strings.Builder
	for _, name := range slices.Sorted(maps.Keys(flat)) {
		fmt.Fprintf(&urls, "http://%s/%s\n", originAddress, name)
	}
	list := tree{"/home/list": {Text: urls.String()}}
	listed := merge(list, flat.under("/card/out"))

	return []*job{
		{
			name:    "get",
			command: "godwit get $ORIGIN/large.bin /card/out/",
			origin:  large,
			after:   large.under("/card/out"),
		},
		{
			name:    "list",
			command: "godwit get -i /home/list /card/out/",
			origin:  flat,
			before:  list,
			after:   listed,
		},
		{
			name:    "sync",
			command: "godwit sync /home/src/ /card/out/",
			before:  nested.under("/home/src"),
			after:   merge(nested.under("/home/src"), nested.under("/card/out")),
		},
		{
			name:    "backup",
			command: "godwit sync /home/src/ /card/out/ --delete=all --backup-dir /card/old",
			before:  merge(nested.under("/home/src"), merge(old, obsolete).under("/card/out")),
			after:   merge(nested.under("/home/src"), nested.under("/card/out"), merge(old, obsolete).under("/card/old")),
		},
		{
			name:    "move-to",
			command: "godwit mv -r /home/src/. /card/out/",
			before:  nested.under("/home/src"),
			after:   nested.under("/card/out"),
		},
		{
			name:    "move-from",
			command: "godwit mv -r /card/src/. /home/out/",
			before:  nested.under("/card/src"),
			after:   nested.under("/home/out"),
		},
		{
			// Folder "a" already exists at the destination, so its files are renamed individually. Folder "b" is
			// renamed as a whole.
			name:    "rename",
			command: "godwit mv -r /card/src/. /card/out/",
			before:  merge(nested.under("/card/src"), other.under("/card/out")),
			after:   merge(nested, other).under("/card/out"),
		},
		{
			name:    "inbox",
			command: "godwit sync /home/src/ /card/out/ --remove-source --stable-for 1s",
			before:  nested.under("/home/src"),
			after:   nested.under("/card/out"),
		},
		{
			name:    "detach",
			setup:   "godwit get -i /home/list /card/out/ --detach",
			command: "godwit background",
			origin:  flat,
			before:  list,
			after:   listed,
		},
		{
			name:       "serve",
			unattended: true,
			setup: startService("/card", "") + "godwit completion create group" + service +
				"\ngodwit get -i /home/list /card/out/ --completion-group group --detach" + service +
				"\ngodwit completion enable group" + service,
			command: "godwit completion wait group" + service,
			repeat:  startService("/card", "") + "godwit completion wait group" + service + orShowLog,
			origin:  flat,
			before:  list,
			after:   listed,
		},
		// Space for a large file is preallocated, so after the power cut the file has more FAT clusters than its size
		// requires.
		midDownload(job{name: "reserved"}, "/card", 5<<20),
		midDownload(job{name: "damaged", damage: true}, "/card", 3<<20),
		// Simulate a failing disk, which unlike a power cut can mark preallocated FAT clusters as free.
		midDownload(job{name: "ruined", damage: true, failure: "fsck"}, "/home", 5<<20),
	}
}

func jobNames() (names []string) {
	for _, j := range jobs() {
		names = append(names, j.name)
	}
	return names
}
