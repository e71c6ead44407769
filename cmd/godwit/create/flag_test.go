package create

import (
	"cmp"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"godwit/cmd/godwit/cli"
	"godwit/cmd/godwit/progress"
	"godwit/cmd/godwit/submit"
	pb "godwit/protos/godwit/v1"
)

func TestEveryFlagHasAScope(t *testing.T) {
	known := map[string]bool{}
	for _, cmd := range []*cobra.Command{NewGet(&cli.App{}), NewPut(&cli.App{})} {
		cmd.Flags().VisitAll(func(f *pflag.Flag) {
			known[f.Name] = true
			if _, found := flagScopes[f.Name]; !found {
				t.Errorf("%s --%s is not in flagScopes: add the conditions under which it has an effect", cmd.Name(), f.Name)
			}
		})
	}
	for name := range flagScopes {
		if !known[name] {
			t.Errorf("flagScopes has --%s, which no command has", name)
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
	web, sftp, ftp, s3 := download("https://h/a", ""), download("sftp://h/a", ""), download("ftp://h/a", ""), download("s3://b/a", "")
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
		{"--proxy=x", []use{s3}, warned},
		{"--load-cookies=x", []use{sftp}, warned},
		{"--remote-time --continue", []use{web}, silent},
		{"--remote-time", []use{download("https://h/a", "s3://b/a")}, warned},
		{"--remote-time=false", []use{stdout}, silent},
		{"--continue --id=x", []use{web}, warned},
		{"--if-newer", []use{stdout}, warned},
		{"--no-start", []use{stdout}, refused},
		{"--resolver=x", []use{web}, warned},
		{"--resolver=x --recoverable=403", []use{web}, silent},
		{"--checksum-file=", []use{web}, refused},
		{"--api-token-file=x", []use{web}, warned},
		{"--digest-headers --part-size=8M", []use{upload("https://h/", "tus")}, silent},
		{"--digest-headers", []use{upload("https://h/", "gcs")}, refused},
		{"--part-size=8M", []use{upload("sftp://h/a", "")}, warned},
		{"--part-size=8M", []use{upload("https://h/a", "put")}, warned},
	} {
		var stderr strings.Builder
		job := &submit.Job{App: &cli.App{Stderr: &stderr}, Quiet: progress.Verbosity{Quiet: strings.HasSuffix(c.args, "-q")}}
		flags := NewGet(job.App).Flags()
		if c.uses[0].uploads() {
			flags = NewPut(job.App).Flags()
		}
		if err := flags.Parse(strings.Fields(c.args)); err != nil {
			t.Fatal(err)
		}
		// A variable that does not apply is no reason for a warning.
		if err := cli.FromEnvironment(flags, func(name string) (string, bool) { return "key.pem", name == "GODWIT_TLS_KEY" }); err != nil {
			t.Fatal(err)
		}
		got := silent
		if err := checkScopes(job, flags, c.uses); err != nil {
			got = refused
		} else if stderr.Len() > 0 {
			got = warned
		}
		if got != c.want {
			t.Errorf("%s for %v: %s, want %s\n%s", c.args, c.uses[0].Transfer, got, c.want, &stderr)
		}
	}
}
