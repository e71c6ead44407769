package service

import (
	"bytes"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"godwit/cmd/godwit/internal/cli"
	"godwit/node/config"
)

// TestEveryKeyWorksEverywhere sets each setting of serve as a flag, as an environment variable and
// in the file, and compares the configurations.
func TestEveryKeyWorksEverywhere(t *testing.T) {
	configured := func(args []string, variables map[string]string) config.Config {
		t.Helper()
		a := &cli.App{Stderr: &bytes.Buffer{}, Lookup: func(name string) (string, bool) { v, ok := variables[name]; return v, ok }}
		var flags nodeFlags
		cmd := NewServe(a)
		cmd.ResetFlags()
		flags.add(cmd)
		if err := cmd.ParseFlags(args); err != nil {
			t.Fatal(err)
		}
		if err := cli.FromEnvironment(cmd.Flags(), a.Lookup); err != nil {
			t.Fatal(err)
		}
		cfg, err := flags.config(a, cmd.Flags())
		if err != nil {
			t.Fatal(err)
		}
		cfg.Logger = nil
		cfg.File = ""
		cfg.Reload = nil
		return cfg
	}
	samples := map[string]string{
		"int": "7", "duration": "90m0s", "bool": "true", "stringSlice": "a:1,b:2", "stringArray": "/one,/two", "string": "text",
		"log-level": "debug", "memory-budget": "64M", "min-free-disk": "1G", "min-free-memory": "1G",
		"host-connections": "7", "request-rate": "0.5", "client-certs": "optional",
	}
	file := filepath.Join(t.TempDir(), "godwit.yaml")
	keys := 0
	NewServe(&cli.App{}).Flags().VisitAll(func(f *pflag.Flag) {
		if f.Name == "config" || f.Name == "help" {
			return
		}
		keys++
		value := samples[f.Name]
		if value == "" {
			value = samples[f.Value.Type()]
		}
		args := []string{"--" + f.Name + "=" + value}
		if f.Value.Type() == "stringArray" {
			args = nil
			for item := range strings.SplitSeq(value, ",") {
				args = append(args, "--"+f.Name+"="+item)
			}
		}
		if err := os.WriteFile(file, []byte(f.Name+": "+value+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		byFlag := configured(args, nil)
		byVariable := configured(nil, map[string]string{cli.EnvVariable(f.Name): value})
		byFile := configured(nil, map[string]string{"GODWIT_CONFIG": file})
		if reflect.DeepEqual(byFlag, configured(nil, nil)) {
			t.Errorf("--%s changes nothing", f.Name)
		}
		if !reflect.DeepEqual(byFlag, byVariable) {
			t.Errorf("%s: %+v, as a variable %+v", f.Name, byFlag, byVariable)
		}
		if !reflect.DeepEqual(field(t, byFlag, f.Name), field(t, byFile, f.Name)) {
			t.Errorf("%s: %v, in the file %v", f.Name, field(t, byFlag, f.Name), field(t, byFile, f.Name))
		}
	})
	if keys < 25 {
		t.Errorf("only %d keys", keys)
	}
}

func TestFailedReloadKeepsFlagsAndVariables(t *testing.T) {
	file := filepath.Join(t.TempDir(), "godwit.yaml")
	write := func(text string) {
		t.Helper()
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("slots: 3\n")
	a := &cli.App{Stderr: &bytes.Buffer{}, Lookup: func(name string) (string, bool) { return "7", name == "GODWIT_HOST_CONNECTIONS" }}
	var flags nodeFlags
	cmd := NewServe(a)
	cmd.ResetFlags()
	flags.add(cmd)
	if err := cmd.ParseFlags([]string{"--config", file, "--limit-rate", "1M", "--join", "a:1,b:2"}); err != nil {
		t.Fatal(err)
	}
	if err := cli.FromEnvironment(cmd.Flags(), a.Lookup); err != nil {
		t.Fatal(err)
	}
	first, err := flags.config(a, cmd.Flags())
	if err != nil {
		t.Fatal(err)
	}
	for _, invalid := range []string{"slotz: 3\n", "slots: many\n", "slots: [\n"} {
		write(invalid)
		if _, err := first.Reload(); err == nil {
			t.Fatalf("%q was accepted", invalid)
		}
		write("slots: 4\n")
		got, err := first.Reload()
		if err != nil || got.Slots != 4 || got.LimitRate != "1M" || got.HostConnections != 7 || len(got.Join) != 2 {
			t.Errorf("after %q, the reload returned %+v, %v", invalid, got, err)
		}
	}
}

// field returns the value of a key in a configuration.
func field(t *testing.T, cfg config.Config, key string) any {
	t.Helper()
	v := reflect.ValueOf(cfg)
	for i := range v.NumField() {
		if v.Type().Field(i).Tag.Get("yaml") == key {
			return v.Field(i).Interface()
		}
	}
	t.Errorf("there is no key %s", key)
	return nil
}
