package background

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"godwit/internal/speedtest"
)

const (
	inSession  = "0::/user.slice/user-1000.slice/session-3.scope\n"
	inTerminal = "0::/user.slice/user-1000.slice/user@1000.service/app.slice/vte-spawn-1.scope\n"
	inUnit     = "1:name=systemd:/user.slice/user-1000.slice/user@1000.service/app.slice/godwit-background.service\n0::/\n"
	ofRoot     = "0::/user.slice/user-0.slice/session-1.scope\n"
	ofSystem   = "0::/system.slice/cron.service\n"
)

// fakeSystemd puts this process into a cgroup, and returns the folder of the programs that stand in for systemd and
// for godwit. The properties of logind are environment variables.
func fakeSystemd(t *testing.T, cgroup string) (bin string) {
	t.Helper()
	speedtest.Slow(t)
	bin = t.TempDir()
	for name, text := range map[string]string{
		"cgroup": cgroup,
		"busctl": "#!/bin/sh\ncase $3 in */login1 | */user/_1000) printenv $5;; *) exit 1;; esac",
		"godwit": "#!/bin/sh\nexec sleep 60",
		"systemd-run": "#!/bin/sh\n[ -z \"$NO_MANAGER\" ] || exit 1\nshift 5\n" +
			"[ $1 != cat ] || exec echo 0::/user.slice/user-1000.slice/user@1000.service/run-1.scope\n" +
			"exec \"$@\"",
	} {
		if err := os.WriteFile(filepath.Join(bin, name), []byte(text), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", bin+":"+os.Getenv("PATH"))
	own := cgroupFile
	t.Cleanup(func() { cgroupFile = own })
	cgroupFile = filepath.Join(bin, "cgroup")
	return bin
}

func TestWarningOfLogout(t *testing.T) {
	for _, tc := range []struct {
		name, cgroup, kills   string
		supervised, noManager bool
		// moves means that the worker gets a scope. warns is without lingering, and stillWarns after it was enabled.
		moves, warns, stillWarns bool
	}{
		{name: "session", cgroup: inSession, kills: "false"},
		{name: "session that is killed", cgroup: inSession, kills: "true", moves: true, warns: true},
		{name: "session without a manager", cgroup: inSession, kills: "true", noManager: true, warns: true, stillWarns: true},
		{name: "session of root", cgroup: ofRoot, kills: "true"},
		{name: "terminal of a desktop", cgroup: inTerminal, kills: "false", moves: true, warns: true},
		{name: "login unit", cgroup: inUnit, kills: "false", supervised: true, warns: true},
		{name: "service of the system", cgroup: ofSystem, kills: "true"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			bin := fakeSystemd(t, tc.cgroup)
			t.Setenv("KillUserProcesses", "b "+tc.kills)
			if tc.noManager {
				t.Setenv("NO_MANAGER", "1")
			}
			if words, _ := outlastLogout(t.Context(), tc.supervised); (len(words) > 0) != tc.moves {
				t.Errorf("the keeper starts with %q; want a scope: %t", words, tc.moves)
			}
			f := Folder{t.TempDir()}
			if err := f.create(); err != nil {
				t.Fatal(err)
			}
			worker, err := f.start(t.Context(), Launcher{Program: bin + "/godwit", Supervised: tc.supervised}, setup{Key: "k"}, OwnVariables())
			if err != nil {
				t.Fatal(err)
			}
			defer worker.Stop()
			cgroupFile = os.DevNull // the command that looks runs elsewhere
			for linger, want := range map[string]bool{"b false": tc.warns, "b true": tc.stillWarns} {
				t.Setenv("Linger", linger)
				warned := false
				f.WarnOfLogout(t.Context(), func(string) { warned = true })
				if warned != want {
					t.Errorf("with Linger %q, the warning is %t, want %t", linger, warned, want)
				}
			}
		})
	}
}

func TestLogoutIsNoDeliberateStop(t *testing.T) {
	for state, resumes := range map[string]bool{`s "closing"`: true, "": true, `s "active"`: false, `s "lingering"`: false} {
		t.Run(state, func(t *testing.T) {
			fakeSystemd(t, inUnit)
			t.Setenv("State", state)
			k := &Worker{Folder: Folder{t.TempDir()}, setup: setup{Key: "k"}}
			if err := k.create(); err != nil {
				t.Fatal(err)
			}
			if err := k.write(&Ticket{Name: Name{"a-1", "k"}, Transfers: []string{"a"}}); err != nil {
				t.Fatal(err)
			}
			if err := k.Stop(t.Context()); err != nil {
				t.Fatal(err)
			}
			k.Close()
			idle, err := k.Idle()
			if len(idle) != 1 || idle[0].Resumable(t.Context(), false) != resumes {
				t.Errorf("the idle tickets are %+v (%v); want one that the next command resumes: %t", idle, err, resumes)
			}
		})
	}
}

func FuzzReadLogin(f *testing.F) {
	for _, cgroup := range []string{inSession, inTerminal, inUnit, ofSystem} {
		f.Add(cgroup)
	}
	f.Fuzz(func(t *testing.T, cgroup string) {
		path := filepath.Join(t.TempDir(), "cgroup")
		if err := os.WriteFile(path, []byte(cgroup), 0o600); err != nil {
			t.Fatal(err)
		}
		if l := readLogin(path); strings.Trim(l.uid, "0123456789") != "" || (l.managed && l.uid == "") {
			t.Errorf("%q is read as %+v", cgroup, l)
		}
	})
}
