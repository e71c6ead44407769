//go:build linux

package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// The code in this file runs as the guest's init process.

const (
	initPath = "/init"
	// The VM's first disk holds the programs, and its second disk holds the instructions from the host.
	programsDevice = "/dev/vda"
	orderDevice    = "/dev/vdb"
	// reportPort is the serial port connected to QEMU's standard output.
	reportPort    = "/dev/ttyS1"
	originAddress = "127.0.0.1:8000"
	// stateFolder is the name of the folder that holds godwit's state on a disk.
	stateFolder = "state"
	// markerPrefix is the name prefix of the marker file that a service keeps in its file root.
	markerPrefix = ".godwit-hello-root-"
	// commandTimeout is generous, because the guest is emulated and the host may be busy.
	commandTimeout = 10 * time.Minute
)

// order holds the guest's instructions for one boot.
type order struct {
	// Now and Entropy make each guest that starts from the same snapshot unique.
	Now     time.Time
	Entropy string
	// List holds the disks whose files the guest lists before anything else.
	List []disk
	// Disks holds the disks to run the command on. If it is empty, no command runs.
	Disks []disk
	// Files lists the files to create and flush to disk. Origin lists the files to serve over HTTP.
	Files, Origin  tree
	Setup, Command string
	// CutAfter is the number of disk writes by Command after which the guest sends its report. If it is 0, the guest
	// waits for Command to exit.
	CutAfter int
}

// report is a message from the guest to the host. The host takes a snapshot after the guest's first report, and cuts
// the power after the second.
type report struct {
	Listing listing
	Writes  int
	// Ended is set if the command exited. Failure holds its output if it failed.
	Ended   bool
	Failure string
	// Error is set if the guest could not carry out its instructions.
	Error string
}

// serveGuest prepares the system, runs the host's instructions and waits for the power cut.
func serveGuest() {
	if os.Getpid() != 1 {
		panic("the guest program must be the first process of a virtual machine")
	}
	send(report{}, prepareSystem())
	var r report
	err := follow(&r)
	send(r, err)
	time.Sleep(commandTimeout)
	panic("no power cut")
}

// send writes r to the host, including failure if it is not nil.
func send(r report, failure error) {
	if failure != nil {
		r.Error = failure.Error()
	}
	port, err := os.OpenFile(reportPort, os.O_WRONLY|unix.O_NOCTTY, 0)
	if err == nil {
		err = errors.Join(json.NewEncoder(port).Encode(r), port.Close())
	}
	if err != nil {
		panic(err)
	}
}

// awaitOrder polls the instruction disk, which is blank until the guest resumes from its snapshot.
func awaitOrder() (o order, err error) {
	for {
		text, err := os.ReadFile(orderDevice)
		if err != nil {
			return o, err
		}
		if text = bytes.TrimRight(text, "\x00"); len(text) > 0 {
			err = json.Unmarshal(text, &o)
			return o, err
		}
		time.Sleep(100 * time.Millisecond)
	}
}

// leaveSnapshot makes a guest that resumed from the shared snapshot look freshly booted. It sets the clock and reseeds
// the kernel's random number generator, from which the boot ID is generated on first use.
func leaveSnapshot(o order) error {
	random, err := os.OpenFile("/dev/urandom", os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer random.Close()
	_, err = random.WriteString(o.Entropy)
	now := unix.NsecToTimeval(o.Now.UnixNano())
	return errors.Join(err, unix.IoctlSetInt(int(random.Fd()), unix.RNDRESEEDCRNG, 0), unix.Settimeofday(&now))
}

func follow(r *report) error {
	o, err := awaitOrder()
	if err != nil {
		return err
	}
	if err := leaveSnapshot(o); err != nil {
		return err
	}
	if r.Listing, err = listDisks(o.List); err != nil || len(o.Disks) == 0 {
		return err
	}
	if err := errors.Join(mountAll(o.Disks), createFiles(o.Files), serveOrigin(o.Origin)); err != nil {
		return err
	}
	unix.Sync()
	if failure := runScript(o.Setup); failure != "" {
		return errors.New("setup failed: " + failure)
	}
	return runUntilCut(o, r)
}

// prepareSystem mounts the system's folders, loads the drivers and turns off the periodic writeback.
func prepareSystem() error {
	for folder, system := range map[string]string{"/dev": "devtmpfs", "/proc": "proc", "/sys": "sysfs", "/tmp": "tmpfs"} {
		if err := mount(system, folder, system, 0, ""); err != nil {
			return err
		}
	}
	modules, _ := filepath.Glob("/*.ko") // the pattern is valid
	for _, path := range modules {
		image, err := os.ReadFile(path)
		if err == nil {
			err = unix.InitModule(image, "")
		}
		if err != nil {
			return fmt.Errorf("load %s: %w", path, err)
		}
	}
	for name, value := range map[string]string{"dirty_writeback_centisecs": "0", "dirty_ratio": "60", "dirty_background_ratio": "50"} {
		if err := os.WriteFile("/proc/sys/vm/"+name, []byte(value), 0); err != nil {
			return err
		}
	}
	if err := mount(programsDevice, "/bin", "ext4", unix.MS_RDONLY, ""); err != nil {
		return err
	}
	// Read the godwit binary so that it is cached in the snapshot. Read /dev/random because the kernel cannot reseed
	// the generator before its first use.
	if failure := runScript("busybox ip link set lo up; cat /bin/godwit >/dev/null; busybox head -c 1 /dev/random"); failure != "" {
		return errors.New(failure)
	}
	return unix.Sethostname([]byte("localhost"))
}

func mount(device, folder, system string, flags uintptr, options string) error {
	if err := os.MkdirAll(folder, 0o755); err != nil {
		return err
	}
	if err := unix.Mount(device, folder, system, flags, options); err != nil {
		return fmt.Errorf("mount %s at %s: %w", device, folder, err)
	}
	return nil
}

func mountAll(disks []disk) error {
	for _, d := range disks {
		if err := mount("/dev/"+d.Device, d.Folder, d.System, 0, fileSystems[d.System].mountOptions); err != nil {
			return err
		}
	}
	return nil
}

// listDisks lists the files on disks, except godwit's state. For an unreadable file, the error text replaces the
// fingerprint.
func listDisks(disks []disk) (listing, error) {
	if err := mountAll(disks); err != nil {
		return nil, err
	}
	found := listing{}
	for _, d := range disks {
		walkErr := filepath.WalkDir(d.Folder, func(path string, entry fs.DirEntry, err error) error {
			switch {
			case err != nil:
				found[path] = err.Error()
			case path == filepath.Join(d.Folder, stateFolder):
				return fs.SkipDir
			case !entry.IsDir() && !strings.HasPrefix(entry.Name(), markerPrefix):
				found[path] = fingerprintOf(path)
			}
			return nil
		})
		if err := errors.Join(walkErr, unix.Unmount(d.Folder, 0)); err != nil {
			return nil, err
		}
	}
	return found, nil
}

func fingerprintOf(path string) string {
	data, err := os.ReadFile(path)
	if err != nil {
		return err.Error()
	}
	return fingerprint(data)
}

// createFiles writes files backdated by an hour, so that an inbox does not wait for them to become stable.
func createFiles(files tree) error {
	modified := time.Now().Add(-time.Hour)
	for _, path := range slices.Sorted(maps.Keys(files)) {
		err := errors.Join(
			os.MkdirAll(filepath.Dir(path), 0o755),
			os.WriteFile(path, files[path].bytes(), 0o644),
			os.Chtimes(path, modified, modified),
		)
		if err != nil {
			return err
		}
	}
	return nil
}

// serveOrigin starts a web server that supports range requests and ETags.
func serveOrigin(files tree) error {
	listener, err := net.Listen("tcp", originAddress)
	if err != nil {
		return err
	}
	mux := http.NewServeMux()
	for name, c := range files {
		data := c.bytes()
		tag := strconv.Quote(strconv.FormatUint(c.Seed, 10))
		mux.HandleFunc("/"+name, func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("ETag", tag)
			w.Header().Set("Content-Type", "application/octet-stream")
			http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(data))
		})
	}
	go func() { _ = http.Serve(listener, mux) }() // runs until the power cut
	return nil
}

// runScript runs a shell script, and returns the end of its output if it fails.
func runScript(script string) (failure string) {
	const maxOutput = 1000
	// Send the output to a file rather than a pipe. Otherwise Run would block on any background service that keeps the
	// pipe open.
	output, err := os.CreateTemp("/tmp", "output")
	if err != nil {
		return err.Error()
	}
	defer output.Close()
	ctx, cancel := context.WithTimeout(context.Background(), commandTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, "/bin/busybox", "sh", "-ec", script)
	// Garbage collection is slow under emulation.
	cmd.Env = []string{"PATH=/bin", "GOGC=800", "HOME=/home/" + stateFolder, "ORIGIN=http://" + originAddress}
	cmd.Stdout = output
	cmd.Stderr = output
	if err := cmd.Run(); err != nil {
		text, _ := os.ReadFile(output.Name())
		return fmt.Sprintf("%v: %q", err, text[max(0, len(text)-maxOutput):])
	}
	return ""
}

// runUntilCut starts the command and returns when it exits or has made o.CutAfter disk writes.
func runUntilCut(o order, r *report) error {
	start, err := countWrites(o.Disks)
	if err != nil {
		return err
	}
	ended := make(chan string)
	go func() { ended <- runScript(o.Command) }()
	var poll <-chan time.Time
	if o.CutAfter > 0 {
		poll = time.Tick(40 * time.Millisecond)
	}
	for !r.Ended && (o.CutAfter == 0 || r.Writes < o.CutAfter) {
		select {
		case r.Failure = <-ended:
			r.Ended = true
		case <-poll:
		}
		now, err := countWrites(o.Disks)
		if err != nil {
			return err
		}
		r.Writes = now - start
	}
	return nil
}

// countWrites returns the number of write requests that disks have completed since the boot.
func countWrites(disks []disk) (sum int, err error) {
	for _, d := range disks {
		stat, err := os.ReadFile("/sys/block/" + d.Device + "/stat")
		if err != nil {
			return 0, err
		}
		var skipped, writes int
		if _, err := fmt.Sscan(string(stat), &skipped, &skipped, &skipped, &skipped, &writes); err != nil {
			return 0, err
		}
		sum += writes
	}
	return sum, nil
}
