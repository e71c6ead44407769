//go:build (integration || race) && linux

package systemtest

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"godwit/internal/cloudtest"
	"godwit/internal/speedtest"
)

// This file covers the tickets of a killed background worker. A background worker runs in the folder /, so both ends of its work are on the server.

// TestWriteReleasedStateInBackground is like TestWriteReleasedState.
func TestWriteReleasedStateInBackground(t *testing.T) {
	r := newReleased(t, releasedProgram(t), true)
	r.writeFiles(partnerFolder+"/batch", movedNames...)
	for _, args := range [][]string{
		{"cp", partnerURL("batch/stalled"), partnerURL("one")},
		{"sync", partnerURL("batch/"), partnerURL("all/")},
	} {
		cmd := r.command(append(args, "--detach", "--then", "echo $GODWIT_STATUS >"+args[0]+".status", "--data-dir", "data")...)
		cmd.Env = cloudtest.Environ(nil, "HOME=/nonexistent", "PATH=/usr/bin:/bin")
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("godwit %s: %v\n%s", args, err, out)
		}
	}
	<-r.server.partner.stalled
	r.awaitFiles(true, partnerFolder+"/all/a", partnerFolder+"/all/folder/b")
	killWorker(t, r.path("data"))
	r.moveTickets("/nonexistent", strings.Repeat("0", 32)) // an archive must not identify the machine that wrote it
	r.pack("../testdata/released/background/new.tar.gz")
}

// TestReleasedStateInBackground resumes background work as the first login after an upgrade does.
func TestReleasedStateInBackground(t *testing.T) {
	speedtest.Full(t)
	t.Parallel()
	forEachRelease(t, "../testdata/released/background", func(r *released) {
		r.adoptTickets()
		r.must("background", "--data-dir", "data")
		r.checkMoved(partnerFolder + "/all")
		for name, want := range map[string]string{partnerFolder + "/one": "stalled", "cp.status": "COMPLETED\n", "sync.status": "COMPLETED\n"} {
			if got, err := os.ReadFile(r.path(name)); string(got) != want {
				r.Errorf("%s has %q (%v), want %q", name, got, err, want)
			}
		}
	})
}

// adoptTickets replaces the machine and the folder in which the tickets were written with those of the test.
func (r *released) adoptTickets() {
	id, _ := os.ReadFile("/etc/machine-id") // a container may have none
	r.moveTickets(r.folder, strings.TrimSpace(string(id)))
}

// moveTickets sets the folder and the machine of all tickets.
func (r *released) moveTickets(folder, machine string) {
	paths, _ := filepath.Glob(r.path("data/background/tickets/*"))
	for _, path := range paths {
		var ticket map[string]any
		text, err := os.ReadFile(path)
		if err == nil {
			err = json.Unmarshal(text, &ticket)
		}
		if err != nil {
			r.Fatal(err)
		}
		ticket["dir"] = folder
		ticket["environment"].(map[string]any)["machine"] = machine
		text, _ = json.Marshal(ticket)
		if err := os.WriteFile(path, text, 0o600); err != nil {
			r.Fatal(err)
		}
	}
}
