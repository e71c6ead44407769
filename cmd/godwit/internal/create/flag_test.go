package create

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
)

func TestEveryFlagHasOneRow(t *testing.T) {
	for k := getCmd; k <= lsCmd; k <<= 1 {
		c := parse(t, k)
		rows := map[string]int{}
		for _, group := range c.flagTable() {
			for _, f := range group.flags {
				if f.in == 0 || f.common&^f.in != 0 {
					t.Errorf("--%s is in the commands %b, and common in %b", f.name, f.in, f.common)
				}
				if f.isIn(k) {
					rows[f.name]++
				}
			}
		}
		c.flagSet.VisitAll(func(f *pflag.Flag) {
			if rows[f.Name] != 1 {
				t.Errorf("command %b has %d rows for --%s", k, rows[f.Name], f.Name)
			}
			delete(rows, f.Name)
		})
		if len(rows) > 0 {
			t.Errorf("command %b does not have the flags %v", k, rows)
		}
	}
}

func TestFlagsOfAnotherRoute(t *testing.T) {
	for _, c := range []struct {
		kind     kind
		flag     string
		accepted route
	}{
		{cpCmd, "--mirror=x", downloads},
		{cpCmd, "--expect", uploads},
		{cpCmd, "--id=x", singleFiles},
		{getCmd, "--if-newer", downloads | folders},
		{getCmd, "--quiet", singleFiles | folders},
	} {
		for _, r := range []route{downloads, uploads, folders} {
			if err := parse(t, c.kind, c.flag).checkRoute(r); (err == nil) != (c.accepted&r != 0) {
				t.Errorf("%s on route %b: %v", c.flag, r, err)
			}
		}
	}
}

func TestFlagsWithoutEffect(t *testing.T) {
	const silent, warned, refused = "silent", "warned", "refused"
	download := func(source, destination string) use {
		return use{Transfer: &pb.Transfer{Source: &pb.Endpoint{Url: source}, Destination: &pb.Endpoint{Url: cmp.Or(destination, "file:///a")}}}
	}
	upload := func(destination, protocol string) use {
		return use{Transfer: &pb.Transfer{Direction: pb.Transfer_UPLOAD, Destination: &pb.Endpoint{Url: destination}, Upload: &pb.Upload{Protocol: protocol}}}
	}
	web := download("https://h/a", "")
	sftp := download("sftp://h/a", "")
	ftp := download("ftp://h/a", "")
	s3 := download("s3://b/a", "")
	stdout := use{Transfer: web.Transfer, stdout: true}
	for _, c := range []struct {
		args string
		uses []use
		want string
	}{
		{"--host-key=x", []use{sftp}, silent},
		{"--host-key=x", []use{ftp, sftp}, silent},
		{"--host-key=x", []use{web}, warned},
		{"--host-key=x -q", []use{web}, silent},
		{"--host-key=x -q", []use{ftp}, refused},
		{"--cacert=x", []use{download("ftps://h/a", "")}, silent},
		{"--cacert=x", []use{ftp}, warned},
		{"--proxy=x", []use{s3}, silent},
		{"--proxy=x", []use{download("gs://b/a", "")}, warned},
		{"--load-cookies=x", []use{sftp}, warned},
		{"--remote-time --continue", []use{web}, silent},
		{"--remote-time", []use{download("https://h/a", "s3://b/a")}, warned},
		{"--remote-time=false", []use{stdout}, silent},
		{"--continue --id=x", []use{web}, warned},
		{"--if-newer", []use{stdout}, warned},
		{"--no-start", []use{stdout}, refused},
		{"--resolver=x", []use{web}, warned},
		{"--resolver=x --recoverable=403", []use{web}, silent},
		{"--notify=log:a", []use{web}, warned},
		{"--checksum-file=", []use{web}, refused},
		{"--api-token-file=x", []use{web}, warned},
		{"--digest-headers --part-size=8M", []use{upload("https://h/", "tus")}, silent},
		{"--digest-headers", []use{upload("https://h/", "gcs")}, refused},
		{"--part-size=8M", []use{upload("sftp://h/a", "")}, warned},
		{"--part-size=8M", []use{upload("https://h/a", "put")}, warned},
	} {
		var stderr strings.Builder
		k := getCmd
		if c.uses[0].uploads() {
			k = putCmd
		}
		cmd := parse(t, k, strings.Fields(c.args)...)
		cmd.App.Stderr = &stderr
		// A variable that does not apply is no reason for a warning.
		if err := cli.FromEnvironment(cmd.flagSet, func(name string) (string, bool) { return "key.pem", name == "GODWIT_TLS_KEY" }); err != nil {
			t.Fatal(err)
		}
		got := silent
		if err := cmd.checkEffects(slices.Values(c.uses)); err != nil {
			got = refused
		} else if stderr.Len() > 0 {
			got = warned
		}
		if got != c.want {
			t.Errorf("%s for %v: %s, want %s\n%s", c.args, c.uses[0].Transfer, got, c.want, &stderr)
		}
	}
}
