package openssh

import (
	"cmp"
	"math/rand/v2"
	"os/exec"
	"os/user"
	"path/filepath"
	"strings"
	"testing"

	"godwit/internal/speedtest"
)

// randomConfig returns blocks whose conditions depend on each other's values.
func randomConfig(random *rand.Rand) string {
	conditions := []string{
		"Host box", "Host box?", "Host b?x other", "Host * !box", "Host *.example", "Host BOX", "Host a,box", `Host="real" # box`, "Host *",
		"Match all", "Match final", "Match final host real", "Match canonical all", "Match !canonical", "Match host REAL,box.*",
		"Match host *,!box", "Match originalhost b*x user ann", "Match !user b?b", "Match user ann final",
	}
	settings := []string{"HostName Real", "HostName %h.example", "Port 1", "Port=2", "Port 3 # 4", "User ann", `User "bob"`}
	var text strings.Builder
	for range 8 {
		text.WriteString(conditions[random.IntN(len(conditions))] + "\n")
		text.WriteString("\t" + settings[random.IntN(len(settings))] + "\n")
	}
	return text.String()
}

// "ssh -G" prints the settings for a host, and does not connect.
func TestSameServerAsOpenSSH(t *testing.T) {
	ssh := speedtest.Program(t, "ssh")
	me, err := user.Current()
	if err != nil {
		t.Skip(err)
	}
	random := rand.New(rand.NewPCG(1, 2))
	for range 60 {
		text := randomConfig(random)
		c, home, err := load(t, map[string]string{"config": text})
		if err != nil {
			t.Fatal(err)
		}
		route, err := c.Route(Host{Name: "box"})
		if err != nil {
			t.Fatal(err)
		}
		settings, err := exec.CommandContext(t.Context(), ssh, "-G", "-F", filepath.Join(home, ".ssh", "config"), "box").CombinedOutput()
		if err != nil {
			t.Fatalf("ssh -G box failed: %v\n%s", err, settings)
		}
		h := route.Hosts[0]
		for _, line := range []string{"hostname " + h.Name, "port " + cmp.Or(h.Port, "22"), "user " + cmp.Or(h.User, me.Username)} {
			if !strings.Contains("\n"+string(settings), "\n"+line+"\n") {
				t.Errorf("ssh does not find %q in\n%s", line, text)
			}
		}
	}
}
