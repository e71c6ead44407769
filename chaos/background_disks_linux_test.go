//go:build integration

package chaos

import (
	"os"
	"strings"
	"testing"

	"godwit/internal/speedtest"
)

// In these tests, the folder disk is a drive, and usb is its mount point. The drive is mounted only for the scripts
// of [laptop.withDisk], and for the background processes that they start.

func newLaptopWithDisk(t *testing.T) *laptop {
	speedtest.Program(t, "unshare")
	l := newLaptop(t)
	l.needNamespaces()
	l.run("mkdir -p disk/to usb")
	return l
}

// withDisk runs a script on a machine that has started with the drive mounted.
func (l *laptop) withDisk(script string) string {
	l.t.Helper()
	l.writeText("script", "mount --bind disk usb\n"+script)
	return l.run("unshare --map-root-user --mount sh -e script")
}

func (l *laptop) wantEmptyMountPoint() {
	l.t.Helper()
	if found, err := os.ReadDir(l.path("usb")); err != nil || len(found) > 0 {
		l.t.Errorf("the mount point has %v (%v)", found, err)
	}
}

func TestWorkResumesOnlyOnItsDisks(t *testing.T) {
	const slow, later = " --limit-rate 1K", " --start-at +4s"
	for name, c := range map[string]struct{ command, delay, source, result, code string }{
		"get":                  {"get $URL/big usb/to/", "", "", "disk/to/big", "dest"},
		"list":                 {"get -i list usb/to/", later, "", "disk/to/free2", "dest"},
		"mv":                   {"mv a usb/to/", slow, "a", "disk/to/a", "dest"},
		"mv through link":      {"mv a link/", slow, "a", "disk/to/a", "dest"},
		"mv -r":                {"mv -r from/ usb/to/", slow, "from/a", "disk/to/a", "dest"},
		"cp -r":                {"cp -r from/ usb/to/", slow, "from/a", "disk/to/a", "dest"},
		"sync":                 {"sync from/ usb/to/", slow, "from/a", "disk/to/a", "dest"},
		"sync of a large file": {"sync from/ usb/to/", " --limit-rate 2M", "from/big", "disk/to/big", "dest"},
		"put":                  {"put usb/free $URL/free", later, "disk/free", "", "source"},
		"mv from the disk":     {"mv usb/a to/", slow, "disk/a", "to/a", "source"},
		"sync from it":         {"sync usb/from/ to/", slow, "disk/from/a", "to/a", "source"},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLaptopWithDisk(t)
			l.run("ln -s usb/to link; printf '%s\n' $URL/free1 $URL/free2 >list")
			sources := strings.Fields(c.source)
			l.write(sources...)
			command := "godwit " + c.command + " --retries 0"
			l.withDisk(command + c.delay + " --detach")
			if strings.HasSuffix(c.result, "big") {
				l.until("the partial file exists", func() bool { return len(files(t, l.path("disk/to"))) > 0 })
			}
			l.crash()
			l.release()

			l.run("godwit background")
			l.says(l.run("godwit status; godwit transfer ls -o json; godwit sync ls -o json"), c.code+".unmounted", "disk at "+l.path("usb")+" is not mounted")
			l.wantEmptyMountPoint()
			l.has(sources...)

			l.withDisk(command)
			l.has(strings.Fields(c.result)...)
			if name == "put" && l.file("free").uploaded.Load() == nil {
				t.Error("the server has not received the upload")
			}
		})
	}
}

func TestMissingDiskOnlyDelays(t *testing.T) {
	for name, c := range map[string]struct{ kind, command, source, result string }{
		"a file to it":     {"transfer", "mv a usb/to/", "a", "disk/to/a"},
		"a file from it":   {"transfer", "mv usb/a to/", "disk/a", "to/a"},
		"a folder to it":   {"sync", "mv -r from/ usb/to/", "from/a", "disk/to/a"},
		"a folder from it": {"sync", "mv -r usb/from/ to/", "disk/from/a", "to/a"},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLaptopWithDisk(t)
			l.write(c.source)
			l.withDisk("godwit " + c.command + " --limit-rate 16K --detach --then 'echo $GODWIT_STATUS >>ended' >id")
			l.crash()
			// Without the resume, the next attempt could be 50 s away.
			l.writeText("login", `
				godwit background &
				until godwit status | grep -q 'is not mounted'; do sleep 0.1; done
				test -z "$(ls -A usb)"
				test ! -e ended
				mount --bind disk usb
				godwit `+c.kind+` resume $(cat id) --detach
				wait $!`)
			l.run("unshare --map-root-user --mount sh -e login")
			l.has(c.result)
			l.lacks(c.source)
			l.reads("ended", "COMPLETED\n")
		})
	}
}

func TestMissingDiskKeepsTheBytes(t *testing.T) {
	l := newLaptopWithDisk(t)
	l.withDisk(`
		godwit get --detach $URL/big usb/to/ >id
		until godwit transfer show -o json $(cat id) | grep -Eq '"bytesDone": *"([89]|[0-9]{2})[0-9]{6}'; do sleep 0.1; done
		godwit transfer pause $(cat id)`)
	l.awaitQuiet()
	l.release()
	l.says(l.exits(1, "godwit get $URL/big usb/to/ --retries 0"), "dest.unmounted")
	l.wantEmptyMountPoint()
	l.withDisk("godwit get $URL/big usb/to/; mv usb/to/big .")
	l.hasResumedBig()
}

func TestDiskThatIsGoneForGood(t *testing.T) {
	for command, giveUp := range map[string]string{
		"mv from/a usb/to/":  "transfer rm",
		"sync from/ usb/to/": "sync rm",
	} {
		t.Run(giveUp, func(t *testing.T) {
			l := newLaptopWithDisk(t)
			l.write("from/a")
			l.withDisk("godwit " + command + " --retries 0 --limit-rate 1K --detach >id")
			l.crash()
			l.run("godwit background")
			l.says(l.exits(1, "godwit "+command), "is not mounted", "godwit "+giveUp)
			l.wantEmptyMountPoint()
			l.run("godwit " + giveUp + " $(cat id); godwit " + command)
			l.has("usb/to/a")
		})
	}
}

func TestOtherChangesOfMountsDoNotStopWork(t *testing.T) {
	for name, c := range map[string]struct{ destination, change, result string }{
		"the disk is another device":                  {"usb/a", "mount -t tmpfs none usb; godwit background; cp usb/a disk/to", "disk/to/a"},
		"the folder has gained a mount":               {"usb/to/a", "mkdir new; mount --bind new usb/to; godwit background", "new/a"},
		"the data folder's disk is one with the root": {"a", "godwit background", "a"},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLaptopWithDisk(t)
			l.withDisk("mount --rbind ~ ~; cd ~; godwit get --detach --retries 0 $URL/a " + c.destination)
			l.awaitHeld("a")
			l.crash()
			l.release()
			l.withDisk(c.change)
			l.has(c.result)
		})
	}
}
