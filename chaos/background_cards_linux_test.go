//go:build integration

package chaos

import (
	"fmt"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"godwit/internal/speedtest"
)

// In these tests, the files a and b are disks with ext4, which take turns at the mount point usb.

// newLaptopWithCards skips the test unless it can mount the disks, and the kernel tells their UUIDs without udev.
func newLaptopWithCards(t *testing.T) *laptop {
	speedtest.Program(t, "unshare")
	mkfs := speedtest.Program(t, "mkfs.ext4")
	l := newLaptop(t)
	l.run("mkdir usb spare; for disk in a b; do " + mkfs + " -q $disk 64M; done")
	if r := wait(t, l.start("unshare --mount mount -o loop a usb")); r.code != 0 {
		t.Skip("disks cannot be mounted: " + r.stderr)
	}
	if major, minor := kernelVersion(); major < 6 || (major == 6 && minor < 10) {
		t.Skip("the kernel is older than 6.10")
	}
	return l
}

func kernelVersion() (major, minor int) {
	var name unix.Utsname
	unix.Uname(&name)
	fmt.Sscanf(unix.ByteSliceToString(name.Release[:]), "%d.%d", &major, &minor)
	return major, minor
}

// withCards runs a script in which "plug DISK" replaces the disk at usb. Its background processes end with it.
func (l *laptop) withCards(script string) string {
	l.t.Helper()
	l.writeText("script", `
		plug() { umount -l usb 2>/dev/null || true; mount -o loop $1 usb; mkdir -p usb/from usb/to; }
		await_other_disk() { until godwit status | grep -q 'a different disk'; do sleep 0.1; done; }
		await_end() { until test -s $1; do sleep 0.1; done; }
		`+script)
	defer l.crash()
	return l.run("unshare --mount sh -e script")
}

// cardWork has work on each end of a disk. Each command copies from/f to to/f.
var cardWork = map[string]struct{ kind, command, source, result string }{
	"cp to it":          {"transfer", "cp from/f usb/to/", "from/f", "usb/to/f"},
	"mv to it":          {"transfer", "mv from/f usb/to/", "from/f", "usb/to/f"},
	"mv from it":        {"transfer", "mv usb/from/f to/", "usb/from/f", "to/f"},
	"sync to it":        {"sync", "sync from/ usb/to/ --delete=all", "from/f", "usb/to/f"},
	"cp -r from it":     {"sync", "cp -r usb/from/ to/", "usb/from/f", "to/f"},
	"mv -r from it":     {"sync", "mv -r usb/from/ to/", "usb/from/f", "to/f"},
	"a large file":      {"sync", "sync from/ usb/to/", "from/f", "usb/to/f"},
	"a large file back": {"sync", "sync usb/from/ to/", "usb/from/f", "to/f"},
}

// forEachCardWork runs a script after a crash has interrupted work on the disk a. The variables of the script describe
// that work. The file first has the content of its source, and the file ended gets its status.
func forEachCardWork(t *testing.T, script string) {
	for name, c := range cardWork {
		t.Run(name, func(t *testing.T) {
			l := newLaptopWithCards(t)
			size := "64K"
			rate := "16K"
			if strings.HasPrefix(name, "a large file") {
				size = "20M"
				rate = "5M"
			}
			variables := fmt.Sprintf("kind=%s command=%q source=%s result=%s size=%s rate=%s\n", c.kind, c.command, c.source, c.result, size, rate)
			l.withCards(variables + `
				plug a
				mkdir from to
				head -c $size /dev/urandom >first
				cp first $source
				godwit $command --limit-rate $rate --detach --then 'echo $GODWIT_STATUS >ended' >id`)
			l.withCards(variables + script)
		})
	}
}

func TestWorkWaitsForItsOwnDisk(t *testing.T) {
	forEachCardWork(t, `
		plug b
		echo other | tee usb/from/f usb/to/g
		godwit background --detach
		await_other_disk
		test "$(ls -A usb/to) $(cat usb/from/f)" = "g other"
		test ! -e to/f
		test ! -e ended

		# The other disk keeps its device, so the first one returns under a new name.
		mount --move usb spare
		plug a
		godwit $kind resume $(cat id) --detach
		await_end ended
		test $(cat ended) = COMPLETED
		cmp first $result`)
}

func TestRepeatedCommandTakesAnotherDisk(t *testing.T) {
	forEachCardWork(t, `
		plug b
		test -e $source || head -c $size /dev/urandom >$source
		cp $source second
		godwit background --detach
		await_other_disk
		godwit $command 2>said
		grep -Eq 'was canceled: |canceled unfinished previous run' said || { cat said; false; }
		cmp second $result
		await_end ended
		test $(cat ended) = CANCELED`)
}

func TestRepeatedCommandJoinsOnTheSameDisk(t *testing.T) {
	forEachCardWork(t, `
		mount -o loop b spare
		plug a
		godwit $command --limit-rate $rate --detach --then 'echo $GODWIT_STATUS >again'
		await_end ended
		await_end again
		test "$(cat ended) $(cat again)" = "COMPLETED COMPLETED"
		cmp first $result`)
}

func TestBackupDisksTakeTurns(t *testing.T) {
	for name, backup := range map[string]string{
		"a command":    "godwit sync from/ usb/to/ --delete",
		"a named sync": "godwit sync run backup",
	} {
		t.Run(name, func(t *testing.T) {
			l := newLaptopWithCards(t)
			l.write("from/gone", "from/kept", "from/changed")
			if name == "a named sync" {
				l.run("godwit sync create backup from/ usb/to/ --delete")
			}
			l.withCards(`
				backup() { plug $1; ` + backup + `; }
				backup a
				backup b
				echo mine >usb/to/foreign
				rm from/gone
				echo new | tee from/changed from/new
				backup a
				diff -r from usb/to
				backup a
				backup b
				rm usb/to/foreign
				diff -r from usb/to`)
		})
	}
}

func TestSnapshotOnAnotherDiskAsksAboutOldFiles(t *testing.T) {
	l := newLaptopWithCards(t)
	l.write("1/gone", "1/a", "1/b", "2/a", "2/b", "3/a", "3/b")
	l.withCards(`
		backup() { plug $1; godwit sync $2/ usb/to/ --delete 2>said; }
		backup a 1
		backup b 2
		backup a 3 || test $? = 5
		grep -q 'who wrote 1 file' said`)
}

func TestNamedTransferIsNotJoinedOnAnotherDisk(t *testing.T) {
	l := newLaptopWithCards(t)
	l.write("from/f")
	l.withCards(`
		plug a
		godwit cp from/f usb/to/ --id first --start-at +24h --detach
		plug b
		if godwit cp from/f usb/to/ --id first --detach 2>said; then exit 1; fi
		grep -q 'choose another ID' said
		godwit transfer cancel first
		godwit cp from/f usb/to/ --id second
		cmp from/f usb/to/f`)
}

func TestCompletedCommandIsRepeatedOnAnotherDisk(t *testing.T) {
	l := newLaptopWithCards(t)
	l.write("from/f")
	l.withCards(`
		for disk in a b a; do
			plug $disk
			godwit get $URL/free usb/to/
			godwit cp from/f usb/to/ --if-exists overwrite
			godwit cp -r from/ usb/from/
			test -s usb/to/free
			cmp from/f usb/to/f
			cmp from/f usb/from/f
		done`)
}
